//! Runs Debian's tools and Systole's with the same command lines, below Debian's corosync on virtual hosts.

use std::{collections::BTreeSet, net::UdpSocket, path::Path};
use testkit::{
    cluster::{Build, Cluster, conf::NetworkSettings},
    host::Host,
    lan, needs,
    pacemaker::prepare,
    tools::session,
};

const COROSYNC: &str = "/usr/sbin/corosync";
/// The folder with the links to Systole's tools.
const LINKS: &str = "/run/systole";

/// Two hosts with two networks, whose configuration has a third one.
struct Comparison(Cluster);

impl Comparison {
    fn boot(test: &str) -> Option<Comparison> {
        if let Some(reason) = lan::skip_reason() {
            testkit::library::skipped(&reason);
            return None;
        }
        needs::has_files(&[COROSYNC, "/usr/include/corosync/votequorum.h"], "corosync libvotequorum-dev")
            .then_some(())?;
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("corosync-tools-{test}"));
        let network = NetworkSettings { links: 2, ..NetworkSettings::KNET };
        let cluster = Cluster::start(&[Build::debian(), Build::debian()], network, "", &folder).expect("two hosts");
        let script = format!(
            "mkdir {LINKS}
             for tool in cfgtool cmapctl cpgtool keygen quorumtool; do ln -s {} {LINKS}/corosync-$tool; done
             printf '{} second-link-%s\\n{} second-link-%s\\n' 1 2 > /run/hosts
             mount --bind /run/hosts /etc/hosts
             cc -o /run/client {}/tests/corosync_tools/client.c -lcfg -lcpg -lvotequorum",
            testkit::library::path_of("corosync-tools"),
            lan::address(0, 1),
            lan::address(1, 1),
            env!("CARGO_MANIFEST_DIR"),
        );
        prepare(&cluster.host(0).expect("a host"), &script).expect("the links and the client");
        Some(Comparison(cluster))
    }

    fn first(&self) -> Host {
        self.0.host(0).expect("a host")
    }

    /// Starts corosync on both hosts, with these lines in the section `quorum`, and waits for `condition` on the first.
    fn start(&mut self, transport: &str, quorum: &str, condition: &str) {
        let links = if transport == "knet" { 2 } else { 1 };
        let node = |host: usize| {
            let address = |link| format!("ring{link}_addr: {}\n", lan::address(host, link));
            let name = ["zeta", "beta", "gamma"][host];
            format!("node {{\nnodeid: {}\nname: {name}\n{}}}\n", host + 1, (0..links).map(address).collect::<String>())
        };
        let text = format!(
            "totem {{\nversion: 2\ncluster_name: tools\ntransport: {transport}\n}}\nquorum {{\n{quorum}\n}}\n\
             system {{\nmove_to_root_cgroup: no\nsched_rr: no\n}}\nnodelist {{\n{}}}\n",
            (0..3).map(node).collect::<String>()
        );
        self.0.set_configuration(text).expect("the configuration");
        (0..2).for_each(|host| self.0.start_corosync(host).expect("corosync"));
        let wait = format!("for try in $(seq 300); do {condition} && exit; sleep 0.1; done; exit 1");
        prepare(&self.first(), &wait).expect("a cluster");
    }

    /// Returns what a script prints with the tools in a folder. It may use the functions of `session.sh`.
    fn printed(&self, folder: &str, script: &str) -> String {
        session(&self.first(), folder, &format!("{}\n{script}", include_str!("session.sh")))
    }

    /// Asserts that a script prints the same with both tools, and that this contains a text.
    fn compare(&self, script: &str, text: &str) {
        let [expected, printed] = ["/usr/sbin", LINKS].map(|folder| self.printed(folder, script));
        assert!(expected.contains(text) && !expected.contains("never: "), "{script}: {expected}");
        let differing = printed.lines().zip(expected.lines()).find(|(printed, expected)| printed != expected);
        assert!(printed == expected, "{script}: {differing:?}\n{printed}");
    }
}

const VOTES: &str = "provider: corosync_votequorum";
/// Holds when both links work and have their final packet size.
const SETTLED: &str = "corosync-quorumtool -s && [ $(corosync-cfgtool -n | grep -c 'connected mtu: 1...') = 2 ]";

#[test]
fn all_tools_print_what_the_reference_prints() {
    let Some(mut cluster) = Comparison::boot("same") else { return };
    cluster.compare("no_daemon", "Cannot initialize CMAP service");
    cluster.compare("keygen", "400 4096");
    cluster.start("knet", VOTES, SETTLED);
    cluster.compare("cfgtool", "status\t= n31");
    cluster.compare("quorumtool", "zeta (local)");
    cluster.compare("cmapctl", "modify> t.a (u8) = 2");
}

#[test]
fn groups_a_quorum_device_and_udpu_are_shown_as_by_the_reference() {
    let Some(mut cluster) = Comparison::boot("device") else { return };
    cluster.start(
        "udpu",
        &format!("{VOTES}\nwait_for_all: 1\ndevice {{\nvotes: 1\n}}"),
        "corosync-quorumtool -l | grep -q beta",
    );
    cluster.compare("for options in -s -sb -n; do run corosync-cfgtool $options; done", "transport udpu");
    cluster.compare("run corosync-quorumtool", "Activity blocked");
    cluster.compare("client", "A,V,NMW");
}

