//! The service's state, and the dispatch of requests and messages to their handlers.

use crate::cfg::crypto::{KeyRotation, PHASE_ACTIVATE, PHASE_CLEANUP, Step, TIMEOUT};
use crate::cfg::exec::{self, CryptoMessage, KillMessage};
use crate::cfg::reload::Reloads;
use crate::cfg::shutdown::{Shutdown, TIMER_SHUTDOWN};
use crate::cfg::{LOG, multicast, status};
use crate::service::{Configuration, FlowControl, Host, Request, Service, log, read_request};
use core_corosync_messages::cfg::{self as wire, KillRequest, request, response};
use core_types::mar::{MarName, RequestHeader};
use core_types::{ConnId, CsError, NodeId, ServiceId};
use std::mem::size_of;
use zerocopy::{FromBytes, IntoBytes};

/// Exit status of a killed node's daemon (`COROSYNC_FATAL_ERROR_EXIT`). Its parent process sees 255.
const EXIT_KILLED: i32 = -1;

/// The timer for sending messages again for which totem had no room.
const TIMER_RETRY: u32 = 1;
/// The timer for the end of waiting for other members' crypto keys.
const TIMER_KEYS: u32 = 2;
/// Delay before a message is sent again, in nanoseconds.
const RETRY_DELAY: u64 = 10 * core_types::MILLIS;

/// The cfg service.
#[derive(Debug, Default)]
pub struct Cfg {
    shutdown: Shutdown,
    reloads: Reloads,
    key_rotation: KeyRotation,
    /// Messages without room in totem.
    unsent: PendingMulticasts,
}

/// The multicasts to send, at most one of each type.
#[derive(Debug, Default)]
struct PendingMulticasts {
    shutdown: bool,
    crypto: Option<u32>,
}

impl Cfg {
    /// Returns a service without clients.
    pub fn new() -> Self {
        Self::default()
    }

    /// Multicasts the pending shutdown and crypto messages. Arms the retry timer if totem has no room for one.
    fn send_pending_multicasts(&mut self, host: &mut dyn Host) {
        if self.unsent.shutdown {
            self.unsent.shutdown = multicast(host, exec::SHUTDOWN, &[]).is_err();
        }
        if let Some(phase) = self.unsent.crypto {
            let message = CryptoMessage::new(phase);
            if multicast(host, exec::CRYPTO_RECONFIG, message.as_bytes()).is_ok() {
                self.unsent.crypto = None;
            }
        }
        if self.unsent.shutdown || self.unsent.crypto.is_some() {
            host.arm(TIMER_RETRY, RETRY_DELAY);
        }
    }

    /// Carries out the due steps of a change to new crypto keys.
    fn rotate_keys(&mut self, host: &mut dyn Host, mut has_timed_out: bool) {
        while let Some(step) = self.key_rotation.advance(std::mem::take(&mut has_timed_out)) {
            match step {
                Step::Use => {
                    log!(host, LOG, Debug, "Crypto reconfiguration phase {PHASE_ACTIVATE}");
                    host.request(Request::CryptoReconfig);
                    host.arm(TIMER_KEYS, TIMEOUT);
                    self.multicast_crypto_phase(host, PHASE_CLEANUP);
                }
                Step::Drop => {
                    log!(host, LOG, Debug, "Crypto reconfiguration phase {PHASE_CLEANUP}");
                    host.request(Request::CryptoCleanup);
                    host.disarm(TIMER_KEYS);
                }
            }
        }
    }

    /// Multicasts this node's phase of the key rotation, with retries. Replaces a phase that is still unsent.
    fn multicast_crypto_phase(&mut self, host: &mut dyn Host, phase: u32) {
        self.unsent.crypto = Some(phase);
        self.send_pending_multicasts(host);
    }

    /// Multicasts that this node shuts down. It does so when it receives the message itself.
    fn send_shutdown(&mut self, host: &mut dyn Host) {
        self.unsent.shutdown = true;
        self.send_pending_multicasts(host);
    }

