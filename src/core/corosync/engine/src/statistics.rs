//! Defines the keys of the statistics map, and reads their values from the counters of totem and of the process.
//!
//! Counterpart: the tables of `exec/stats.c`, `totemstats.h` and `ipcs_stats.h`.

use core_corosync_config::map::Value;
use core_knet::{HandleStatistics, HiddenFault, LinkStatistics};
use core_totem::{PgStats, SrpStats, Totem};
use core_types::NodeId;
use std::collections::VecDeque;

/// Maximum number of stored scheduling delays (`MAX_SCHEDMISS_EVENTS`).
pub const SCHEDMISS_MAX: usize = 10;
/// Maximum length of a process name in bytes.
pub const PROCNAME_MAX: usize = 31;

/// The counters of a client's connection.
#[derive(Clone, Debug, Default, PartialEq)]
#[allow(missing_docs, reason = "`cmap_keys(7)` describes these counters")]
pub struct IpcsConnStats {
    pub queueing: i32,
    pub queued: u32,
    pub invalid_request: u64,
    pub overload: u64,
    pub sent: u32,
    /// At most [`PROCNAME_MAX`] bytes.
    pub procname: String,
    pub requests: u64,
    pub responses: u64,
    pub dispatched: u64,
    pub send_retries: u64,
    pub recv_retries: u64,
    pub flow_control: u32,
    pub flow_control_count: u64,
}

/// The counters of all clients' connections.
#[derive(Clone, Debug, Default, PartialEq)]
#[allow(missing_docs, reason = "`cmap_keys(7)` describes these counters")]
pub struct IpcsGlobalStats {
    pub active: u64,
    pub closed: u64,
}

/// A time for which the daemon was not scheduled.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct SchedmissStats {
    /// When it was detected, in milliseconds since 1970.
    pub timestamp: u64,
    /// Its length in milliseconds.
    pub delay: f32,
}

/// The latest scheduling delays, newest first.
#[derive(Clone, Debug, Default)]
pub struct Schedmiss(VecDeque<SchedmissStats>);

impl Schedmiss {
    /// Adds a delay. Removes the oldest one if there are [`SCHEDMISS_MAX`].
    pub fn add(&mut self, event: SchedmissStats) {
        self.0.truncate(SCHEDMISS_MAX - 1);
        self.0.push_front(event);
    }

    /// Removes all delays (`stats.clear.schedmiss`).
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// Returns a delay, or `None` if there are not so many. Index 0 is the newest.
    pub fn get(&self, index: usize) -> Option<&SchedmissStats> {
        self.0.get(index)
    }

    /// Returns the number of delays.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns whether there are no delays.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// A client's connection, as identified by its keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct IpcsConn {
    /// The service's number.
    pub service: u16,
    /// The client's process id.
    pub pid: u32,
    /// A number that distinguishes connections of the same process. In the reference, this is a pointer.
    pub id: u64,
}

/// The counters of the daemon process: clients' connections, the transport's links, and scheduling delays.
pub trait Statistics {
    /// Returns knet's global counters, or `None` without knet.
    fn knet_handle(&self) -> Option<HandleStatistics>;
    /// Returns all links of all nodes, including the local node's loopback link. Returns none without knet.
    fn knet_links(&self) -> Vec<(NodeId, u8)>;
    /// Returns the counters of a link, or `None` if there is no such link.
    fn knet_link(&self, node: NodeId, link: u8) -> Option<LinkStatistics>;
    /// Returns the faults of the network that knet works round. Returns none without knet.
    fn hidden_faults(&self) -> Vec<HiddenFault> {
        Vec::new()
    }
    /// Returns the totals of all connections.
    fn ipcs_global(&self) -> IpcsGlobalStats;
    /// Returns all connections.
    fn ipcs_conns(&self) -> Vec<IpcsConn>;
    /// Returns the counters of a connection, or `None` if there is no such connection.
    fn ipcs_conn(&self, conn: IpcsConn) -> Option<IpcsConnStats>;
    /// Returns the scheduling delays.
    fn schedmiss(&self) -> &Schedmiss;
}

