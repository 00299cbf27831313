//! The scheduler's safeguards, each turned on and off.

mod colocations;
mod connections;

use core_cib_model::values::DateTime;
use core_scheduler::{Settings, errors_and_warnings, schedule};
use core_scheduler_base::graph::{ActionKind, Outcome, Transition};
use core_status::{Input, Status};
use core_types::Release;
use core_xml::{Document, Limits};

const NOW: i64 = 1_800_000_000;
const MEMBERS: [&str; 3] = ["n1", "n2", "n3"];
const FAR: &str = "<primitive id='far' class='ocf' provider='pacemaker' type='remote'/>";
const NOTHING: [&str; 0] = [];

/// A cluster of three members with fencing, and without startup probes. A remote node or guest is called `far`.
#[derive(Clone, Default)]
struct Case {
    resources: String,
    constraints: String,
    /// Results as `NODE RESOURCE TASK CODE`, oldest first. A monitor recurs, and a migration goes from n1 to n2.
    history: Vec<&'static str>,
    doubts: String,
    /// Node attributes as `NAME=VALUE`, for each member.
    attributes: [&'static str; 3],
    /// The same for the remote node.
    remote_attributes: &'static str,
    /// The members that are down.
    down: Vec<&'static str>,
    /// Whether those have left without a clean stop.
    are_lost: bool,
    /// The members on which only Corosync runs.
    pending: Vec<&'static str>,
    /// Further cluster options as `NAME=VALUE`.
    options: &'static str,
    /// By default, the oldest one.
    release: Option<Release>,
}

fn pairs(text: &str) -> String {
    let pairs = text.split_whitespace().filter_map(|pair| pair.split_once('='));
    pairs
        .map(|(name, value)| format!("<nvpair id='{name}' name='{name}' value='{value}'/>"))
        .collect::<Vec<_>>()
        .concat()
}

fn primitive(id: &str, meta: &str) -> String {
    let meta = pairs(meta);
    format!(
        "<primitive id='{id}' class='ocf' provider='pacemaker' type='Dummy'><meta_attributes id='m'>{meta}</meta_attributes></primitive>"
    )
}

fn clone(id: &str, meta: &str) -> String {
    format!("<clone id='{id}s'><meta_attributes id='m'>{}</meta_attributes>{}</clone>", pairs(meta), primitive(id, ""))
}

fn location(rsc: &str, node: &str, score: &str) -> String {
    format!("<rsc_location id='{rsc}-{node}' rsc='{rsc}' node='{node}' score='{score}'/>")
}

fn doubt(rsc: &str, node: &str, role: &str) -> String {
    format!("<doubt node='{node}' resource='{rsc}' role='{role}'/>")
}

fn under_way(rsc: &str, node: &str) -> String {
    doubt(rsc, node, "Started").replace("/>", " awaits='1:1:0:u'/>")
}

impl Case {
    fn histories(&self, node: &str) -> String {
        let mut histories = std::collections::BTreeMap::<&str, String>::new();
        for (call, line) in (1..).zip(&self.history).filter(|(_, line)| line.starts_with(node)) {
            let [_, rsc, task, code] = line.split(' ').collect::<Vec<_>>()[..] else { panic!("{line}") };
            let interval = if task == "monitor" { 10_000 } else { 0 };
            let task = if task == "probe" { "monitor" } else { task };
            let entry = format!(
                "<lrm_rsc_op id='{rsc}_{call}' operation_key='{rsc}_{task}_{interval}' operation='{task}' interval='{interval}' \
                 call-id='{call}' rc-code='{code}' op-status='0' transition-key='1:{call}:0:u' last-rc-change='{}' \
                 migrate_source='n1' migrate_target='n2' op-digest='f2317cad3d54cec5d7d7aa7d0bf35cf8'/>",
                NOW - 900 + call
            );
            histories.entry(rsc).or_default().push_str(&entry);
        }

        let resources = histories.iter().map(|(rsc, entries)| {
            let agent = if *rsc == "far" { "remote" } else { "Dummy" };
            format!("<lrm_resource id='{rsc}' class='ocf' provider='pacemaker' type='{agent}'>{entries}</lrm_resource>")
        });
        format!("<lrm><lrm_resources>{}</lrm_resources></lrm>", resources.collect::<Vec<_>>().concat())
    }