    /// Carries out a client's request. On an error, no reply was sent and the caller must send it.
    fn handle_request(&mut self, host: &mut dyn Host, conn: ConnId, id: i32, message: &[u8]) -> Result<(), CsError> {
        match id {
            request::RING_STATUS => status::send_ring_status(host, conn),
            request::RING_REENABLE => return Err(CsError::NotSupported),
            request::KILL_NODE => {
                multicast_kill(host, read_request(message)?)?;
                host.respond_result(conn, response::KILL_NODE, Ok(()));
            }
            request::TRY_SHUTDOWN => {
                let flags = read_number_argument(message)?;
                if self.shutdown.try_shutdown(host, conn, flags) {
                    self.send_shutdown(host);
                }
            }
            request::REPLY_TO_SHUTDOWN => {
                let yes = read_number_argument(message)? != 0;
                let decided = self.shutdown.count_reply(host, conn, yes)?;
                if decided {
                    self.send_shutdown(host);
                }
                host.respond_result(conn, response::REPLY_TO_SHUTDOWN, Ok(()));
            }
            request::NODE_ADDRESSES => status::send_node_addresses(host, conn, NodeId(read_number_argument(message)?)),
            request::LOCAL_GET => {
                let answer = wire::NumberReply::new(response::LOCAL_GET, CsError::code(Ok(())), host.nodeid().0);
                host.respond(conn, &[answer.as_bytes()]);
            }
            request::RELOAD => self.reloads.request(host, conn)?,
            request::REOPEN_LOGS => {
                log!(host, LOG, Debug, "Reopening logging files");
                let reopened = host.reopen_logs();
                host.respond_result(conn, response::REOPEN_LOGS, reopened);
            }
            request::NODE_STATUS => status::send_node_status(host, conn, &read_request(message)?),
            request::TRACK_START => {
                self.shutdown.add_tracker(host, conn);
                host.respond_result(conn, response::TRACK_START, Ok(()));
            }
            request::TRACK_STOP => {
                self.stop_tracking(host, conn);
                host.respond_result(conn, response::TRACK_STOP, Ok(()));
            }
            _ => return Err(CsError::InvalidParam),
        }
        Ok(())
    }

    /// Removes a client from the trackers and cancels its shutdown request. Shuts the node down if another client's
    /// request only waited for this tracker.
    fn stop_tracking(&mut self, host: &mut dyn Host, conn: ConnId) {
        if self.shutdown.remove_tracker(host, conn) {
            self.send_shutdown(host);
        }
    }
}

impl Service for Cfg {
    fn id(&self) -> ServiceId {
        ServiceId::Cfg
    }

    fn description(&self) -> &'static str {
        "corosync configuration service"
    }

    fn requests(&self) -> &'static [FlowControl] {
        use FlowControl::{NotRequired, Required};
        &[
            Required,
            Required,
            Required,
            Required,
            Required,
            NotRequired,
            NotRequired,
            Required,
            NotRequired,
            NotRequired,
            Required,
            Required,
        ]
    }

    fn messages(&self) -> u16 {
        exec::COUNT
    }

    fn request(&mut self, host: &mut dyn Host, conn: ConnId, id: u32, message: &[u8]) {
        let id = id as i32;
        if let Err(error) = self.handle_request(host, conn, id, message) {
            host.respond_result(conn, response_id_for(id), Err(error));
        }
    }

    fn disconnected(&mut self, host: &mut dyn Host, conn: ConnId) {
        self.reloads.remove_client(conn);
        self.stop_tracking(host, conn);
        self.shutdown.remove_client(conn);
    }

    fn deliver(&mut self, host: &mut dyn Host, id: u16, message: &[u8], from: NodeId, swapped: bool) {
        let body = message.get(size_of::<RequestHeader>()..).unwrap_or_default();
        match id {
            exec::KILL_NODE => {
                if let Ok((kill, _)) = KillMessage::read_from_prefix(body) {
                    handle_kill(host, if swapped { kill.swapped() } else { kill }, from);
                }
            }
            exec::SHUTDOWN => {
                log!(host, LOG, Notice, "Node {from} was shut down by sysadmin");
                if from == host.nodeid() {
                    host.request(Request::Shutdown);
                }
            }
            exec::RELOAD => {
                self.key_rotation.start_reload();
                self.reloads.deliver(host, body, from);
            }
            exec::CRYPTO_RECONFIG => {
                if let Ok((crypto, _)) = CryptoMessage::read_from_prefix(body) {
                    self.key_rotation
                        .record_phase(from, if swapped { crypto.phase.swap_bytes() } else { crypto.phase });
                    self.rotate_keys(host, false);
                }
            }
            _ => {}
        }
    }

    fn timer(&mut self, host: &mut dyn Host, key: u32) {
        if key == TIMER_SHUTDOWN && self.shutdown.handle_timeout(host) {
            self.send_shutdown(host);
        } else if key == TIMER_RETRY {
            self.send_pending_multicasts(host);
        } else if key == TIMER_KEYS {
            self.rotate_keys(host, true);
        }
    }

    fn reloaded(&mut self, host: &mut dyn Host, result: Result<(), CsError>) {
        self.reloads.finish(host, result);
    }

    fn crypto_loaded(&mut self, host: &mut dyn Host) {
        self.key_rotation.record_loaded(host.members());
        host.arm(TIMER_KEYS, TIMEOUT);
        self.multicast_crypto_phase(host, PHASE_ACTIVATE);
    }

    fn handle_configuration(&mut self, host: &mut dyn Host, configuration: &Configuration<'_>) {
        if !configuration.transitional {
            self.key_rotation.retain_members(configuration.members);
            self.rotate_keys(host, false);
        }
    }
}

