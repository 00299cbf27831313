//! The virtual hosts, with Debian's Heartbeat.

use std::path::Path;
use testkit::heartbeat::{HeartbeatHosts, Origin, ha_cf};

#[test]
fn host_keeps_its_own_files_and_rejoins_after_a_power_loss() {
    let Some(mut cluster) = HeartbeatHosts::boot(2, 1) else { return };
    let program = "/usr/sbin/only-on-n2";
    cluster.write(1, program, "#!/bin/sh\nhostname\n", 0o755);
    cluster.configure(&(ha_cf(2) + "bcast e0\nkeepalive 200ms\ndeadtime 5\ninitdead 30\nauto_failback off\n"), "");
    (0..2).for_each(|host| cluster.start(host, Origin::Debian));
    cluster.await_status(0, 1, "active");
    cluster.start_ccm(0, Origin::Debian);
    cluster.await_success(0, "test -S /run/heartbeat/ccm/ccm");
    let read_uuid = "od -x /var/lib/heartbeat/hb_uuid";
    let uuid = cluster.output(1, read_uuid);
    assert_ne!(cluster.output(0, read_uuid), uuid);

    cluster.power_off(1);
    cluster.await_status(0, 1, "dead");
    cluster.power_on(1);
    cluster.start(1, Origin::Debian);
    cluster.await_status(0, 1, "active");

    assert_eq!(cluster.output(1, read_uuid), uuid);
    assert_eq!(cluster.output(1, program), "n2\n");
    assert!(!cluster.run(0, program).success());
    assert!(!Path::new(program).exists());
}