/// A structure of counters. Each field's name is the last part of its key.
trait Counters {
    /// The names, in the order of the reference's table.
    const NAMES: &'static [&'static str];
    /// Returns the counter with this name, or `None` if there is none.
    fn value(&self, name: &str) -> Option<Value>;
}

macro_rules! counters {
    ($type:ident { $($field:ident),* $(,)? }) => {
        impl Counters for $type {
            const NAMES: &'static [&'static str] = &[$(stringify!($field)),*];

            fn value(&self, name: &str) -> Option<Value> {
                match name {
                    $(stringify!($field) => Some(self.$field.clone().into()),)*
                    _ => None,
                }
            }
        }
    };
}

counters!(PgStats { msg_queue_avail, msg_reserved });
counters!(SrpStats {
    orf_token_tx,
    orf_token_rx,
    memb_merge_detect_tx,
    memb_merge_detect_rx,
    memb_join_tx,
    memb_join_rx,
    mcast_tx,
    mcast_retx,
    mcast_rx,
    memb_commit_token_tx,
    memb_commit_token_rx,
    token_hold_cancel_tx,
    token_hold_cancel_rx,
    operational_entered,
    operational_token_lost,
    gather_entered,
    gather_token_lost,
    commit_entered,
    commit_token_lost,
    recovery_entered,
    recovery_token_lost,
    consensus_timeouts,
    rx_msg_dropped,
    time_since_token_last_received,
    continuous_gather,
    continuous_sendmsg_failures,
    firewall_enabled_or_nic_failure,
    mtt_rx_token,
    avg_token_workload,
    avg_backlog_calc
});
counters!(LinkStatistics {
    enabled,
    connected,
    mtu,
    tx_data_packets,
    rx_data_packets,
    tx_data_bytes,
    rx_data_bytes,
    tx_ping_packets,
    rx_ping_packets,
    tx_ping_bytes,
    rx_ping_bytes,
    tx_pong_packets,
    rx_pong_packets,
    tx_pong_bytes,
    rx_pong_bytes,
    tx_pmtu_packets,
    rx_pmtu_packets,
    tx_pmtu_bytes,
    rx_pmtu_bytes,
    tx_total_packets,
    rx_total_packets,
    tx_total_bytes,
    rx_total_bytes,
    tx_total_errors,
    rx_total_retries,
    tx_pmtu_errors,
    tx_pmtu_retries,
    tx_ping_errors,
    tx_ping_retries,
    tx_pong_errors,
    tx_pong_retries,
    tx_data_errors,
    tx_data_retries,
    latency_min,
    latency_max,
    latency_ave,
    latency_samples,
    down_count,
    up_count
});
counters!(HandleStatistics {
    tx_uncompressed_packets,
    tx_compressed_packets,
    tx_compressed_original_bytes,
    tx_compressed_size_bytes,
    tx_compress_time_min,
    tx_compress_time_max,
    tx_compress_time_ave,
    rx_compressed_packets,
    rx_compressed_original_bytes,
    rx_compressed_size_bytes,
    rx_compress_time_min,
    rx_compress_time_max,
    rx_compress_time_ave,
    tx_crypt_time_min,
    tx_crypt_time_max,
    tx_crypt_time_ave,
    tx_crypt_byte_overhead,
    tx_crypt_packets,
    rx_crypt_time_min,
    rx_crypt_time_max,
    rx_crypt_time_ave,
    rx_crypt_packets
});
counters!(IpcsConnStats {
    queueing,
    queued,
    invalid_request,
    overload,
    sent,
    procname,
    requests,
    responses,
    dispatched,
    send_retries,
    recv_retries,
    flow_control,
    flow_control_count
});
counters!(IpcsGlobalStats { active, closed });
counters!(SchedmissStats { timestamp, delay });