/// Returns the id of the reply to a request. Requests that are not listed keep their id.
fn response_id_for(id: i32) -> i32 {
    match id {
        request::KILL_NODE => response::KILL_NODE,
        request::TRY_SHUTDOWN => response::TRY_SHUTDOWN,
        request::REPLY_TO_SHUTDOWN => response::REPLY_TO_SHUTDOWN,
        request::NODE_ADDRESSES => response::NODE_ADDRESSES,
        request::LOCAL_GET => response::LOCAL_GET,
        request::RELOAD => response::RELOAD,
        request::REOPEN_LOGS => response::REOPEN_LOGS,
        request::NODE_STATUS => response::NODE_STATUS,
        request::TRACK_START => response::TRACK_START,
        request::TRACK_STOP => response::TRACK_STOP,
        same => same,
    }
}

/// Returns the number after a request's header, or `CS_ERR_INVALID_PARAM` if the request is too short.
fn read_number_argument(message: &[u8]) -> Result<u32, CsError> {
    read_request(message.get(size_of::<RequestHeader>()..wire::NUMBER_REQUEST_MIN).unwrap_or_default())
}

/// Multicasts a request to kill a node. Returns `CS_ERR_NOT_EXIST` if the node is not a member.
fn multicast_kill(host: &mut dyn Host, request: KillRequest) -> Result<(), CsError> {
    let key = format!("runtime.members.{}.status", request.nodeid);
    if host.map().get(&key).is_none() {
        return Err(CsError::NotExist);
    }
    match host.map().text(&key) {
        Some("joined") => {}
        Some(_) => return Err(CsError::NotExist),
        None => return Err(CsError::Library),
    }
    let length = usize::from(request.reason.length);
    let reason = request.reason.value.get(..length).and_then(MarName::new).ok_or(CsError::InvalidParam)?;
    let message = KillMessage::new(request.nodeid, reason);
    multicast(host, exec::KILL_NODE, message.as_bytes())
}

/// Makes the daemon exit if a delivered kill message names this node. Otherwise only logs the message.
fn handle_kill(host: &mut dyn Host, message: KillMessage, from: NodeId) {
    let local = host.nodeid();
    log!(host, LOG, Debug, "request to kill node {} (us={local})", message.nodeid);
    if message.nodeid == local.0 {
        let reason = wire::field_text(message.reason.get().unwrap_or_default());
        log!(host, LOG, Notice, "Killed by node {from} : {}", String::from_utf8_lossy(reason));
        host.request(Request::Exit(EXIT_KILLED));
    }
}
