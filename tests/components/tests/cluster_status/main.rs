//! Runs the program beside Debian's CIB manager: the overview, the page, metrics and events. Skipped without root or Debian's packages.

use std::{
    process::Stdio,
    thread,
    time::{Duration, Instant},
};
use testkit::{
    host::Host,
    pacemaker::{self, Running, shell},
};

fn our_program() -> &'static str {
    testkit::library::path_of("cluster-status")
}

const MANAGER: &str = "/usr/lib/pacemaker/pacemaker-based";
const COROSYNC: &str = "/usr/sbin/corosync";
/// The option for a folder that only the host has.
const JOURNAL: &str = "--journal=/run/journal";
const CIB: &str = include_str!("cib.xml");

/// Runs a script until its output contains a text. Returns the output.
fn until(host: &Host, script: &str, expected: &str) -> String {
    for _ in 0..100 {
        let outcome = shell(host, script);
        if outcome.stdout.contains(expected) {
            return outcome.stdout;
        }
        thread::sleep(Duration::from_millis(100));
    }
    panic!("{script} does not print {expected}: {:?}", shell(host, script));
}

#[test]
fn the_state_is_shown_in_all_ways() {
    let needed = [COROSYNC, MANAGER, "/usr/sbin/cibadmin", "/usr/bin/curl"];
    let Some(host) = pacemaker::host("cluster-status", &needed, &[]) else { return };
    let down = shell(&host, our_program());
    assert!(!down.success() && down.stdout.contains("does not run on this node"), "{down:?}");
    host.write("/var/lib/pacemaker/cib/cib.xml", CIB).expect("a file of the host");
    assert!(shell(&host, "chown hacluster:haclient /var/lib/pacemaker/cib/cib.xml").success());
    let _corosync = pacemaker::corosync(&host, COROSYNC).expect("corosync starts");
    let manager = pacemaker::cib_manager(&host, MANAGER, Stdio::null()).expect("the CIB manager starts");
    pacemaker::await_changes(&host).expect("the CIB can be changed");
    let overview = shell(&host, our_program());
    assert!(overview.success() && overview.stdout.contains("n1"), "{overview:?}");

    let mut server = Running::start(&host, our_program(), &["--serve", JOURNAL]);
    let page = until(&host, "curl -s http://127.0.0.1:9665/", "href=\"/resource/web\"");
    assert!(page.contains("&lt;b&gt;web&lt;/b&gt;") && !page.contains("secret"), "{page}");
    let metrics = until(&host, "curl -s http://127.0.0.1:9664/metrics", "ha_cluster_pacemaker_nodes{node=\"n1\"");
    assert!(!metrics.contains("secret"), "{metrics}");
    until(&host, "curl -s http://127.0.0.1:9664/metrics", "ha_cluster_corosync_quorate 1");
    until(&host, "curl -s http://localhost:9665/resource/web", "Scores of web");
    if shell(&host, "command -v promtool").success() {
        let checked = shell(&host, "curl -s http://127.0.0.1:9664/metrics | promtool check metrics");
        assert!(checked.success(), "{checked:?}");
    } else {
        testkit::library::skipped("promtool, which checks the metrics, is not installed");
    }
    devices_of_sbd_are_reported(&host);
    for place in ["9665/", "9664/metrics"] {
        let foreign = "curl -s -o /dev/null -w '%{http_code}' -H 'Host: evil.example' http://127.0.0.1";
        until(&host, &format!("{foreign}:{place}"), "403");
    }
    until(&host, "curl -s -o /dev/null -w '%{http_code}' http://127.0.0.1:9664/", "404");

    // they must not keep the pipe of the shell's output open
    let follow = format!("{ours} --follow --json > /run/events 2> /dev/null &", ours = our_program());
    let stream = "curl -sN http://127.0.0.1:9665/events > /run/stream 2> /dev/null &";
    assert!(shell(&host, &(follow + stream)).success());
    // the manager has removed the states of all nodes
    let change = "state=$(expr $(date +%s%N | cut -c8-10) % 2 > /dev/null && echo online || echo offline)
        cibadmin -M -c -o status -X \"<node_state id='1' uname='n1' in_ccm='true' crmd='$state' join='member'/>\"";
    // each reader only gets the changes after its connection
    for file in ["/run/events", "/run/stream"] {
        let events = until(&host, &format!("{change}; cat {file}"), "\"event\":\"membership\"");
        assert!(events.contains("\"incident\":\"0."), "{file}: {events}");
    }
    assert!(server.is_running());
    drop(manager.terminate(&host, "pacemaker-based"));
    until(&host, "curl -s http://127.0.0.1:9664/metrics", "ha_cluster_scrape_success{collector=\"pacemaker\"} 0");
    until(&host, "curl -s http://127.0.0.1:9665/", "does not run on this node");
    until(&host, "curl -s http://127.0.0.1:9664/metrics", "ha_cluster_corosync_quorate 1");
    until(&host, "cat /run/events", "\"event\":\"connection\"");
}

