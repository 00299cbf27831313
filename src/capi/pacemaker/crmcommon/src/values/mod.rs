//! Result codes, strings, scores, keys of operations, agents and times: `results.h`, `util.h`, `agents.h` and `iso8601.h`, and the
//! headers that 3.0 has split from them.

mod agents;
#[cfg(not(pacemaker_3))]
mod deprecated;
mod operations;
mod results;
mod strings;
mod system;
mod time;

use nix::errno::Errno;

/// Sets `errno`, and returns `result`.
fn fail<T>(errno: Errno, result: T) -> T {
    errno.set();
    result
}
