//! Runs Debian's scripts, which start and stop the groups.
//!
//! `ResourceManager` reads haresources itself, and misreads carriage returns and byte-order marks. For such a file, the scripts
//! get a copy of `ResourceManager` that reads a clean copy of it. The same copy keeps the last valid groups if the file is broken
//! while Heartbeat runs.

use crate::disk::{self, Disk};
use crate::failure::Failure;
use crate::files::{path_of, read_optional};
use crate::leftovers::Records;
use core_heartbeat_engine::Input;
use core_heartbeat_engine::config::{Config, Group, Resources};
use core_heartbeat_engine::resources::Script;
use core_heartbeat_messages::{Message, Value, paths};
use core_types::{Level, text};
use std::os::unix::{ffi::OsStrExt, fs::symlink};
use std::path::{Path, PathBuf};
use std::{cell::RefCell, ffi::OsStr, fs, io, process::Stdio, rc::Rc};
use sys_poll::Readable;
use sys_process::Watched;
use tokio::{process::Command, sync::mpsc::Sender};

const MANAGER: &str = "ResourceManager";
/// How that script names the file.
const FILE_IN_MANAGER: &str = "$HA_DIR/haresources";
/// The name of the file with the running script's process, and the command in it.
const RECORD: &str = "script";

pub(crate) struct Scripts {
    config: Rc<Config>,
    resources: Resources,
    /// The content of haresources that was last looked at.
    content: Option<Vec<u8>>,
    /// The folder with the scripts to use for it.
    folder: PathBuf,
    records: Rc<RefCell<Records>>,
    /// The script of a crashed daemon. It could start a group that this daemon has stopped.
    leftover: Option<Watched>,
    inputs: Sender<Input>,
    disk: Disk,
}

impl Scripts {
    pub(crate) fn new(
        config: Rc<Config>,
        resources: Resources,
        inputs: Sender<Input>,
        disk: Disk,
    ) -> Result<Scripts, Failure> {
        let (records, mut leftovers) = Records::open(RECORD, disk.clone());
        let mut scripts = Scripts {
            config,
            resources,
            content: None,
            folder: paths::SCRIPTS.into(),
            records: Rc::new(records.into()),
            leftover: leftovers.take(RECORD),
            inputs,
            disk,
        };
        scripts.refresh()?;
        Ok(scripts)
    }

    /// Follows a change of haresources. A missing file has no groups.
    fn refresh(&mut self) -> Result<(), Failure> {
        let path = path_of("haresources");
        let content = read_optional(&path)?.unwrap_or_default();
        if self.content.as_ref() == Some(&content) {
            return Ok(());
        }
        let needs_copy = match Resources::parse(&path, &content, &self.config) {
            Ok(resources) => {
                resources.warnings().iter().for_each(|warning| self.disk.log(Level::Warning, warning.to_string()));
                self.resources = resources;
                self.resources.needs_cleaning()
            }
            Err(problem) => {
                self.disk.log(Level::Error, format!("{problem}; keeping the previous groups"));
                true
            }
        };
        self.folder = if needs_copy { copy_scripts(&self.resources)? } else { paths::SCRIPTS.into() };
        self.content = Some(content);
        Ok(())
    }

    pub(crate) fn groups(&mut self) -> Vec<Group> {
        if let Err(failure) = self.refresh() {
            self.disk.log(Level::Error, failure.to_string());
        }
        self.resources.groups().to_vec()
    }

    /// Starts a script, and reports its exit later. The services that it starts outlive it and this daemon.
    pub(crate) fn start(&mut self, script: &Script, environment: Vec<(String, String)>) -> Result<(), Failure> {
        self.refresh()?;
        let manager = |operation, key| {
            let mut command = Command::new(self.folder.join(MANAGER));
            command.arg(operation).arg(text::to_path(key));
            command
        };
        let mut command = match script {
            Script::Status(key) => manager("status", key),
            Script::Take(key) => manager("takegroup", key),
            Script::Give(key) => manager("givegroup", key),
            Script::Hook(message) => hook(message),
        };
        command.envs(environment).env("HA_NOARCHBIN", &self.folder).env_remove("NOTIFY_SOCKET").process_group(0);
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        let leftover = self.leftover.take();
        let (records, inputs, disk) = (self.records.clone(), self.inputs.clone(), self.disk.clone());
        tokio::task::spawn_local(async move {
            let result = run(&mut command, leftover, &records, &disk).await;
            let failure = Failure::of(command.as_std().get_program().display());
            let is_success = result.map_err(|error| disk.log(Level::Error, failure(error).to_string())) == Ok(true);
            let _ignored = inputs.send(Input::ScriptExit(is_success)).await; // it only fails as the daemon ends
        });
        Ok(())
    }
}

/// Runs a script once the `leftover` one has ended. Returns whether it has succeeded.
async fn run(
    command: &mut Command,
    leftover: Option<Watched>,
    records: &RefCell<Records>,
    disk: &Disk,
) -> io::Result<bool> {
    if let Some(process) = leftover {
        disk.log(Level::Warning, format!("Waiting for process {}, a script of an earlier run", process.pid()));
        drop(Readable::of(process.end_fd())?.ready().await?);
    }
    let mut child = command.spawn()?;
    if let Some(pid) = child.id() {
        records.borrow_mut().set(0, RECORD, pid);
    }
    Ok(child.wait().await?.success())
}

/// Returns the call of `harc` for a message. Fields in capitals are left out: variables such as `HA_BIN` choose what root runs.
fn hook(message: &Message) -> Command {
    let mut command = Command::new(path_of("harc"));
    command.arg(message.kind());
    // the daemon has checked the first field of each name, so that one must win
    for (name, value) in
        message.fields().rev().filter(|(name, _)| name.starts_with(|first: char| first.is_ascii_lowercase()))
    {
        match value {
            Value::Text(text) => command.env(format!("HA_{name}"), OsStr::from_bytes(text)),
            _ => command.env_remove(format!("HA_{name}")),
        };
    }
    command
}

/// Returns a folder with Debian's scripts in which they read a clean copy of `resources`. Programs in `/run` cannot be executed.
fn copy_scripts(resources: &Resources) -> Result<PathBuf, Failure> {
    let clean = disk::write_private("haresources", &resources.clean_text())?;
    let folder = Path::new(paths::STATE).join("scripts");
    let fill = || {
        fs::create_dir_all(&folder)?;
        let manager = fs::read_to_string(Path::new(paths::SCRIPTS).join(MANAGER))?;
        if !manager.contains(FILE_IN_MANAGER) {
            return Err(io::Error::other("this ResourceManager needs haresources as plain text with Unix line ends"));
        }
        sys_os::store_file(
            &folder,
            MANAGER,
            0o755,
            manager.replace(FILE_IN_MANAGER, &clean.to_string_lossy()).as_bytes(),
        )?;
        let links = fs::read_dir(paths::SCRIPTS)?.flatten().map(|entry| (entry.path(), folder.join(entry.file_name())));
        links.filter(|(_, link)| link.symlink_metadata().is_err()).try_for_each(|(script, link)| symlink(script, link))
    };
    fill().map_err(Failure::of(folder.display()))?;
    Ok(folder)
}
