//! Waits until a cluster has nothing left to do.

use core_admin::forecast;
use core_status::Status;
use nix::errno::Errno;
use pacemaker_client::{ConnectError, Error, controller};
use std::time::{Duration, Instant};

/// Time limit for the wait, if the user sets none.
pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(3600);
/// Time without a change after which the effects of earlier commands have arrived.
pub const QUIET_PERIOD: Duration = Duration::from_millis(200);
/// Time after which the state is checked although the CIB keeps changing. Also the time that the DC has for an answer.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// Time after which an empty plan is enough, although the CIB changes or the DC plans. Upstream's DC sleeps for a second after most
/// changes, so one change a second keeps it from ever being idle.
const PATIENCE: Duration = Duration::from_secs(5);
/// The state of a DC that waits for its scheduler, and runs no actions.
const PLANNING: &str = "S_POLICY_ENGINE";
/// The state of a DC that waits for the results of actions.
const IN_TRANSITION: &str = "S_TRANSITION_ENGINE";

/// A cluster whose CIB is followed.
pub trait Followed {
    /// What ends the wait early.
    type Error;

    /// Returns whether the CIB changes within a time.
    fn changes(&mut self, time: Duration) -> Result<bool, Self::Error>;

    /// Returns the state with the changes so far.
    fn status(&mut self) -> Result<Status, Self::Error>;

    /// Returns whether this host's controller belongs to the cluster.
    fn is_local(&self) -> bool;

    /// Converts the controller's refusal of this user.
    fn refused(error: Error) -> Self::Error;
}

/// How a wait has ended.
#[derive(Debug)]
pub enum Settled {
    /// The cluster is idle, in this state.
    Idle(Box<Status>),
    /// The time is up, and these actions are planned or running.
    Late(Vec<String>),
}

/// Waits until nothing is planned or running, the DC is idle, and the CIB is quiet; see also `PATIENCE`.
pub fn settle<F: Followed>(cluster: &mut F, deadline: Instant) -> Result<Settled, F::Error> {
    let begin = Instant::now();
    loop {
        let latest = deadline.min(Instant::now() + CHECK_INTERVAL);
        while cluster.changes(QUIET_PERIOD)? && Instant::now() < latest {}

        let has_waited_long = begin.elapsed() >= PATIENCE;
        let is_idle = is_dc_idle(cluster, has_waited_long)?;
        let is_late = Instant::now() >= deadline;
        let is_quiet = !cluster.changes(Duration::ZERO)? || Instant::now() >= latest || has_waited_long;
        if !(is_idle && is_quiet || is_late) {
            continue;
        }

        let status = cluster.status()?;
        let pending = forecast::pending_actions(&status);
        if is_idle && pending.is_empty() {
            return Ok(Settled::Idle(Box::new(status)));
        } else if is_late {
            return Ok(Settled::Late(pending));
        }

        // The plan costs too much to repeat it without a reason.
        cluster.changes(latest.saturating_duration_since(Instant::now()))?;
    }
}

/// Returns whether the DC is idle, or may only wait for a delayed monitor. That of another host's cluster cannot be asked.
fn is_dc_idle<F: Followed>(cluster: &mut F, is_planning_enough: bool) -> Result<bool, F::Error> {
    if !cluster.is_local() {
        return Ok(true);
    }

    match controller::Client::connect_within(CHECK_INTERVAL).and_then(|mut controller| controller.ping(None)) {
        Err(error @ Error::Connect(ConnectError::System(Errno::EACCES))) => Err(F::refused(error)),
        // During an election, or while the controller restarts, nobody answers.
        Err(_) => Ok(false),
        Ok(dc) if dc.state == IN_TRANSITION => Ok(forecast::has_delayed_monitor(&cluster.status()?)),
        Ok(dc) => Ok(dc.is_idle() || is_planning_enough && dc.state == PLANNING),
    }
}
