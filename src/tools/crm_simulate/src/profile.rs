//! Measures how long it takes to plan transitions (`pcmk__profile_dir()`).

use crate::{
    Host, Options, Reader, Source,
    output::{Item, Output},
    plan_status,
};
use core_scheduler::Settings;
use core_status::Status;
use std::{
    fs, io,
    path::{Path, PathBuf},
    time::Instant,
};

/// Plans each CIB in a folder several times and shows the time that this takes, with the upgrade of the CIB.
///
/// # Errors
/// The folder cannot be read.
pub fn profile(folder: &Path, options: &Options, reader: &Reader, host: &Host, request: &str) -> io::Result<Output> {
    let mut output = Output::new(options, host.release, request);
    let settings = Settings {
        show_scores: options.sections.scores,
        show_utilization: options.sections.utilization,
        ignore_private_changes: true,
        ..Settings::default()
    };
    for file in cibs_in(folder)? {
        let start = Instant::now();
        let cib = match reader.read(&Source::File(file.clone())) {
            Ok(cib) => cib,
            Err(error) => {
                output.add_error(&error.to_string());
                continue;
            }
        };
        let date = options.date.as_deref();
        if let Some(date) = date {
            output.add(Item::Time(&format!("Setting effective cluster time: {date}")));
        }
        let (input, _) = host.input(cib, date);
        let mut last = None;
        for _ in 0..options.repeat {
            last = Some(plan_status(Status::read(input.clone()), settings));
        }
        output.add(Item::Timing(&file, last.as_ref(), start.elapsed().as_secs_f32()));
    }
    Ok(output)
}

/// Returns the files with CIBs in a folder, the last name first.
fn cibs_in(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut names: Vec<_> = fs::read_dir(folder)?.map(|entry| Ok(entry?.file_name())).collect::<io::Result<_>>()?;
    names.retain(|name| !name.to_string_lossy().starts_with('.'));
    names.sort();
    let files = names.into_iter().rev().map(|name| folder.join(name));
    Ok(files.filter(|file| file.extension().is_some_and(|extension| extension == "xml") && file.is_file()).collect())
}
