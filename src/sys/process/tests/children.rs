//! Starts children and checks their results and what they inherit.

use core_types::text::to_bytes;
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use std::ffi::OsStr;
use std::fs;
use std::os::fd::{AsFd, AsRawFd};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use sys_process::{Child, Exit, Input, OUTPUT_MAX, Program, SpawnError, Spawner, Stream, Watched};

/// Held while a test has descriptors that the children of other tests would inherit.
static LEAKING: std::sync::Mutex<()> = std::sync::Mutex::new(());

/// A folder that is removed after the test.
struct Folder(tempfile::TempDir);

impl Folder {
    fn new() -> Folder {
        Folder(tempfile::tempdir().expect("a temporary directory"))
    }

    fn script(&self, name: &str, text: &str, mode: u32) -> PathBuf {
        let path = self.0.path().join(name);
        // A file cannot run while any process has it open for writing. Another test's child would inherit our descriptor,
        // so a shell writes the file.
        let written = Command::new("/bin/sh").args(["-c", r#"printf %s "$0" > "$1""#, text]).arg(&path).status();
        assert!(written.expect("a shell").success());
        fs::set_permissions(&path, fs::Permissions::from_mode(mode)).expect("its mode");
        path
    }
}

/// Returns a program without input.
fn plain<'a>(path: &'a Path, arguments: &'a [&'a OsStr]) -> Program<'a> {
    Program { path, arguments, environment: &[], user: None, input: Input::Nothing }
}

fn shell(text: &str, environment: &[(&OsStr, Option<&OsStr>)]) -> Child {
    let arguments = [OsStr::new("-c"), OsStr::new(text)];
    let program = Program { environment, ..plain(Path::new("/bin/sh"), &arguments) };
    Spawner::new(Vec::new()).expect("a spawner").spawn(program).expect("a child")
}

/// Reads a child's output until it has ended.
fn end(child: &mut Child) -> (Exit, String, String) {
    loop {
        let mut fds = vec![child.end_fd().try_clone_to_owned().expect("a duplicate")];
        for stream in [Stream::Out, Stream::Err] {
            fds.extend(child.stream(stream).map(|fd| fd.try_clone_to_owned().expect("a duplicate")));
        }
        let mut polled: Vec<PollFd<'_>> = fds.iter().map(|fd| PollFd::new(fd.as_fd(), PollFlags::POLLIN)).collect();
        poll(&mut polled, PollTimeout::NONE).expect("poll");
        drop(fds);
        for stream in [Stream::Out, Stream::Err] {
            while child.read(stream) {}
        }
        if let Some(exit) = child.try_wait().expect("the child was not waited for") {
            for stream in [Stream::Out, Stream::Err] {
                while child.read(stream) {}
            }
            return (exit, child.output(Stream::Out), child.output(Stream::Err));
        }
    }
}

#[test]
fn exit_codes_and_output_are_returned() {
    let environment = [(OsStr::new("OCF_RESKEY_ip"), Some(OsStr::new("::1 'x'")))];
    let mut child = shell("echo \"$OCF_RESKEY_ip\"; echo why >&2; exit 7", &environment);
    assert_eq!(end(&mut child), (Exit::Code(7), "::1 'x'\n".to_owned(), "why\n".to_owned()));
    assert_eq!(child.try_wait(), Ok(Some(Exit::Code(7))), "again");
    let spawner =
        Spawner::new(vec![("ALL".to_owned(), Some("a".to_owned())), ("HOME".to_owned(), None)]).expect("a spawner");
    let arguments = [OsStr::new("-c"), OsStr::new("echo $ALL${HOME-none}")];
    let program = plain(Path::new("/bin/sh"), &arguments);
    assert_eq!(end(&mut spawner.spawn(program).expect("a child")).1, "anone\n");
    let mut child = shell("printf nonewline; kill -TERM $$", &[]);
    assert_eq!(end(&mut child), (Exit::Signal(15), "nonewline".to_owned(), String::new()));
    assert_eq!(Exit::describe_signal(15), "Terminated");
}

#[test]
fn output_that_is_not_utf8_is_kept() {
    let (_, output, errors) = end(&mut shell("printf 'f\\374r'; printf 'gr\\366\\337e' >&2", &[]));
    assert_eq!(to_bytes(&output).as_ref(), b"f\xfcr");
    assert_eq!(to_bytes(&errors).as_ref(), b"gr\xf6\xdfe");
}

