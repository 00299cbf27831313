//! `verify` on scripted hosts, and what the check makes of it. `make status ONLY=verify` uses real ones.

use crate::{
    Setup,
    check::{check_cib, found},
    device, edited, input, input_at, location, primitive, with_agent,
};
use core_agents::{AgentDescription, ExecStatus, Outcome};
use core_diagnosis::{
    Certainty::{Broken, NoDefect, NotTested},
    Check, NodeReport, Readiness, Sbd, Severity, Surroundings,
    verify::{FileState, Host, Memory, NoReply, Query, Reply, verify},
};
use core_messages::fencer::{HistoryEntry, State};
use core_status::Status;
use core_xml::Document;
use std::{cell::RefCell, collections::BTreeMap, time::Duration};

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
    past: &'a Status,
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
        let host = if query.is_fence_agent { "like the fencer" } else { "on the host" };
        let place = query.sandbox.as_ref().map_or(host.to_owned(), |visible| format!("in {visible:?}"));
        let call = format!("{} {} {given} {place}", query.program, query.arguments.join(" "));
        let (code, text) = self.answer(&call).unwrap_or((0, usual));
        if text == "hanging" {
            return Err(NoReply::Timeout);
        }
        Ok(Reply { code, stdout: text.to_owned(), stderr: text.to_owned(), was_refused: false })
    }

    /// Everything exists except the administrator's tests.
    fn inspect(&self, path: &str) -> Option<FileState> {
        let usual = if path.contains(".tests/") { "missing" } else { "" };
        let text = self.answer(&format!("inspect {path}.")).map_or(usual, |(_, text)| text);
        (text != "missing").then(|| FileState {
            real_path: path.to_owned(),
            is_hanging: text == "hanging",
            is_program: false,
            is_full: text == "full",
            is_read_only: text == "read-only",
            is_root_only: text != "open",
            entries: text.strip_prefix("contains ").map(|path| vec![path.to_owned()]),
        })
    }

    fn shipped_tests(&self) -> String {
        "/shipped".to_owned()
    }

    fn configuration_at(&self, _: Duration) -> Option<Status> {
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
    pub(crate) memories: BTreeMap<String, Vec<u8>>,
    pub(crate) fencing: Vec<HistoryEntry>,
    /// The earlier configuration, if it differs from the current one.
    pub(crate) past: Option<Document>,
    /// The results of the last run.
    pub(crate) reports: BTreeMap<String, NodeReport>,
}

