//! `verify` on scripted hosts, and what the check makes of it. `make pacemaker ONLY=breakages` uses real ones.

use crate::{
    Setup, after,
    check::{check_cib, found},
    device, edited, input, input_at, location, primitive, transit, with_agent,
};
use core_agents::{AgentDescription, ExecStatus, Outcome};
use core_diagnosis::{
    Certainty::{Broken, NoDefect, NotTested},
    Check, NodeReport, Readiness, Sbd, Severity, Surroundings,
    verify::{FileState, Host, Memory, NoReply, Query, Reply, verify},
};
use core_messages::fencer::{HistoryEntry, State};
use core_scheduler::Events;
use core_status::Status;
use core_xml::Document;
use std::{cell::RefCell, collections::BTreeMap, rc::Rc, time::Duration};

const METADATA: &str =
    "<resource-agent><actions><action name='validate-all'/><action name='status'/></actions></resource-agent>";

/// Parts of a call such as `n2 /usr/sbin/fence_x action=status`, and the exit status and output for a call that has them all.
pub(crate) type Rule<'a> = (&'a [&'a str], i32, &'a str);

/// A host on which everything works, unless a rule says otherwise.
struct Scripted<'a> {
    node: &'a str,
    rules: &'a [Rule<'a>],
    calls: &'a RefCell<Vec<String>>,
    /// The configuration at all earlier times.
    past: Rc<Status>,
}

impl Scripted<'_> {
    fn answer(&self, call: &str) -> Option<(i32, &str)> {
        let call = format!("{}: {call}", self.node);
        let rule = self.rules.iter().find(|(parts, ..)| parts.iter().all(|part| call.contains(part)));
        self.calls.borrow_mut().push(call);
        rule.map(|(_, code, text)| (*code, *text))
    }
}

impl Host for Scripted<'_> {
    fn run(&self, query: &Query) -> Result<Reply, NoReply> {
        let variables = query.variables.iter().flat_map(|(name, value)| [name, &b"="[..], value, b"\n"].concat());
        let given = String::from_utf8(variables.chain(query.input.clone()).collect()).expect("text");
        let usual = if given == "action=metadata\n" { METADATA } else { "" };
        let place = query.sandbox.as_ref().map_or("on the host".to_owned(), |visible| format!("in {visible:?}"));
        let call = format!("{} {} {given} {place}", query.program, query.arguments.join(" "));
        let (code, text) = self.answer(&call).unwrap_or((0, usual));
        Ok(Reply { code, stdout: text.to_owned(), stderr: text.to_owned(), was_refused: false })
    }

    /// A rule's number is the time of the last change.
    fn inspect(&self, path: &str) -> Option<FileState> {
        let (changed, text) = self.answer(&format!("inspect {path}.")).unwrap_or_default();
        (text != "missing").then(|| FileState {
            changed: changed.into(),
            has_room: text != "full",
            entries: text.strip_prefix("contains ").map(|path| vec![path.to_owned()]),
            ..FileState::default()
        })
    }

    fn boot_time(&self) -> Option<i64> {
        let usual = match self.node {
            "n1" => 960,
            "n2" => 970,
            _ => 980,
        };
        Some(self.answer("boot time").map_or(usual, |(at, _)| at.into()))
    }

    fn configuration_at(&self, _: Duration) -> Option<Rc<Status>> {
        Some(self.past.clone())
    }

    fn read_log(&self) -> String {
        self.answer("fencer's log").unwrap_or_default().1.to_owned()
    }

    fn read(&self, path: &str) -> Option<Vec<u8>> {
        Some(self.answer(&format!("read {path}")).unwrap_or_default().1.into())
    }

    fn secret(&self, _: &str, _: &str) -> Option<Vec<u8>> {
        Some(b"hunter2".into())
    }

    fn has_sbd(&self) -> bool {
        self.answer("no sbd").is_none()
    }

    fn is_fencing(&self) -> bool {
        self.answer("busy fencer").is_some()
    }
}

pub(crate) fn shop_with(parameters: &[(&str, &str)]) -> Setup {
    let devices = device("power", &[&[("pcmk_host_list", "n1 n2 n3")], parameters].concat());
    Setup { devices: devices.replace("fence_sbd", "fence_x"), ..Setup::shop() }
}

pub(crate) fn fencing(target: &str, state: State, time: i64, delegate: &str) -> HistoryEntry {
    HistoryEntry {
        id: None,
        target: target.into(),
        action: "reboot".to_owned(),
        origin: None,
        delegate: Some(delegate.to_owned()),
        client_name: None,
        ended: (time, 0),
        state,
        result: Outcome::new(0, ExecStatus::Unknown).into(),
    }
}

