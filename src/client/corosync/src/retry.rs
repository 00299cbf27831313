//! Repeats requests while Corosync is busy.

use core_types::CsError;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// Pause before a refused request is repeated. Corosync does not announce that it has room again.
pub(crate) const RETRY_DELAY: Duration = Duration::from_millis(2);

/// Repeats a request while it fails with [`CsError::TryAgain`], for at most `timeout`. Returns the last result.
///
/// ```no_run
/// # use {corosync_client::{cpg::Cpg, retry}, std::time::Duration};
/// let cpg = retry(Duration::from_secs(30), Cpg::connect)?;
/// # Ok::<(), corosync_client::CsError>(())
/// ```
pub fn retry<T>(timeout: Duration, mut request: impl FnMut() -> Result<T, CsError>) -> Result<T, CsError> {
    let start = Instant::now();
    loop {
        match request() {
            Err(CsError::TryAgain) if start.elapsed() < timeout => sleep(RETRY_DELAY),
            result => return result,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_busy_daemon_is_asked_again() {
        let mut results = [Err(CsError::TryAgain), Err(CsError::Library), Ok(())].into_iter();
        assert_eq!(retry(Duration::MAX, || results.next().unwrap()), Err(CsError::Library));
    }

    #[test]
    fn the_timeout_ends_the_attempts() {
        assert_eq!(retry(3 * RETRY_DELAY, || Err::<(), _>(CsError::TryAgain)), Err(CsError::TryAgain));
    }
}
