//! Forecasts, moves and restarts on two nodes, with a group and a clone.

use core_admin::{
    forecast::{after, pending_actions},
    pin::{Pin, check_temporary, restorations},
    restart::{Refusal, Restart, Stop},
};
use core_cib_model::values::DateTime;
use core_status::{Input, Status, Task};
use core_types::Release;
use core_xml::{Document, Limits};

/// Returns a cluster in which nothing runs yet. The group prefers n1 with 100 points. All resources have this option.
fn cold(name: &str, value: &str) -> Status {
    let [a, b, c] = ["a", "b", "c"].map(|id| format!("<primitive id='{id}' class='ocf' provider='p' type='T'/>"));
    let online = "in_ccm='true' crmd='online' join='member' expected='member'";
    let text = format!(
        "<cib have-quorum='1' dc-uuid='1'><configuration>
           <crm_config><cluster_property_set id='o'>
             <nvpair id='f' name='stonith-enabled' value='false'/>
           </cluster_property_set></crm_config>
           <nodes><node id='1' uname='n1'/><node id='2' uname='n2'/></nodes>
           <resources><group id='group'>{a}{b}</group><clone id='clone'>{c}</clone></resources>
           <constraints><rsc_location id='home' rsc='group' node='n1' score='100'/></constraints>
           <rsc_defaults><meta_attributes id='m'><nvpair id='d' name='{name}' value='{value}'/></meta_attributes></rsc_defaults>
         </configuration><status>
           <node_state id='1' uname='n1' {online}/><node_state id='2' uname='n2' {online}/>
         </status></cib>"
    );
    Status::read(Input::new(Document::parse(&text, Limits::default()).unwrap(), DateTime::EPOCH, Release::OLDEST))
}

fn settled(name: &str, value: &str) -> Status {
    after(&cold(name, value), |_| ())
}

#[test]
fn nothing_is_pending_at_the_end_of_a_forecast() {
    assert!(pending_actions(&cold("priority", "0")).iter().any(|action| action.contains("b_start_0")));
    assert_eq!(pending_actions(&settled("priority", "0")), [""; 0]);
}

#[test]
fn a_temporary_move_needs_a_resource_that_moves_and_stays() {
    let pin = Pin { resource: "group", node: "n2", is_ban: false, is_promotion: false, end: None };
    let check = |name, value| check_temporary(&settled(name, value), &[pin]);
    assert_eq!(check("resource-stickiness", "60"), Ok(()));
    assert!(check("resource-stickiness", "40").unwrap_err().contains("move back"));
    assert!(check("target-role", "Stopped").unwrap_err().contains("would not run"));
}

#[test]
fn a_temporary_move_is_refused_if_the_constraints_are_hidden() {
    let input = settled("resource-stickiness", "60").input;
    let mut cib = input.cib.clone();
    cib.remove(input.section("constraints").unwrap());

    let pin = Pin { resource: "group", node: "n2", is_ban: false, is_promotion: false, end: None };
    let hidden = Status::read(Input::new(cib, input.now, input.release));
    assert_eq!(check_temporary(&hidden, &[pin]), Err("this user may not read the constraints"));
}

#[test]
fn only_a_clone_on_one_node_is_restarted_by_a_ban() {
    let status = settled("is-managed", "true");
    let [a, clone] = ["a", "clone"].map(|id| status.resources.find_for_user(id).unwrap());
    assert_eq!(Stop::of(&status, a, Some("n1")), Ok(Stop::Disable(a)));
    assert_eq!(Stop::of(&status, a, Some("n2")), Err(Refusal::Inactive));
    assert_eq!(Stop::of(&status, clone, None), Ok(Stop::Disable(clone)));
    assert_eq!(Stop::of(&status, clone, Some("n2")), Ok(Stop::Ban(clone)));
    let unmanaged = after(&status, |cib| cib.set_attribute(cib.with_id("d")[0], "value", "false"));
    assert_eq!(Stop::of(&unmanaged, a, None), Err(Refusal::Unmanaged));
}

#[test]
fn a_restart_waits_for_the_resources_that_depend_on_it() {
    let running = settled("priority", "0");
    let stopped = after(&running, |cib| {
        let set = cib.append_element_with(cib.with_id("a")[0], "meta_attributes", [("id", "set")]);
        cib.append_element_with(set, "nvpair", [("id", "role"), ("name", "target-role"), ("value", "stopped")]);
    });
    let restart = Restart::new(&running, &stopped, &running, None);
    for (task, before, done) in [(Task::Stop, &running, &stopped), (Task::Start, &stopped, &running)] {
        assert_eq!(restart.remaining(before, &task), ["a", "b"]);
        assert_eq!(restart.remaining(done, &task), [""; 0]);
    }
}

#[test]
fn a_failed_move_undoes_only_its_own_constraint() {
    let pin = Pin { resource: "a", node: "n1", is_ban: false, is_promotion: false, end: None };
    let undone = |node| {
        let mut now = Document::new("constraints");
        let constraint = Pin { node, ..pin }.constraint("Promoted");
        now.insert_copy(now.root(), None, &constraint, constraint.root());
        restorations(&[pin.id()], &[pin.constraint("Promoted")], &Document::new("constraints"), &now).len()
    };

    assert_eq!(undone("n1"), 1);
    assert_eq!(undone("n2"), 0, "another administrator has moved the resource meanwhile");
}