/// Returns the command that records a result of a resource's monitor, or of another action. The number makes it a new one.
fn record(node: usize, resource: &str, (task, code): (&str, i32), number: &str) -> String {
    let (id, interval) = if task == "monitor" { ("monitor_10000", 10_000) } else { ("last_0", 0) };
    format!(
        "cibadmin -M -c -o status -X \"<node_state id='{node}'><lrm id='{node}'><lrm_resources>\
         <lrm_resource id='{resource}' class='ocf' provider='pacemaker' type='Dummy'><lrm_rsc_op id='{resource}_{id}' \
         operation_key='{resource}_{task}_{interval}' operation='{task}' interval='{interval}' transition-key='1:{number}:0:u' \
         transition-magic='0:{code};1:{number}:0:u' call-id='{number}' rc-code='{code}' op-status='0' last-rc-change='$(date +%s)' \
         exit-reason='&lt;script&gt;&#x9b;31m'/></lrm_resource></lrm_resources></lrm></node_state>\""
    )
}

/// Starts a CIB manager with a CIB, and gives it a status and a DC. Returns corosync and the manager.
fn start_manager(host: &Host, cib: &str, status: &str) -> impl Sized + use<> {
    host.write("/var/lib/pacemaker/cib/cib.xml", cib).expect("a file of the host");
    host.write("/run/status.xml", status).expect("a file of the host");
    assert!(shell(host, "chown hacluster:haclient /var/lib/pacemaker/cib/cib.xml").success());
    let corosync = pacemaker::corosync(host, COROSYNC).expect("corosync starts");
    let manager = pacemaker::cib_manager(host, MANAGER, Stdio::null()).expect("the CIB manager starts");
    pacemaker::await_changes(host).expect("the CIB can be changed");
    let replaced = shell(
        host,
        "cibadmin -R -o status -x /run/status.xml && cibadmin -M -X '<cib dc-uuid=\"1\" have-quorum=\"1\"/>'",
    );
    assert!(replaced.success(), "{replaced:?}");
    (corosync, manager)
}

