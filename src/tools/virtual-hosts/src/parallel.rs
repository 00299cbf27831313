//! Does the same on several hosts at once.

use std::{panic, thread};

/// Calls `action` for each item in a thread of its own. Returns the results in order, or the first error, after all have ended.
pub fn try_map<T: Send, R: Send, E: Send>(
    items: impl IntoIterator<Item = T>,
    action: impl Fn(T) -> Result<R, E> + Sync,
) -> Result<Vec<R>, E> {
    let action = &action;
    thread::scope(|scope| {
        let threads: Vec<_> = items.into_iter().map(|item| scope.spawn(move || action(item))).collect();
        threads.into_iter().map(|thread| thread.join().unwrap_or_else(|cause| panic::resume_unwind(cause))).collect()
    })
}
