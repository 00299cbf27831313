//! Finds the place of a key in the files, for error messages.

use crate::error::{Error, Place};
use std::collections::BTreeMap;

/// What the map does not show of the files: the places where keys are set and where sections start, and slips.
#[derive(Clone, Debug, Default)]
pub struct Sources {
    places: BTreeMap<String, Place>,
    /// Warnings for the log about what was probably meant otherwise. Each names its place.
    pub slips: Vec<String>,
}

impl Sources {
    /// Records where a key is set or a section starts. Replaces an earlier place of the same name.
    pub(crate) fn record_place(&mut self, key: &str, file: &str, line: usize) {
        self.places.insert(key.to_owned(), Place { file: file.to_owned(), line });
    }

    /// Adds to an error the place where its key is set. If the key is not set, uses a key that it was derived from, or
    /// else the start of the section that lacks the key.
    pub fn locate(&self, mut error: Error) -> Error {
        let (None, Some(key)) = (&error.place, &error.key) else { return error };
        let derived_from = error.derived_from.iter().copied();
        let written = std::iter::once(key.as_str()).chain(derived_from).find(|key| self.places.contains_key(*key));
        let sections = std::iter::successors(Some(key.as_str()), |path| Some(path.rsplit_once('.')?.0));
        error.place = written
            .or_else(|| sections.skip(1).find(|path| self.places.contains_key(*path)))
            .map(|name| self.places[name].clone());
        error.key = Some(written.unwrap_or(key).to_owned());
        error
    }
}
