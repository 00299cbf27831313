//! Measures how long it takes to plan transitions (`pcmk__profile_dir()`).

use super::{Arguments, Host, Item, Reader, Source, Text, add, failure};
use crate::base::{Outcome, Output};
use core_messages::exit;
use core_scheduler::schedule;
use core_status::{Markup, Status};
use std::{
    fs, io,
    path::{Path, PathBuf},
    time::Instant,
};

impl Arguments {
    /// Plans each CIB in a folder several times and shows the time that this takes, with the upgrade of the CIB.
    pub(super) fn profile(&self, folder: &Path, reader: &Reader, host: &Host, output: &mut Output) -> Outcome {
        let files = cibs_in(folder).map_err(|error| {
            failure(exit::NO_SUCH_OBJECT, format_args!("Could not read {}: {error}", folder.display()))
        })?;
        let (request, rounds) = (self.request(false), self.rounds()?);
        let (sections, date) = (request.sections, request.date.as_deref());
        let mut text = Text::new(sections, host.release, self.is_fancy);
        output.xml(|markup| _ = markup.begin("timings"));
        for file in files {
            let start = Instant::now();
            let input = match reader.read(&Source::File(file.clone())) {
                Ok(cib) => host.input(cib, date).0,
                Err(error) => {
                    output.error(error);
                    continue;
                }
            };
            if let Some(date) = date {
                text.add(Item::Time(&format!("Setting effective cluster time: {date}")));
            }
            let mut last = None;
            for _ in 0..rounds {
                last = Some(schedule(Status::read(input.clone()), request.settings()));
            }
            add(Item::Timing(&file, last.as_ref(), start.elapsed().as_secs_f32()), sections, &mut text, output);
        }
        output.xml(Markup::end);
        output.text(&text.finish());
        Ok(())
    }
}

/// Returns the files with CIBs in a folder, the last name first.
fn cibs_in(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut names: Vec<_> = fs::read_dir(folder)?.map(|entry| Ok(entry?.file_name())).collect::<io::Result<_>>()?;
    names.retain(|name| !name.to_string_lossy().starts_with('.'));
    names.sort();
    let files = names.into_iter().rev().map(|name| folder.join(name));
    Ok(files.filter(|file| file.extension().is_some_and(|extension| extension == "xml") && file.is_file()).collect())
}