#[test]
fn children_inherit_no_descriptors_and_no_signal_mask() {
    let leaked = fs::File::open("/dev/null").expect("a file");
    nix::fcntl::fcntl(&leaked, nix::fcntl::FcntlArg::F_SETFD(nix::fcntl::FdFlag::empty())).expect("a flag");
    // no shell: it has its own mask and descriptors while it waits
    let run = |path: &str, arguments: &[&str]| {
        let arguments: Vec<&OsStr> = arguments.iter().map(OsStr::new).collect();
        let program = plain(Path::new(path), &arguments);
        let mut child = Spawner::new(Vec::new()).expect("a spawner").spawn(program).expect("a child");
        let pid = child.pid();
        let (exit, out, err) = end(&mut child);
        assert_eq!(exit, Exit::Code(0), "{err}");
        (pid, out)
    };
    let _no_leaks = LEAKING.lock();
    let (_, out) = run("/bin/ls", &["-l", "/proc/self/fd"]);
    let files = out.lines().filter_map(|line| line.split_once(" -> ").map(|(_, file)| file));
    let files: Vec<&str> = files.map(|file| file.split(':').next().unwrap_or_default()).collect();
    assert_eq!(files[..3], ["/dev/null", "pipe", "pipe"], "{out}");
    assert!(files.len() == 4 && files[3].ends_with("/fd"), "besides the folder that it lists: {out}");
    let (_, out) = run("/bin/grep", &["-e", "SigBlk", "-e", "SigIgn", "/proc/self/status"]);
    let after = |name: &str| out.lines().find_map(|line| line.strip_prefix(name)).expect("a line of it").trim();
    assert_eq!(after("SigBlk:"), "0000000000000000");
    let ignored = u64::from_str_radix(after("SigIgn:"), 16).expect("a number");
    assert_eq!(ignored & 1 << 12, 0, "SIGPIPE: {out}");
    let (pid, out) = run("/usr/bin/cut", &["-d ", "-f1,5", "/proc/self/stat"]);
    assert_eq!(out, format!("{pid} {pid}\n"), "it leads its group");
    drop(leaked);
}

#[test]
fn children_read_their_whole_input() {
    // more than a pipe can have (/proc/sys/fs/pipe-max-size, which does not limit root)
    for length in [0, 1, 100_000, 5_000_000] {
        let text = vec![b'x'; length];
        let arguments = [OsStr::new("-c")];
        let program = Program { input: Input::Text(&text), ..plain(Path::new("/usr/bin/wc"), &arguments) };
        let mut child = Spawner::new(Vec::new()).expect("a spawner").spawn(program).expect("a child");
        assert_eq!(end(&mut child).1, format!("{length}\n"));
    }
}

#[test]
fn long_output_is_cut_at_its_beginning() {
    let mut child = shell("head -c 5000000 /dev/zero | tr '\\0' x; echo end; exit 3", &[]);
    let (exit, out, _) = end(&mut child);
    assert_eq!(exit, Exit::Code(3));
    assert_eq!(out.len(), OUTPUT_MAX);
    assert!(out.ends_with("xend\n"));
}

#[test]
fn kill_ends_the_group_only_if_requested() {
    for group in [true, false] {
        let mut child = shell("trap '' TERM; sleep 300 & echo $!; wait", &[]);
        let mut polled = [PollFd::new(child.stream(Stream::Out).expect("open"), PollFlags::POLLIN)];
        poll(&mut polled, PollTimeout::NONE).expect("poll");
        child.read(Stream::Out);
        child.kill(group);
        let (exit, out, _) = end(&mut child);
        assert_eq!(exit, Exit::Signal(9));
        child.kill(true);
        let sleeper = nix::unistd::Pid::from_raw(out.trim().parse().expect("a number"));
        if group {
            while fs::read_to_string(format!("/proc/{sleeper}/stat")).is_ok_and(|stat| !stat.contains(") Z")) {
                std::thread::yield_now();
            }
        } else {
            nix::sys::signal::kill(sleeper, nix::sys::signal::Signal::SIGKILL).expect("it lives on");
        }
    }
}

#[test]
fn the_end_is_reported_while_others_keep_the_pipes_open() {
    let mut child = shell("sleep 300 & echo $!; exit 0", &[]);
    let (exit, out, _) = end(&mut child);
    assert_eq!(exit, Exit::Code(0));
    nix::sys::signal::kill(
        nix::unistd::Pid::from_raw(out.trim().parse().expect("a number")),
        nix::sys::signal::Signal::SIGKILL,
    )
    .expect("it lives on");
}

#[test]
fn programs_that_cannot_run_return_a_reason() {
    let folder = Folder::new();
    let spawner = Spawner::new(Vec::new()).expect("a spawner");
    let spawn = |path: &Path| {
        let mut child = spawner.spawn(plain(path, &[OsStr::new("x")]))?;
        let result = end(&mut child);
        child.start_error().map_or(Ok(result), Err)
    };
    assert_eq!(spawn(Path::new("/no/such")), Err(SpawnError::StatFailed(Errno::ENOENT)));
    let text = folder.script("text", "echo $0 $1", 0o644);
    assert_eq!(spawn(&text), Err(SpawnError::NotRun(Errno::EACCES)));
    assert_eq!(spawn(folder.0.path()), Err(SpawnError::NotRun(Errno::EACCES)));
    let interpreter = folder.script("interpreter", "#!/no/such\n", 0o755);
    assert_eq!(spawn(&interpreter), Err(SpawnError::NotRun(Errno::ENOENT)));
    let bare = folder.script("bare", "echo $0 $1", 0o755);
    assert_eq!(
        spawn(&bare),
        Ok((Exit::Code(0), format!("{} x\n", bare.display()), String::new())),
        "as a shell script"
    );
}