#[test]
fn the_journal_outlasts_a_full_disk_and_its_service() {
    let Some(host) = pacemaker::host("journal", &[COROSYNC, MANAGER, "/usr/sbin/cibadmin", "/usr/bin/curl"], &[])
    else {
        return;
    };
    let (cib, status) = cluster(1, 1);
    let _daemons = start_manager(&host, &cib, &status);
    let fill =
        "mkdir /run/journal && mount -t tmpfs -o size=64k none /run/journal && ! cp /dev/zero /run/journal/ballast";
    assert!(shell(&host, fill).success());
    let server = Running::start(&host, our_program(), &["--serve", JOURNAL]);
    until(&host, "curl -s http://127.0.0.1:9665/incidents", "the journal begins");
    assert!(shell(&host, &record(1, "r0", ("monitor", 1), "10")).success());
    let page = until(&host, "curl -s http://127.0.0.1:9665/why/r0", "r0 has been down since");
    assert!(page.contains("&lt;script&gt;") && !page.contains('\u{9b}'), "{page}");
    until(&host, "curl -s http://127.0.0.1:9665/", "No space left on device");
    let metrics = until(&host, "curl -s http://127.0.0.1:9664/metrics", "ha_cluster_journal_stored 0");
    assert!(metrics.contains("downtime_seconds{kind=\"unplanned\",period=\"1d\",resource=\"r0\"}"), "{metrics}");

    assert!(shell(&host, "rm /run/journal/ballast").success());
    let list = format!("{ours} incidents {JOURNAL}", ours = our_program());
    let text = until(&host, &list, "r0: its monitor failed on n1");
    assert!(text.contains("not ended") && !text.contains('\u{9b}'), "{text}");
    let timeline = format!("curl -s http://127.0.0.1:9665/incidents/$({list} | awk '/r0:/ {{ print $3 }}')");
    assert!(!until(&host, &timeline, "<rect class=\"failure\"").contains("<script>"));
    assert!(server.terminate(&host, "cluster-status").stderr.contains("No space left on device"));

    let restart = [
        record(1, "r0", ("stop", 0), "11"),
        record(1, "r0", ("start", 0), "12"),
        "printf '{\"at' >> /run/journal/journal".to_owned(),
    ];
    assert!(shell(&host, &restart.join(" && ")).success());
    let _server = Running::start(&host, our_program(), &["--serve", JOURNAL]);
    // That monitor was never seen to pass, so nothing limits the time before its failure.
    let text =
        until(&host, &format!("{ours} why r0 {JOURNAL}", ours = our_program()), "r0 was down for an unknown time");
    assert!(text.contains("This node saw nothing from") && text.contains("has 1 damaged line"), "{text}");
}

#[test]
fn more_idle_connections_than_descriptors_stop_neither_metrics_nor_page() {
    let Some(host) = pacemaker::host("idle-connections", &[MANAGER, "/usr/bin/curl"], &[]) else { return };
    let _server = Running::start(&host, "prlimit", &["--nofile=1024", our_program(), "--serve", JOURNAL]);
    until(&host, "curl -s http://127.0.0.1:9665/", "does not run on this node");

    let script = "for port in 9664 9665; do for _ in {1..1050}; do exec {held}<>/dev/tcp/127.0.0.1/$port; done; done
        curl -sf -m 60 http://127.0.0.1:9664/metrics http://127.0.0.1:9665/
        echo; ls /proc/$(pidof cluster-status)/fd | wc -l";
    let text = shell(&host, &format!("timeout 120 prlimit --nofile=4096 bash -ec '{script}'")).stdout;
    assert!(text.contains("ha_cluster_journal_stored 1"), "{text}");
    assert!(text.contains("</html>"), "{text}");
    let descriptors: usize = text.lines().last().and_then(|count| count.parse().ok()).expect("a number");
    assert!(descriptors < 800, "{descriptors}");
}

#[test]
fn the_idle_service_keeps_a_few_small_connections_to_corosync() {
    let Some(host) = pacemaker::host("idle-service", &[COROSYNC, "/usr/bin/curl"], &[]) else { return };
    let _corosync = pacemaker::corosync(&host, COROSYNC).expect("corosync starts");
    let measure = || shell(&host, "du -sk /dev/shm | cut -f1").stdout.trim().parse::<i64>().expect("a size");
    let before = measure();
    let _server = Running::start(&host, our_program(), &["--serve", JOURNAL]);
    until(&host, "curl -s http://127.0.0.1:9664/metrics", "ha_cluster_corosync_quorate 1");

    let kibibytes = measure() - before;
    assert!(kibibytes < 2048, "{kibibytes}");

    // Of the connections that end meanwhile, one is that of the first query.
    let closed = "corosync-cmapctl -m stats -g stats.ipcs.global.closed | cut -d= -f2";
    let script = format!("before=$({closed}); sleep 5; expr $({closed}) - $before");
    assert_eq!(shell(&host, &script).stdout.trim(), "1");
}

