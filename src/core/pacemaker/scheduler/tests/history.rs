//! Statuses that newer releases write, or that a step of the clock, a join or a rebuilt node leaves behind.

use core_cib_model::values::DateTime;
use core_scheduler::{Plan, Settings, schedule};
use core_status::{Input, RscFlags, Status};
use core_types::Release;
use core_xml::{Document, Form, Limits};

const NOW: i64 = 1_800_000_000;
/// The digest of `fake="it's"` from `cibadmin` of Debian 12 and of Debian 13.
const DIGESTS: [&str; 2] = ["4e9bbf1c872f78a4ddd6a0f9c00a7766", "c1b4c5023554bec42ca6ffd39399bcef"];
const NODE: &str = "<node id='1' uname='n1'/>";
const ONLINE: &str = "in_ccm='true' crmd='online'";

/// Returns an entry of `web`. Recurring ones have no digest, which only makes the scheduler run them again.
fn entry(id: &str, task: &str, call: i32, code: i32, time: i64, more: &str) -> String {
    format!(
        "<lrm_rsc_op id='web_{id}' operation='{task}' call-id='{call}' rc-code='{code}' op-status='0' \
         transition-key='1:1:0:00000000-0000-4000-8000-000000000000' last-rc-change='{time}' {more}/>"
    )
}

fn start(digest: &str) -> String {
    entry("last_0", "start", 1, 0, NOW - 900, &format!("interval='0' op-digest='{digest}'"))
}

/// Returns the summary of the actions for a cluster in which the node with the id 1 has this state and history.
fn actions(nodes: &str, state: &str, history: &str) -> String {
    summarize(&cib(nodes, state, history))
}

/// Returns the CIB of that cluster.
fn cib(nodes: &str, state: &str, history: &str) -> String {
    let agent = "id='web' class='ocf' provider='pacemaker' type='Dummy'";
    format!(
        "<cib have-quorum='1'><configuration><crm_config/><nodes>{nodes}</nodes><resources><primitive {agent}>\
         <instance_attributes id='p'><nvpair id='f' name='fake' value=\"it's\"/></instance_attributes>\
         <operations><op id='o' name='monitor' interval='10s'/></operations></primitive>\
         <primitive id='device' class='stonith' type='fence_dummy'><meta_attributes id='m'>\
         <nvpair id='r' name='target-role' value='Stopped'/></meta_attributes></primitive></resources><constraints/>\
         </configuration><status><node_state id='1' uname='n1' {state} join='member' expected='member'><lrm id='1'>\
         <lrm_resources><lrm_resource {agent}>{history}</lrm_resource></lrm_resources></lrm></node_state></status></cib>"
    )
}

fn plan(cib: &str) -> Plan {
    plan_as(Release::OLDEST, cib)
}

fn plan_as(release: Release, cib: &str) -> Plan {
    let cib = Document::parse(cib, Limits::default()).unwrap();
    let input = Input::new(cib, DateTime::from_timestamp(NOW), release);
    schedule(Status::read(input), Settings::default())
}

fn summarize(cib: &str) -> String {
    let mut plan = plan(cib);
    let _graph = plan.write_graph(0);
    plan.summary().join("\n")
}

#[test]
fn times_of_joining_mean_online_and_0_means_offline() {
    assert_eq!(actions(NODE, "in_ccm='1799990000' crmd='1799990001'", &start(DIGESTS[0])), "");
    for state in ["in_ccm='1799990000' crmd='0'", "in_ccm='0' crmd='0'"] {
        assert!(actions(NODE, state, &start(DIGESTS[0])).contains("Fence"), "{state}");
    }
}

#[test]
fn digests_of_both_generations_cause_no_restart() {
    for digest in DIGESTS {
        assert_eq!(actions(NODE, ONLINE, &start(digest)), "");
    }
    assert!(actions(NODE, ONLINE, &start("0123")).contains("Restart"));
}

#[test]
fn a_monitor_that_fails_after_the_clock_was_set_back_is_recovered() {
    let after_success_at = |time| {
        let monitor = "operation_key='web_monitor_10000' interval='10000'";
        let success = entry("monitor_10000", "monitor", 2, 0, time, monitor);
        let failure = entry("last_failure_0", "monitor", 2, 7, NOW - 5, monitor);
        actions(NODE, ONLINE, &[start(DIGESTS[0]), success, failure].concat())
    };
    assert!(after_success_at(NOW + 3600).contains("Recover"));
    assert!(after_success_at(NOW - 60).contains("Recover"));
    assert_eq!(after_success_at(NOW - 1), "", "the resource recovered by itself");
}

