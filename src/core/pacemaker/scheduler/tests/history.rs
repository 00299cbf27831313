//! Statuses that newer releases write, or that a step of the clock or a rebuilt node leaves behind.

use core_scheduler::{Settings, schedule};
use core_status::{Input, Status};
use core_values::DateTime;
use core_xml::{Document, Limits};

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
    let agent = "id='web' class='ocf' provider='pacemaker' type='Dummy'";
    let cib = format!(
        "<cib have-quorum='1'><configuration><crm_config/><nodes>{nodes}</nodes><resources><primitive {agent}>\
         <instance_attributes id='p'><nvpair id='f' name='fake' value=\"it's\"/></instance_attributes>\
         <operations><op id='o' name='monitor' interval='10s'/></operations></primitive>\
         <primitive id='device' class='stonith' type='fence_dummy'><meta_attributes id='m'>\
         <nvpair id='r' name='target-role' value='Stopped'/></meta_attributes></primitive></resources><constraints/>\
         </configuration><status><node_state id='1' uname='n1' {state} join='member' expected='member'><lrm id='1'>\
         <lrm_resources><lrm_resource {agent}>{history}</lrm_resource></lrm_resources></lrm></node_state></status></cib>"
    );
    let cib = Document::parse(&cib, Limits::default()).unwrap();
    let mut plan = schedule(Status::read(Input::new(cib, DateTime::from_timestamp(NOW))), Settings::default());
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