/// The hosts of a cluster, with what they remember.
#[derive(Clone, Default)]
pub(crate) struct Hosts {
    memories: BTreeMap<String, Vec<u8>>,
    pub(crate) fencing: Vec<HistoryEntry>,
    /// The earlier configuration, if it differs from the current one.
    pub(crate) past: Option<Document>,
}

impl Hosts {
    /// Returns three hosts that have each been fenced and run all resources. Pacemaker has forgotten that.
    pub(crate) fn drilled(cib: &Document) -> Hosts {
        let history = [("n1", 950, "n2"), ("n2", 965, "n3"), ("n3", 975, "n1")]
            .map(|(target, at, by)| fencing(target, State::Done, at, by));
        let mut hosts = Hosts { fencing: history.into(), ..Hosts::default() };
        for others in [["n2", "n3"], ["n1", "n3"], ["n1", "n2"]] {
            let alone = after(cib, &Events { failed: others.map(str::to_owned).into(), ..Events::default() });
            // A validation that does not exist has never passed.
            hosts.verify(&transit(&transit(&alone)), &[(&["validate-all"], 3, "")]);
        }
        Hosts { fencing: Vec::new(), ..hosts }
    }

    /// Runs `verify` on all nodes. Returns the reports as other nodes get them, and all calls.
    pub(crate) fn verify(&mut self, cib: &Document, rules: &[Rule<'_>]) -> (Surroundings, Vec<String>) {
        let (status, calls) = (Status::read(input(cib)), RefCell::default());
        let past = Rc::new(Status::read(input(self.past.as_ref().unwrap_or(cib))));
        let describe = |agent: &str| (("test".to_owned(), agent.to_owned()), AgentDescription::parse(METADATA).ok());
        let agents = ["Agent", "IPaddr2", "apache"].map(describe).into();
        let sbd = Some(Sbd { watchdog_timeout: None, devices: vec![("/dev/a".to_owned(), Some([5, 10]))] });
        let mut surroundings = Surroundings { agents, sbd, fencing: self.fencing.clone(), ..Surroundings::default() };

        for node in status.nodes.ids() {
            let name = &status[node].name;
            let stored = self.memories.entry(name.clone()).or_default();
            let mut memory = Memory::decode(stored).expect("today's format");
            let host = Scripted { node: name, rules, calls: &calls, past: past.clone() };
            let value = verify(&status, node, &surroundings, &host, &mut memory).encode();
            *stored = memory.encode();

            assert!(value.is_ascii());
            surroundings.reports.insert(name.clone(), NodeReport::decode(&value).expect("a report"));
        }
        (surroundings, calls.into_inner())
    }

    pub(crate) fn check(&mut self, cib: &Document, rules: &[Rule<'_>]) -> Check {
        check_cib(cib, &self.verify(cib, rules).0)
    }
}

fn verify_all(cib: &Document, rules: &[Rule<'_>]) -> (Surroundings, Vec<String>) {
    Hosts::drilled(cib).verify(cib, rules)
}

fn check(setup: &Setup, rules: &[Rule<'_>]) -> Check {
    let cib = setup.running();
    Hosts::drilled(&cib).check(&cib, rules)
}

#[test]
fn only_recent_tests_of_the_same_parameters_verify_a_loss() {
    let cib = shop_with(&[("ip", "board")]).running();
    let (mut surroundings, _) = verify_all(&cib, &[]);
    let certainty = |cib: &Document| check_cib(cib, &surroundings).certainty();
    assert_eq!(certainty(&cib), Some(NoDefect));
    assert_eq!(certainty(&edited(&cib, "board", "other")), Some(NotTested));
    // the secret of web may have changed
    assert_eq!(certainty(&edited(&cib, "<cib ", "<cib admin_epoch='7' ")), Some(NotTested));

    let later = Readiness::read(&Status::read(input_at(&cib, 90_000)), &surroundings);
    assert_eq!(later.of("db", "n2").map(|own| (own.certainty, own.at)), Some((NotTested, Some(1000))));
    surroundings.reports.remove("n2");
    assert_eq!(check_cib(&cib, &surroundings).outlooks()[0].assumptions, ["verify has not run on n2"]);
}

#[test]
fn a_failed_validation_sends_a_resource_to_the_next_node_unless_it_is_fatal() {
    let on_n2 = |setup: &Setup, code| check(setup, &[(&["n2:", "INSTANCE=db"], code, "ocf-exit-reason:café closed")]);
    let setup = shop_with(&[]);
    let detour = on_n2(&setup, 5);
    assert_eq!(detour.outlooks()[0].changed["web"][0].node, "n3");
    assert_eq!(detour.outlooks()[0].assumptions, ["db first fails to start on n2"]);
    assert_eq!(found(&detour, "not-ready"), ["n2 is not ready for db: validation fails (not installed): café closed"]);

    assert!(
        found(&on_n2(&setup, 6), "node-loss")[0]
            .starts_with("If n1 is lost, db and web stay down: db cannot start on n2")
    );
    assert_eq!(on_n2(&setup, 3).severity(), Severity::Ok);
    assert_eq!(on_n2(&setup, 2).severity(), Severity::Warning);
    let too_strict = check(&setup, &[(&["INSTANCE=db"], 2, "")]);
    assert_eq!((too_strict.certainty(), too_strict.severity()), (Some(NotTested), Severity::Ok));

    let stubborn = Setup { resources: setup.resources.replace("value='3'", "value='0'"), ..setup };
    assert_eq!(on_n2(&stubborn, 5).certainty(), Some(Broken));
}

#[test]
fn one_peer_must_reach_the_device_and_find_the_target_on() {
    let setup = shop_with(&[]);
    let cut_off: [Rule<'_>; 2] = [(&["n2:", "action=monitor"], 1, ""), (&["n3:", "action=monitor"], 1, "")];
    assert_eq!(check(&setup, &cut_off[..1]).certainty(), Some(NoDefect));
    assert!(
        found(&check(&setup, &cut_off), "node-loss")[0].ends_with("(power on n2 and n3: the device's monitor fails)")
    );

    let wrong_plug = check(&setup, &[(&["nodename=n3", "action=status"], 2, "")]);
    assert!(found(&wrong_plug, "node-loss")[0].contains("reports that n3 is off"));
    assert_eq!(check(&setup, &[(&["action=metadata"], 0, "<resource-agent/>")]).certainty(), Some(NotTested));
}

#[test]
fn nothing_runs_that_could_switch_a_node_or_disturb_work() {
    let count = |setup: &Setup, rules: &[Rule<'_>], part: &str| {
        verify_all(&setup.running(), rules).1.iter().filter(|call| call.contains(part)).count()
    };
    for name in ["pcmk_status_action", "pcmk_monitor_action", "action", " Action", "option"] {
        assert_eq!(count(&shop_with(&[(name, "reboot")]), &[], "=reboot"), 0, "{name}");
    }
    let setup = shop_with(&[]);
    assert_eq!(count(&setup, &[], "action=status"), 6);
    assert_eq!(count(&setup, &[(&["busy fencer"], 0, "")], "action="), 0);

    assert_eq!(count(&setup, &[], "validate-all"), 6);
    assert_eq!(count(&setup.clone().and(&location("no", "db", "n3", "-INFINITY")), &[], "validate-all"), 4);
    assert_eq!(count(&Setup { options: vec![("maintenance-mode", "true")], ..setup }, &[], "validate-all"), 0);
}

#[test]
fn a_report_neither_shows_a_value_nor_depends_on_a_secret() {
    let report = |name, value, output| {
        let cib = shop_with(&[(name, value)]).running();
        verify_all(&cib, &[(&["action=monitor"], 1, output)]).0.reports["n1"].encode()
    };
    assert!(report("ip", "board", "no route to board:623").contains("no route to <ip>:623"));
    assert!(!report("ip", "board", "ipmitool -Phunter2 has failed").contains("hunter2"));
    assert!(!report("pin", "lrm://", "hunter2 was refused").contains("hunter2"));
    assert_eq!(report("password", "one", "b25l was refused"), report("password", "two", "dHdv was refused"));
}

#[test]
fn only_a_failure_that_absent_storage_explains_is_excused() {
    let fs = with_agent("fs", "Filesystem", &[("device", "/dev/b"), ("directory", "/srv")]);
    let resources = format!("<group id='g'>{fs}{}</group>", primitive("db", ""));
    let setup = Setup { resources, constraints: location("home", "g", "n1", "9"), ..shop_with(&[]) };
    for (output, expected) in [
        ("ocf-exit-reason:/srv/db/conf does not exist", NotTested),
        ("ocf-exit-reason:/etc/link does not exist", NotTested),
        ("cannot open \"/srv/log\"\nocf-exit-reason:/etc/conf is wrong", NotTested),
        ("ocf-exit-reason:no data", NotTested),
        ("ocf-exit-reason:/srv2/conf does not exist", Broken),
        ("cat: /srv/version\nocf-exit-reason:Setup problem: couldn't find command: psql", Broken),
    ] {
        let rules: [Rule<'_>; 2] = [(&["n2:", "INSTANCE=db"], 5, output), (&["realpath", "/etc/link"], 0, "/srv/conf")];
        assert_eq!(
            check(&setup, &rules).readiness().of("db", "n2").expect("a candidate").certainty,
            expected,
            "{output}"
        );
    }
}

#[test]
fn a_unit_must_be_installed_and_not_enabled() {
    let resources = primitive("app", "").replace("class='ocf' provider='test'", "class='systemd'");
    let setup = Setup { resources, constraints: location("home", "app", "n1", "9"), ..shop_with(&[]) };
    let check = check(
        &setup,
        &[
            (&["n1: systemctl"], 0, "LoadState=loaded\nUnitFileState=enabled"),
            (&["n2: systemctl"], 0, "LoadState=not-found"),
            (&["n3: systemctl"], 0, "LoadState=loaded\nExecStart={ path=/opt/app ; argv[]=/opt/app }"),
            (&["test -x /opt/app"], 1, ""),
        ],
    );
    assert_eq!(found(&check, "host-setting"), ["On n1, systemd starts Agent.service at boot, so app can run twice"]);
    assert_eq!(check.readiness().findings().iter().filter(|finding| finding.kind == "not-ready").count(), 2);
}

#[test]
fn fencing_by_sbd_needs_sbd_on_the_target() {
    assert_eq!(check(&Setup::shop(), &[]).certainty(), Some(NoDefect));
    assert_eq!(check(&Setup::shop(), &[(&["n1: test -c /dev/watchdog"], 1, "")]).certainty(), Some(NotTested));
    assert_eq!(check(&Setup::shop(), &[(&["n1: no sbd"], 0, "")]).certainty(), Some(Broken));
}

#[test]
fn corosync_conf_is_read_as_the_daemon_reads_it() {
    let report =
        |text| verify_all(&shop_with(&[]).running(), &[(&["corosync.conf"], 0, text)]).0.reports["n1"].encode();
    assert!(report("totem { # ours\n}").contains("corosync.conf:1: Extra characters"));
    assert!(report("quorum {\ntwo_node: 0\ntwo_node: 1\nwait_for_all: 0\n}").contains("without wait_for_all"));
}

#[test]
fn settings_keys_agents_and_versions_are_compared() {
    let check = check(
        &shop_with(&[]),
        &[
            (&["n1:", "corosync.conf"], 0, "totem {\ntoken: 1\nsecauth: on\n}"),
            (
                &["n2:", "corosync.conf"],
                0,
                "# ours\r\ntotem{\r\n secauth:on\r\n token: 1\r\n}\nlogging {\ndebug: on\n}",
            ),
            (&["n3:", "corosync.conf"], 0, "totem {\ntoken: 2\nsecauth: on\n}"),
            (&["n1:", "authkey"], 0, "other"),
            (&["n2: read", "/Agent"], 0, "edited"),
            (&["n3: pacemakerd"], 0, "Pacemaker 3.0.0\n"),
            (&["pacemakerd"], 0, "Pacemaker 2.1.5\n"),
        ],
    );
    assert_eq!(
        found(&check, "difference"),
        [
            "The Corosync key differs between nodes: one on n1; one on n2 and n3",
            "The Pacemaker version differs between nodes: 2.1.5 on n1 and n2; 3.0.0 on n3",
            "The corosync.conf differs between nodes: one on n1 and n2; one on n3",
            "The resource agent test:Agent differs between nodes: one on n1 and n3; one on n2",
        ]
    );
    assert_eq!(check.certainty(), Some(NotTested));
}

#[test]
fn a_failed_fencing_counts_until_a_device_succeeds() {
    let cib = shop_with(&[]).running();
    let entry = |state, time, delegate| fencing("n1", state, time, delegate);
    let certainty = |fencing| check_cib(&cib, &Surroundings { fencing, ..verify_all(&cib, &[]).0 }).certainty();
    assert_eq!(certainty(vec![entry(State::Failed, 900, "n2"), entry(State::Done, 950, "a human")]), Some(Broken));
    assert_eq!(certainty(vec![entry(State::Failed, 900, "n2"), entry(State::Done, 950, "n2")]), Some(NoDefect));
    assert_eq!(certainty(vec![entry(State::Failed, -900_000, "n2")]), Some(NotTested));
}

#[test]
fn a_report_beyond_its_limit_keeps_what_is_broken() {
    let resources =
        (0..3100).map(|index| primitive(&format!("r{index}"), "")).collect::<String>() + &primitive("db", "");
    let cib = Setup { nodes: 1, resources, constraints: String::new(), ..shop_with(&[]) }.cib();
    let (surroundings, _) = Hosts::default().verify(&cib, &[(&["INSTANCE=db"], 5, &"long ".repeat(100))]);
    let readiness = Readiness::read(&Status::read(input(&cib)), &surroundings);

    let db = readiness.of("db", "n1").expect("a candidate");
    assert_eq!((db.certainty, db.reason.matches("long").count()), (Broken, 40));
    assert!((100..200).contains(&readiness.tests("n1").filter(|(_, own)| own.at.is_none()).count()));
    assert_eq!(NodeReport::decode("{}"), None);
}

#[test]
fn a_running_resource_is_not_broken_but_a_new_failure_is_a_warning() {
    let cib = shop_with(&[]).running();
    let mut hosts = Hosts::drilled(&cib);
    let failing: [Rule<'_>; 1] = [(&["INSTANCE=db"], 6, "")];
    assert_eq!(hosts.check(&cib, &failing).severity(), Severity::Ok);

    hosts.verify(&cib, &[]);
    let check = hosts.check(&cib, &failing);
    assert_eq!(["n1", "n2"].map(|node| check.readiness().of("db", node).unwrap().certainty), [NotTested, Broken]);
    assert_eq!(found(&check, "host-setting"), ["On n1, db runs, but fails a test: validation fails (not configured)"]);
}

#[test]
fn what_a_validation_leaves_out_is_tested() {
    let on_n2 = |agent, rule: Rule<'_>| {
        let resources = with_agent("app", agent, &[("nic", "eth1")]);
        let setup = Setup { resources, constraints: location("home", "app", "n1", "9"), ..shop_with(&[]) };
        check(&setup, &[rule]).readiness().of("app", "n2").expect("a candidate").certainty
    };
    assert_eq!(on_n2("IPaddr2", (&["link show dev eth1"], 0, "<UP,LOWER_UP>")), NoDefect);
    assert_eq!(on_n2("IPaddr2", (&["link show dev eth1"], 0, "<NO-CARRIER,UP>")), Broken);
    assert_eq!(on_n2("IPaddr2", (&["link show dev eth1"], 0, "<BROADCAST>")), NotTested);
    assert_eq!(on_n2("apache", (&["-t -f"], 0, "Syntax OK")), NoDefect);
    assert_eq!(on_n2("apache", (&["-t -f"], 1, "Invalid command 'RewriteEngine'")), Broken);
}

#[test]
fn a_sandbox_holds_no_file_system_that_could_move() {
    const MOUNTS: &str = "1 0 8:1 / / rw - ext4 /dev/a1 rw
2 1 8:2 / /my\\040apps rw shared:1 - ext4 /dev/a2 rw
3 1 8:3 / /srv rw - ext4 /dev/b rw
4 1 8:3 /www /var/www rw - ext4 /dev/b rw
5 3 0:5 / /srv/cache rw - tmpfs tmpfs rw
6 1 0:6 / /container rw - overlay overlay rw,lowerdir=/srv/image
7 1 0:7 / /pool rw - zfs pool rw
8 1 0:8 / /home rw - nfs4 server:/home rw
9 1 0:9 / /run/lock rw - tmpfs tmpfs rw";
    const FSTAB: &str =
        "/dev/a2 /my\\040apps ext4 defaults\n/dev/b /srv ext4 defaults\nserver:/home /home nfs defaults";
    let resources = with_agent("fs", "Filesystem", &[("directory", "/srv")]) + &with_agent("web", "nginx", &[]);
    let cib = Setup { resources, constraints: String::new(), ..shop_with(&[]) }.running();

    let (_, mut calls) = verify_all(&cib, &[(&["mountinfo"], 0, MOUNTS), (&["fstab"], 0, FSTAB)]);
    calls.retain(|call| call.contains("validate-all") || call.contains("nginx -T"));
    assert_eq!(calls.len(), 8);
    assert!(calls.iter().all(|call| call.ends_with(r#"in ["/", "/my apps", "/run/lock"]"#)), "{calls:?}");
}