#[test]
fn no_output_has_control_characters_of_the_cluster() {
    let needed = [COROSYNC, MANAGER, "/usr/sbin/cibadmin", "/usr/bin/curl"];
    let Some(host) = pacemaker::host("control-characters", &needed, &[]) else { return };
    let (cib, status) = cluster(2, 2);
    let [cib, status] = [cib, status].map(|text| text.replace("'n2'", "'n&#x9b;31m'"));
    let _daemons = start_manager(&host, &cib, &status);
    let _server = Running::start(&host, our_program(), &["--serve", JOURNAL]);

    let commands = ["", "--json", "--plugin", "check", "check --json"]
        .map(|words| format!("{ours} {words}", ours = our_program()));
    let routes = ["", "?json", "metrics", "resource/r1", "why/x%C2%9B31m"];
    for command in commands.into_iter().chain(routes.map(|route| format!("curl -s 'http://127.0.0.1:9665/{route}'"))) {
        let text = until(&host, &command, "31m");
        assert!(!text.contains('\u{9b}'), "{command}: {text}");
    }
}

/// Lets sbd make a device in a file, and looks for it in the metrics.
fn devices_of_sbd_are_reported(host: &Host) {
    let make = "truncate -s 4M /run/disk && losetup --find --show /run/disk > /run/device \
        && sbd -d $(cat /run/device) -1 7 -4 14 create && echo \"SBD_DEVICE='$(cat /run/device);/dev/missing'\" > /run/sbd \
        && mount --bind /run/sbd /etc/default/sbd";
    let made = shell(host, make);
    if made.success() {
        let metrics = "sleep 1; curl -s http://127.0.0.1:9664/metrics | grep _sbd_";
        let text = until(host, metrics, "type=\"watchdog\"} 7");
        assert!(text.contains("device=\"/dev/missing\",status=\"unhealthy\""), "{text}");
    } else {
        assert!(!shell(host, "command -v sbd && losetup --find").success(), "{made:?}");
        testkit::library::skipped(&format!(
            "metrics of sbd, because there is no sbd or no loop device: {}",
            made.stderr
        ));
    }
    drop(shell(host, "umount /etc/default/sbd; losetup -d $(cat /run/device)"));
}

/// Nodes and resources of the measurement below.
const LARGE: (usize, usize) = (16, 500);

/// Returns the CIB and the status of a cluster whose resources are spread over its nodes.
fn cluster(nodes: usize, resources: usize) -> (String, String) {
    let node = |node: usize| format!("<node id='{node}' uname='n{node}'/>");
    let resource = |rsc: usize| format!("<primitive id='r{rsc}' class='ocf' provider='pacemaker' type='Dummy'/>");
    let operation = |node: usize, rsc: usize| {
        let code = if rsc % nodes + 1 == node { 0 } else { 7 };
        format!(
            "<lrm_resource id='r{rsc}' class='ocf' provider='pacemaker' type='Dummy'><lrm_rsc_op id='r{rsc}_last_0' \
             operation_key='r{rsc}_monitor_0' operation='monitor' transition-key='1:1:7:u' transition-magic='0:{code};1:1:7:u' \
             on_node='n{node}' call-id='{rsc}' rc-code='{code}' op-status='0' interval='0' last-rc-change='1700000000'/></lrm_resource>"
        )
    };
    let state = |node: usize| {
        let operations: String = (0..resources).map(|rsc| operation(node, rsc)).collect();
        format!(
            "<node_state id='{node}' uname='n{node}' in_ccm='true' crmd='online' join='member' expected='member'>\
             <lrm id='{node}'><lrm_resources>{operations}</lrm_resources></lrm></node_state>"
        )
    };
    let cib = format!(
        "<cib crm_feature_set='3.16.1' validate-with='pacemaker-3.9' admin_epoch='0' epoch='1' num_updates='0'><configuration>\
         <crm_config/><nodes>{}</nodes><resources>{}</resources><constraints/></configuration><status/></cib>",
        (1..=nodes).map(node).collect::<String>(),
        (0..resources).map(resource).collect::<String>()
    );
    (cib, format!("<status>{}</status>", (1..=nodes).map(state).collect::<String>()))
}

