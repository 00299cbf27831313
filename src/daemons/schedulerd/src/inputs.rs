//! The files in which the scheduler's inputs are saved, so that users can see later why the cluster did something.

use core_status::default_option;
use core_types::paths;
use core_xml::{Document, cib_digest};
use std::{fs, io, path::PathBuf};

/// A series of files, which starts again when it reaches its limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Series {
    name: &'static str,
    /// The cluster option with the number of files. -1 means no limit.
    pub(crate) option: &'static str,
}

/// Inputs that led to errors, to warnings, and all others.
pub(crate) const ERRORS: Series = Series { name: "pe-error", option: "pe-error-series-max" };
pub(crate) const WARNINGS: Series = Series { name: "pe-warn", option: "pe-warn-series-max" };
pub(crate) const OTHERS: Series = Series { name: "pe-input", option: "pe-input-series-max" };

/// What happened to an input.
#[derive(Debug)]
pub(crate) enum Saved {
    /// It was written to a new file.
    Written,
    /// It is the same as last time, and is not written again.
    Unchanged,
    /// The cluster's options forbid to save such inputs.
    Disabled,
    /// It could not be written.
    Failed(io::Error),
}

/// The saved inputs.
#[derive(Debug)]
pub(crate) struct Inputs {
    folder: PathBuf,
    /// Digest of the last input, unless it was not saved.
    last_digest: Option<String>,
    last_file: Option<PathBuf>,
}

/// Checks that files can be created in the folder.
pub(crate) fn check_folder() -> io::Result<()> {
    let probe = PathBuf::from(paths::SCHEDULER_INPUTS).join(".test");
    fs::write(&probe, "")?;
    fs::remove_file(probe)
}

impl Inputs {
    pub(crate) fn new(folder: PathBuf) -> Inputs {
        Inputs { folder, last_digest: None, last_file: None }
    }

    /// Saves an input, unless it has just been saved or the limit is 0. `limit` is the value of the series' option.
    /// Before writing, sets the CIB's `execution-date` to `time`, in seconds since 1970.
    pub(crate) fn save(&mut self, cib: &mut Document, time: u64, series: Series, limit: Option<&str>) -> Saved {
        let parse = |limit: &str| limit.parse().ok();
        let limit = limit.and_then(parse).or_else(|| default_option(series.option).and_then(parse)).unwrap_or(-1);
        if limit == 0 {
            (self.last_digest, self.last_file) = (None, None);
            return Saved::Disabled;
        }
        let digest = cib_digest(cib, cib.root());
        if self.last_digest.as_ref() == Some(&digest) {
            return Saved::Unchanged;
        }
        let counter = self.folder.join(format!("{}.last", series.name));
        let number = fs::read_to_string(&counter).ok().and_then(|text| text.trim().parse::<u32>().ok()).unwrap_or(0);
        let file = self.folder.join(format!("{}-{number}.bz2", series.name));
        cib.set_attribute(cib.root(), "execution-date", &time.to_string());
        let written = sys_cib::write_plain(&file, cib).and_then(|()| fs::write(counter, next_number(number, limit)));
        self.last_digest = written.is_ok().then_some(digest);
        self.last_file = Some(file);
        written.map_or_else(Saved::Failed, |()| Saved::Written)
    }

    /// Returns the file with the last input.
    pub(crate) fn last_file(&self) -> Option<&str> {
        self.last_file.as_ref().and_then(|file| file.to_str())
    }
}

/// Returns the number of the next file as text. It starts again at 0 when it reaches a positive `limit`.
fn next_number(number: u32, limit: i64) -> String {
    let next = number.wrapping_add(1);
    if limit > 0 && i64::from(next) >= limit { 0 } else { next }.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_input_is_saved_again_only_after_a_failed_write() {
        let folder = std::env::temp_dir().join(format!("systole-inputs-{}", std::process::id()));
        let mut inputs = Inputs::new(folder.clone());
        let mut save = || inputs.save(&mut Document::new("cib"), 0, OTHERS, None);
        let without_folder = save();
        fs::create_dir(&folder).unwrap();
        let (with_folder, repeated) = (save(), save());
        fs::remove_dir_all(&folder).unwrap();
        assert!(matches!(without_folder, Saved::Failed(_)), "{without_folder:?}");
        assert!(matches!(with_folder, Saved::Written), "{with_folder:?}");
        assert!(matches!(repeated, Saved::Unchanged), "{repeated:?}");
    }

    #[test]
    fn a_full_series_starts_again() {
        assert_eq!(next_number(3, 5), "4");
        assert_eq!(next_number(4, 5), "0");
        assert_eq!(next_number(4, -1), "5");
    }
}
