//! Converts the configuration to totem's parameters.

use core_corosync_config::{TotemConfig, TransportKind};
use core_totem::Config;
use core_types::NodeId;

/// Returns totem's parameters. `ring_seq` is the last stored ring number. `seed` must differ between nodes.
pub(crate) fn totem_config(config: &TotemConfig, ring_seq: u64, seed: u64) -> Config {
    let timers = &config.timers;
    Config {
        nodeid: NodeId(config.nodeid.0),
        ring_seq,
        seed,
        mtu: mtu(config),
        token: timers.token,
        token_warning: timers.token_warning,
        token_retransmit: timers.token_retransmit,
        hold: timers.hold,
        token_retransmits_before_loss_const: timers.token_retransmits_before_loss_const,
        join: timers.join,
        send_join: timers.send_join,
        consensus: timers.consensus,
        merge: timers.merge,
        downcheck: timers.downcheck,
        fail_recv_const: timers.fail_recv_const,
        seqno_unchanged_const: timers.seqno_unchanged_const,
        heartbeat_failures_allowed: timers.heartbeat_failures_allowed,
        max_network_delay: timers.max_network_delay,
        window_size: timers.window_size,
        max_messages: timers.max_messages,
        miss_count_const: timers.miss_count_const,
        cancel_token_hold_on_retransmit: timers.cancel_token_hold_on_retransmit,
        rejoin_backoff: timers.rejoin_backoff,
        // without a list of nodes, no ring knows that it has most of them
        nodes: config
            .links
            .iter()
            .map(|link| link.members.len())
            .max()
            .filter(|nodes| *nodes > 0)
            .unwrap_or(usize::MAX),
    }
}

/// Returns the maximum frame size in bytes. As in the reference, `netmtu` is not reduced by the headers of IP and UDP:
/// they fit into the room for the header of recovery messages.
fn mtu(config: &TotemConfig) -> usize {
    if config.transport == TransportKind::Knet { sys_knet::FRAME_MAX } else { config.net_mtu as usize }
}
