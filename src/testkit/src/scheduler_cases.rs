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