#[test]
fn faults_of_the_reference_are_not_copied() {
    let Some(mut cluster) = Comparison::boot("faults") else { return };
    cluster.start("knet", VOTES, "corosync-quorumtool -s");
    let script = r"
        corosync-quorumtool -v 2 -n 2; await 'corosync-quorumtool -s | grep -q Total.*3'
        corosync-quorumtool -l -on | tail -n 2 | xargs
        printf '\377' | corosync-cmapctl -s t.a bin -; corosync-cmapctl -bqg t.a
        printf 't.b u8 1\nt.c u8 2x\n' > /run/changes; corosync-cmapctl -p /run/changes 2>&1; status corosync-cmapctl -g t.b
        corosync-keygen -k /run/key > /dev/null; corosync-keygen -k /run/key -r /dev/null 2>&1 > /dev/null; wc -c < /run/key
        corosync-cmapctl 2>&1 > /dev/full
        /run/client 0 > /run/ready 2>&1 & await 'grep -q ready /run/ready'
        status corosync-cfgtool -H
        corosync-quorumtool -m > /run/followed 2>&1 & monitor=$!; await 'grep -q beta /run/followed'
        corosync-cfgtool -k 2; await '! corosync-quorumtool -l | grep -q beta'
        status corosync-cfgtool -H --force; wait $monitor; echo $?";
    let expected = "2 2 beta 1 1 zeta (local)
\\xFF
/run/changes, line 2: 2x is not valid u8 type value
+ corosync-cmapctl -g t.b = 1
corosync-keygen: Could not read /dev/null: it has fewer than 256 bytes
256
Could not write the output: No space left on device (os error 28)
+ corosync-cfgtool -H = 1
Killing node 2
+ corosync-cfgtool -H --force = 0
1
";
    assert_eq!(cluster.printed(LINKS, script), expected);
}

#[test]
fn a_cluster_without_a_quorum_provider_has_a_status() {
    let Some(mut cluster) = Comparison::boot("free") else { return };
    cluster.start("knet", "", "corosync-cpgtool");
    cluster
        .compare("for options in -f '-e 1' '-v 1'; do run corosync-quorumtool $options; done", "not using votequorum");
    let printed = cluster.printed(LINKS, "run corosync-quorumtool");
    assert!(printed.contains("= 0\n") && printed.contains("Quorum provider:  Not configured\n"), "{printed}");
}

/// Returns the tags and values in BER data, with each container's tag before its content.
fn flatten_ber(mut bytes: &[u8]) -> Vec<(u8, Vec<u8>)> {
    let mut elements = Vec::new();
    while let [tag, first, rest @ ..] = bytes {
        let (length, rest) =
            if *first < 0x80 { (&bytes[1..2], rest) } else { rest.split_at(usize::from(first & 0x7f)) };
        let (content, rest) = rest.split_at(length.iter().fold(0, |sum, byte| sum * 256 + usize::from(*byte)));
        if tag & 0x20 == 0 {
            elements.push((*tag, content.to_vec()));
        } else {
            elements.push((*tag, Vec::new()));
            elements.extend(flatten_ber(content));
        }
        bytes = rest;
    }
    elements
}

/// Returns the traps that a socket has received, without their request ids and times.
fn received_traps(socket: &UdpSocket) -> BTreeSet<Vec<(u8, Vec<u8>)>> {
    socket.set_nonblocking(true).expect("a socket");
    let mut traps = BTreeSet::new();
    let mut room = [0; 1500];
    while let Ok(length) = socket.recv(&mut room) {
        let mut trap = flatten_ber(&room[..length]);
        trap[4].1.clear();
        trap[10].1.clear();
        traps.insert(trap);
    }
    traps
}

/// Lets a node leave and return, and compares what upstream's corosync-notifyd and ours report. `peer` is that node's name.
fn compare_notifyd(test: &str, options: &str, peer: &str) {
    const UPSTREAM: &str = "/usr/sbin/corosync-notifyd";
    if !needs::has_files(&[UPSTREAM, "/usr/bin/dbus-daemon"], "corosync-notifyd dbus-daemon") {
        return;
    }
    let Some(mut cluster) = Comparison::boot(test) else { return };
    cluster.start("knet", VOTES, SETTLED);
    let host = cluster.first();
    let run = |script: &str| {
        let printed = session(&host, "/usr/sbin", &format!("{}\n{script}", include_str!("notifyd.sh")));
        assert!(!printed.contains("never: "), "{script}: {printed}");
        printed
    };

    let managers =
        [("upstream", UPSTREAM), ("ours", testkit::library::path_of("corosync-notifyd"))].map(|(side, program)| {
            let manager = cluster.0.lan().socket(0, 0).expect("a socket");
            run(&format!("start_notifyd {side} {program} {options} -m {}", manager.local_addr().expect("its address")));
            manager
        });
    cluster.0.kill_corosync(1);
    run("both 1 left; both 1 'not quorate'; both 4 QuorumStateChange");
    cluster.0.start_corosync(1).expect("corosync");
    run("both 1 joined; both 2 operational; both 2 '\"quorate'; connect_client");

    let expected = run("reports upstream");
    for text in [&format!("{peer}[2] ip:"), "link 1 to node 2 is now disconnected", "from corosync", "status 0"] {
        assert!(expected.contains(text), "{text}: {expected}");
    }
    assert_eq!(run("reports ours"), expected);

    // The member, the quorum and two links each go and come.
    let [expected, traps] = managers.each_ref().map(received_traps);
    assert_eq!(expected.len(), 8);
    assert_eq!(traps, expected);
}

#[test]
fn notifyd_sends_the_same_lines_signals_and_traps_as_upstream() {
    compare_notifyd("notifyd", "", "second-link-2");
}

#[test]
fn notifyd_takes_a_community_and_leaves_addresses_unresolved() {
    compare_notifyd("notifyd-options", "-n -s -c monitors", &lan::address(1, 1).to_string());
}
