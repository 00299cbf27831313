//! Tests the check that all nodes use the same `totem.config_version`.

use crate::common::TestService;
use core_corosync_engine::service::{Request, Service, SyncStep};
use core_types::{NodeId, RingId};

const BOTH: [NodeId; 2] = [NodeId(1), NodeId(2)];

fn version(service: &TestService, node: u32) -> Option<u64> {
    service.host.map.u64(&format!("runtime.members.{node}.config_version"))
}

/// Runs a sync in which node 2 sends `peer_version`.
fn sync(service: &mut TestService, transitional: &[NodeId], peer_version: u64) {
    let mut other = TestService::new();
    other.host.map.set("totem.config_version", peer_version).unwrap();
    assert_eq!(other.cmap.sync_process(&mut other.host), SyncStep::Done);
    service.cmap.sync_start(&mut service.host, transitional, &BOTH, RingId::default());
    assert_eq!(service.cmap.sync_process(&mut service.host), SyncStep::Done);
    let local = service.multicast();
    service.cmap.deliver(&mut service.host, 0, &local, NodeId(1), false);
    service.cmap.deliver(&mut service.host, 0, &other.multicast(), NodeId(2), false);
    service.cmap.sync_activate(&mut service.host);
}

#[test]
fn a_new_node_with_an_older_version_leaves() {
    let mut service = TestService::new();
    service.host.map.set("totem.config_version", 3u64).unwrap();
    sync(&mut service, &[NodeId(1)], 4);
    assert_eq!(version(&service, 1), Some(3));
    assert_eq!(version(&service, 2), Some(4));
    assert_eq!(service.host.requests, [Request::Shutdown]);
    let line = "Received config version (4) is different than my config version (3)! Exiting";
    assert!(service.host.log.iter().any(|logged| logged == line));
}

#[test]
fn equal_higher_and_unset_versions_and_later_syncs_are_accepted() {
    for (local, peer_version) in [(3, 3), (3, 2), (0, 4)] {
        let mut service = TestService::new();
        service.host.map.set("totem.config_version", local as u64).unwrap();
        sync(&mut service, &[NodeId(1)], peer_version);
        sync(&mut service, &[NodeId(1)], 9);
        assert_eq!(service.host.requests, [], "{local} {peer_version}");
    }
}

#[test]
fn a_change_is_multicast() {
    let mut service = TestService::new();
    service.host.map.set("totem.config_version", 3u64).unwrap();
    service.deliver_map_changes();
    assert_eq!(service.host.sent.len(), 1);
    service.host.full = true;
    service.host.map.delete("totem.config_version").unwrap();
    service.deliver_map_changes();
    assert_eq!(service.host.log, ["Can't inform other nodes about new config version"]);
    assert_eq!(service.cmap.sync_process(&mut service.host), SyncStep::Again);
}

#[test]
fn a_deleted_version_stays_published_until_the_next_sync() {
    let mut service = TestService::new();
    service.host.map.set("totem.config_version", 3u64).unwrap();
    service.deliver_map_changes();
    service.multicast();
    service.host.map.delete("totem.config_version").unwrap();
    service.deliver_map_changes();
    let message = service.multicast();
    service.cmap.deliver(&mut service.host, 0, &message, NodeId(1), false);
    assert_eq!(version(&service, 1), Some(3));
    sync(&mut service, &[NodeId(1)], 0);
    assert_eq!(version(&service, 1), Some(0));
}

#[test]
fn truncated_and_unknown_multicasts_are_ignored() {
    let mut service = TestService::new();
    service.host.map.set("totem.config_version", 3u64).unwrap();
    service.deliver_map_changes();
    let good = service.multicast();
    assert_eq!(good.len(), 16 + 32 + 280 + 8);
    for cut in 0..good.len() {
        service.cmap.deliver(&mut service.host, 0, &good[..cut], NodeId(7), cut % 2 == 0);
        assert_ne!(version(&service, 7), Some(3));
    }
    let mut unknown = good.clone();
    unknown[16] = 2;
    service.cmap.deliver(&mut service.host, 0, &unknown, NodeId(8), false);
    assert_eq!(version(&service, 8), None);
    service.cmap.deliver(&mut service.host, 0, &good, NodeId(8), false);
    assert_eq!(version(&service, 8), Some(3));
}
