//! Waiting for a corosync that is busy or hangs.

use crate::tool::Failure;
use core_types::CsError;
use std::{
    process,
    sync::mpsc::{self, RecvTimeoutError, Sender},
    thread,
    time::Duration,
};

/// Time limit for all answers to a command. Corosync gives none while it synchronises a new membership, which a quorum device
/// can prolong by its `sync_timeout`.
const TIME_LIMIT: Duration = Duration::from_secs(120);
/// How often a request is repeated while corosync says "try again", and the pause in between.
const RETRIES: usize = 300;
const PAUSE: Duration = Duration::from_millis(100);

/// Ends the process with the status 1, unless it is dropped within [`TIME_LIMIT`].
pub(crate) struct Deadline {
    _sender: Sender<()>,
}

impl Deadline {
    pub(crate) fn start() -> Deadline {
        let (sender, receiver) = mpsc::channel();
        // a process that may start no thread still does its work
        let _detached = thread::Builder::new().spawn(move || {
            if receiver.recv_timeout(TIME_LIMIT) == Err(RecvTimeoutError::Timeout) {
                let seconds = TIME_LIMIT.as_secs();
                Failure::new(format_args!("corosync has not answered for {seconds} s. See its log.")).warn();
                process::exit(1);
            }
        });
        Deadline { _sender: sender }
    }
}

/// Repeats a request while corosync says "try again".
pub(crate) fn patiently<T>(mut request: impl FnMut() -> Result<T, CsError>) -> Result<T, CsError> {
    for _ in 0..RETRIES {
        match request() {
            Err(CsError::TryAgain) => thread::sleep(PAUSE),
            answer => return answer,
        }
    }
    request()
}
