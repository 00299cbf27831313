//! A daemon's children on a host with little to give. This changes the limits of its process, so it is a program of its own.

use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::sys::signal::{SigHandler, Signal, signal};
use std::fs::{self, File};
use std::io::Read;
use std::os::fd::AsRawFd;
use std::os::unix::fs::PermissionsExt;
use sys_process::{Child, Exit, Input, Program, Spawner, Stream};

#[test]
fn many_agents_that_wait_for_their_disk_hold_up_nothing() {
    let (_, hard) = getrlimit(Resource::RLIMIT_NOFILE).expect("the limits");
    setrlimit(Resource::RLIMIT_NOFILE, 32, hard).expect("a lower limit");
    let spawner = Spawner::new(Vec::new()).expect("a spawner");

    let folder = tempfile::tempdir().expect("a temporary directory");
    let path = folder.path().join("agent");
    fs::write(&path, "#!/bin/sh\nulimit -n\n").expect("an agent");
    fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).expect("its mode");

    // A lease makes execve(2) wait, and sends SIGIO to its holder.
    let lease = File::open(&path).expect("the agent");
    // SAFETY: no handler is installed, and fcntl(2) takes plain integers
    unsafe {
        signal(Signal::SIGIO, SigHandler::SigIgn).expect("an ignored signal");
        assert_eq!(libc::fcntl(lease.as_raw_fd(), libc::F_SETLEASE, libc::F_WRLCK), 0);
    }

    let (mut reader, writer) = std::io::pipe().expect("a pipe");
    let program = Program { path: &path, arguments: &[], environment: &[], user: None, input: Input::Nothing };
    let mut children: Vec<Child> = (0..20).map(|_| spawner.spawn(program).expect("a child")).collect();
    drop(writer);
    assert_eq!(reader.read(&mut [0]).ok(), Some(0), "no child keeps the daemon's descriptors");
    assert!(children.iter_mut().all(|child| child.try_wait() == Ok(None)));

    drop(lease);
    for mut child in children {
        assert_eq!(child.wait(None), Ok(Some(Exit::Code(0))));
        child.read(Stream::Out);
        assert_eq!(child.output(Stream::Out), "32\n");
    }
}
