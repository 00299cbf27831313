//! The cases of pacemaker's own regression test for its scheduler, which are not part of the repository.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

/// Unpacks the cases below a folder for temporary files. Returns their folder, or `None` without the folder `shared` beside the
/// repository.
pub fn scheduler_cases(temporary: &str) -> Option<PathBuf> {
    let archive = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../shared/cases/scheduler.tar.xz");
    let folder = Path::new(temporary).join("scheduler-cases");
    if !folder.exists() {
        if !archive.exists() {
            return None;
        }
        // other tests may unpack them at the same time
        let own = folder.with_extension(format!("{}-{:?}", std::process::id(), std::thread::current().id()));
        fs::create_dir_all(&own).expect("the folder can be created");
        let status = Command::new("tar").arg("-xJf").arg(&archive).arg("-C").arg(&own).status();
        assert!(status.expect("tar is installed").success(), "the archive can be unpacked");
        fs::rename(&own, &folder).or_else(|_| fs::remove_dir_all(&own)).expect("the folder can be moved or removed");
    }
    Some(folder)
}

/// Removes all attributes with a name from the text of a graph, because their values may differ.
pub fn without_attribute(text: &str, name: &str) -> String {
    let start = format!("{name}=\"");
    let (mut kept, mut rest) = (String::new(), text);
    while let Some((before, after)) = rest.split_once(&start) {
        kept += before;
        rest = after.split_once('"').map_or("", |(_, rest)| rest);
    }
    kept + rest
}
