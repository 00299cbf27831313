//! Calls of the C library that only Heartbeat needs.

use nix::errno::Errno;

/// Gives the calling thread a real-time priority, which its threads and child processes do not inherit.
///
/// # Errors
/// The system does not allow it.
pub fn run_in_real_time(priority: u8) -> Result<(), Errno> {
    let parameters = libc::sched_param { sched_priority: priority.into() };
    // SAFETY: sched_setscheduler(2) only reads the parameters, which outlive the call.
    Errno::result(unsafe { libc::sched_setscheduler(0, libc::SCHED_RR | libc::SCHED_RESET_ON_FORK, &parameters) })
        .map(drop)
}

/// Returns the UUID for `uuidfrom nodename`. It equals the reference's only if it comes from the C library's generator.
#[must_use]
pub fn uuid_from_name(name: &str) -> [u8; 16] {
    let seed = name.bytes().fold(0, |hash: u32, byte| hash.wrapping_mul(31).wrapping_add(byte.into()));
    // SAFETY: srand(3) has no preconditions.
    unsafe { libc::srand(seed) };
    // SAFETY: rand(3) has no preconditions.
    let digit = || (unsafe { libc::rand() } % 16) as u8;
    std::array::from_fn(|_| digit() << 4 | digit())
}
