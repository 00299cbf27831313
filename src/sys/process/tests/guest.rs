//! Children of a library's process. This test needs its own process, because other spawners change theirs.

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, FdFlag, fcntl};
use nix::sys::signal::{SigHandler, Signal, signal};
use nix::sys::wait::wait;
use std::ffi::OsStr;
use std::fs::File;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use sys_process::{Exit, Input, Program, SpawnError, Spawner, Stream};

fn run(text: &str, input: Input<'_>, limit: Option<Duration>) -> (Option<Exit>, String) {
    let arguments = [OsStr::new("-c"), OsStr::new(text)];
    let program = Program { path: Path::new("/bin/sh"), arguments: &arguments, environment: &[], user: None, input };
    let mut child = Spawner::for_library(100).spawn(program).expect("a child");
    let exit = child.wait(limit).expect("the child was not waited for");
    if exit.is_none() {
        child.kill(true);
        assert_eq!(child.wait(None), Ok(Some(Exit::Signal(9))));
    }
    (exit, child.output(Stream::Out))
}

#[test]
fn library_processes_stay_unchanged_and_children_inherit_nothing() {
    let leaked = File::open("/dev/null").expect("a file");
    fcntl(&leaked, FcntlArg::F_SETFD(FdFlag::empty())).expect("a flag");
    let (exit, out) = run("ls -l /proc/self/fd | grep -c -- '->'", Input::Nothing, None);
    assert_eq!(exit, Some(Exit::Code(0)), "three, and the folder that it lists");
    assert_eq!(out.as_str(), "4\n", "three, and the folder that it lists");
    assert_eq!(fcntl(&leaked, FcntlArg::F_GETFD), Ok(0), "the process keeps it");

    let text: String = (0..40_000).map(|number| format!("{number}\n")).collect();
    let (exit, out) = run("cat | wc -c; head -c 1 /dev/null", Input::Text(text.as_bytes()), None);
    assert_eq!(exit, Some(Exit::Code(0)));
    assert_eq!(out.trim(), text.len().to_string().as_str());
    let (exit, _) = run("exec <&-; exit 3", Input::Text(text.as_bytes()), None);
    assert_eq!(exit, Some(Exit::Code(3)), "no signal, although the program does not read");

    let (exit, out) = run("echo said; exec sleep 300", Input::Nothing, Some(Duration::ZERO));
    assert!(exit.is_none() && (out.is_empty() || out == "said\n"), "{out}");
    let (exit, out) = run("head -c 3000 /dev/zero | tr '\\0' x; echo end", Input::Nothing, None);
    assert_eq!(exit, Some(Exit::Code(0)));
    assert_eq!(out.len(), 100);
    assert!(out.ends_with("xend\n"), "{out}");
}

#[test]
fn results_arrive_if_the_process_reaps_or_ignores_its_children() {
    let results = || {
        let (exit, out) = run("echo here; exit 3", Input::Nothing, None);
        assert_eq!(exit, Some(Exit::Code(3)));
        assert_eq!(out.as_str(), "here\n");
        assert_eq!(run("kill -TERM $$", Input::Nothing, None).0, Some(Exit::Signal(15)));
        let folder = std::env::temp_dir();
        let program = Program { path: &folder, arguments: &[], environment: &[], user: None, input: Input::Nothing };
        assert_eq!(Spawner::for_library(100).spawn(program).err(), Some(SpawnError::NotRun(Errno::EACCES)));
    };
    let set = |handler| {
        // SAFETY: no handler runs here
        unsafe { signal(Signal::SIGCHLD, handler) }.expect("an action for SIGCHLD")
    };
    set(SigHandler::SigIgn);
    results();
    std::assert_matches!(set(SigHandler::SigDfl), SigHandler::SigIgn, "it stays as the process set it");

    let done = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let reaper = scope.spawn(|| {
            let mut reaped = 0;
            while !done.load(Ordering::Relaxed) {
                reaped += usize::from(wait().is_ok());
                std::thread::yield_now();
            }
            reaped
        });
        (0..50).for_each(|_| results());
        done.store(true, Ordering::Relaxed);
        assert_eq!(reaper.join().expect("a reaper"), 0, "the process has no children of the library");
    });
}