/// Returns the summary for two nodes and `resources`, with these states and without fencing.
fn actions_with(option: &str, resources: &str, states: &[String]) -> String {
    summarize(&cib_with(option, resources, states))
}

/// Returns the CIB of that cluster.
fn cib_with(option: &str, resources: &str, states: &[String]) -> String {
    format!(
        "<cib have-quorum='1'><configuration><crm_config><cluster_property_set id='c'>\
         <nvpair id='s' name='stonith-enabled' value='false'/><nvpair id='t' name='{option}' value='true'/>\
         </cluster_property_set></crm_config><nodes>{NODE}<node id='2' uname='n2'/></nodes><resources>{resources}</resources>\
         <constraints/><rsc_defaults><meta_attributes id='d'><nvpair id='k' name='resource-stickiness' value='9'/>\
         </meta_attributes></rsc_defaults></configuration><status>{}</status></cib>",
        states.concat()
    )
}

/// Returns the state of an online node with the history of one resource. `node` and `agent` have their XML attributes.
fn state_with(node: &str, agent: &str, history: &str) -> String {
    format!(
        "<node_state {node} {ONLINE} join='member' expected='member'><lrm id='l'><lrm_resources>\
         <lrm_resource {agent}>{history}</lrm_resource></lrm_resources></lrm></node_state>"
    )
}

const WEB: &str = "id='web' class='ocf' provider='pacemaker' type='Dummy'";
/// The attributes of an operation that ran once, without parameters.
const ONCE: &str = "interval='0' op-digest='f2317cad3d54cec5d7d7aa7d0bf35cf8'";

#[test]
fn a_start_on_the_target_of_a_former_migration_counts_although_its_clock_is_behind() {
    for code in [0, 1] {
        let nodes = format!("{ONCE} migrate_source='n1' migrate_target='n2'");
        let migration = entry("migrate_to_0", "migrate_to", 1, code, NOW - 9, &nodes);
        let source = state_with("id='1' uname='n1'", WEB, &(migration + &entry("last_0", "stop", 2, 0, NOW - 8, ONCE)));
        let start = entry("last_0", "start", 1, 0, NOW - 3600, ONCE).replace("-000000000000", "-000000000001");
        let target = state_with("id='2' uname='n2'", WEB, &start);
        assert_eq!(actions_with("symmetric-cluster", &format!("<primitive {WEB}/>"), &[source, target]), "", "{code}");
    }
}

#[test]
fn a_stop_on_the_source_of_a_failed_migration_counts_although_the_clock_of_the_target_is_ahead() {
    let nodes = format!("{ONCE} migrate_source='n1' migrate_target='n2'");
    let stop = entry("last_0", "stop", 9, 0, NOW - 50, ONCE).replace("-000000000000", "-000000000001");
    let target = entry("migrate_from_0", "migrate_from", 5, 1, NOW + 3600, &nodes)
        + &entry("last_0", "stop", 6, 0, NOW + 3601, ONCE);
    let states = [state_with("id='1' uname='n1'", WEB, &stop), state_with("id='2' uname='n2'", WEB, &target)];
    let actions = actions_with("symmetric-cluster", &format!("<primitive {WEB}/>"), &states);
    assert!(actions.starts_with("Start") && actions.lines().count() == 1, "{actions}");
}

