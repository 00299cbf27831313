//! Reads a service's pid file as root, although the service's user may have put anything in its place.
//!
//! Opening a device or a pipe can already have effects, so only a plain file is ever opened. No error quotes the content.

use nix::{
    fcntl::readlinkat,
    libc::{O_NOCTTY, O_NOFOLLOW, O_NONBLOCK, O_PATH},
};
use std::{
    fs::File,
    io::{self, Read},
    os::{
        fd::AsRawFd,
        unix::fs::{MetadataExt, OpenOptionsExt},
    },
    path::Path,
};

/// Number of bytes that are read.
const LENGTH_MAX: u64 = 64;
/// Maximum number of symbolic links from the configured name to the file.
const LINKS_MAX: usize = 8;

/// Returns the process id with which a file begins. Follows a symbolic link in place of the file only if the user `trusted` owns it.
pub(crate) fn read_pid(path: &Path, trusted: u32) -> io::Result<u32> {
    let place = find_plain_file(path, trusted)?;

    // The descriptor stands for the file that was checked, even if its name has been replaced since. A lease must not block this.
    let checked = format!("/proc/self/fd/{}", place.as_raw_fd());
    let file = File::options().read(true).custom_flags(O_NONBLOCK | O_NOCTTY).open(checked)?;

    // The kernel's own files have no length, and reading some of them consumes their content.
    let mut start = Vec::new();
    file.take(place.metadata()?.len().min(LENGTH_MAX)).read_to_end(&mut start)?;

    let text = String::from_utf8_lossy(&start);
    let pid = text.split_whitespace().next().and_then(|word| word.parse::<i32>().ok()).filter(|pid| *pid > 0);
    pid.map(i32::cast_unsigned).ok_or_else(|| io::Error::other("it does not begin with a process id"))
}

/// Returns a descriptor that only names the plain file at `path`, without opening anything.
fn find_plain_file(path: &Path, trusted: u32) -> io::Result<File> {
    let mut path = path.to_owned();
    for _ in 0..=LINKS_MAX {
        let place = File::options().read(true).custom_flags(O_PATH | O_NOFOLLOW).open(&path)?;
        let metadata = place.metadata()?;
        if metadata.is_file() {
            return Ok(place);
        }
        if !metadata.is_symlink() {
            return Err(io::Error::other("it is no plain file"));
        }
        if metadata.uid() != trusted {
            return Err(io::Error::other("it is another user's symbolic link; name the file itself"));
        }

        path.pop();
        path.push(readlinkat(&place, "")?);
    }
    Err(io::Error::other("it has too many symbolic links"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use nix::{sys::stat::Mode, unistd};
    use std::{fs, io::Write, os::unix::fs::symlink};

    fn own_user() -> u32 {
        unistd::geteuid().as_raw()
    }

    #[test]
    fn only_a_positive_number_is_a_process_id() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("pid");
        let cases =
            [("42\n/data\n", Some(42)), (" 7", Some(7)), ("0", None), ("-1", None), ("4294967295", None), ("", None)];
        for (text, expected) in cases {
            fs::write(&path, text).unwrap();
            assert_eq!(read_pid(&path, own_user()).ok(), expected, "{text}");
        }
    }

    #[test]
    fn only_the_trusted_user_s_links_are_followed() {
        let directory = tempfile::tempdir().unwrap();
        let [file, link, circle] = ["file", "link", "circle"].map(|name| directory.path().join(name));
        fs::write(&file, "42").unwrap();
        symlink("file", &link).unwrap();
        symlink("circle", &circle).unwrap();

        assert_eq!(read_pid(&link, own_user()).ok(), Some(42));
        assert_eq!(read_pid(&link, own_user() + 1).ok(), None);
        assert_eq!(read_pid(&file, own_user() + 1).ok(), Some(42));
        assert_eq!(read_pid(&circle, own_user()).ok(), None);
    }

    #[test]
    fn a_pipe_keeps_its_content() {
        let directory = tempfile::tempdir().unwrap();
        let [pipe, link] = ["pipe", "link"].map(|name| directory.path().join(name));
        unistd::mkfifo(&pipe, Mode::S_IRWXU).unwrap();
        symlink(&pipe, &link).unwrap();
        let mut end = File::options().read(true).write(true).custom_flags(O_NONBLOCK).open(&pipe).unwrap();
        end.write_all(b"42").unwrap();

        for path in [&pipe, &link, directory.path()] {
            assert_eq!(read_pid(path, own_user()).unwrap_err().to_string(), "it is no plain file");
        }
        assert_eq!(end.read(&mut [0; 8]).unwrap(), 2);
    }

    #[test]
    fn the_kernel_s_files_are_not_read() {
        // This one begins with a process id.
        assert_eq!(read_pid(Path::new("/proc/self/stat"), own_user()).ok(), None);
    }
}