    fn status(&self, disabled: &str) -> Status {
        let mut nodes = Vec::new();
        if !self.remote_attributes.is_empty() {
            let set = format!("<instance_attributes id='a'>{}</instance_attributes>", pairs(self.remote_attributes));
            nodes.push(format!("<node id='far' uname='far' type='remote'>{set}</node>"));
        }
        let mut states =
            vec![format!("<node_state id='far' uname='far' remote_node='true'>{}</node_state>", self.histories("far"))];
        for (node, attributes) in MEMBERS.into_iter().zip(self.attributes.map(pairs)) {
            let state = if self.down.contains(&node) && self.are_lost {
                "in_ccm='false' crmd='offline' join='down' expected='member'"
            } else if self.down.contains(&node) {
                "in_ccm='false' crmd='offline' join='down' expected='down'"
            } else if self.pending.contains(&node) {
                "in_ccm='true' crmd='offline' join='down' expected='down'"
            } else {
                "in_ccm='true' crmd='online' join='member' expected='member'"
            };
            nodes.push(format!(
                "<node id='{node}' uname='{node}'><instance_attributes id='a'>{attributes}</instance_attributes></node>"
            ));
            states
                .push(format!("<node_state id='{node}' uname='{node}' {state}>{}</node_state>", self.histories(node)));
        }

        let Case { resources, constraints, doubts, options, .. } = self;
        let options =
            pairs(&format!("have-watchdog=true enable-startup-probes=false disabled-safeguards={disabled} {options}"));
        let cib = format!(
            "<cib have-quorum='{}' crm_feature_set='3.16.1'><configuration><crm_config><cluster_property_set id='o'>{options}\
             </cluster_property_set></crm_config><nodes>{}</nodes><resources>{resources}</resources>\
             <constraints>{constraints}</constraints><rsc_defaults><meta_attributes id='d'>{}</meta_attributes></rsc_defaults>\
             </configuration><status>{}<doubts>{doubts}</doubts></status></cib>",
            self.down.len() < 2,
            nodes.concat(),
            pairs("resource-stickiness=9"),
            states.concat()
        );
        let mut input = Input::new(
            Document::parse(&cib, Limits::default()).unwrap(),
            DateTime::from_timestamp(NOW),
            self.release.unwrap_or(Release::OLDEST),
        );
        input.time_text = Some(|time| time.to_string());
        Status::read(input)
    }

    /// Returns the fencing and the one-time operations that no hold keeps from running, sorted, and the log.
    fn run(&self, disabled: &str) -> (Vec<String>, String) {
        let mut plan = schedule(self.status(disabled), Settings::default());
        let graph = plan.write_graph(0);
        let mut transition = Transition::read(&graph);

        let mut actions = Vec::new();
        while let Some(action) = transition.start_next() {
            let text = |name| graph.attribute(action.element, name).unwrap_or_default();
            match (action.kind, text("operation_key").strip_suffix("_0")) {
                _ if matches!(text("operation"), "await_result" | "await_probes" | "plan_again") => continue,
                (ActionKind::Fencing, _) => actions.push(format!("fence {}", text("on_node"))),
                (ActionKind::Resource, Some(key)) => actions.push(format!("{key} {}", text("on_node"))),
                _ => {}
            }
            transition.finish(&action, Outcome::Done);
        }
        actions.sort();
        (actions, format!("{:?}", plan.log(&[])))
    }

    /// Returns whether the graph has an attribute with this value, with all safeguards on.
    fn has_in_graph(&self, name: &str, value: &str) -> bool {
        let graph = schedule(self.status("none"), Settings::default()).write_graph(0);
        graph.walk(graph.root()).nodes().any(|element| graph.attribute(element, name) == Some(value))
    }

    /// Asserts that a safeguard logs its name, and replaces a plan with a harmful action by the expected one.
    #[track_caller]
    fn assert_prevents(&self, safeguard: &str, harm: &str, expected: &[&str]) {
        let (off, log) = self.run(safeguard);
        assert!(off.iter().any(|action| action == harm), "{off:?}");
        assert_ne!(off, expected);
        assert!(!log.contains(&format!("rule={safeguard}")), "{log}");

        let (on, log) = self.run("none");
        assert_eq!(on, expected);
        assert!(log.contains(&format!("rule={safeguard}")), "{log}");
    }

