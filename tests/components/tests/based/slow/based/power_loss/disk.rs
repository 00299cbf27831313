//! Simulates a folder on a disk that loses power, and returns all states that the disk may then have.
//!
//! A synced file keeps its content. Without a sync, it may have any part of what was written. A synced folder keeps its names.
//! Without a sync, each change of a name may be lost independently of later ones.

use std::collections::{BTreeMap, BTreeSet};

/// Content and age of files by name. The newest file has the highest number.
pub(crate) type Content = BTreeMap<String, (usize, Vec<u8>)>;

/// An operation of a program on the files of a folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum FileOperation {
    /// Creates a file, or truncates it.
    Empty(String),
    /// Appends to a file.
    Append(String, Vec<u8>),
    SyncFile(String),
    SyncFolder,
    Link(String, String),
    Rename(String, String),
    Unlink(String),
}

struct File {
    synced: Vec<u8>,
    /// All later contents; the last one is current.
    since: Vec<Vec<u8>>,
}

impl File {
    fn now(&self) -> &[u8] {
        self.since.last().unwrap_or(&self.synced)
    }

    fn after_power_loss(&self) -> BTreeSet<Vec<u8>> {
        let half = |content: &Vec<u8>| content[..content.len() / 2].to_vec();
        self.since.iter().map(half).chain(self.since.iter().cloned()).chain([self.synced.clone()]).collect()
    }
}

/// A change of names: each name now refers to the file with this number, or to none.
type Renamed = Vec<(String, Option<usize>)>;
type Names = BTreeMap<String, usize>;

fn rename(names: &mut Names, renamed: &Renamed) {
    for (name, file) in renamed {
        match file {
            Some(file) => names.insert(name.clone(), *file),
            None => names.remove(name),
        };
    }
}

/// The simulated folder.
pub(crate) struct Disk {
    files: Vec<File>,
    names: Names,
    synced: Names,
    since: Vec<Renamed>,
}

impl Disk {
    /// Creates a disk with this content.
    pub(crate) fn new(content: Content) -> Disk {
        let names: Names = content.keys().cloned().zip(0..).collect();
        let files = content.into_values().map(|(_, synced)| File { synced, since: Vec::new() }).collect();
        Disk { files, synced: names.clone(), names, since: Vec::new() }
    }

    fn file(&mut self, name: &str) -> &mut File {
        let number = *self.names.get(name).unwrap_or_else(|| panic!("no file {name}"));
        &mut self.files[number]
    }

    /// Returns whether a file with such content exists.
    pub(crate) fn holds(&self, name: &str, is_match: impl FnOnce(&[u8]) -> bool) -> bool {
        self.names.get(name).is_some_and(|number| is_match(self.files[*number].now()))
    }

    fn change(&mut self, renamed: Renamed) {
        rename(&mut self.names, &renamed);
        self.since.push(renamed);
    }

    pub(crate) fn apply(&mut self, operation: &FileOperation) {
        match operation {
            FileOperation::Empty(name) if self.names.contains_key(name) => self.file(name).since.push(Vec::new()),
            FileOperation::Empty(name) => {
                self.files.push(File { synced: Vec::new(), since: Vec::new() });
                self.change(vec![(name.clone(), Some(self.files.len() - 1))]);
            }
            FileOperation::Append(name, more) => {
                let file = self.file(name);
                let content = [file.now(), more].concat();
                file.since.push(content);
            }
            FileOperation::SyncFile(name) => {
                let file = self.file(name);
                file.synced = file.now().to_vec();
                file.since.clear();
            }
            FileOperation::SyncFolder => {
                self.synced = self.names.clone();
                self.since.clear();
            }
            FileOperation::Link(from, to) => self.change(vec![(to.clone(), Some(self.names[from]))]),
            FileOperation::Rename(from, to) => {
                self.change(vec![(to.clone(), Some(self.names[from])), (from.clone(), None)]);
            }
            FileOperation::Unlink(name) => self.change(vec![(name.clone(), None)]),
        }
    }

    /// Returns all possible contents after a power loss.
    pub(crate) fn after_power_loss(&self) -> BTreeSet<Content> {
        assert!(self.since.len() < 16, "too many changes of names without sync: {}", self.since.len());
        let mut found = BTreeSet::new();
        for bits in 0_u32..1 << self.since.len() {
            let mut names = self.synced.clone();
            let survivors = self.since.iter().enumerate().filter(|(index, _)| bits >> index & 1 == 1);
            survivors.for_each(|(_, renamed)| rename(&mut names, renamed));
            found.extend(self.contents(&names));
        }
        found
    }

    fn contents(&self, names: &Names) -> Vec<Content> {
        names.iter().fold(vec![Content::new()], |contents, (name, number)| {
            let content_after = self.files[*number].after_power_loss();
            let with = |content: &Content| {
                let name = name.clone();
                let content = content.clone();
                content_after
                    .iter()
                    .map(move |content_after| {
                        let mut content = content.clone();
                        content.insert(name.clone(), (*number, content_after.clone()));
                        content
                    })
                    .collect::<Vec<Content>>()
            };
            contents.iter().flat_map(with).collect()
        })
    }
}

#[test]
fn changes_that_are_not_synced_may_be_lost() {
    let content = |files: &[(&str, usize, &str)]| -> Content {
        files.iter().map(|(name, age, text)| ((*name).to_owned(), (*age, text.as_bytes().to_vec()))).collect()
    };
    let old = ("a", 0, "old");
    let mut disk = Disk::new(content(&[old]));
    let name = str::to_owned;
    disk.apply(&FileOperation::Empty(name("b")));
    disk.apply(&FileOperation::Append(name("b"), b"new!".to_vec()));
    let expected = [vec![], vec![("b", 1, "")], vec![("b", 1, "ne")], vec![("b", 1, "new!")]];
    let expected = expected.map(|more| content(&[vec![old], more].concat()));
    assert_eq!(disk.after_power_loss(), BTreeSet::from(expected));
    disk.apply(&FileOperation::SyncFile(name("b")));
    disk.apply(&FileOperation::Rename(name("b"), name("a")));
    let new = ("a", 1, "new!");
    let expected = [content(&[old]), content(&[old, ("b", 1, "new!")]), content(&[new])];
    assert_eq!(disk.after_power_loss(), BTreeSet::from(expected));
    disk.apply(&FileOperation::SyncFolder);
    assert_eq!(disk.after_power_loss(), BTreeSet::from([content(&[new])]));
}
