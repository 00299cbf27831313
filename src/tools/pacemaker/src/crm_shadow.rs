//! `crm_shadow`: manages copies of the CIB, which users change without consequences.

use crate::{
    base::{CommandLine, Explain, Failure, Outcome, Output, Tool, Xml},
    cluster::cib::{self, Cib, DANGEROUS, force_hint},
};
use clap::Args;
use core_cib::{Checks, difference, patch_lines_for};
use core_messages::{cib::Operation, exit};
use core_status::Markup;
use core_types::{
    Change::{CibToolsNameThemselves, MissingDigestIsNamed, ShadowResetNeedsForce},
    Release, paths,
    text::{from_bytes, to_path},
};
use core_xml::Document;
use std::{
    fs,
    io::ErrorKind,
    os::unix::process::CommandExt,
    path::{Path, PathBuf},
    process::Command,
};
use sys_os::variable;

/// The variable that makes all tools use a shadow.
const ACTIVE: &str = "CIB_shadow";

/// Manages shadows: copies of the CIB that the tools change in place of the cluster's
#[derive(Args)]
pub(crate) struct Arguments {
    /// Copy the cluster's CIB to a new shadow, and use it
    #[arg(short, long, value_name = "NAME")]
    create: Option<String>,
    /// Create an empty shadow, and use it
    #[arg(short = 'e', long, value_name = "NAME")]
    create_empty: Option<String>,
    /// Copy the cluster's CIB to a shadow again, and use it
    #[arg(short, long, value_name = "NAME")]
    reset: Option<String>,
    /// Use this shadow
    #[arg(short, long, value_name = "NAME")]
    switch: Option<String>,
    /// Replace the cluster's configuration by this shadow's; needs --force
    #[arg(short = 'C', long, value_name = "NAME")]
    commit: Option<String>,
    /// Remove this shadow; needs --force
    #[arg(short = 'D', long, value_name = "NAME")]
    delete: Option<String>,
    /// Show the name of the shadow in use
    #[arg(short, long)]
    which: bool,
    /// Show its file
    #[arg(short = 'F', long)]
    file: bool,
    /// Show its content
    #[arg(short = 'p', long)]
    display: bool,
    /// Show how it differs from the cluster's CIB, and exit with 1 if it does
    #[arg(short, long)]
    diff: bool,
    /// Open it with $EDITOR
    #[arg(short = 'E', long)]
    edit: bool,
    /// Do not start a shell that uses the shadow
    #[arg(short, long)]
    batch: bool,
    /// Commit the status, too
    #[arg(short, long)]
    all: bool,
    /// The schema of an empty shadow
    #[arg(short, long, value_name = "SCHEMA")]
    validate_with: Option<String>,
    /// Confirm that something is overwritten or removed
    #[arg(short, long)]
    force: bool,
}

impl Tool for Arguments {
    const NAME: &str = "crm_shadow";
    const COMMANDS: &[&str] =
        &["create", "create_empty", "reset", "switch", "commit", "delete", "which", "file", "display", "diff", "edit"];

    fn error_prefix(release: Release) -> &'static str {
        cib::error_prefix(Self::NAME, release)
    }

    fn prepare(&mut self, line: &mut CommandLine, _: Release) -> Outcome {
        line.refuse_others()
    }

    fn run(self, output: &mut Output, release: Release) -> Outcome {
        let named = [&self.create, &self.create_empty, &self.reset, &self.switch, &self.commit, &self.delete];
        let name = match named.into_iter().find_map(Clone::clone) {
            Some(name) => name,
            None if self.which || self.file || self.display || self.diff || self.edit => variable(ACTIVE)
                .ok_or_else(|| Failure::new(exit::NO_SUCH_OBJECT, "No active shadow configuration defined"))?,
            None => return Err(Failure::no_command("--create or --diff")),
        };
        let path = sys_cib::shadow_file(to_path(&name).as_os_str(), Path::new(paths::CIB), &mut Vec::new());
        let shadow = Shadow { name, path, release, is_terse: release.has(CibToolsNameThemselves) };
        if !self.force {
            self.check_danger(&shadow)?;
        }
        match self {
            Arguments { commit: Some(_), all, .. } => shadow.commit(all, output),
            Arguments { delete: Some(_), .. } => shadow.delete(output),
            Arguments { edit: true, .. } => shadow.edit(),
            Arguments { switch: Some(_), .. } => shadow.must_exist().and_then(|()| self.enter(&shadow, output)),
            Arguments { create: None, create_empty: None, reset: None, .. } => self.show(&shadow, output),
            _ => self.fill(&shadow, output).and_then(|()| self.enter(&shadow, output)),
        }
    }
}

