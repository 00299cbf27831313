//! Reads corosync's settings, grants the daemons access to it, and refuses its shutdown requests.

use core_cib_model::values::is_true;
use core_types::{CsError, Level};
use corosync_client::{
    EventSource,
    cfg::{Cfg, shutdown},
    cmap::{Cmap, Value},
    cpg::Cpg,
    tokio::Client,
};
use std::{rc::Rc, sync::Arc, time::Duration};
use sys_pacemaker_daemon::{GROUP, Logger};
use tokio::{
    task::spawn_blocking,
    time::{sleep, timeout},
};

/// Number of attempts to reach corosync. The pause after the nth attempt is n seconds.
const ATTEMPTS: u64 = 5;
/// The same while corosync runs but is busy.
const BUSY_ATTEMPTS: u64 = 30;
/// Time in which corosync must answer a call that others wait for.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Pause between attempts after the connection was lost.
const PAUSE: Duration = Duration::from_secs(1);
/// Maximum length of a setting, in bytes.
const SETTING_MAX: usize = 64;
/// The reply that refuses a shutdown request.
const NO: u32 = 0;

/// Returns how many attempts are made in all if the last one ended with this error.
fn attempts_after(error: CsError) -> u64 {
    if matches!(error, CsError::TryAgain | CsError::QueueFull) { BUSY_ATTEMPTS } else { ATTEMPTS }
}

/// Runs a blocking call on another thread until it succeeds or [`attempts_after`] its error are used up.
async fn retry<T: Send + 'static>(
    call: impl Fn() -> Result<T, CsError> + Clone + Send + 'static,
) -> Result<T, CsError> {
    let mut attempt = 1;
    loop {
        let result = spawn_blocking(call.clone()).await.unwrap_or(Err(CsError::Library));
        if !result.as_ref().is_err_and(|error| attempt < attempts_after(*error)) {
            return result;
        }
        sleep(Duration::from_secs(attempt)).await;
        attempt += 1;
    }
}

/// Allows the cluster's group to use corosync. Returns whether corosync logs debug messages; `None` if it cannot be reached.
pub(crate) async fn read_settings(logger: &Logger) -> Option<bool> {
    const FUNCTION: &str = "mcp_read_config";
    let map = match retry(Cmap::connect).await {
        Ok(map) => map,
        Err(error) => {
            let text = format!("Could not connect to Corosync CMAP: {} | rc={}", error.name(), error as i32);
            logger.log(Level::Critical, FUNCTION, &text);
            return None;
        }
    };
    if !map.connection().is_served_by_root() {
        logger.log(Level::Critical, FUNCTION, "Rejecting Corosync CMAP provider because it is not running as root");
        return None;
    }
    match sys_os::group_id(GROUP).ok().flatten() {
        Some(group) => {
            if let Err(error) = map.set_value(&format!("uidgid.gid.{group}"), &Value::U8(1)) {
                let text = format!("Could not authorize group with Corosync: {} | group={group}", error.name());
                logger.log(Level::Warning, FUNCTION, &text);
            }
        }
        None => {
            let text = format!("Could not authorize group with Corosync | No group {GROUP} found");
            logger.log(Level::Warning, FUNCTION, &text);
        }
    }
    let debug = map.get(b"logging.debug", SETTING_MAX).ok().map_or_default(|got| got.value);
    Some(is_true(String::from_utf8_lossy(&debug).trim_end_matches('\0')))
}

/// Connects to the cfg service and subscribes to shutdown requests. Returns [`CsError::Access`] if corosync does not
/// run as root.
fn connect() -> Result<Arc<Cfg>, CsError> {
    let cfg = Cfg::connect()?;
    if !cfg.connection().is_served_by_root() {
        return Err(CsError::Access);
    }
    cfg.track_start(0)?;
    Ok(Arc::new(cfg))
}

/// Subscribes to corosync's shutdown requests, with retries. Returns the connection, or logs the error and returns
/// `None`.
pub(crate) async fn track_shutdown_requests(logger: &Logger) -> Option<Arc<Cfg>> {
    let connected = retry(connect).await;
    let report = |error: &CsError| {
        let text = format!("Could not connect to Corosync CFG: {} | rc={}", error.name(), *error as i32);
        logger.log(Level::Critical, "cluster_connect_cfg", &text);
    };
    connected.inspect_err(report).ok()
}

/// Logs and refuses each of corosync's shutdown requests, until the connection is lost.
async fn refuse_shutdown_requests(cfg: &Arc<Cfg>, logger: &Logger) {
    let Ok(cfg) = Client::<Cfg>::new(Arc::clone(cfg)) else { return };
    while let Ok(request) = cfg.next_event().await {
        let kind = match request.flags {
            shutdown::IMMEDIATE => "immediate",
            shutdown::REGARDLESS => "forced",
            _ => "optional",
        };
        let text = format!("Corosync wants to shut down: {kind}");
        logger.log(Level::Info, "cfg_shutdown_callback", &text);
        let _ignored = cfg.session().reply_to_shutdown(NO); // corosync has ended
    }
}

/// Refuses corosync's shutdown requests forever, and reconnects when the connection is lost. Calls `returned` each time
/// that corosync is back and its settings were read.
pub(crate) async fn stay_connected(mut cfg: Arc<Cfg>, logger: Rc<Logger>, returned: impl Fn()) {
    const FUNCTION: &str = "cluster_reconnect_cb";
    loop {
        refuse_shutdown_requests(&cfg, &logger).await;
        let text = "Lost connection to cluster layer (connection will be reattempted once per second)";
        logger.log(Level::Warning, "cfg_connection_destroy", text);
        cfg = loop {
            sleep(PAUSE).await;
            if let Ok(Ok(cfg)) = spawn_blocking(connect).await {
                break cfg;
            }
        };
        logger.log(Level::Notice, FUNCTION, "Cluster reconnect succeeded");
        // a new corosync does not know that the daemons may connect
        if read_settings(&logger).await.is_some() {
            returned();
        }
    }
}

/// Returns whether a connection to corosync's CPG service succeeds. Waits for a corosync that hangs.
async fn accepts_connections() -> bool {
    matches!(spawn_blocking(|| Cpg::connect().is_ok()).await, Ok(true))
}

/// Returns whether corosync accepts a connection within [`TIMEOUT`].
pub(crate) async fn is_running() -> bool {
    timeout(TIMEOUT, accepts_connections()).await == Ok(true)
}

/// Waits until corosync accepts connections, also those of the daemons.
pub(crate) async fn wait_until_usable(logger: &Logger) {
    loop {
        sleep(PAUSE).await;
        if accepts_connections().await && read_settings(logger).await.is_some() {
            return;
        }
    }
}

/// Requests corosync's immediate shutdown. A failure is only logged.
pub(crate) async fn stop(logger: &Logger) {
    const FUNCTION: &str = "pcmkd_shutdown_corosync";
    logger.log(Level::Info, FUNCTION, "Asking Corosync to shut down");
    let asked = timeout(TIMEOUT, spawn_blocking(|| Cfg::connect()?.try_shutdown(shutdown::IMMEDIATE))).await;
    if !matches!(asked, Ok(Ok(Ok(())))) {
        logger.log(Level::Warning, FUNCTION, "Corosync shutdown failed");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_busy_corosync_gets_more_time_than_a_missing_one() {
        assert_eq!([CsError::TryAgain, CsError::Library].map(attempts_after), [30, 5]);
    }
}
