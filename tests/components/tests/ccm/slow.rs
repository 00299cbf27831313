//! Mixed clusters of three nodes. On each node, Debian's `ccm_testclient` and `clmtest` run with Debian's libraries and with
//! Systole's. `TRACE=1` prints the logs, with each message of CCM.

use Origin::{Debian, Systole};
use std::{cmp::Reverse, thread, time::Duration};
use testkit::{
    heartbeat::{CCM, HeartbeatHosts, LOG, Origin, ha_cf},
    library::folder_with_library,
    waiting::wait_until,
};

const ALL: [usize; 3] = [0, 1, 2];
const LIBRARIES: [Origin; 2] = [Debian, Systole];

/// The last event that a `ccm_testclient` has printed, unless that is a doubt.
#[derive(PartialEq)]
struct Seen {
    instance: usize,
    has_quorum: bool,
    /// Each member with its birth, by id.
    members: Vec<(usize, usize)>,
}

impl Seen {
    fn parse(output: &str) -> Option<Seen> {
        let number = |text: &str, key| text.split_once(key)?.1.split([',', '\n']).next()?.parse().ok();
        let (event, _) = output.rsplit_once("event=")?.1.split_once("MY NODE IS A MEMBER")?;
        let mut members: Vec<_> =
            event.lines().filter_map(|line| number(line, "nodeid=").zip(number(line, "born="))).collect();
        members.sort_unstable();
        let has_quorum = output.rfind("event=NEW MEMBERSHIP") > output.rfind("event=NO QUORUM");
        (!event.starts_with("NOT PRIMARY")).then_some(Seen {
            instance: number(event, "instance=")?,
            has_quorum,
            members,
        })
    }
}

/// Returns the file for the output of one of Debian's programs.
fn output_file(program: &str, libraries: Origin) -> String {
    format!("/var/lib/heartbeat/{program}.{libraries:?}")
}

fn is_traced() -> bool {
    std::env::var_os("TRACE").is_some()
}

fn all_but(host: usize) -> Vec<usize> {
    ALL.into_iter().filter(|other| *other != host).collect()
}

struct Trial {
    cluster: HeartbeatHosts,
    heartbeats: [Origin; 3],
}

impl Trial {
    /// Boots hosts on which Heartbeat will start these daemons of CCM.
    fn boot(heartbeats: [Origin; 3], daemons: [Origin; 3]) -> Option<Trial> {
        let cluster = HeartbeatHosts::boot(3, 1)?;
        let debug = u8::from(is_traced());
        let settings = "bcast e0\nkeepalive 500ms\ndeadtime 4\ninitdead 8\npacemaker ccm-only";
        cluster.configure(&format!("{}{settings}\ndebug {debug}\ndebugfile {LOG}\n", ha_cf(3)), "");
        for name in ["ccmclient", "clm"] {
            let built = folder_with_library(name, 1);
            let file = format!("lib{name}.so.1");
            for host in ALL {
                cluster.install(host, &built.0.join(&file), &format!("/usr/lib/{Systole:?}/{file}"), 0o644);
            }
        }
        for host in ALL {
            cluster.select_program(host, CCM, daemons[host]);
        }
        Some(Trial { cluster, heartbeats })
    }

    /// Keeps one of Debian's programs running with each kind of libraries. It ends whenever there is no daemon.
    fn watch(&self, host: usize, program: &str) {
        for libraries in LIBRARIES {
            let sanitizer = testkit::memory::sanitizer().unwrap_or_default();
            let run = format!(
                "LD_LIBRARY_PATH=/usr/lib/{libraries:?} stdbuf -oL {sanitizer} /usr/libexec/heartbeat/{program}"
            );
            let file = output_file(program, libraries);
            self.cluster.spawn(host, &format!("while :; do {run} > {file} 2>&1; sleep 0.5; done"));
        }
    }

    fn start(&self, host: usize) {
        self.cluster.start(host, self.heartbeats[host]);
        self.watch(host, "ccm_testclient");
    }

    fn seen(&self, host: usize, libraries: Origin) -> Option<Seen> {
        Seen::parse(&self.cluster.read(host, &output_file("ccm_testclient", libraries)))
    }

    /// Waits until all clients on these hosts report one membership of exactly these hosts. Returns its senior, which leads.
    #[track_caller]
    fn await_agreement(&self, hosts: &[usize]) -> usize {
        let mut leader = None;
        wait_until(&format!("hosts {hosts:?} agree"), || {
            let seen: Vec<_> =
                hosts.iter().flat_map(|host| LIBRARIES.map(|libraries| self.seen(*host, libraries))).collect();
            let Some(first) = &seen[0] else { return false };
            leader = first.members.iter().max_by_key(|(id, born)| (Reverse(born), id)).map(|(id, _)| *id);
            let is_right = first.members.iter().map(|(id, _)| id).eq(hosts) && first.has_quorum == (hosts.len() > 1);
            is_right && seen.iter().all(|other| *other == seen[0])
        });
        leader.expect("a membership has members")
    }