impl Arguments {
    /// Fails if the command destroys something, or may be meant for the shadow in use.
    fn check_danger(&self, Shadow { name, path, release, is_terse }: &Shadow) -> Outcome {
        let other = variable(ACTIVE).filter(|active| active != name);
        let other = other
            .map(|active| format!("supplied shadow instance ({name}) is not the same as the active one ({active})."));
        let effect = match self {
            Arguments { commit: Some(_), .. } => Some("commit command overwrites the active cluster configuration"),
            Arguments { delete: Some(_), .. } => Some("delete command removes the specified shadow file"),
            Arguments { reset: Some(_), .. } if release.has(ShadowResetNeedsForce) => {
                Some("reset command overwrites the active shadow configuration")
            }
            _ => None,
        };
        let (code, reason) = match (effect, other) {
            (Some(effect), Some(other)) if *is_terse => {
                (exit::USAGE, format!("The {effect}.\nAdditionally, the {other}\n"))
            }
            (Some(effect), None) => {
                (exit::USAGE, if *is_terse { format!("The {effect}.\n") } else { DANGEROUS.to_owned() })
            }
            (_, Some(other)) if effect.is_some() || self.reset.is_some() => (exit::USAGE, format!("The {other}\n")),
            _ if (self.create.is_some() || self.create_empty.is_some()) && path.exists() => {
                (exit::CANNOT_CREATE, format!("A shadow instance '{name}' already exists.\n"))
            }
            _ => return Ok(()),
        };
        let victim = if *is_terse && self.commit.is_none() { "shadow file" } else { "cluster" };
        Err(Failure::new(code, format_args!("{reason}{}{}", if *is_terse { "" } else { "  " }, force_hint(victim))))
    }

    /// Writes a new content to the shadow.
    fn fill(&self, shadow: &Shadow, output: &mut Output) -> Outcome {
        if self.reset.is_some() && !(shadow.is_terse && self.force) {
            shadow.must_exist()?;
        }
        let content = if self.create_empty.is_some() {
            let empty = cib::empty(self.validate_with.as_deref(), 0, shadow.release);
            output.line(format_args!(
                "Created new {} configuration",
                empty.attribute(empty.root(), "validate-with").unwrap_or_default()
            ));
            empty
        } else {
            shadow.real_content(output)?
        };
        let verb = if self.reset.is_some() { "reset" } else { "create" };
        sys_cib::write_plain(&shadow.path, &content)
            .or_fail(format_args!("Could not {verb} the shadow instance '{}'", shadow.name))
    }

    /// Starts a shell that uses the shadow, or tells the user how to get one.
    fn enter(&self, shadow: &Shadow, output: &mut Output) -> Outcome {
        let (name, shell) = (&shadow.name, variable("SHELL").filter(|_| !self.batch));
        if !shadow.is_terse {
            output.line("Setting up shadow instance");
        }
        if shadow.has_shell() {
            return Ok(());
        }
        if let Some(shell) = shell {
            output.line("Press Ctrl+D to exit the crm_shadow shell");
            output.flush();
            let mut command = Command::new(&shell);
            // the user's own files would set another prompt
            command.args(["--norc", "--noprofile"].iter().filter(|_| Path::new(&shell).ends_with("bash")));
            return Err(command.env("PS1", shadow.prompt()).env(ACTIVE, name).exec())
                .or_fail(format_args!("Failed to launch shell '{shell}'"));
        }
        let aim = match (self.switch.is_some(), shadow.is_terse) {
            (true, _) => "To switch to the named shadow instance,",
            (false, true) => "A new shadow instance was created. To begin using it,",
            (false, false) => "A new shadow instance was created.  To begin using it",
        };
        let (verb, command) = if shadow.is_terse {
            ("enter", format!("\texport {ACTIVE}={name}"))
        } else {
            ("paste", format!("  {ACTIVE}={name} ; export {ACTIVE}"))
        };
        instruct(&format!("{aim} {verb} the following into your shell:\n{command}"), output);
        Ok(())
    }

    fn show(&self, shadow: &Shadow, output: &mut Output) -> Outcome {
        let mut content = (self.display || self.diff).then(|| shadow.read()).transpose()?;
        if let Some(new) = content.take_if(|_| self.diff) {
            content = difference(&shadow.real_content(output)?, new, Checks::Version, shadow.release);
        }
        let file = self.file.then(|| shadow.path.display().to_string());
        output.xml(|markup| {
            _ = markup.begin("shadow").attribute("instance", &shadow.name).optional("file", file.as_ref());
        });
        match &content {
            Some(content) if self.display => output.document("content", content),
            Some(patchset) if output.is_xml() => output.document("xml-patchset", patchset),
            Some(patchset) => show_patch(patchset, shadow.release, output),
            None if self.diff => {}
            None => output.line(file.as_ref().unwrap_or(&shadow.name)),
        }
        output.xml(Markup::end);
        if self.diff && content.is_some() { Err(Failure::silent(exit::ERROR)) } else { Ok(()) }
    }
}