/// All keys, as the objects and their counters. Words in capitals stand for numbers.
pub const KEYS: [(&str, &[&str]); 7] = [
    ("stats.pg", PgStats::NAMES),
    ("stats.srp", SrpStats::NAMES),
    ("stats.knet.nodeNODE.linkLINK", LinkStatistics::NAMES),
    ("stats.knet.handle", HandleStatistics::NAMES),
    ("stats.ipcs.serviceSERVICE.PID.ID", IpcsConnStats::NAMES),
    ("stats.ipcs.global", IpcsGlobalStats::NAMES),
    ("stats.schedmiss.N", SchedmissStats::NAMES),
];

/// Returns all keys. They are sorted by object, and the keys of an object are in the order of the reference's table.
pub(crate) fn keys(process: &dyn Statistics) -> Vec<String> {
    let mut objects = vec![
        ("stats.pg".to_owned(), PgStats::NAMES),
        ("stats.srp".to_owned(), SrpStats::NAMES),
        ("stats.ipcs.global".to_owned(), IpcsGlobalStats::NAMES),
    ];
    if process.knet_handle().is_some() {
        objects.push(("stats.knet.handle".to_owned(), HandleStatistics::NAMES));
    }
    for (node, link) in process.knet_links() {
        objects.push((format!("stats.knet.node{node}.link{link}"), LinkStatistics::NAMES));
    }
    for IpcsConn { service, pid, id } in process.ipcs_conns() {
        objects.push((format!("stats.ipcs.service{service}.{pid}.{id:#x}"), IpcsConnStats::NAMES));
    }
    for index in 0..process.schedmiss().len() {
        objects.push((format!("stats.schedmiss.{index}"), SchedmissStats::NAMES));
    }
    objects.sort_unstable();
    objects.iter().flat_map(|(object, names)| names.iter().map(move |name| format!("{object}.{name}"))).collect()
}

/// Returns the value of a key, or `None` if there is no such key.
pub(crate) fn value(totem: &Totem, process: &dyn Statistics, key: &str) -> Option<Value> {
    let (group, rest) = key.strip_prefix("stats.")?.split_once('.')?;
    match group {
        "pg" => totem.pg_stats().value(rest),
        "srp" => totem.srp().value(rest),
        "knet" => knet_value(process, rest),
        "ipcs" => ipcs_value(process, rest),
        "schedmiss" => {
            let (index, name) = rest.split_once('.')?;
            process.schedmiss().get(parse_number(index)?)?.value(name)
        }
        _ => None,
    }
}

/// Returns the value of the key `stats.knet.REST`, or `None` if there is no such key.
fn knet_value(process: &dyn Statistics, rest: &str) -> Option<Value> {
    let (first, rest) = rest.split_once('.')?;
    if first == "handle" {
        return process.knet_handle()?.value(rest);
    }
    let node = NodeId(parse_number(first.strip_prefix("node")?)?);
    let (link, name) = rest.strip_prefix("link")?.split_once('.')?;
    process.knet_link(node, parse_number(link)?)?.value(name)
}

/// Returns the value of the key `stats.ipcs.REST`, or `None` if there is no such key.
fn ipcs_value(process: &dyn Statistics, rest: &str) -> Option<Value> {
    let (first, rest) = rest.split_once('.')?;
    if first == "global" {
        return process.ipcs_global().value(rest);
    }
    let service = parse_number(first.strip_prefix("service")?)?;
    let (pid, rest) = rest.split_once('.')?;
    let (id, name) = rest.split_once('.')?;
    let id = u64::from_str_radix(id.strip_prefix("0x")?, 16).ok().filter(|number| format!("{number:#x}") == id)?;
    process.ipcs_conn(IpcsConn { service, pid: parse_number(pid)?, id })?.value(name)
}

