//! Daemons: processes in sessions of their own, without pipes to their parent. They outlive it, and the next parent can watch
//! them, too.

use crate::{
    Exit,
    child::{exit_of, open_pidfd},
};
use nix::errno::Errno;
use nix::sys::signal::Signal;
use nix::unistd::{Gid, Uid, getgrouplist, setgid, setgroups, setsid, setuid};
use std::ffi::CString;
use std::io;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};

/// A process that is watched until its end.
#[derive(Debug)]
pub struct Watched {
    pid: u32,
    pidfd: OwnedFd,
}

impl Watched {
    /// Watches a running process, which may have another parent.
    ///
    /// # Errors
    /// `ESRCH` if it has ended.
    pub fn attach(pid: u32) -> Result<Watched, Errno> {
        Ok(Watched { pid, pidfd: open_pidfd(pid.cast_signed())? })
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
        let child = command.spawn()?;
        Ok(Watched::attach(child.id())?)
    }

    /// Returns the process id.
    #[must_use]
    pub fn pid(&self) -> u32 {
        self.pid
    }

    /// Returns a descriptor that is readable when the process has ended.
    #[must_use]
    pub fn end_fd(&self) -> BorrowedFd<'_> {
        self.pidfd.as_fd()
    }

    /// Reaps the process and returns how it ended. `None` while it runs, once it is reaped, and if it is not a child of
    /// this process.
    #[must_use]
    pub fn exit(&self) -> Option<Exit> {
        exit_of(self.pidfd.as_fd()).ok().flatten()
    }

    /// Sends a signal, unless the process has ended.
    pub fn signal(&self, signal: Signal) {
        let info = std::ptr::null::<libc::siginfo_t>();
        // SAFETY: pidfd_send_signal(2) takes plain integers and no information about the signal.
        let sent = unsafe {
            libc::syscall(libc::SYS_pidfd_send_signal, self.pidfd.as_raw_fd(), signal as libc::c_int, info, 0)
        };
        debug_assert!(sent == 0 || Errno::last() == Errno::ESRCH, "{}", Errno::last());
    }
}
