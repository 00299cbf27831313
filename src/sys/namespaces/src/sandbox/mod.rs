//! Runs a program as root so that it sees this host, but cannot change it. Upstream has no counterpart.
//!
//! - Its writes go to overlays in memory, and it can open no device except those like `/dev/null`.
//! - It sees no other process, and all its children die with it.
//! - It sees the network's configuration, but reaches only name services.
//! - It lacks the capabilities to configure the kernel or the network.
//!
//! This contains agents with side effects, not hostile ones: the cluster runs the same agents without any protection.
//! `tests/components/tests/cluster_status/sandbox.sh` tests each of these properties.

mod connections;
mod mounts;

use nix::{
    errno::Errno,
    sched::{CloneFlags, unshare},
    sys::{
        prctl,
        signal::Signal,
        wait::{WaitStatus, waitpid},
    },
    unistd::{ForkResult, Pid, fork},
};
use std::{fs, io, path::Path, process::Command};

/// The capabilities that `su` and the handling of files need, by their numbers: `CHOWN`, `DAC_OVERRIDE`, `FOWNER`, `FSETID`, `KILL`,
/// `SETGID`, `SETUID`, `NET_BIND_SERVICE`, `SYS_RESOURCE` and `AUDIT_WRITE`.
const CAPABILITIES: [libc::c_ulong; 10] = [0, 1, 3, 4, 5, 6, 7, 10, 24, 29];

/// Why a program has not run.
#[derive(Debug)]
pub enum Error {
    /// The sandbox could not be set up.
    Unavailable(io::Error),
    /// The program could not be executed in it.
    NotExecuted(io::Error),
}

/// Runs a program that sees the mount points `visible`, of which parents must come first. Calls `report_refusal` when the program
/// first tries to reach a service. Returns its exit status, or 128 and the number of the signal that killed it.
///
/// The process must have no other thread. It forks, and both copies return and must then exit: the outer one gets the exit status
/// of the inner one.
///
/// # Errors
/// [`Error`]
pub fn run(program: &mut Command, visible: &[&Path], report_refusal: fn()) -> Result<i32, Error> {
    let child = match enter(visible, report_refusal).map_err(Error::Unavailable)? {
        Some(inner) => inner,
        None => Pid::from_raw(program.spawn().map_err(Error::NotExecuted)?.id().cast_signed()),
    };

    // The inner copy is the init process of its namespace, and so also reaps orphans.
    loop {
        match waitpid(None, None) {
            Ok(WaitStatus::Exited(pid, code)) if pid == child => return Ok(code),
            Ok(WaitStatus::Signaled(pid, signal, _)) if pid == child => return Ok(128 + signal as i32),
            Ok(_) | Err(Errno::EINTR) => {}
            Err(error) => return Err(Error::Unavailable(error.into())),
        }
    }
}

/// Forks into a sandbox. Returns the child to the parent, and `None` to the child.
fn enter(visible: &[&Path], report_refusal: fn()) -> io::Result<Option<Pid>> {
    if fs::read_dir("/proc/self/task")?.count() != 1 {
        return Err(io::Error::other("the process has several threads"));
    }
    prctl::set_pdeathsig(Signal::SIGKILL)?;
    unshare(CloneFlags::CLONE_NEWPID)?;
    // SAFETY: the process has one thread, so no lock is held in the child.
    if let ForkResult::Parent { child } = unsafe { fork() }? {
        return Ok(Some(child));
    }

    prctl::set_pdeathsig(Signal::SIGKILL)?;
    unshare(CloneFlags::CLONE_NEWNS | CloneFlags::CLONE_NEWIPC | CloneFlags::CLONE_NEWUTS)?;
    mounts::replace_root(visible, &connections::NAME_SERVICES)?;
    connections::restrict(report_refusal)?;
    limit_capabilities()?;
    Ok(None)
}

/// Limits the capabilities of the programs that this thread executes. It keeps its own.
fn limit_capabilities() -> io::Result<()> {
    for capability in (0..64).filter(|number| !CAPABILITIES.contains(number)) {
        // SAFETY: this operation of prctl(2) takes only numbers.
        match Errno::result(unsafe { libc::prctl(libc::PR_CAPBSET_DROP, capability) }) {
            Ok(_) | Err(Errno::EINVAL) => {}
            Err(error) => return Err(error.into()),
        }
    }

    // Inheritable capabilities would bypass the bounding set.
    let mut header: [u32; 2] = [0x2008_0522, 0];
    let mut sets = [[0_u32; 3]; 2];
    // SAFETY: version 3 of capget(2) takes a version and a pid, and fills two triples: effective, permitted and inheritable.
    Errno::result(unsafe { libc::syscall(libc::SYS_capget, &raw mut header, &raw mut sets) })?;
    let sets = sets.map(|[effective, permitted, _]| [effective, permitted, 0]);
    // SAFETY: capset(2) reads the same layout.
    Errno::result(unsafe { libc::syscall(libc::SYS_capset, &raw mut header, &raw const sets) })?;
    Ok(())
}
