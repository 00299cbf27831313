//! Reads files that a less privileged user can replace.

use nix::{sys::stat::Mode, unistd::mkfifo};
use std::{
    fs::{self, File},
    os::unix::fs::symlink,
};
use sys_os::read_untrusted_file;

#[test]
fn only_a_regular_file_of_limited_size_is_read() {
    let directory = tempfile::tempdir().expect("a directory");
    let path = |name: &str| directory.path().join(name);
    fs::write(path("regular"), "content").expect("a file");
    symlink(path("regular"), path("link")).expect("a link");
    mkfifo(&path("fifo"), Mode::S_IRWXU).expect("a FIFO");
    File::create(path("large")).and_then(|file| file.set_len((64 << 20) + 1)).expect("a sparse file");

    assert_eq!(read_untrusted_file(&path("regular")).expect("its content"), b"content");
    assert_eq!(read_untrusted_file(&path("missing")).expect("no error"), b"");
    for name in ["link", "fifo", "large"] {
        assert!(read_untrusted_file(&path(name)).is_err(), "{name}");
    }
}