    /// Asserts that the actions are the expected ones, with and without a safeguard.
    #[track_caller]
    fn assert_leaves(&self, safeguard: &str, expected: &[&str]) {
        assert_eq!(self.run(safeguard).0, expected, "off");
        assert_eq!(self.run("none").0, expected, "on");
    }
}

#[test]
fn an_unknown_name_is_an_error_of_the_configuration() {
    let errors = |value| format!("{:?}", errors_and_warnings(&forgotten_remote_service().status(value), false));
    assert_eq!(errors("all,operationsareawaited"), "[]");
    assert!(errors("OperationsAreAwaited,Typo").contains("'Typo'"));
}

/// Returns a database whose primary on n2 has lost its history.
fn forgotten_primary(meta: &str) -> Case {
    Case {
        resources: clone("db", &format!("promotable=true {meta}")),
        history: vec!["n1 db start 0"],
        doubts: doubt("db", "n2", "Promoted"),
        attributes: ["master-db=10", "master-db=20", ""],
        down: vec!["n3"],
        ..Case::default()
    }
}

#[test]
fn evidence_outlives_history_prevents_a_second_primary_beside_a_node_in_maintenance() {
    let case = Case { attributes: ["master-db=10", "maintenance=true", ""], ..forgotten_primary("") };
    case.assert_prevents("EvidenceOutlivesHistory", "db_promote n1", &["db_monitor n2"]);
}

/// Returns a database with an instance on n2, where Pacemaker has exited without stopping it. An application needs the primary.
fn stranded_instance(history: &'static str) -> Case {
    Case {
        resources: clone("db", "promotable=true clone-max=2") + &primitive("app", ""),
        constraints: "<rsc_order id='a' first='dbs' first-action='promote' then='app' then-action='start'/>\
                      <rsc_colocation id='b' rsc='app' with-rsc='dbs' with-rsc-role='Promoted' score='INFINITY'/>"
            .to_owned()
            + &location("dbs", "n3", "-INFINITY"),
        history: vec!["n1 db start 0", history],
        attributes: ["master-db=10", "", ""],
        pending: vec!["n2"],
        ..Case::default()
    }
}

#[test]
fn unaccounted_nodes_are_lost_prevents_a_second_primary_beside_a_pending_node() {
    stranded_instance("n2 db promote 0").assert_prevents("UnaccountedNodesAreLost", "db_promote n1", &NOTHING);
}

#[test]
fn unaccounted_nodes_are_lost_leaves_a_promotion_beside_an_unpromoted_instance_on_a_pending_node() {
    stranded_instance("n2 db start 0").assert_leaves("UnaccountedNodesAreLost", &["app_start n1", "db_promote n1"]);
}

#[test]
fn both_primaries_of_a_dual_primary_disk_count() {
    let mut case = forgotten_primary("promoted-max=2");
    case.resources += &(clone("fs", "") + &primitive("vm", ""));
    case.constraints += "<rsc_order id='a' first='dbs' first-action='promote' then='fss' then-action='start'/>\
                         <rsc_order id='b' first='fss' then='vm'/>";
    case.history.extend(["n1 db promote 0", "n1 fs start 0", "n1 vm start 0"]);
    case.doubts += &doubt("fs", "n2", "Started");
    assert_eq!(case.run("none").0, ["db_monitor n2", "fs_monitor n2"]);
}

/// Returns a service on a remote node that has lost its history.
fn forgotten_remote_service() -> Case {
    Case { resources: primitive("web", "") + FAR, doubts: doubt("web", "far", "Started"), ..Case::default() }
}

#[test]
fn a_connection_on_a_host_in_maintenance_counts() {
    let mut case = Case { attributes: ["maintenance=true"; 3], ..forgotten_remote_service() };
    case.doubts += &doubt("far", "n1", "Started");
    assert_eq!(case.run("none").0, ["far_monitor n1"]);
}

/// Returns that service behind a disabled connection.
fn disconnected_remote_service() -> Case {
    let disabled = format!("><meta_attributes id='m'>{}</meta_attributes></primitive>", pairs("target-role=Stopped"));
    Case { resources: primitive("web", "") + &FAR.replace("/>", &disabled), ..forgotten_remote_service() }
}

#[test]
fn a_disconnected_remote_node_in_maintenance_keeps_its_service() {
    let case = Case { remote_attributes: "maintenance=true", ..disconnected_remote_service() };
    case.assert_prevents("EvidenceOutlivesHistory", "web_start n1", &NOTHING);

    let resources = case.resources.replace(&primitive("web", ""), &clone("web", "clone-max=1"));
    Case { resources, ..case }.assert_prevents("EvidenceOutlivesHistory", "web:0_start n1", &NOTHING);
}

#[test]
fn a_follower_does_not_stop_before_the_probe_of_a_resource_in_doubt() {
    let case = Case {
        resources: ["base", "web", "app"].map(|id| primitive(id, "")).concat(),
        constraints: "<rsc_order id='a' first='base' then='web'/><rsc_order id='b' first='web' then='app'/>".to_owned(),
        history: vec!["n2 app start 0"],
        doubts: doubt("web", "n1", "Started"),
        ..Case::default()
    };
    let mut plan = schedule(case.status("none"), Settings::default());
    drop(plan.write_graph(0));

    let edges = plan.write_dot(false, false);
    assert!(edges.contains(r#""web_monitor_0 n1" -> "app_stop_0 n2""#), "{edges}");
}

#[test]
fn a_fence_device_is_never_in_doubt() {
    let resources = "<primitive id='power' class='stonith' type='fence_dummy'/>".to_owned();
    let case = Case { resources, doubts: doubt("power", "n2", "Started"), ..Case::default() };
    case.assert_leaves("EvidenceOutlivesHistory", &["power_start n1"]);
}

#[test]
fn a_clone_instance_is_no_reason_to_fence_a_remote_node_whose_connection_is_banned() {
    let constraints = MEMBERS.map(|node| location("far", node, "-INFINITY")).concat();
    let history = vec!["n1 web start 0", "n2 web start 0", "n3 web start 0"];
    let case = Case { resources: clone("web", "") + FAR, constraints, history, ..forgotten_remote_service() };
    case.assert_leaves("EvidenceOutlivesHistory", &NOTHING);
}

#[test]
fn resource_discovery_overrides_evidence_of_a_resource_that_is_banned_or_active_elsewhere() {
    let case = |score| Case {
        resources: primitive("web", ""),
        constraints: location("web", "n1", "5")
            + &location("web", "n2", score).replace("/>", " resource-discovery='never'/>"),
        doubts: doubt("web", "n2", "Started"),
        ..Case::default()
    };
    case("1").assert_prevents("EvidenceOutlivesHistory", "web_start n1", &["web_monitor n2"]);
    let in_standby = Case { attributes: ["", "standby=true", ""], ..case("1") };
    in_standby.assert_prevents("EvidenceOutlivesHistory", "web_start n1", &["web_monitor n2"]);
    case("-1").assert_prevents("EvidenceOutlivesHistory", "web_start n1", &["web_monitor n2"]);

    case("-INFINITY").assert_leaves("EvidenceOutlivesHistory", &["web_start n1"]);
    Case { history: vec!["n1 web start 0"], ..case("1") }.assert_leaves("EvidenceOutlivesHistory", &NOTHING);
}

#[test]
fn without_fencing_a_refresh_frees_the_service_of_a_dead_remote_node() {
    let case = Case {
        options: "stonith-enabled=false",
        history: vec!["n1 far start 1"],
        constraints: MEMBERS.map(|node| location("far", node, "-INFINITY")).concat(),
        ..forgotten_remote_service()
    };
    case.assert_leaves("EvidenceOutlivesHistory", &["far_stop n1", "web_start n1"]);

    let connected = Case { history: vec!["n1 far start 0"], constraints: String::new(), ..case };
    assert_eq!(connected.run("none").0, ["web_monitor far"]);
}

#[test]
fn without_fencing_and_startup_probes_a_returning_node_is_not_probed() {
    let case = Case {
        resources: primitive("web", ""),
        history: vec!["n1 web start 0"],
        doubts: doubt("web", "n2", "Started"),
        ..Case::default()
    };
    assert_eq!(case.run("none").0, ["web_monitor n2"]);
    Case { options: "stonith-enabled=false", ..case }.assert_leaves("EvidenceOutlivesHistory", &NOTHING);
}

#[test]
fn a_probe_that_confirms_the_plan_does_not_end_the_transition() {
    let service = Case { resources: primitive("web", ""), doubts: doubt("web", "n2", "Started"), ..Case::default() };
    assert!(service.has_in_graph("CRM_meta_op_assumed_rc", "0"));
    assert!(!service.has_in_graph("operation", "plan_again"));

    let moving = Case { constraints: location("web", "n1", "INFINITY"), ..service };
    assert!(!moving.has_in_graph("CRM_meta_op_assumed_rc", "0"));
    assert!(moving.has_in_graph("operation", "plan_again"));

    let replaced = Case { history: vec!["n1 db start 0", "n1 db promote 0"], ..forgotten_primary("") };
    assert_eq!(replaced.run("none").0.last().map(String::as_str), Some("db_monitor n2"));
    assert!(!replaced.has_in_graph("operation", "plan_again"));

    let lenient = "<operations><op id='p' name='monitor' interval='0' on-fail='ignore'/></operations></primitive>";
    let ignored = Case { resources: replaced.resources.replace("</primitive>", lenient), ..replaced };
    assert!(ignored.has_in_graph("operation", "plan_again"));
}

#[test]
fn evidence_outlives_history_prevents_a_second_copy_beside_a_disabled_connection() {
    disconnected_remote_service().assert_prevents(
        "EvidenceOutlivesHistory",
        "web_start n1",
        &["fence far", "web_start n1"],
    );
}

#[test]
fn evidence_outlives_history_prevents_a_second_copy_beside_a_deleted_connection() {
    let closed = Case { resources: primitive("web", ""), ..forgotten_remote_service() };
    closed.assert_prevents("EvidenceOutlivesHistory", "web_start n1", &NOTHING);
    assert!(closed.run("none").1.contains("crm_node --force --remove far"));

    let shown = Case { history: vec!["far web start 0"], ..closed.clone() };
    assert_eq!(shown.run("none").0, NOTHING);

    let open = Case { doubts: closed.doubts.clone() + &doubt("far", "n1", "Started"), ..closed };
    open.assert_prevents("EvidenceOutlivesHistory", "web_start n1", &["web_monitor far"]);

    let probed = Case { doubts: open.doubts, ..shown };
    assert_eq!(probed.run("none").0, ["far_delete n1", "far_stop n1", "web_start n1", "web_stop far"]);
}

#[test]
fn evidence_outlives_history_leaves_a_remote_node_alone_whose_service_was_moved_by_hand() {
    let disabled = Case { history: vec!["n1 web start 0"], ..disconnected_remote_service() };
    disabled.assert_leaves("EvidenceOutlivesHistory", &NOTHING);
    Case { resources: primitive("web", ""), ..disabled }.assert_leaves("EvidenceOutlivesHistory", &NOTHING);

    let constraints = MEMBERS.map(|node| location("far", node, "-INFINITY")).concat();
    let case = Case { constraints, history: vec!["n1 web start 0"], ..forgotten_remote_service() };
    case.assert_leaves("EvidenceOutlivesHistory", &NOTHING);
}

/// Returns a service that ran on a remote node until a device with this agent fenced it.
fn fenced_remote_service(agent: &str) -> Case {
    let meta = pairs("provides=unfencing");
    let device = format!(
        "<primitive id='port' class='stonith' type='{agent}'><meta_attributes id='m'>{meta}</meta_attributes></primitive>"
    );
    Case {
        resources: device + &primitive("web", "") + FAR,
        constraints: location("web", "far", "100"),
        doubts: doubt("web", "far", "Started").replace("/>", " fenced='true'/>"),
        ..Case::default()
    }
}

#[test]
fn a_remote_node_that_may_lack_its_network_is_unfenced_without_a_probe_once_its_failures_are_cleared() {
    let case = fenced_remote_service("fence_ifmib");
    assert!(case.has_in_graph("CRM_meta_if_unreachable", "true"));
    assert!(case.run("none").0.contains(&"fence far".to_owned()));

    let failed = Case { attributes: ["fail-count-far#start_0=1", "", ""], ..case.clone() };
    let half_cleaned = Case { doubts: case.doubts.replace("/>", " cleaned-up='true'/>"), ..failed.clone() };
    assert!(half_cleaned.has_in_graph("CRM_meta_if_unreachable", "true"));

    let connected = Case { history: vec!["n1 far start 0"], ..case };
    for case in [failed, connected, fenced_remote_service("fence_scsi")] {
        let actions = case.run("none").0;
        assert!(actions.contains(&"web_monitor far".to_owned()), "{actions:?}");
        assert!(!actions.contains(&"fence far".to_owned()), "{actions:?}");
    }
}

#[test]
fn the_log_announces_no_stop_before_an_unfencing_in_maintenance() {
    let case = Case { history: vec!["n1 web start 0"], doubts: String::new(), ..fenced_remote_service("fence_scsi") };
    let announces_stop = |case: &Case| case.run("none").1.contains("Stopping web until n1 can be unfenced");
    assert!(announces_stop(&case));
    assert!(!announces_stop(&Case { options: "maintenance-mode=true", ..case }));
}

/// Returns a stopped service that needs a cloned file system, whose instance on n3 is busy.
fn busy_instance(home: &str) -> Case {
    Case {
        resources: clone("fs", "") + &primitive("web", ""),
        constraints: location("web", home, "100") + "<rsc_order id='o' first='fss' then='web'/>",
        history: vec!["n1 fs start 0", "n2 fs start 0", "n3 fs start 0"],
        doubts: under_way("fs", "n3"),
        ..Case::default()
    }
}

#[test]
fn operations_are_awaited_prevents_a_start_on_a_file_system_that_is_stopping() {
    busy_instance("n3").assert_prevents("OperationsAreAwaited", "web_start n3", &NOTHING);
}

#[test]
fn operations_are_awaited_leaves_a_failover_to_another_instance_alone() {
    busy_instance("n2").assert_leaves("OperationsAreAwaited", &["web_start n2"]);

    let case = Case { attributes: ["", "", "standby=true"], ..busy_instance("n2") };
    assert_eq!(case.run("none").0, ["web_start n2"]);
}

/// Returns a guest with a service, and with this history of its connection.
fn guest(connection: &[&'static str]) -> Case {
    Case {
        resources: primitive("vm", "remote-node=far") + &primitive("web", ""),
        history: [&["n1 vm start 0", "far web start 0"], connection].concat(),
        ..Case::default()
    }
}

#[test]
fn reconnect_comes_first_prevents_the_restart_of_a_healthy_guest() {
    guest(&[]).assert_prevents("ReconnectComesFirst", "vm_stop n1", &["far_start n1", "web_monitor far"]);
}

#[test]
fn a_reconnected_guest_is_probed_for_its_service_despite_resource_discovery() {
    let case = Case {
        history: vec!["n1 vm start 0", "n1 far start 0"],
        constraints: location("web", "n2", "5")
            + &location("web", "far", "1").replace("/>", " resource-discovery='never'/>"),
        doubts: doubt("web", "far", "Started"),
        ..guest(&[])
    };
    case.assert_prevents("EvidenceOutlivesHistory", "web_start n2", &["web_monitor far"]);
}

#[test]
fn reconnect_comes_first_leaves_the_recovery_of_a_hung_guest_alone() {
    let case = guest(&["n1 far monitor 1", "n1 far stop 0"]);
    case.assert_leaves("ReconnectComesFirst", &["far_start n1", "vm_start n1", "vm_stop n1", "web_start far"]);
}

#[test]
fn a_probe_with_the_parameters_of_the_start_is_no_change() {
    // The digest in the history is that of no parameters.
    let case = |tasks: &[&str]| {
        let set = format!("<instance_attributes id='i'>{}</instance_attributes>", pairs("OCF_CHECK_LEVEL=10"));
        let operations = tasks.iter().map(|task| format!("<op id='{task}' name='{task}' interval='0'>{set}</op>"));
        let operations = format!("<operations>{}</operations></primitive>", operations.collect::<Vec<_>>().concat());
        let resources = primitive("web", "").replace("</primitive>", &operations);
        Case { resources, history: vec!["n1 web probe 0"], ..Case::default() }
    };
    assert_eq!(case(&["monitor"]).run("none").0, NOTHING);
    assert_eq!(case(&["monitor", "start", "migrate_from"]).run("none").0, ["web_start n1", "web_stop n1"]);
}

/// Returns a service that prefers n3, and whose failures have expired if `meta` says so.
fn moving_service(meta: &str, history: &[&'static str]) -> Case {
    Case {
        resources: primitive("web", meta),
        constraints: location("web", "n3", "100"),
        history: history.to_vec(),
        ..Case::default()
    }
}

#[test]
fn failures_await_recovery_prevents_a_start_beside_a_half_started_copy() {
    let case = moving_service("failure-timeout=60", &["n1 web start 1"]);
    case.assert_prevents("FailuresAwaitRecovery", "web_start n3", &["web_start n3", "web_stop n1"]);
    assert!(case.has_in_graph("recheck-by", &(NOW + 1).to_string()), "the failure expires after its recovery");
}

#[test]
fn failures_await_recovery_leaves_a_recovered_failure_to_expire() {
    let case = moving_service("failure-timeout=60", &["n3 web start 1", "n3 web stop 0"]);
    case.assert_leaves("FailuresAwaitRecovery", &["web_start n3"]);
}

/// Returns a machine that has left n1, and has yet to arrive on n2.
fn half_migrated() -> Case {
    Case {
        resources: primitive("vm", "allow-migrate=true"),
        history: vec!["n2 vm stop 0", "n1 vm migrate_to 0"],
        ..Case::default()
    }
}

/// Returns a machine whose migration has ended with this result after the fencing of n2, which has not joined since.
fn migration_to_fenced_node(result: &'static str) -> Case {
    Case {
        history: vec!["n1 vm start 0", result],
        doubts: doubt("vm", "n2", "Stopped"),
        down: vec!["n2"],
        ..half_migrated()
    }
}

#[test]
fn evidence_outlives_history_prevents_a_start_beside_a_machine_that_has_reached_a_rebooted_node() {
    let case = migration_to_fenced_node("n1 vm migrate_to 0");
    case.assert_prevents("EvidenceOutlivesHistory", "vm_start n1", &["fence n2", "vm_start n1", "vm_stop n1"]);
}

#[test]
fn evidence_outlives_history_leaves_the_fenced_target_of_a_failed_migration() {
    migration_to_fenced_node("n1 vm migrate_to 1")
        .assert_leaves("EvidenceOutlivesHistory", &["vm_start n1", "vm_stop n1"]);
}

#[test]
fn a_new_plan_follows_the_probe_of_a_migrations_target() {
    let case = Case { history: vec!["n1 vm start 0", "n1 vm migrate_to 0"], ..half_migrated() };
    assert_eq!(case.run("none").0, ["vm_monitor n2"]);
    assert!(case.has_in_graph("operation", "plan_again"));
}

#[test]
fn interrupted_migrations_end_cleanly_prevents_a_restart_halfway() {
    half_migrated().assert_prevents(
        "InterruptedMigrationsEndCleanly",
        "vm_stop n2",
        &["vm_migrate_from n2", "vm_stop n1"],
    );
}

#[test]
fn interrupted_migrations_end_cleanly_prevents_a_restart_without_stickiness() {
    let case = Case { resources: primitive("vm", "allow-migrate=true resource-stickiness=0"), ..half_migrated() };
    case.assert_prevents("InterruptedMigrationsEndCleanly", "vm_stop n2", &["vm_migrate_from n2", "vm_stop n1"]);
}

#[test]
fn interrupted_migrations_end_cleanly_leaves_a_wanted_migration_alone() {
    let case = Case { constraints: location("vm", "n2", "100"), ..half_migrated() };
    case.assert_leaves("InterruptedMigrationsEndCleanly", &["vm_migrate_from n2", "vm_stop n1"]);
}

/// Returns a remote node whose connection on n1 has failed.
fn lost_connection(down: &[&'static str]) -> Case {
    Case {
        resources: FAR.to_owned(),
        history: vec!["n1 far start 0", "n1 far monitor 1"],
        down: down.to_vec(),
        ..Case::default()
    }
}

#[test]
fn minorities_spare_remote_nodes_prevents_fencing_without_quorum() {
    lost_connection(&["n2", "n3"]).assert_prevents("MinoritiesSpareRemoteNodes", "fence far", &["far_stop n1"]);
}

#[test]
fn a_minority_stops_its_instance_of_a_notifying_clone_without_an_unreachable_remote_node() {
    for connection in [&["n1 far start 0", "n1 far monitor 1"][..], &["n2 far start 0"]] {
        let case = Case {
            resources: FAR.to_owned() + &clone("db", "notify=true promotable=true"),
            history: [connection, &["n1 db start 0", "n1 db promote 0", "far db start 0"]].concat(),
            down: vec!["n2", "n3"],
            are_lost: true,
            ..Case::default()
        };

        let (actions, _) = case.run("none");
        assert!(actions.iter().any(|action| action == "db_demote n1"), "{actions:?}");
        assert!(actions.iter().any(|action| action == "db_stop n1"), "{actions:?}");
        assert!(!actions.iter().any(|action| action.ends_with(" far")), "{actions:?}");
    }
}

#[test]
fn minorities_spare_remote_nodes_leaves_a_majority_to_fence() {
    lost_connection(&["n3"]).assert_leaves("MinoritiesSpareRemoteNodes", &["far_start n1", "far_stop n1", "fence far"]);
}
