//! Follows the CIB. The fencer keeps a copy of it, from which it learns its devices.

use crate::daemon::Daemon;
use core_messages::{
    cib::{Notification, socket},
    fencer,
};
use core_types::Level;
use std::rc::Rc;
use std::time::Duration;
use sys_pacemaker_daemon::Cib;
use sys_pacemaker_daemon::Service;

/// Delay before another attempt to read the CIB.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Delay before another attempt to connect. The CIB manager starts together with the fencer, and requests wait meanwhile.
const CONNECT_DELAY: Duration = Duration::from_millis(50);
/// Number of failed connection attempts after which the log says so.
const REPORTED_ATTEMPT: u64 = 200;

/// Passes the CIB and its changes to the fencer until the connection is lost.
pub(crate) async fn follow(daemon: Rc<Daemon>) {
    const FUNCTION: &str = "setup_cib";
    let buffer = daemon.environment().buffer as usize;
    let mut attempt = 0;
    let cib = loop {
        if let Some(cib) = Cib::connect(fencer::NAME, buffer).await
            && cib.subscribe(Notification::Diff).await.is_ok()
        {
            break cib;
        }
        attempt += 1;
        if attempt == REPORTED_ATTEMPT {
            daemon.log(Level::Error, FUNCTION, "Could not connect to the CIB manager yet, trying again");
        }
        tokio::time::sleep(if attempt < REPORTED_ATTEMPT { CONNECT_DELAY } else { RETRY_DELAY }).await;
    };
    daemon.log(Level::Info, FUNCTION, "Watching for fencing topology changes");
    let read = async {
        loop {
            match cib.query_all().await {
                Ok(whole) => daemon.with_fencer(|fencer, now| fencer.replace_cib(whole, sys_cib::now(), now)),
                Err(rc) => {
                    daemon.log(Level::Error, "update_cib_cache_cb", &format!("Couldn't retrieve the CIB: error {rc}"));
                    tokio::time::sleep(RETRY_DELAY).await;
                    continue;
                }
            }
            daemon.cib_requested.notified().await;
        }
    };
    tokio::select! {
        () = cib.listen(|event| daemon.with_fencer(|fencer, now| fencer.follow_cib(&event, sys_cib::now(), now))) => {}
        () = read => {}
    }
    daemon.logger.log_closed(socket::COMMANDS);
    daemon.log(Level::Critical, "cib_connection_destroy", "Lost connection to the CIB manager, shutting down");
}