/// The reference's DC can stop the source first, and be lost before it has stopped the target.
#[test]
fn a_stop_on_the_target_of_a_failed_migration_is_repeated_unless_it_is_known_to_be_newer() {
    let of_another_dc = |entry: String| entry.replace("-000000000000", "-000000000001");
    let stop = |time| entry("last_0", "stop", 9, 0, time, ONCE);
    let after = |source_stop: String| {
        let nodes = format!("{ONCE} migrate_source='n1' migrate_target='n2'");
        let source = entry("last_failure_0", "migrate_to", 5, 1, NOW - 60, &nodes) + &source_stop;
        let states = [
            state_with("id='1' uname='n1'", WEB, &source),
            state_with("id='2' uname='n2'", WEB, &of_another_dc(stop(NOW - 900))),
        ];
        let cib = cib_with("symmetric-cluster", &format!("<primitive {WEB}/>"), &states);
        let graph = plan(&cib).write_graph(0);
        let graph = graph.text(graph.root(), Form::Compact);
        assert!(graph.contains("web_start_0"), "{graph}");
        ["n1", "n2"].map(|node| graph.contains(&format!(r#"operation_key="web_stop_0" on_node="{node}""#)))
    };
    assert_eq!(after(stop(NOW - 50)), [false, true]);
    assert_eq!(after(of_another_dc(stop(NOW - 50))), [false, false], "one transition has stopped both");
}

#[test]
fn an_interrupted_migration_to_a_remote_node_is_looked_for_there_before_its_recovery() {
    let far = "id='far' class='ocf' provider='pacemaker' type='remote'";
    let nodes = format!("{ONCE} migrate_source='n1' migrate_target='far'");
    let states = [
        state_with("id='1' uname='n1'", WEB, &entry("migrate_to_0", "migrate_to", 1, 0, NOW - 9, &nodes)),
        state_with("id='2' uname='n2'", far, &entry("last_0", "start", 1, 0, NOW - 99, ONCE)),
        state_with("id='far' uname='far' remote_node='true'", WEB, &entry("last_0", "monitor", 1, 7, NOW - 90, ONCE)),
    ];
    let options = "<meta_attributes id='m'><nvpair id='r' name='allow-migrate' value='true'/></meta_attributes>";
    let resources = format!("<primitive {WEB}>{options}</primitive><primitive {far}/>");
    let doubts = "<doubts><doubt node='far' resource='web' role='Started'/></doubts></status>";
    let cib = cib_with("symmetric-cluster", &resources, &states).replace("</status>", doubts);

    for quorum in ["have-quorum='1'", "have-quorum='0'"] {
        let graph = plan(&cib.replace("have-quorum='1'", quorum)).write_graph(0);
        let graph = graph.text(graph.root(), Form::Compact);
        assert!(graph.contains(r#"operation_key="web_delete_0" on_node="far""#), "{graph}");
        let waiting = usize::from(graph.contains("web_start_0"));
        assert!(graph.matches("-web-far").count() > waiting, "the hold is missing, or no start waits for it: {graph}");
    }
}

#[test]
fn a_migration_does_not_hide_the_failure_just_before_it() {
    let nodes = format!("{ONCE} migrate_source='n1' migrate_target='n2'");
    let source = entry("last_failure_0", "monitor", 1, 1, NOW - 60, "interval='10000'")
        + &entry("last_0", "migrate_to", 2, 0, NOW - 9, &nodes);
    let states = [
        state_with("id='1' uname='n1'", WEB, &source),
        state_with("id='2' uname='n2'", WEB, &entry("last_0", "migrate_from", 1, 0, NOW - 8, &nodes)),
    ];
    let is_blocked = |reaction: &str| {
        let monitor = format!("<op id='o' name='monitor' interval='10s' on-fail='{reaction}'/>");
        let resource = format!("<primitive {WEB}><operations>{monitor}</operations></primitive>");
        let cib = Document::parse(&cib_with("symmetric-cluster", &resource, &states), Limits::default()).unwrap();
        let status = Status::read(Input::new(cib, DateTime::from_timestamp(NOW), core_types::Release::OLDEST));
        status.resources.ids().any(|rsc| status[rsc].is(RscFlags::BLOCKED))
    };
    assert!(is_blocked("block") && !is_blocked("restart"));
}

#[test]
fn with_shutdown_lock_a_remote_node_is_online_wherever_the_status_lists_it() {
    let (far, started) =
        ("id='far' class='ocf' provider='pacemaker' type='remote'", entry("last_0", "start", 1, 0, NOW, ONCE));
    let remote = state_with("id='far' uname='far' remote_node='true'", WEB, &started);
    let host = state_with("id='1' uname='n1'", far, &started);
    let disabled = "<meta_attributes id='m'><nvpair id='r' name='target-role' value='Stopped'/></meta_attributes>";
    let resources = format!("<primitive {WEB}>{disabled}</primitive><primitive {far}/>");
    for states in [[host.clone(), remote.clone()], [remote, host]] {
        let summary = actions_with("shutdown-lock", &resources, &states);
        assert!(summary.contains("Stop") && !summary.contains("blocked"), "{summary}");
    }
}

#[test]
fn times_at_the_end_of_the_range_do_not_expire() {
    let end = i64::MAX;
    let failure = entry("last_failure_0", "monitor", 2, 1, end, "interval='10000'");
    let cib = format!(
        "<cib have-quorum='1'><configuration><crm_config><cluster_property_set id='o'>\
         <nvpair id='a' name='shutdown-lock' value='true'/><nvpair id='b' name='shutdown-lock-limit' value='60s'/>\
         </cluster_property_set></crm_config><nodes>{NODE}</nodes><resources>\
         <primitive id='web' class='ocf' provider='p' type='T'><meta_attributes id='m'>\
         <nvpair id='c' name='failure-timeout' value='60s'/></meta_attributes></primitive></resources><constraints/>\
         </configuration><status><node_state id='1' uname='n1' {ONLINE} join='member' expected='member'>\
         <transient_attributes id='1'><instance_attributes id='s'><nvpair id='d' name='shutdown' value='{end}'/>\
         <nvpair id='e' name='fail-count-web#monitor_10000' value='1'/>\
         <nvpair id='f' name='last-failure-web#monitor_10000' value='{end}'/></instance_attributes></transient_attributes>\
         <lrm id='1'><lrm_resources><lrm_resource id='web' class='ocf' provider='p' type='T'>{}{failure}</lrm_resource>\
         </lrm_resources></lrm></node_state></status></cib>",
        start(DIGESTS[0])
    );
    let cib = Document::parse(&cib, Limits::default()).unwrap();
    let plan = schedule(
        Status::read(Input::new(cib, DateTime::from_timestamp(NOW), core_types::Release::OLDEST)),
        Settings::default(),
    );
    let web = &plan.status()[plan.status().resources.find("web").unwrap()];
    assert!(web.is(core_status::RscFlags::FAILED));
    assert_eq!(web.lock.map(|(_, time)| time), Some(end));
}

#[test]
fn a_failed_stop_does_not_expire_before_its_node_is_fenced() {
    let stop = entry("last_0", "stop", 2, 1, NOW - 900, "interval='0'");
    for (on_fail, is_fenced) in [("fence", true), ("block", false)] {
        let operation = format!("<operations><op id='s' name='stop' interval='0' on-fail='{on_fail}'/>");
        let cib = with_failure_timeout(&stop).replace("<operations>", &operation);
        let actions = summarize(&cib);
        assert!(actions.contains("web") && actions.contains("Fence") == is_fenced, "{actions}");
    }
}

#[test]
fn a_failed_start_expires_only_after_its_stop() {
    let start = entry("last_failure_0", "start", 2, 1, NOW - 900, "interval='0'");
    let stop = entry("last_0", "stop", 3, 0, NOW - 890, "interval='0'");
    for (history, action) in [(start.clone(), "Recover"), (start + &stop, "Start")] {
        let actions = summarize(&with_failure_timeout(&history));
        assert!(actions.starts_with(action), "{actions}");
    }
}

/// Returns the CIB in which the failures of `web` expire after a minute.
fn with_failure_timeout(history: &str) -> String {
    let timeout = "<meta_attributes id='e'><nvpair id='t' name='failure-timeout' value='60s'/></meta_attributes>";
    cib(NODE, ONLINE, history).replace("</operations>", &format!("</operations>{timeout}"))
}

#[test]
fn a_pending_node_keeps_a_further_instance_from_starting_only_since_2_1_6() {
    let states = [
        state_with("id='1' uname='n1'", WEB, &entry("last_0", "start", 1, 0, NOW - 900, ONCE)),
        state_with("id='2' uname='n2'", WEB, ""),
        "<node_state id='3' uname='n3' in_ccm='true' crmd='offline' join='down' expected='down'/>".to_owned(),
    ];
    let resources = format!("<clone id='webs'><primitive {WEB}/></clone><primitive id='d' class='stonith' type='f'/>");
    let cib = cib_with("stonith-enabled", &resources, &states)
        .replace("<nvpair id='s' name='stonith-enabled' value='false'/>", "")
        .replace("</nodes>", "<node id='3' uname='n3'/></nodes>");

    for (release, is_blocked) in [("2.1.5", false), ("2.1.6", true)] {
        let mut plan = plan_as(release.parse().unwrap(), &cib);
        let _graph = plan.write_graph(0);
        let start = plan.summary().into_iter().find(|line| line.contains("Start") && line.contains("web:1")).unwrap();
        assert_eq!(start.contains("blocked"), is_blocked, "{release}: {start}");
    }
}
