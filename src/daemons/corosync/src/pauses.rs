//! Detects when the kernel did not run this process for too long (`timer_function_scheduler_timeout`).

use crate::clock;
use crate::daemon::Daemon;
use core_corosync_engine::statistics::SchedmissStats;
use core_types::{Level, MILLIS, Nanos};
use std::rc::Rc;
use std::time::Duration;

/// Checks three times per token timeout how late this task runs. A reload may change that timeout.
pub(crate) async fn watch(daemon: Rc<Daemon>) {
    let mut before = clock::monotonic();
    while let Some(token) = daemon.with(|engine, _| engine.map().u32("runtime.config.totem.token")) {
        let token = Nanos::from(token) * MILLIS;
        let threshold = token * 4 / 5;
        tokio::time::sleep(Duration::from_nanos(token / 3)).await;
        let now = clock::monotonic();
        let pause = now - before;
        before = now;
        if pause > threshold {
            record_pause(&daemon, pause, threshold);
        }
    }
}

/// Adds a pause to `stats.schedmiss` and logs a warning.
fn record_pause(daemon: &Daemon, pause: Nanos, threshold: Nanos) {
    let at = clock::wall() / MILLIS;
    let millis = |nanos: Nanos| nanos as f32 / MILLIS as f32;
    let (pause, threshold) = (millis(pause), millis(threshold));
    daemon.with(|_, shell| {
        shell.io.schedmiss.add(SchedmissStats { timestamp: at, delay: pause });
        let line = format_args!(
            "Corosync main process was not scheduled (@{at}) for {pause:.4} ms (threshold is {threshold:.4} ms). \
             Consider token timeout increase."
        );
        shell.log("MAIN", Level::Warning, line);
    });
}