fn instruct(text: &str, output: &mut Output) {
    output.line(text);
    output.xml(|markup| markup.text_element("instruction", text));
}

struct Shadow {
    name: String,
    path: PathBuf,
    release: Release,
    /// Whether the release has the shorter instructions.
    is_terse: bool,
}

impl Shadow {
    fn prompt(&self) -> String {
        format!("shadow[{:.40}] # ", self.name)
    }

    fn is_active(&self) -> bool {
        variable(ACTIVE).as_ref() == Some(&self.name)
    }

    /// Returns whether the tool runs in a shell that it has started for this shadow.
    fn has_shell(&self) -> bool {
        self.is_active() && variable("PS1") == Some(self.prompt())
    }

    fn must_exist(&self) -> Outcome {
        fs::metadata(&self.path).map(drop).or_fail(format_args!("Could not access shadow instance '{}'", self.name))
    }

    fn read(&self) -> Outcome<Document> {
        self.must_exist()?;
        Xml::File(&from_bytes(self.path.as_os_str().as_encoded_bytes()))
            .read()
            .map_err(|cause| Failure::new(exit::NO_INPUT, cause))
    }

    /// Opens the CIB that the shadow stands in for.
    fn open_real(&self, output: &Output) -> Outcome<Cib> {
        Cib::open(
            std::env::var_os("CIB_file").filter(pacemaker_client::settings::is_set).map(PathBuf::from),
            Arguments::NAME,
            output.log(),
            self.release,
        )
        .or_fail("Could not connect to CIB")
    }

    fn real_content(&self, output: &Output) -> Outcome<Document> {
        self.open_real(output)?.into_whole().or_fail("Could not query the non-shadow CIB")
    }

    fn commit(&self, with_status: bool, output: &mut Output) -> Outcome {
        let (content, mut cib) = (self.read()?, self.open_real(output)?);
        let replaced = match content.child(content.root(), Some("configuration")) {
            None => return Err(Failure::new(exit::DATA, format_args!("{} has no configuration", self.path.display()))),
            Some(_) if with_status => cib.change(Operation::Replace, "cib", content),
            Some(configuration) => cib.change(Operation::Replace, "configuration", content.extract(configuration)),
        };
        replaced.or_fail(format_args!("Could not commit shadow instance '{}' to the CIB", self.name))?;
        if !self.is_terse {
            self.leave(output);
        }
        cib::save(cib, self.release)
    }

    fn delete(&self, output: &mut Output) -> Outcome {
        let removed = fs::remove_file(&self.path)
            .or_else(|error| if error.kind() == ErrorKind::NotFound { Ok(()) } else { Err(error) });
        removed.map(|()| self.leave(output)).or_fail(format_args!("Could not remove shadow instance '{}'", self.name))
    }

    /// Tells the user how to get back to the cluster.
    fn leave(&self, output: &mut Output) {
        if self.has_shell() {
            instruct("Press Ctrl+D to exit the crm_shadow shell", output);
        } else if !self.is_terse {
            instruct(
                &format!(
                    "Please remember to unset the {ACTIVE} variable by pasting the following into your shell:\n  unset {ACTIVE}"
                ),
                output,
            );
        } else if self.is_active() {
            instruct(
                &format!(
                    "Remember to unset the {ACTIVE} variable by entering the following into your shell:\n\tunset {ACTIVE}"
                ),
                output,
            );
        }
    }

    fn edit(&self) -> Outcome {
        self.must_exist()?;
        let editor =
            variable("EDITOR").ok_or_else(|| Failure::new(exit::NOT_CONFIGURED, "No value for EDITOR defined"))?;
        let error = Command::new(&editor).arg(&self.path).exec();
        Err(Failure::new(
            exit::SYSTEM_FILE,
            format_args!("Could not invoke EDITOR ({editor} {}): {error}", self.path.display()),
        ))
    }
}

/// Shows a patchset as the log does.
fn show_patch(patchset: &Document, release: Release, output: &mut Output) {
    for line in patch_lines_for(patchset, "cib_perform_op", true) {
        if line.starts_with("Diff: +++") && release.has(MissingDigestIsNamed) {
            output.line(line.replace("(null)", "(no digest)"));
        } else if !line.contains("Local-only Change") {
            output.line(line);
        }
    }
}
