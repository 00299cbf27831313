//! The names of fields, message types and files that Heartbeat and its clients share.

/// Names of fields.
#[allow(missing_docs, reason = "the names describe them")]
pub mod field {
    pub const TYPE: &str = "t";
    pub const SUBTYPE: &str = "subt";
    pub const SOURCE: &str = "src";
    pub const SOURCE_UUID: &str = "srcuuid";
    pub const DESTINATION: &str = "dest";
    pub const DESTINATION_UUID: &str = "destuuid";
    pub const SEQUENCE: &str = "seq";
    pub const GENERATION: &str = "hg";
    pub const TIME: &str = "ts";
    pub const LOAD: &str = "ld";
    pub const TTL: &str = "ttl";
    pub const AUTH: &str = "auth";
    pub const STATUS: &str = "st";
    pub const SENDERS_DEADTIME: &str = "dt";
    pub const PROTOCOL: &str = "protocol";
    pub const INFO: &str = "info";
    pub const FIRST_SEQUENCE: &str = "firstseq";
    pub const LAST_SEQUENCE: &str = "lastseq";
    pub const ACKNOWLEDGED: &str = "ackseq";
    pub const NODE: &str = "node";
    pub const NODE_TYPE: &str = "nodetype";
    pub const NODE_COUNT: &str = "numnodes";
    pub const NODE_LIST: &str = "nodelist";
    pub const NODE_IDS: &str = "nodeids";
    pub const DELETED_NODES: &str = "delnodelist";
    pub const WEIGHT: &str = "weight";
    pub const SITE: &str = "site";
    pub const INTERFACE: &str = "ifname";
    pub const HOLDING: &str = "rsc_hold";
    pub const FROM_CLIENT: &str = "from_id";
    pub const TO_CLIENT: &str = "to_id";
    pub const CLIENT_GENERATION: &str = "client_gen";
    pub const CLIENT_NAME: &str = "cn";
    pub const CLIENT_STATUS: &str = "cs";
    pub const ORDER: &str = "oseq";
    pub const REQUEST: &str = "reqtype";
    pub const RESULT: &str = "result";
    pub const PID: &str = "pid";
    pub const UID: &str = "uid";
    pub const GID: &str = "gid";
    pub const FILTER: &str = "fmask";
    pub const SIGNAL: &str = "signal";
    pub const QUEUE_LENGTH: &str = "sendqlen";
    pub const PARAMETER_NAME: &str = "pname";
    pub const PARAMETER_VALUE: &str = "pvalue";
    pub const QUERY_NAME: &str = "queryname";
    pub const QUERY_UUID: &str = "queryuuid";
    pub const DEADTIME: &str = "deadtime";
    pub const KEEPALIVE: &str = "keepalive";
    pub const LOG_FACILITY: &str = "logfacility";
    pub const VERSION: &str = "hbversion";
    pub const PACEMAKER: &str = "pacemaker";
}

/// Types of messages. Those that begin with `UNSEQUENCED` have no number and are not retransmitted.
#[allow(missing_docs, reason = "the names describe them")]
pub mod kind {
    pub const UNSEQUENCED: &str = "NS_";
    pub const STATUS: &str = "status";
    pub const PING_STATUS: &str = "NS_st";
    pub const LINK_STATUS: &str = "ifstat";
    pub const ACK: &str = "NS_ackmsg";
    pub const RETRANSMIT: &str = "NS_rexmit";
    pub const GONE: &str = "NS_nak_rexmit";
    pub const NODES_QUERY: &str = "reqnodes";
    pub const NODES_REPLY: &str = "repnodes";
    pub const ADD_NODE: &str = "addnode";
    pub const DELETE_NODE: &str = "delnode";
    pub const SET_WEIGHT: &str = "setweight";
    pub const SET_SITE: &str = "setsite";
    pub const REQUEST: &str = "hbapi-req";
    pub const REPLY: &str = "hbapi-resp";
    pub const CLIENT_CHANGE: &str = "hbapi-clstat";
    pub const CLIENT_QUERY: &str = "query-cstatus";
    pub const CLIENT_REPLY: &str = "respond-cstatus";
    pub const STONITH: &str = "stonith";
    pub const SHUTDOWN_DONE: &str = "shutdone";
}

/// Locations of Debian's files.
#[allow(missing_docs, reason = "the names describe them")]
pub mod paths {
    pub const SOCKET: &str = "/run/heartbeat/register";
    pub const CONFIGURATION: &str = "/etc/ha.d";
    pub const STATE: &str = "/var/lib/heartbeat";
    pub const SCRIPTS: &str = "/usr/share/heartbeat";
}
