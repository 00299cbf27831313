//! Evidence outlives histories, and only what depends on a resource in doubt waits. The real scheduler makes the plans.

use crate::cluster::{ALL, Cluster, operation};

pub(crate) const PROBE: &str = "CRM_meta_op_target_rc='7'";
const ROUTE: &str = "CRM_meta_migrate_source='n2' CRM_meta_migrate_target='n3'";

pub(crate) fn play(cluster: &mut Cluster, key: &str, node: u32, more: &str, code: i32) {
    cluster.run(&[operation(key, node, more)]);
    cluster.finish(key, code);
    cluster.change_configuration();
}

/// Returns a cluster in which these resources run on node 2, and were probed everywhere.
pub(crate) fn running(resources: &[&str]) -> Cluster {
    let mut cluster = Cluster::with_agents();
    cluster.set_option("stonith-enabled", "false");
    for id in resources {
        cluster.configure("resources", &format!("<primitive id='{id}' class='ocf' provider='test' type='Test'/>"));
        prefer(&mut cluster, id, 2);
        for node in ALL {
            play(&mut cluster, &format!("{id}_monitor_0"), node, PROBE, 7);
        }
        play(&mut cluster, &format!("{id}_start_0"), 2, "", 0);
    }
    cluster
}

pub(crate) fn prefer(cluster: &mut Cluster, id: &str, node: u32) {
    cluster.configure("constraints", &format!("<rsc_location id='{id}-home' rsc='{id}' node='n{node}' score='100'/>"));
}

pub(crate) fn ban_without_discovery(cluster: &mut Cluster, node: u32) {
    let ban = format!("<rsc_location id='ban' rsc='db' node='n{node}' score='-INFINITY' resource-discovery='never'/>");
    cluster.configure("constraints", &ban);
}

pub(crate) fn refresh(cluster: &mut Cluster, node: u32, id: &str) {
    cluster.request(node, "lrm_delete", id);
    cluster.run_until_idle();
}

#[test]
fn a_resource_without_a_history_is_probed_before_it_starts_elsewhere_also_without_startup_probes() {
    let losses: [fn(&mut Cluster); 2] = [|cluster| cluster.restart(2), |cluster| refresh(cluster, 2, "db")];
    for lose_history in losses {
        for (code, next) in [(0, "db_stop_0@n2"), (7, "db_start_0@n3")] {
            let mut cluster = running(&["db"]);
            prefer(&mut cluster, "db", 3);
            cluster.set_option("enable-startup-probes", "false");
            lose_history(&mut cluster);

            assert_eq!(cluster.run_plan(), ["db_monitor_0@n2"]);
            cluster.finish("db_monitor_0", code);
            assert!(cluster.doubts().is_empty() && !cluster.has_db_failed());
            assert_eq!(cluster.run_plan(), [next]);
        }
    }
}

#[test]
fn a_missing_history_alone_is_no_evidence() {
    for code in [2, 5, 7] {
        let mut cluster = running(&["db"]);
        play(&mut cluster, "db_monitor_0", 3, PROBE, code);
        ban_without_discovery(&mut cluster, 3);
        refresh(&mut cluster, 3, "db");
        assert!(cluster.doubts().is_empty() && cluster.run_plan().is_empty(), "{code}");
    }
}

#[test]
fn a_stop_waits_only_for_the_probes_of_what_may_need_its_resource() {
    let mut cluster = running(&["db", "web", "mail"]);
    cluster.configure("constraints", "<rsc_order id='order' first='db' then='web'/>");
    prefer(&mut cluster, "db", 3);
    prefer(&mut cluster, "mail", 3);
    refresh(&mut cluster, 2, "web");

    let mut begun = cluster.run_plan();
    begun.sort();
    assert_eq!(begun, ["mail_stop_0@n2", "web_monitor_0@n2"]);
}

#[test]
fn a_new_dc_waits_for_an_operation_of_the_former_one_but_recovers_the_rest() {
    let mut cluster = running(&["db", "mail"]);
    play(&mut cluster, "db_stop_0", 2, "", 0);
    play(&mut cluster, "mail_stop_0", 2, "", 0);
    cluster.run(&[operation("db_start_0", 3, "")]);

    cluster.power_off(1);
    assert_eq!(cluster.run_plan(), ["mail_start_0@n2"]);

    cluster.finish("mail_start_0", 0);
    cluster.finish("db_start_0", 0);
    assert_eq!(cluster.run_plan(), ["db_stop_0@n3"]);
}

#[test]
fn the_target_of_a_migration_is_probed_again_after_a_refresh_on_its_source() {
    let mut cluster = running(&["db"]);
    play(&mut cluster, "db_migrate_to_0", 2, ROUTE, 0);
    refresh(&mut cluster, 2, "db");

    assert_eq!(cluster.run_plan(), ["db_monitor_0@n2"]);
    cluster.finish("db_monitor_0", 7);
    assert_eq!(cluster.run_plan(), ["db_monitor_0@n3"]);
}

#[test]
fn the_fencing_of_a_source_leaves_doubt_about_the_target_until_that_has_stopped() {
    for (has_stopped, doubts) in [(false, &["db@n3"][..]), (true, &[])] {
        let mut cluster = running(&["db"]);
        play(&mut cluster, "db_migrate_to_0", 2, ROUTE, 0);
        if has_stopped {
            play(&mut cluster, "db_stop_0", 3, "", 0);
        }

        cluster.power_off(2);
        cluster.report_fencing("n2", "user", true, false);
        assert_eq!(cluster.doubts(), doubts);
    }
}

#[test]
fn a_reload_and_a_failure_that_a_user_reports_leave_no_doubt() {
    let mut cluster = running(&["db"]);
    play(&mut cluster, "db_reload-agent_0", 2, "", 0);
    assert!(cluster.doubts().is_empty());

    cluster.request(2, "lrm_fail", "db");
    cluster.run_until_idle();
    assert!(cluster.doubts().is_empty());
    assert_eq!(cluster.run_plan(), ["db_stop_0@n2"]);
}

#[test]
fn a_restored_history_is_deleted_only_if_its_node_is_known_to_be_down() {
    for is_fenced in [true, false] {
        let mut cluster = running(&["db"]);
        cluster.restore_cib_after(|cluster| {
            cluster.power_off(2);
            if is_fenced {
                cluster.report_fencing("n2", "user", true, false);
            }
        });
        assert_eq!(cluster.read("//node_state[@id='2']//lrm_resource", "id").is_none(), is_fenced);
        assert_eq!(cluster.has_logged("rule=EvidenceOutlivesHistory"), is_fenced);
    }
}