#[test]
#[ignore = "needs root or upstream"]
fn children_run_as_another_user_without_supplementary_groups() {
    let program = Program { user: Some((12345, 23456)), ..plain(Path::new("/usr/bin/id"), &[]) };
    let mut child = Spawner::new(Vec::new()).expect("a spawner").spawn(program).expect("a child");
    assert_eq!(end(&mut child).1, "uid=12345 gid=23456 groups=23456\n");
}

/// Makes system calls fail in the calling thread and in all that it starts, as an older kernel or a container does.
fn refuse(calls: &[libc::c_long], errno: Errno) {
    let step = |code: u32, k, jf| libc::sock_filter { code: code as u16, jt: 0, jf, k };
    let mut steps = vec![step(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, 0, 0)];
    for call in calls {
        steps.push(step(libc::BPF_JMP | libc::BPF_JEQ, *call as u32, 1));
        steps.push(step(libc::BPF_RET, libc::SECCOMP_RET_ERRNO | errno as u32, 0));
    }
    steps.push(step(libc::BPF_RET, libc::SECCOMP_RET_ALLOW, 0));

    let filter = libc::sock_fprog { len: steps.len() as u16, filter: steps.as_mut_ptr() };
    nix::sys::prctl::set_no_new_privs().expect("a flag");
    // SAFETY: prctl(2) copies the filter, which outlives the call
    assert_eq!(unsafe { libc::prctl(libc::PR_SET_SECCOMP, libc::SECCOMP_MODE_FILTER, &filter) }, 0);
}

/// Runs a test with all system calls, and without the newer ones.
fn on_all_kernels(test: fn()) {
    let newer = vec![libc::SYS_close_range, libc::SYS_pidfd_open, libc::SYS_pidfd_send_signal];
    for (calls, errno) in [
        (Vec::new(), Errno::ENOSYS),
        (newer.clone(), Errno::ENOSYS),
        (newer, Errno::EPERM),
        (vec![libc::SYS_pidfd_send_signal], Errno::EPERM),
        // the descriptors cannot be listed either
        (vec![libc::SYS_close_range, libc::SYS_getdents64], Errno::EINVAL),
    ] {
        let thread = std::thread::Builder::new().name(format!("{errno} for {calls:?}"));
        let thread = thread.spawn(move || {
            refuse(&calls, errno);
            test();
        });
        thread.expect("a thread").join().expect("the test passes");
    }
}

#[test]
fn agents_inherit_nothing_and_report_real_time_signals_on_all_kernels() {
    let _leaking = LEAKING.lock();
    on_all_kernels(|| {
        for create in [|| Spawner::for_library(100), || Spawner::new(Vec::new()).expect("a spawner")] {
            let (leaked, _writer) = nix::unistd::pipe().expect("a pipe");
            let spawner = create();
            let start = |text: &str| {
                let arguments = [OsStr::new("-c"), OsStr::new(text)];
                spawner.spawn(plain(Path::new("/bin/sh"), &arguments)).expect("a child")
            };

            let check = format!("[ -e /proc/self/fd/{} ] || exit 7", leaked.as_raw_fd());
            assert_eq!(start(&check).wait(None), Ok(Some(Exit::Code(7))));
            assert_eq!(start("kill -40 $$").wait(None), Ok(Some(Exit::Signal(40))));

            let mut hanging = start("exec sleep 300");
            assert_eq!(hanging.try_wait(), Ok(None));
            hanging.kill(true);
            assert_eq!(hanging.wait(None), Ok(Some(Exit::Signal(9))));
        }
    });
}

#[test]
fn daemons_are_watched_and_signalled_on_all_kernels() {
    on_all_kernels(|| {
        let exits_within = |process: &Watched, millis: u16| {
            poll(&mut [PollFd::new(process.end_fd(), PollFlags::POLLIN)], millis) == Ok(1)
        };
        for sender in 0..2 {
            let child = Watched::start(&["sleep", "300"], &[], None).expect("a daemon");
            let attached = Watched::attach(child.pid()).expect("it runs");
            assert!(!exits_within(&attached, 60));
            assert!(!exits_within(&child, 0));
            assert_eq!(child.exit(), None);

            [&child, &attached][sender].signal(nix::sys::signal::Signal::SIGTERM);
            assert!(exits_within(&attached, u16::MAX));
            assert!(exits_within(&child, u16::MAX));
            assert_eq!(child.exit(), Some(Exit::Signal(15)));
            assert_eq!(Watched::attach(child.pid()).err(), Some(Errno::ESRCH));
        }
    });
}
