//! Writes the CIBs, the graph and the drawing.

use super::{Report, arguments::Files, failure};
use crate::base::Outcome;
use core_messages::exit;
use core_types::text::to_path;
use core_xml::{Document, Escapes, Form};
use nix::errno::Errno;
use std::{
    fs, io,
    path::{Path, PathBuf},
};

impl Files {
    /// Fails if the resulting CIB has no place, because a long simulation would be in vain.
    pub(super) fn check(&self) -> Outcome {
        let Some(path) = self.save_output.as_deref().map(to_path) else { return Ok(()) };
        created(&path, exit::NO_SUCH_OBJECT, fs::OpenOptions::new().append(true).create(true).open(&path).map(drop))
    }

    /// Writes the files, and the resulting CIB also to `shadow`. Stops at the first error.
    pub(super) fn write(&self, report: &Report, shadow: Option<PathBuf>) -> Outcome {
        for path in self.save_output.as_deref().map(to_path).into_iter().chain(shadow) {
            created(&path, exit::NO_SUCH_OBJECT, sys_cib::write_plain(&path, &report.output.cib))?;
        }
        let escapes = Escapes::of_cib(&report.output.cib);
        let text = |document: &Document| document.text_with(document.root(), Form::Formatted, escapes);
        let write = |path: &Option<String>, content: Option<String>, code| {
            let Some((path, content)) = path.as_deref().map(to_path).zip(content) else { return Ok(()) };
            created(&path, code, fs::write(&path, content))
        };
        write(&self.save_input, report.input.as_ref().map(text), exit::NO_SUCH_OBJECT)?;
        // a large graph becomes a text only if it is wanted
        write(&self.save_graph, self.save_graph.as_ref().and(report.graph.as_ref()).map(text), exit::IO)?;
        write(&self.save_dotfile, report.dot.clone(), exit::IO)
    }
}

/// Turns an error into the message that a file could not be created.
fn created(path: &Path, code: u8, result: io::Result<()>) -> Outcome {
    result.map_err(|error| {
        let reason = error.raw_os_error().map_or(error.to_string(), |number| Errno::from_raw(number).desc().to_owned());
        failure(code, format_args!("Could not create '{}': {reason}", path.display()))
    })
}