impl Hosts {
    /// Runs `verify` on all nodes. Returns the reports as other nodes get them, and all calls.
    pub(crate) fn verify(&mut self, cib: &Document, rules: &[Rule<'_>]) -> (Surroundings, Vec<String>) {
        let (status, calls) = (Status::read(input(cib)), RefCell::default());
        let past = Status::read(input(self.past.as_ref().unwrap_or(cib)));
        let describe = |agent: &str| (("test".to_owned(), agent.to_owned()), AgentDescription::parse(METADATA).ok());
        let agents = ["Agent", "IPaddr2", "apache", "mysql", "nginx"].map(describe).into();
        let sbd = Some(Sbd { watchdog_timeout: None, devices: vec![("/dev/a".to_owned(), Some([5, 10]))] });
        let mut surroundings = Surroundings {
            agents,
            sbd,
            fencing: self.fencing.clone(),
            reports: self.reports.clone(),
            ..Surroundings::default()
        };

        for node in status.nodes.ids() {
            let name = &status[node].name;
            let stored = self.memories.entry(name.clone()).or_default();
            let mut memory = Memory::decode(stored).expect("today's format");
            let host = Scripted { node: name, rules, calls: &calls, past: &past };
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
    Hosts::default().verify(cib, rules)
}

fn check(setup: &Setup, rules: &[Rule<'_>]) -> Check {
    let cib = setup.running();
    Hosts::default().check(&cib, rules)
}

#[test]
fn only_recent_tests_of_the_same_parameters_count() {
    let cib = shop_with(&[("ip", "board")]).running();
    let (mut surroundings, _) = verify_all(&cib, &[]);
    let certainty = |cib: &Document| check_cib(cib, &surroundings).certainty();
    assert_eq!(certainty(&cib), Some(NoDefect));
    assert_eq!(certainty(&edited(&cib, "board", "other")), Some(NotTested));
    // the secret of web may have changed
    assert_eq!(certainty(&edited(&cib, "<cib ", "<cib admin_epoch='7' ")), Some(NotTested));

    let later = Readiness::read(&Status::read(input_at(&cib, 90_000)), &surroundings);
    assert_eq!(later.of("db", "n2").map(|own| (own.certainty, own.at)), Some((NotTested, Some(1000))));
    for outdated in [input_at(&cib, 90_000), input(&edited(&cib, "board", "other"))] {
        let mut check = Check::new(outdated, &surroundings);
        while check.step() {}
        assert!(check.verdict_at_rest().summary().ends_with("not run on n1, n2 and n3 for a day, or since a change"));
    }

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
    assert_eq!(count(&setup, &[], "action=status\n like the fencer"), 6);
    assert_eq!(count(&shop_with(&[("pcmk_monitor_retries", "3")]), &[(&["=monitor"], 1, "")], "=monitor"), 9);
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
    assert!(report("password", "one", "ModuleNotFoundError: No module named 'boto3'").contains("needs boto3"));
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
    let mut hosts = Hosts::default();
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

/// Returns the result for a resource that runs on n1, on the standby n2.
fn on_standby(agent: &str, parameters: &[(&str, &str)], rules: &[Rule<'_>]) -> core_diagnosis::Certainty {
    let resources = with_agent("app", agent, parameters);
    let setup = Setup { resources, constraints: location("home", "app", "n1", "9"), ..shop_with(&[]) };
    check(&setup, rules).readiness().of("app", "n2").expect("a candidate").certainty
}

#[test]
fn a_test_whose_tool_hangs_has_not_passed() {
    for (agent, tool) in [("mysql", "id -u"), ("nginx", "nginx -T")] {
        assert_eq!(on_standby(agent, &[], &[]), NoDefect, "{agent}");
        assert_eq!(on_standby(agent, &[], &[(&[tool], 0, "hanging")]), NotTested, "{agent}");
    }
}

#[test]
fn a_defect_stands_against_a_move_even_if_a_parameter_is_hidden() {
    let resources = with_agent("app", "Agent", &[("port", "80")]);
    let cib = Setup { resources, constraints: location("home", "app", "n1", "9"), ..shop_with(&[]) }.running();
    let reports = verify_all(&cib, &[(&["n2:", "validate-all"], 5, "no key")]).0.reports;
    let against = |cib: &Document, node| {
        let moved = edited(cib, " node=\"n1", &format!(" node=\"{node}"));
        core_diagnosis::find_known_defects(&input(cib), moved, reports.clone()).concat()
    };
    assert!(against(&cib, "n2").starts_with("app cannot start on n2"));

    let mut filtered = cib.clone();
    filtered.remove(cib.with_id("app-instance_attributes-port")[0]);
    assert_eq!(against(&filtered, "n2"), "n2 was not ready for app when verify last tested it");
    assert_eq!(against(&filtered, "n3"), "");
}

#[test]
fn the_check_says_that_an_agent_has_returned_no_metadata() {
    let agents = [(("test".to_owned(), "Agent".to_owned()), Some(AgentDescription::default()))].into();
    let check = check_cib(&Setup::shop().cib(), &Surroundings { agents, ..Surroundings::default() });
    assert!(check.findings().iter().any(|finding| finding.id == "no-metadata:db"));
}

#[test]
fn a_place_that_a_service_writes_must_be_writable_and_have_room() {
    let files: [Rule<'_>; 3] = [
        (&["read /etc/app/main"], 0, "basedir = /usr/app\ninclude sites/*.conf;"),
        (&["inspect /etc/app/sites."], 0, "contains /etc/app/sites/a.conf"),
        (&["read /etc/app/sites/a.conf"], 0, "server { access_log /var/app/log; }"),
    ];
    for (path, state, expected) in [
        ("inspect /var/app.", "read-only", Broken),
        ("inspect /srv/db.", "full", Broken),
        ("inspect /usr", "read-only", NoDefect),
        ("inspect /etc/app/main.", "read-only", NoDefect),
    ] {
        let parts = [path];
        let rules = [&files[..], &[(&parts[..], 0, state)]].concat();
        let parameters = [("config", "/etc/app/main"), ("datadir", "/srv/db"), ("bindir", "/usr/app")];
        assert_eq!(on_standby("Agent", &parameters, &rules), expected, "{path}");
    }
}

#[test]
fn a_device_must_be_writable_but_its_type_may_have_another_name() {
    let result = |kind, options, rule: Rule<'_>| {
        let parameters = [("device", "/dev/b"), ("directory", "/srv"), ("fstype", kind), ("options", options)];
        on_standby("Filesystem", &parameters, &[rule, (&["test -d /dev/b"], 1, ""), (&["blkid"], 0, "xfs")])
    };
    assert_eq!(result("xfs", "noatime", (&["--getro"], 0, "1")), Broken);
    assert_ne!(result("xfs", "noatime,ro", (&["--getro"], 0, "1")), Broken);
    assert_eq!(result("xfs", "", (&["blkid"], 0, "ext4")), Broken);
    for (kind, found) in [("ntfs-3g", "ntfs"), ("msdos", "vfat"), ("ext2", "ext3"), ("lustre", "ext4")] {
        assert_ne!(result(kind, "", (&["blkid"], 0, found)), Broken, "{kind}");
    }
}

#[test]
fn a_limit_of_the_sandbox_is_no_defect() {
    let output = "open() failed (28: No space left on device)\nocf-exit-reason:wrong configuration";
    assert_eq!(on_standby("Agent", &[], &[(&["n2:", "validate-all"], 6, output)]), NotTested);
}

const HAS_TEST: Rule<'_> = (&["inspect /etc/cluster-status.tests/"], 0, "");

#[test]
fn the_test_of_a_replica_decides_about_its_promotion() {
    let cib = crate::transit(&Setup { devices: shop_with(&[]).devices, ..Setup::replicated() }.running());
    let check = |rules: &[Rule<'_>]| Hosts::default().check(&cib, rules);
    let with_status = |code| {
        check(&[
            HAS_TEST,
            (&["tests/db ", "ROLE=Unpromoted\nRESOURCE_INSTANCES=3\n on the host"], code, "it lags | lag=9\nmore"),
        ])
    };

    assert!(check(&[]).outlooks()[0].assumptions[0].contains("replication is not tested"));
    for (code, expected) in [
        (0, (NoDefect, Severity::Ok)),
        (1, (NotTested, Severity::Warning)),
        (2, (Broken, Severity::Critical)),
        (3, (NotTested, Severity::Ok)),
        (127, (NotTested, Severity::Warning)),
    ] {
        let check = with_status(code);
        assert_eq!((check.outlooks()[0].certainty(), check.severity()), expected, "{code}");
    }
    assert!(found(&with_status(2), "node-loss")[0].ends_with(", although it lags"));

    let (_, calls) = verify_all(&cib, &[(HAS_TEST.0, 0, "open")]);
    assert!(!calls.iter().any(|call| call.contains(": /etc/cluster-status.tests/")));
}

#[test]
fn a_running_replica_needs_room_too() {
    let resources = format!(
        "<clone id='dbs'>{}{}</clone>",
        crate::meta("dbs", &[("promotable", "true")]),
        with_agent("db", "redis", &[("datadir", "/srv/db")])
    );
    let cib = crate::transit(&Setup { resources, devices: shop_with(&[]).devices, ..Setup::replicated() }.running());
    let certainty = |rule| Hosts::default().check(&cib, &[rule]).outlooks()[0].certainty();
    assert_eq!(certainty((&["inspect /srv/db."], 0, "")), NoDefect);
    assert_eq!(certainty((&["inspect /srv/db."], 0, "full")), Broken);
    assert_eq!(certainty((&[": /shipped/redis"], 2, "")), Broken);
}

#[test]
fn a_test_cannot_publish_a_secret() {
    let resources = with_agent("app", "Agent", &[("pin", "lrm://")]);
    let cib = Setup { resources, constraints: String::new(), ..shop_with(&[]) }.running();
    let (surroundings, _) = verify_all(&cib, &[HAS_TEST, (&["tests/app ", "pin=hunter2"], 2, "hunter2 was refused")]);
    assert!(surroundings.reports["n2"].encode().contains("<pin> was refused"));
}

#[test]
fn a_replica_of_mariadb_needs_no_score_while_its_primary_works() {
    let survives = |agent| {
        let clone = crate::meta("dbs", &[("promotable", "true")]) + &with_agent("db", agent, &[]);
        let cib = Setup { resources: format!("<clone id='dbs'>{clone}</clone>"), ..Setup::replicated() }.running();
        let cib = ["n2", "n3"].iter().fold(crate::transit(&cib), |mut cib, node| {
            let is_own = |id: &_| cib.is_named(*id, "node") && cib.attribute(*id, "uname") == Some(*node);
            let own = cib.walk(cib.root()).nodes().find(is_own).expect("a node");
            let pair = cib.walk(own).nodes().find(|id| cib.is_named(*id, "nvpair")).expect("a score");
            cib.set_attribute(pair, "name", "other");
            cib
        });
        check_cib(&cib, &Surroundings::default()).outlooks()[0].is_survived()
    };
    assert_eq!(["mariadb", "redis"].map(survives), [true, false]);
}

#[test]
fn a_log_on_a_hidden_file_system_that_hangs_is_a_defect() {
    let mounts = "1 1 8:1 / / rw - ext4 /dev/a rw\n2 1 0:9 / /var/log/app rw - nfs server:/log rw";
    let result = |state| {
        let rules: [Rule<'_>; 2] = [(&["mountinfo"], 0, mounts), (&["inspect /var/log/app/main."], 0, state)];
        on_standby("Agent", &[("logfile", "/var/log/app/main")], &rules)
    };
    assert_eq!([result(""), result("hanging")], [NoDefect, Broken]);
}

#[test]
fn a_defect_outlasts_a_skipped_test_and_a_new_parameter() {
    let setup = |port, role| {
        let content = crate::pairs("instance_attributes", "app", &[("port", port)])
            + &crate::meta("app", &[("is-managed", role)]);
        Setup {
            resources: primitive("app", &content),
            constraints: location("home", "app", "n1", "9"),
            ..shop_with(&[])
        }
    };
    let cib = setup("1", "true").running();
    let (known, _) = verify_all(&cib, &[(&["n2:", "validate-all"], 5, "no key")]);
    let defects =
        |cib: &Document, known: &Surroundings| Readiness::read(&Status::read(input(cib)), known).findings().len();
    let changed = |setup: Setup| core_diagnosis::with_configuration(&cib, &setup.cib()).expect("a configuration");
    assert_eq!(defects(&changed(setup("2", "true")), &known), 1);

    let mut hosts = Hosts { reports: known.reports, ..Hosts::default() };
    assert_eq!(defects(&cib, &hosts.verify(&changed(setup("1", "false")), &[]).0), 1);
    assert_eq!(defects(&cib, &hosts.verify(&cib, &[]).0), 0);
}