/// Parses a number as [`keys`] writes it: without sign and leading zeros.
fn parse_number<T: std::str::FromStr + ToString>(text: &str) -> Option<T> {
    text.parse().ok().filter(|number: &T| number.to_string() == text)
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_totem::Config;

    struct Fake(Schedmiss);

    const CONN: IpcsConn = IpcsConn { service: 2, pid: 77, id: 0x1f };

    impl Statistics for Fake {
        fn knet_handle(&self) -> Option<HandleStatistics> {
            Some(HandleStatistics::default())
        }
        fn knet_links(&self) -> Vec<(NodeId, u8)> {
            vec![(NodeId(2), 1)]
        }
        fn knet_link(&self, node: NodeId, link: u8) -> Option<LinkStatistics> {
            (node == NodeId(2) && link == 1).then(|| LinkStatistics { mtu: 1397, ..Default::default() })
        }
        fn ipcs_global(&self) -> IpcsGlobalStats {
            IpcsGlobalStats { active: 1, closed: 2 }
        }
        fn ipcs_conns(&self) -> Vec<IpcsConn> {
            vec![CONN]
        }
        fn ipcs_conn(&self, conn: IpcsConn) -> Option<IpcsConnStats> {
            (conn == CONN).then(|| IpcsConnStats { procname: "sbd".into(), ..Default::default() })
        }
        fn schedmiss(&self) -> &Schedmiss {
            &self.0
        }
    }

    fn totem() -> Totem {
        let mut totem = Totem::new(Config::new(NodeId(1)), 0);
        totem.srp_stats().orf_token_tx = 5;
        totem
    }

    fn fake() -> Fake {
        let mut schedmiss = Schedmiss::default();
        for timestamp in 0..12 {
            schedmiss.add(SchedmissStats { timestamp, delay: 1.5 });
        }
        Fake(schedmiss)
    }

    #[test]
    fn all_keys_have_values_and_are_sorted_by_object() {
        let (totem, process) = (totem(), fake());
        let keys = keys(&process);
        assert!(keys.is_sorted_by_key(|key| key.rsplit_once('.').unwrap().0));
        assert_eq!(keys.len(), 2 + 30 + 2 + 22 + 39 + 13 + 2 * SCHEDMISS_MAX);
        assert!(keys.iter().all(|key| value(&totem, &process, key).is_some()));
        assert!(keys.iter().any(|key| key == "stats.ipcs.service2.77.0x1f.procname"));
    }

    #[test]
    fn values_have_the_reference_s_types_and_keys() {
        let (totem, process) = (totem(), fake());
        let value = |key| value(&totem, &process, key);
        assert_eq!(value("stats.pg.msg_reserved"), Some(Value::U32(1)));
        assert_eq!(value("stats.srp.orf_token_tx"), Some(Value::U64(5)));
        assert_eq!(value("stats.knet.node2.link1.mtu"), Some(Value::U32(1397)));
        assert_eq!(value("stats.knet.node2.link1.enabled"), Some(Value::U8(0)));
        assert_eq!(value("stats.ipcs.service2.77.0x1f.queueing"), Some(Value::I32(0)));
        assert_eq!(value("stats.ipcs.global.closed"), Some(Value::U64(2)));
        assert_eq!(value("stats.schedmiss.0.timestamp"), Some(Value::U64(11)));
        assert_eq!(value("stats.schedmiss.9.delay"), Some(Value::Float(1.5)));
    }

    #[test]
    fn unknown_keys_have_no_value() {
        let bad = [
            "",
            "stats",
            "stats.",
            "stats.pg",
            "stats.pg.x",
            "stats.knet.node2.link01.mtu",
            "stats.knet.node3.link1.mtu",
            "stats.knet.node+2.link1.mtu",
            "stats.ipcs.service2.77.0x01f.sent",
            "stats.ipcs.service2.77.1f.sent",
            "stats.schedmiss.10.delay",
            "stats.schedmiss.99999999999999999999.delay",
            "stats.clear.knet",
        ];
        assert!(bad.iter().all(|key| value(&totem(), &fake(), key).is_none()));
    }
}
