//! Files that tell the next executor which resources are active, and how they were started.
//!
//! Each file has one activation as XML. Parameters can be passwords, so only root can enter the directory.

use core_executor::Executor;
use core_messages::executor::Activation;
use core_types::{Level, paths::EXECUTOR_RECORDS};
use core_xml::{Document, Escapes, Form, Limits};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use sys_pacemaker_daemon::Logger;

/// The version of the files' format.
const FORMAT: &str = "1";
/// The extension of a file that is still being written.
const UNFINISHED: &str = "new";

/// The stored activations.
pub(crate) struct Activations {
    directory: PathBuf,
    /// By resource, whose name need not be valid for a file.
    files: RefCell<BTreeMap<String, PathBuf>>,
    logger: Rc<Logger>,
}

impl Activations {
    pub(crate) fn new(logger: Rc<Logger>) -> Activations {
        Activations { directory: format!("{EXECUTOR_RECORDS}-active").into(), files: RefCell::default(), logger }
    }

    /// Passes the activations of earlier executors to this one, and removes the files that it cannot read.
    pub(crate) fn inherit(&self, executor: &mut Executor) {
        for path in fs::read_dir(&self.directory).into_iter().flatten().flatten().map(|entry| entry.path()) {
            let Some(activation) = read(&path) else {
                let _ignored = fs::remove_file(path); // if it stays, the next executor tries again
                continue;
            };
            self.files.borrow_mut().insert(activation.resource.clone(), path);
            executor.inherit_activation(activation);
        }
    }

    /// Stores what has changed in the executor. A failure is only logged.
    pub(crate) fn update(&self, executor: &mut Executor) {
        let mut files = self.files.borrow_mut();
        for (resource, activation) in executor.take_changed_activations() {
            let new_path = || self.directory.join(format!("{:032x}", sys_os::random()));
            let written =
                activation.map(|new| self.write(files.entry(resource.clone()).or_insert_with(new_path), &new));
            if let Some(Err(error)) = &written {
                let text = format!("Could not record the start of {resource} in {}: {error}", self.directory.display());
                self.logger.log(Level::Warning, "main", &text);
            }

            // Outdated parameters would get the resource restarted, so no file is better than an old one.
            if !matches!(written, Some(Ok(())))
                && let Some(path) = files.remove(&resource)
            {
                let _ignored = fs::remove_file(path); // it may never have been written
            }
        }
    }

    fn write(&self, path: &Path, activation: &Activation) -> io::Result<()> {
        let mut document = Document::new("activations");
        document.set_attribute(document.root(), "format", FORMAT);
        activation.append_to(&mut document);

        DirBuilder::new().recursive(true).mode(0o700).create(&self.directory)?;
        let unfinished = path.with_extension(UNFINISHED);
        fs::write(&unfinished, document.text_with(document.root(), Form::Compact, Escapes::Standard))?;
        fs::rename(unfinished, path)
    }
}

/// Returns the activation in a file; `None` if that is unfinished, damaged or of another format.
fn read(path: &Path) -> Option<Activation> {
    let document = Document::parse(&fs::read_to_string(path).ok()?, Limits::default()).ok()?;
    if path.extension().is_some() || document.attribute(document.root(), "format") != Some(FORMAT) {
        return None;
    }

    Activation::all_in(&document).next()
}
