//! Compares the values that the conversion starts from with those of Debian's daemon.

use core_heartbeat_engine::config::Config;
use testkit::heartbeat::{HEARTBEAT, HeartbeatHosts};

#[test]
fn parameters_equal_those_of_debians_daemon() {
    let Some(cluster) = HeartbeatHosts::boot(1, 1) else { return };
    for more in [
        "",
        "deadtime 7\nlogfacility local0\nnice_failback on\n",
        "keepalive 0.5\ndeadtime 3\ncrm no\nlogfile /run/log\n",
    ] {
        let text = format!("node n1 n2\nucast e0 10.77.0.2\nrealtime off\n{more}");
        cluster.configure(&text, "");
        // With -v it prints its configuration, and continues in the background.
        let dump =
            cluster.output(0, &format!("unshare --pid --fork --mount-proc {HEARTBEAT} -v; rm -f /run/heartbeat.pid"));
        let lines = dump.lines().filter(|line| !line.starts_with('#') && !line.starts_with("node "));
        let mut theirs: Vec<_> = lines.filter_map(|line| line.split("\t#").next()?.split_once('\t')).collect();
        theirs.sort_unstable();
        // Debian's daemon sometimes prints everything twice.
        theirs.dedup();
        let config = Config::parse("ha.cf", text.as_bytes()).unwrap();
        assert_eq!(config.parameters().filter(|(name, _)| *name != "hbversion").collect::<Vec<_>>(), theirs);
    }
}
