//! Two hosts whose groups consist of recording agents: `a1 a2` prefers n1, and `b1` prefers n2.

use testkit::{
    heartbeat::{HeartbeatHosts, Origin, ha_cf},
    waiting::wait_until,
};

pub(crate) const HARESOURCES: &str = "n1 Record::a1 Record::a2\nn2 Record::b1\n";
pub(crate) const TIMES: &str = "keepalive 500ms\ndeadtime 8\ninitdead 40\n";
pub(crate) const CALLS: &str = "/var/lib/heartbeat/calls";

/// The resources that run on each host.
pub(crate) type Placement = [&'static str; 2];
pub(crate) const HOME: Placement = ["a1 a2", "b1"];
pub(crate) const ON_N1: Placement = ["a1 a2 b1", ""];
pub(crate) const ON_N2: Placement = ["", "a1 a2 b1"];

pub(crate) struct Pair {
    pub(crate) cluster: HeartbeatHosts,
    pub(crate) origins: Vec<Origin>,
}

impl Pair {
    /// Boots hosts such as `ro`, with further lines for ha.cf. Returns `None` if the test must be skipped.
    pub(crate) fn boot(letters: &str, settings: &str) -> Option<Pair> {
        let cluster = HeartbeatHosts::boot(2, 2)?;
        let settings = settings.replace("SHARED", &cluster.shared().to_string_lossy());
        cluster.configure(&format!("{}{TIMES}{settings}\n", ha_cf(2)), HARESOURCES);
        for host in 0..2 {
            cluster.write(host, "/etc/ha.d/resource.d/Record", include_str!("Record"), 0o755);
            cluster.write(host, "/usr/lib/stonith/plugins/external/outlet", include_str!("outlet"), 0o755);
        }
        let origins =
            letters.chars().map(|letter| if letter == 'r' { Origin::Debian } else { Origin::Systole }).collect();
        Some(Pair { cluster, origins })
    }

    pub(crate) fn start(&self, host: usize) {
        self.cluster.start(host, self.origins[host]);
    }

    #[track_caller]
    pub(crate) fn start_both(&self) {
        (0..2).for_each(|host| self.start(host));
        self.await_placement(HOME);
    }

    /// Returns what runs on a host. It ends in `transition` while the daemon is busy.
    pub(crate) fn running(&self, host: usize) -> String {
        let script = "busy=$(cl_status rscstatus | grep transition); echo $(ls /run | sed -n s/^running-//p) $busy";
        if self.cluster.lan().host(host).is_ok() {
            self.cluster.run(host, script).stdout.trim().to_owned()
        } else {
            String::new()
        }
    }

    pub(crate) fn has_placement(&self, placement: Placement) -> bool {
        (0..2).all(|host| self.running(host) == placement[host])
    }

    #[track_caller]
    pub(crate) fn await_placement(&self, placement: Placement) {
        wait_until(&format!("the resources run as {placement:?}"), || self.has_placement(placement));
    }

    #[track_caller]
    pub(crate) fn run_script(&self, host: usize, line: &str) {
        self.cluster.output(host, &format!("/usr/share/heartbeat/{line}"));
    }
}

/// Runs a trial for each case, all at the same time: they mostly wait.
pub(crate) fn for_each<T: Send + std::fmt::Debug>(cases: impl IntoIterator<Item = T>, trial: impl Fn(T) + Sync) {
    std::thread::scope(|scope| {
        for case in cases {
            std::thread::Builder::new().name(format!("{case:?}")).spawn_scoped(scope, || trial(case)).unwrap();
        }
    });
}
