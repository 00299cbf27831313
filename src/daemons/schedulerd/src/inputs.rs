//! The files in which the scheduler's inputs are saved, so that users can see later why the cluster did something.

use core_cib_model::options;
use core_types::Release;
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

/// The file that an input is to be written to, and the number of the one after it.
#[derive(Debug)]
pub(crate) struct Slot {
    file: PathBuf,
    counter: PathBuf,
    next: String,
    digest: String,
}

/// Why an input is not saved.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Unsaved {
    /// It is the same as last time, and is not written again.
    Unchanged,
    /// The cluster's options forbid to save such inputs.
    Disabled,
}

/// The saved inputs.
#[derive(Debug)]
pub(crate) struct Inputs {
    folder: PathBuf,
    /// Digest of the last input, unless it was not saved.
    last_digest: Option<String>,
    last_file: Option<PathBuf>,
}

impl Inputs {
    pub(crate) fn new(folder: PathBuf) -> Inputs {
        Inputs { folder, last_digest: None, last_file: None }
    }

    /// Chooses the file for an input. `limit` is the value of the series' option.
    pub(crate) fn reserve(&mut self, cib: &Document, series: Series, limit: Option<&str>) -> Result<Slot, Unsaved> {
        let parse = |limit: &str| limit.parse().ok();
        let default = || parse(options::find(series.option, Release::OLDEST)?.default);
        let limit = limit.and_then(parse).or_else(default).unwrap_or(-1);
        if limit == 0 {
            (self.last_digest, self.last_file) = (None, None);
            return Err(Unsaved::Disabled);
        }
        let digest = cib_digest(cib, cib.root());
        if self.last_digest.as_ref() == Some(&digest) {
            return Err(Unsaved::Unchanged);
        }
        let counter = self.folder.join(format!("{}.last", series.name));
        let number = fs::read_to_string(&counter).ok().and_then(|text| text.trim().parse::<u32>().ok()).unwrap_or(0);
        let file = self.folder.join(format!("{}-{number}.bz2", series.name));
        (self.last_digest, self.last_file) = (None, Some(file.clone()));
        Ok(Slot { file, counter, next: next_number(number, limit), digest })
    }

    /// Writes an input, with `time` as its `execution-date`, in seconds since 1970.
    pub(crate) fn save(&mut self, slot: Slot, mut cib: Document, time: u64) -> io::Result<()> {
        cib.set_attribute(cib.root(), "execution-date", &time.to_string());
        sys_cib::write_plain(&slot.file, &cib)?;
        fs::write(slot.counter, slot.next)?;
        self.last_digest = Some(slot.digest);
        Ok(())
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
        let temporary = tempfile::tempdir().expect("a temporary directory");
        let folder = temporary.path().join("inputs");
        let mut inputs = Inputs::new(folder.clone());
        let cib = Document::new("cib");
        let mut save = || inputs.reserve(&cib, OTHERS, None).map(|slot| inputs.save(slot, cib.clone(), 0).is_ok());
        let without_folder = save();
        fs::create_dir(&folder).unwrap();
        let (with_folder, repeated) = (save(), save());
        assert_eq!([without_folder, with_folder, repeated], [Ok(false), Ok(true), Err(Unsaved::Unchanged)]);
    }

    #[test]
    fn a_full_series_starts_again() {
        assert_eq!(next_number(3, 5), "4");
        assert_eq!(next_number(4, 5), "0");
        assert_eq!(next_number(4, -1), "5");
    }
}