    /// Waits until `clmtest` has printed a text with both libraries. Returns what came before it.
    fn await_clmtest(&self, host: usize, text: &str) -> [String; 2] {
        LIBRARIES.map(|libraries| {
            let read = || self.cluster.read(host, &output_file("clmtest", libraries));
            wait_until(&format!("clmtest prints {text} on host {host}"), || read().contains(text));
            read().split(text).next().unwrap_or_default().to_owned()
        })
    }

    /// Forms the cluster around the last host.
    fn form(&self) {
        self.start(2);
        self.await_agreement(&[2]);
        self.start(0);
        self.start(1);
        self.await_agreement(&ALL);
    }

    /// Fails if the membership changes during two regular checks, unless a busy machine has made Heartbeat lose a node.
    fn assert_calm(&self) {
        let deaths = || ALL.map(|host| self.cluster.log(host).matches("is dead").count());
        let deaths_before = deaths();
        let seen_before = self.seen(0, Systole);
        thread::sleep(Duration::from_secs(20));
        assert!(self.seen(0, Systole) == seen_before || deaths() != deaths_before, "the membership has changed");
    }

    /// Cuts a host's power until the others agree, and lets it join again. Returns the leader.
    fn lose(&mut self, host: usize) -> usize {
        self.cluster.power_off(host);
        self.await_agreement(&all_but(host));
        self.cluster.power_on(host);
        self.start(host);
        self.await_agreement(&ALL)
    }

    /// Loses a member, and then the leader.
    fn run_losses(mut self) {
        for host in all_but(0) {
            self.watch(host, "clmtest");
            self.await_clmtest(host, "Start to Track");
        }
        let leader = self.lose(0);
        for host in all_but(0) {
            let [debian, systole] = self.await_clmtest(host, "Callback END");
            assert!(debian.contains("SA_CLM_NODE_LEFT") && debian.contains("nodeName = n1"), "{debian}");
            assert_eq!(debian, systole);
        }
        self.lose(leader);
    }

    /// Cuts off a host with each kind of daemon, and merges it again.
    fn run_merges(self) {
        for host in [1, 2] {
            self.cluster.lan().split(&[host]);
            self.await_agreement(&all_but(host));
            self.await_agreement(&[host]);
            self.cluster.lan().heal_all();
            self.await_agreement(&ALL);
        }
    }
}

impl Drop for Trial {
    fn drop(&mut self) {
        if is_traced() {
            println!("==== {:?}\n{}", thread::current().name(), ALL.map(|host| self.cluster.log(host)).concat());
        }
    }
}

/// Runs the steps on clusters with either kind of leader, all at the same time.
fn run_on_mixed_clusters(steps: fn(Trial)) {
    thread::scope(|scope| {
        for heartbeats in [[Debian; 3], [Debian, Systole, Systole]] {
            for daemons in [[Debian, Systole, Debian], [Systole, Debian, Systole]] {
                let Some(trial) = Trial::boot(heartbeats, daemons) else { return };
                let named = thread::Builder::new().name(format!("heartbeat {heartbeats:?}, ccm {daemons:?}"));
                let run = move || {
                    trial.form();
                    steps(trial);
                };
                named.spawn_scoped(scope, run).expect("a thread starts");
            }
        }
    });
}

#[test]
fn mixed_clusters_agree_after_the_loss_of_a_member_and_of_the_leader() {
    run_on_mixed_clusters(Trial::run_losses);
}

#[test]
fn mixed_clusters_agree_after_splits_and_merges() {
    run_on_mixed_clusters(Trial::run_merges);
}

#[test]
fn a_second_daemon_is_refused_and_one_that_ends_joins_again() {
    let Some(trial) = Trial::boot([Systole; 3], [Systole, Systole, Debian]) else { return };
    let assert_refused = |environment: &str, reason: &str| {
        let outcome = trial
            .cluster
            .run(0, &format!("{environment} setpriv --reuid hacluster --regid haclient --init-groups {CCM}"));
        assert!(outcome.status == "exit 1" && outcome.stderr.contains(reason), "{outcome:?}");
    };
    assert_refused("", "Cannot sign on");
    assert_refused("HA_quorum=weight", "HA_quorum=weight is not supported");
    trial.form();
    assert_refused("", "Cannot sign on");
    trial.cluster.output(0, "test -S /run/heartbeat/ccm/ccm");
    trial.assert_calm();
    for (host, signal) in [(0, "TERM"), (2, "KILL")] {
        let instance = || trial.seen(1, Systole).map(|seen| seen.instance);
        let before = instance();
        trial.cluster.output(host, &format!("kill -{signal} $(pidof ccm)"));
        wait_until("there is a new membership", || instance() > before);
        trial.await_agreement(&ALL);
    }
    trial.cluster.await_log(0, "Stopped by a signal");
}
