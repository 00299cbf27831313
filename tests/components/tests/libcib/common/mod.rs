//! Shared parts of the tests.

// the tests of CIB files do not use it
#[allow(dead_code)]
pub(crate) mod cluster;

pub(crate) use testkit::library::Folder;

/// Builds Systole's library. Returns a folder with it under the name that programs load.
pub(crate) fn systole_library() -> Folder {
    testkit::library::folder_with_library("cib", 27)
}