#[test]
#[ignore = "a measurement, which needs an idle machine"]
fn the_journal_of_a_large_cluster_costs_little() {
    let Some(host) = pacemaker::host("journal-cost", &[COROSYNC, MANAGER, "/usr/bin/curl"], &[]) else { return };
    let (nodes, resources) = LARGE;
    let (cib, status) = cluster(nodes, resources);
    let _daemons = start_manager(&host, &cib, &status);
    // it follows the CIB and keeps a journal in memory, but makes no reports and no checks
    let _follower = Running::spawn(&host, our_program(), &["--follow"], Stdio::null()).expect("the program starts");
    let moves = |round: usize| {
        let number = (1000 + round).to_string();
        let own = (round..resources).step_by(nodes).map(|rsc| format!("r{rsc}"));
        let steps = own.flat_map(|rsc| {
            [record(round + 1, &rsc, ("stop", 0), &number), record(nodes, &rsc, ("start", 0), &number)]
        });
        steps.collect::<Vec<_>>().join(" && ")
    };
    let ticks = "awk '{ print $14 + $15 }' /proc/$(pgrep -o -x cluster-status)/stat";
    for (name, script) in [("20 calm seconds", "sleep 20".to_owned()), ("the move of a node's resources", moves(0))] {
        let work = format!("sleep 2; before=$({ticks}); {script}; sleep 1; echo $(($({ticks}) - before))");
        let ticks: f64 = shell(&host, &work).stdout.trim().parse().expect("ticks of 10 ms");
        println!("{name}: {:.2} s of a processor", ticks / 100.0);
    }
    let _server =
        Running::spawn(&host, our_program(), &["--serve", JOURNAL], Stdio::null()).expect("the program starts");
    until(&host, &format!("{ours} incidents {JOURNAL}", ours = our_program()), "the journal begins");
    let failures = [(2, "r1", 1), (2, "r1", 0), (3, "r2", 1)]
        .map(|(node, rsc, code)| record(node, rsc, ("monitor", code), "2000"));
    assert!(shell(&host, &format!("{} && {}", moves(4), failures.join(" && "))).success());
    until(&host, &format!("{ours} why r2 {JOURNAL}", ours = our_program()), "r2 has been down");
    let fill = "pkill -x cluster-status; sleep 1; cd /run/journal; cp journal one; \
                while [ $(stat -c %s journal) -lt 4194304 ]; do cat one >> journal; done; cp journal journal.old";
    assert!(shell(&host, fill).success());
    for (resource, expected) in [("r1", "was down"), ("r2", "has been down")] {
        let begin = Instant::now();
        assert!(
            shell(&host, &format!("{ours} why {resource} {JOURNAL}", ours = our_program())).stdout.contains(expected)
        );
        println!("why, with a full journal, for a resource that {expected}: {:.2} s", begin.elapsed().as_secs_f64());
    }
    let begin = Instant::now();
    assert!(shell(&host, "cibadmin --query > /dev/null").success());
    println!("cibadmin --query: {:.2} s", begin.elapsed().as_secs_f64());
}

#[test]
fn verify_confines_agents_and_kills_one_that_hangs_and_the_service_gets_the_result() {
    const ATTRIBUTES: &str = "/usr/lib/pacemaker/pacemaker-attrd";
    let needed = [COROSYNC, MANAGER, ATTRIBUTES, "/usr/sbin/cibadmin", "/usr/bin/curl"];
    let Some(host) = pacemaker::host("cluster-status verify", &needed, &[]) else { return };
    let _corosync = pacemaker::corosync(&host, COROSYNC).expect("corosync starts");
    let _manager = pacemaker::cib_manager(&host, MANAGER, Stdio::null()).expect("the CIB manager starts");
    pacemaker::await_changes(&host).expect("the CIB can be changed");
    let _attributes = Running::start(&host, "env", &[&pacemaker::IN_CLUSTER[1..], &[ATTRIBUTES]].concat());

    let script = concat!(include_str!("verify.sh"), include_str!("sandbox.sh"));
    let script = host.command("timeout").args(["90", "sh", "-c", script, our_program()]).output();
    let script = script.expect("a shell");
    assert!(script.status.success(), "{}", String::from_utf8_lossy(&script.stderr));

    let _server = Running::start(&host, our_program(), &["--serve", JOURNAL]);
    let metrics = until(&host, "curl -s http://127.0.0.1:9664/metrics", "ha_cluster_verify_age_seconds{");
    let broken = metrics.lines().find(|line| line.starts_with("ha_cluster_verify_tests{certainty=\"broken\""));
    assert!(broken.is_some_and(|line| line.ends_with(" 1")), "{metrics}");
}
