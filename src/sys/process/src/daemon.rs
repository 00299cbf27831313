//! Daemons: processes in sessions of their own, without pipes to their parent. They outlive it, and the next parent can watch
//! them, too.

use crate::{Exit, ProcessIdentity, end};
use nix::errno::Errno;
use nix::sys::signal::Signal;
use nix::unistd::{Gid, Pid, Uid, getgrouplist, setgid, setgroups, setsid, setuid};
use std::ffi::CString;
use std::io;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};

/// A process that is watched until its end.
#[derive(Debug)]
pub struct Watched {
    pid: Pid,
    end: OwnedFd,
    /// Whether it was started here and not reaped yet. No other process can have its id then.
    is_child: AtomicBool,
    /// What tells an attached process from a later one with its id.
    identity: Option<ProcessIdentity>,
}

impl Watched {
    /// Watches a running process, which may have another parent.
    ///
    /// # Errors
    /// `ESRCH` if it has ended.
    pub fn attach(pid: u32) -> Result<Watched, Errno> {
        let identity = ProcessIdentity::of(pid);
        let pid = Pid::from_raw(pid.cast_signed());
        Ok(Watched { pid, end: end::watch_other(pid, identity)?, is_child: false.into(), identity })
    }

    /// Starts a program and its arguments as a daemon, with these additional variables. `user` is the name, user id and group id
    /// that it runs as, with all groups of that user. Its standard input and output are /dev/null.
    ///
    /// # Errors
    /// The program can't be run.
    pub fn start(
        program: &[&str],
        environment: &[(String, String)],
        user: Option<(&str, u32, u32)>,
    ) -> io::Result<Watched> {
        let (path, arguments) = program.split_first().ok_or(io::ErrorKind::InvalidInput)?;
        let mut command = Command::new(path);
        command.args(arguments);
        command.envs(environment.iter().map(|(name, value)| (name, value)));
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        let user = user.map(|(name, user, group)| {
            let (user, group) = (Uid::from_raw(user), Gid::from_raw(group));
            getgrouplist(&CString::new(name)?, group).map(|groups| (user, group, groups)).map_err(io::Error::from)
        });
        let user = user.transpose()?;
        let prepare = move || {
            setsid()?;
            if let Some((user, group, groups)) = &user {
                setgroups(groups)?;
                setgid(*group)?;
                setuid(*user)?;
            }
            Ok(())
        };
        // SAFETY: between fork and exec, the closure only makes system calls: it neither allocates nor takes locks.
        unsafe { command.pre_exec(prepare) };
        let pid = Pid::from_raw(command.spawn()?.id().cast_signed());
        Ok(Watched { pid, end: end::watch_child(pid)?, is_child: true.into(), identity: None })
    }

    /// Returns the process id.
    #[must_use]
    pub fn pid(&self) -> u32 {
        self.pid.as_raw().cast_unsigned()
    }

    /// Returns a descriptor that is readable when the process has ended.
    #[must_use]
    pub fn end_fd(&self) -> BorrowedFd<'_> {
        self.end.as_fd()
    }

    /// Reaps the process and returns how it ended. `None` while it runs, once it is reaped, and if it was attached.
    #[must_use]
    pub fn exit(&self) -> Option<Exit> {
        if !self.is_child.load(Ordering::Relaxed) {
            return None;
        }
        let reaped = end::reap(self.pid);
        self.is_child.store(reaped == Ok(None), Ordering::Relaxed);
        reaped.ok().flatten()
    }

    /// Sends a signal, unless the process has ended.
    pub fn signal(&self, signal: Signal) {
        let signal = signal as libc::c_int;
        let info = std::ptr::null::<libc::siginfo_t>();
        // SAFETY: pidfd_send_signal(2) takes plain integers and no information about the signal.
        let sent = unsafe { libc::syscall(libc::SYS_pidfd_send_signal, self.end.as_raw_fd(), signal, info, 0) };
        if sent == 0 || Errno::last() == Errno::ESRCH {
            return;
        }

        // There is no pidfd, or the call is refused. The id must not have passed to another process.
        let is_same = |identity: ProcessIdentity| ProcessIdentity::of(identity.pid) == Some(identity);
        if self.is_child.load(Ordering::Relaxed) || self.identity.is_some_and(is_same) {
            // SAFETY: kill(2) takes plain integers.
            unsafe { libc::kill(self.pid.as_raw(), signal) };
        }
    }
}
