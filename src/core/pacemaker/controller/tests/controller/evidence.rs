//! Evidence yields to the administrator, and ends with its subject.

use crate::{
    cluster::{ALL, Cluster, operation},
    safety::{PROBE, ban_without_discovery, play, refresh, running},
};
use core_controller::State;
use core_messages::controller::{Request, task};
use core_status::Role;
use core_types::Release;

/// Asserts the role that two controllers think `db` may have on node 2.
#[track_caller]
fn assert_possible_role(cluster: &mut Cluster, role: Role) {
    for node in [1, 3] {
        cluster.with(node, |controller, _| assert_eq!(controller.possible_role("n2", "db"), role, "on node {node}"));
    }
}

#[test]
fn a_failed_probe_neither_adds_evidence_nor_ends_it() {
    let mut cluster = running(&["db"]);
    for node in [2, 3] {
        play(&mut cluster, "db_monitor_0", node, PROBE, 1);
        assert!(!cluster.doubts().contains(&format!("db@n{node}")));
        refresh(&mut cluster, node, "db");
    }
    assert_eq!(cluster.doubts(), ["db@n2"]);
}

#[test]
fn no_agent_runs_where_discovery_is_off() {
    let mut cluster = running(&["db"]);
    ban_without_discovery(&mut cluster, 2);
    refresh(&mut cluster, 2, "db");
    assert_eq!(cluster.run_plan(), ["db_start_0@n1"]);
}

#[test]
fn the_probe_of_an_anonymous_instance_ends_the_doubt_about_a_unique_one() {
    for code in [0, 1, 7] {
        let mut cluster = running(&["db"]);
        play(&mut cluster, "db:0_start_0", 3, "", 0);
        refresh(&mut cluster, 3, "db:0");
        assert_eq!(cluster.doubts(), ["db:0@n3"]);

        play(&mut cluster, "db_monitor_0", 3, PROBE, code);
        assert!(cluster.doubts().is_empty(), "{code}");
    }
}

#[test]
fn all_controllers_forget_a_removed_resource_with_its_history() {
    let mut cluster = running(&["db"]);
    cluster.delete("//primitive[@id='db']");
    cluster.change_configuration();
    assert_possible_role(&mut cluster, Role::Started);

    (1..=3).for_each(|node| refresh(&mut cluster, node, "db"));
    assert_possible_role(&mut cluster, Role::Stopped);
}

#[test]
fn all_controllers_forget_a_removed_node_unless_it_is_active() {
    for (is_lost, role) in [(false, Role::Started), (true, Role::Stopped)] {
        let mut cluster = running(&["db"]);
        if is_lost {
            cluster.power_off(2);
        }

        let request = Request { task: task::FORGET_NODE, to: "crmd", from: "tool", host: None, reference: "1" };
        let mut message = request.document("tool", Release::OLDEST);
        message.set_attribute(message.root(), "uname", "n2");
        cluster.with(1, |controller, now| controller.handle_client("tool", "root", message, now));
        cluster.run_until_idle();
        assert_possible_role(&mut cluster, role);
    }
}

#[test]
fn without_fencing_only_a_reboot_ends_the_evidence_about_a_lost_member() {
    for (has_fencing, has_rebooted, role) in
        [(false, true, Role::Stopped), (false, false, Role::Started), (true, true, Role::Started)]
    {
        let mut cluster = running(&["db"]);
        cluster.set_option("stonith-enabled", &has_fencing.to_string());
        cluster.power_off(2);

        cluster.settings.has_run_since_boot = !has_rebooted;
        cluster.start(2, false);
        cluster.report_members(&ALL);
        cluster.report_controllers(&ALL);
        cluster.with(1, |controller, _| assert_eq!(controller.possible_role("n2", "db"), role, "{has_fencing}"));
    }
}

#[test]
fn a_later_join_is_not_taken_for_a_reboot() {
    let mut cluster = running(&["db"]);
    refresh(&mut cluster, 2, "db");
    cluster.power_off(1);
    cluster.elect(3);
    assert_eq!(cluster.state(3), State::Planning);
    assert_eq!(cluster.doubts(), ["db@n2"]);
}

#[test]
fn a_new_dc_ignores_reported_operations_if_their_safeguard_is_off() {
    for (disabled, is_waiting) in [("none", true), ("OperationsAreAwaited", false)] {
        let mut cluster = running(&["db"]);
        cluster.set_option("disabled-safeguards", disabled);
        cluster.run(&[operation("db_stop_0", 2, "")]);

        cluster.power_off(1);
        assert_eq!(cluster.has_logged("for an operation of db on n2"), is_waiting);
    }
}

#[test]
fn a_new_dc_awaits_a_migration_unless_its_target_is_lost() {
    for (target, is_waiting) in [("n3", true), ("n1", false)] {
        let mut cluster = running(&["db"]);
        let route = format!("CRM_meta_migrate_source='n2' CRM_meta_migrate_target='{target}'");
        cluster.run(&[operation("db_migrate_to_0", 2, &route)]);

        // Corosync reports the new membership before it delivers the election's messages.
        cluster.report_members(&[2, 3]);
        cluster.power_off(1);
        assert_eq!(cluster.has_logged("for an operation of db on n2"), is_waiting, "{target}");
    }
}
