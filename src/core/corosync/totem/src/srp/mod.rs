//! The single ring protocol (`exec/totemsrp.c`, 3.1.7), with one file for each state and each kind of frame.
//!
//! Frames, timers, conditions and flow control are the reference's. Some rules are stricter. Counts and sequence numbers
//! from the wire are checked where the reference asserts. Multicasts of the old and the new ring never share a queue. A
//! ring id is stored before the first frame that contains it. Each recovery starts with new counters.
//!
//! `backoff`, `contacts`, `pace` and `silence` keep a ring working on a degraded network. They only change when a frame is sent
//! or ignored.

mod backoff;
mod commit;
mod contacts;
mod gather;
mod mcast;
mod merge;
mod operational;
mod pace;
mod recovery;
mod silence;
mod token;

use crate::action::{Action, Configuration};
use crate::buffer::{Bytes, Pool};
use crate::config::{Config, millis_to_nanos};
use crate::pg::Sender;
use crate::sort_queue::{Item, SortQueue};
use crate::stats::SrpStats;
use crate::timers::{Timer, Timers};
use crate::wire::{self, BadFrame, Packet};
use backoff::Backoffs;
use contacts::Contacts;
use core_types::{Level, Nanos, NodeId, RingId};
use gather::GatherFrom;
use pace::{JoinPace, TokenPace};
use silence::Silences;
use std::collections::VecDeque;

pub use backoff::Backoff;

/// A node's state in the protocol (`enum memb_state`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// The ring is in use.
    Operational,
    /// Nodes exchange join messages until they agree on a membership.
    Gather,
    /// Nodes have agreed on a membership, and the commit token circulates.
    Commit,
    /// Members retransmit the old ring's messages on the new ring.
    Recovery,
}

/// An event for the layer above, in order with the deliveries.
#[derive(Debug)]
pub(crate) enum Event {
    /// The next multicast to deliver.
    Frame(Item),
    /// A configuration change.
    Configuration(Configuration),
    /// From now on, use the send queue for sync.
    StartSyncSending,
    /// From now on, frames belong to the sync.
    StartSyncReceiving,
    /// A log line that follows the previous deliveries.
    Log(Level, String),
    /// The token was passed on.
    TokenSent,
}

/// The old ring's progress, stored from the commit state to the next operational state (`old_ring_state`).
#[derive(Clone, Copy, Debug, Default)]
struct OldRing {
    /// Sequence number up to which this node has all messages.
    aru: u32,
    /// Sequence number of its last known message.
    high_received: u32,
}

/// Maximum distance of a ring's sequence number from the highest known one. Larger jumps would use up all numbers.
const RING_SEQ_JUMP: u64 = 1 << 40;
/// Distance of a new ring's sequence number from the highest known one. Each start of a daemon adds 1.
const RING_SEQ_STEP: u64 = 4;
/// A timer that fires this late shows that the process was not running in between.
const PAUSE_THRESHOLD: Nanos = 100 * core_types::MILLIS;
/// Minimum time between log lines about invalid frames.
const INVALID_FRAME_LOG_INTERVAL: Nanos = 1000 * core_types::MILLIS;

/// The protocol's state. Fields are named as in the Totem papers and the reference, less their `my_`.
#[derive(Debug)]
pub(crate) struct Srp {
    config: Config,
    me: NodeId,
    now: Nanos,
    pub(crate) state: State,
    pub(crate) timers: Timers,
    pub(crate) stats: SrpStats,
    pub(crate) out: VecDeque<Action>,
    pub(crate) events: VecDeque<Event>,
    /// Frames from this node to itself. Each input adds only a few, and all are read in the same round.
    local: VecDeque<Bytes>,
    pub(crate) sender: Sender,
    pub(crate) pool: Pool,
    /// Whether the host requested [`Action::TokenSent`] for the next visit of the token.
    pub(crate) notify_token: bool,

    /// All known nodes, including failed ones.
    pub(crate) procs: Vec<NodeId>,
    failed: Vec<NodeId>,
    /// Nodes whose last join message was the same as this node's.
    consensus: Vec<NodeId>,
    /// Members of the regular configuration.
    pub(crate) members: Vec<NodeId>,
    new_members: Vec<NodeId>,
    transitional: Vec<NodeId>,
    /// Nodes that sent a leave message.
    leaving: Vec<NodeId>,
    silences: Silences,
    join_pace: JoinPace,

    pub(crate) ring: RingId,
    /// The ring that `regular` belongs to.
    old_ring: RingId,
    old: Option<OldRing>,
    /// The highest known sequence number of a ring.
    ring_seq: u64,

    regular: SortQueue,
    recovery: SortQueue,
    /// The old ring's multicasts that this node still has to send during recovery.
    retrans: VecDeque<Bytes>,
    aru: u32,
    high_received: u32,
    high_delivered: u32,
    last_released: u32,

    token_target: NodeId,
    /// The last token that this node passed on, kept to send it again.
    stored_token: Option<Bytes>,
    discard_tokens: bool,
    /// Whether this node, as the representative, has sent the new ring's first regular token.
    originated: bool,
    token_held: bool,
    token_pace: TokenPace,
    /// Number of further requests to release the token before its next visit. 0 in a busy ring, which holds no token.
    releases_left: u32,
    token_seq: u32,
    last_seq: u32,
    last_aru: u32,
    seq_unchanged: u32,
    aru_count: u32,
    /// Since when the token's `aru` has been held back.
    aru_stuck_since: Nanos,
    failed_to_recv: bool,
    /// The earliest time at which this node may form a ring of one.
    alone_from: Nanos,
    this_seqno: u32,
    /// Frames sent at the last visit of the token.
    trc: u32,
    /// Backlog in frames at the last visit, and at this one.
    pbl: u32,
    cbl: u32,

    set_retrans_flg: bool,
    retrans_flg_count: u32,
    rotation_counter: u32,
    /// Rotations in a row in which the recovery has made no progress.
    idle_rotations: u32,
    install_seq: u32,

    backoffs: Backoffs,
    contacts: Contacts,
    /// The number by which other nodes notice a restart of this daemon.
    run: u32,
    /// When this node last left the operational state.
    interrupted_at: Nanos,
    /// The last time at which the process was known to run.
    pause_stamp: Nanos,
    /// The earliest time of the next log line about an invalid frame.
    next_invalid_frame_log: Nanos,
    random: u64,
}

impl Srp {
    /// Returns a node without members that sends nothing until [`Srp::start`]. Logs the parameters.
    pub(crate) fn new(config: Config, now: Nanos) -> Self {
        let me = config.nodeid;
        let seq = config.ring_seq.saturating_add(1);
        let mut srp = Srp {
            me,
            now,
            state: State::Operational,
            timers: Timers::new(),
            stats: SrpStats::default(),
            out: VecDeque::new(),
            events: VecDeque::new(),
            local: VecDeque::new(),
            sender: Sender::new(config.net_mtu(), config.queue_max()),
            pool: Pool::default(),
            notify_token: false,
            procs: Vec::new(),
            failed: Vec::new(),
            consensus: Vec::new(),
            members: Vec::new(),
            new_members: Vec::new(),
            transitional: Vec::new(),
            leaving: Vec::new(),
            silences: Silences::default(),
            join_pace: JoinPace::default(),
            // One above the stored number, so that the first join after a restart differs from earlier ones.
            ring: RingId { representative: me, seq },
            old_ring: RingId { representative: me, seq },
            old: None,
            ring_seq: seq,
            regular: SortQueue::default(),
            recovery: SortQueue::default(),
            retrans: VecDeque::new(),
            aru: 0,
            high_received: 0,
            high_delivered: 0,
            last_released: 0,
            token_target: me,
            stored_token: None,
            discard_tokens: true,
            originated: false,
            token_held: false,
            token_pace: TokenPace::new(millis_to_nanos(config.token_retransmit)),
            releases_left: 0,
            token_seq: u32::MAX,
            last_seq: 0,
            last_aru: 0,
            seq_unchanged: 0,
            aru_count: 0,
            aru_stuck_since: now,
            failed_to_recv: false,
            alone_from: 0,
            this_seqno: 0,
            trc: 0,
            pbl: 0,
            cbl: 0,
            set_retrans_flg: false,
            retrans_flg_count: 0,
            rotation_counter: 0,
            idle_rotations: 0,
            install_seq: 0,
            backoffs: Backoffs::default(),
            contacts: Contacts::default(),
            run: (config.seed ^ seq) as u32,
            interrupted_at: now,
            pause_stamp: now,
            next_invalid_frame_log: now,
            random: config.seed,
            config,
        };
        srp.log_config();
        srp
    }

    /// Starts the pause detection and the first gather.
    pub(crate) fn start(&mut self, now: Nanos) {
        self.now = now;
        self.log(Level::Debug, format!("Created or loaded sequence id {} for this ring.", self.ring));
        self.restart_pause_detection();
        self.enter_gather(GatherFrom::InterfaceChange);
    }

    /// Starts a gather, whatever the current state is.
    pub(crate) fn interface_changed(&mut self, now: Nanos) {
        self.now = now;
        self.enter_gather(GatherFrom::InterfaceChange);
    }

    /// Applies and logs new parameters. Keeps the old `nodeid`, `ring_seq`, `seed` and `mtu`.
    pub(crate) fn reconfigure(&mut self, config: &Config, now: Nanos) {
        self.now = now;
        let Config { nodeid, ring_seq, seed, mtu, .. } = self.config;
        self.config = Config { nodeid, ring_seq, seed, mtu, ..config.clone() };
        self.log_config();

        // No new timeout may apply to a time that has passed under the old ones. Other members have armed their token timeouts
        // before the change, so the token rotates again before it is held for longer.
        self.restart_pause_detection();
        self.seq_unchanged = 0;
    }

    /// Records whether this node's partition is quorate.
    pub(crate) fn set_quorate(&mut self, is_quorate: bool) {
        self.backoffs.is_quorate = is_quorate;
    }

    /// Records that the services have synced in this ring.
    pub(crate) fn finish_sync(&mut self, now: Nanos) {
        self.backoffs.record_end_of_sync(now);
    }

    /// Returns the nodes that this ring ignores for a long time.
    pub(crate) fn backoffs(&self, now: Nanos) -> impl Iterator<Item = (NodeId, Backoff)> {
        self.backoffs.long_backoffs(now)
    }

    /// Logs the timeouts and limits at level debug.
    fn log_config(&mut self) {
        let c = self.config.clone();
        let lines = [
            format!("Token Timeout ({} ms) retransmit timeout ({} ms)", c.token, c.token_retransmit),
            match c.token_warning {
                0 => "Token warnings disabled".to_owned(),
                percent => {
                    let every = u64::from(percent) * u64::from(c.token) / 100;
                    format!("Token warning every {every} ms ({percent}% of Token Timeout)")
                }
            },
            format!(
                "token hold ({} ms) retransmits before loss ({} retrans)",
                c.hold, c.token_retransmits_before_loss_const
            ),
            format!(
                "join ({} ms) send_join ({} ms) consensus ({} ms) merge ({} ms)",
                c.join, c.send_join, c.consensus, c.merge
            ),
            format!("downcheck ({} ms) fail to recv const ({} msgs)", c.downcheck, c.fail_recv_const),
            format!(
                "seqno unchanged const ({} rotations) Maximum network MTU {}",
                c.seqno_unchanged_const,
                c.net_mtu()
            ),
            format!(
                "window size per rotation ({} messages) maximum messages per rotation ({} messages)",
                c.window_size, c.max_messages
            ),
            format!("missed count const ({} messages)", c.miss_count_const),
            format!("heartbeat_failures_allowed ({})", c.heartbeat_failures_allowed),
            format!("max_network_delay ({} ms)", c.max_network_delay),
            match c.heartbeat_timeout() {
                Some(timeout) => format!("total heartbeat_timeout ({timeout} ms)"),
                None => "HeartBeat is Disabled. To enable set heartbeat_failures_allowed > 0".to_owned(),
            },
        ];
        for line in lines {
            self.log(Level::Debug, line);
        }
    }

    /// Handles one frame from this node to itself. Returns false if there is none.
    pub(crate) fn handle_local_frame(&mut self, now: Nanos) -> bool {
        let Some(frame) = self.local.pop_front() else { return false };
        self.handle_frame(now, &frame);
        self.pool.recycle(frame);
        true
    }

    /// Parses and handles a frame. Drops an invalid one, with at most one warning a second.
    pub(crate) fn handle_frame(&mut self, now: Nanos, bytes: &[u8]) {
        self.now = now;
        match wire::parse(bytes) {
            Ok(wire::Frame { swapped, packet }) => self.handle_packet(packet, bytes, swapped),
            Err(bad) => {
                if let BadFrame::Type(_) = bad {
                    self.stats.rx_msg_dropped += 1;
                }
                if self.now >= self.next_invalid_frame_log {
                    self.next_invalid_frame_log = self.now + INVALID_FRAME_LOG_INTERVAL;
                    self.log(Level::Warning, format!("Received {bad}...  ignoring."));
                }
            }
        }
    }

    /// Counts a parsed frame and passes it to the handler for its type. `bytes` is the whole frame.
    fn handle_packet(&mut self, packet: Packet, bytes: &[u8], swapped: bool) {
        let stats = &mut self.stats;
        match packet {
            Packet::Token(token) => {
                stats.orf_token_rx += 1;
                self.receive_token(token);
            }
            Packet::Mcast(mcast) => {
                stats.mcast_rx += 1;
                self.receive_mcast(&mcast, bytes, swapped);
            }
            Packet::MergeDetect { from, ring } => {
                stats.memb_merge_detect_rx += 1;
                self.receive_merge_detect(from, ring);
            }
            Packet::Join(join) => {
                stats.memb_join_rx += 1;
                self.receive_join(&join);
            }
            Packet::Commit(token) => {
                stats.memb_commit_token_rx += 1;
                self.receive_commit(token);
            }
            Packet::Beacon(beacon) => self.receive_beacon(&beacon),
            Packet::HoldCancel { ring } => {
                stats.token_hold_cancel_rx += 1;
                self.receive_hold_cancel(ring);
            }
        }
    }

    /// Handles all timers that have expired by `now`, the earliest first.
    pub(crate) fn handle_timeout(&mut self, now: Nanos) {
        self.now = now;
        let late = now.saturating_sub(self.timers.next().unwrap_or(now));
        if late > PAUSE_THRESHOLD {
            // The join messages of that time have not been read. The consensus timer still runs, as upstream's does: fencing by
            // watchdog relies on an isolated node giving up its quorum in time.
            self.silences.skip_pause(late, now);
        }
        while let Some(timer) = self.timers.pop_expired(now) {
            self.handle_timer(timer);
        }
    }

    /// Carries out the action of an expired timer. Ignores token timers in states in which they do not apply.
    fn handle_timer(&mut self, timer: Timer) {
        match timer {
            // the ring has broken, and the join messages that wait may be from a gather that has ended
            Timer::Pause if self.has_missed_ring() => {
                self.detect_pause();
            }
            Timer::Pause => self.restart_pause_detection(),
            Timer::TokenLoss => self.handle_token_loss(),
            Timer::Heartbeat => {
                self.log(Level::Debug, "HeartBeat Timer expired Invoking token loss mechanism".to_owned());
                self.handle_token_loss();
            }
            Timer::TokenWarning => {
                let late = self.stats.millis_since_token(self.now);
                self.log(Level::Notice, format!("Token has not been received in {late} ms "));
                self.arm_token_warning();
            }
            Timer::TokenRetransmit if self.state != State::Gather => self.repeat_token(),
            Timer::TokenHold if matches!(self.state, State::Operational | State::Recovery) => self.send_stored_token(),
            Timer::TokenRetransmit | Timer::TokenHold => {}
            Timer::MergeDetect => self.send_merge_detect(),
            Timer::Beacon => self.send_beacon(),
            Timer::Join => self.repeat_join(),
            Timer::SendJoin => self.send_delayed_join(),
            Timer::Silence => self.fail_silent_nodes(),
            Timer::Consensus => self.handle_consensus_timeout(),
        }
    }

    /// Starts a gather as if the token were lost, with the same log lines and counters.
    pub(crate) fn force_gather(&mut self, now: Nanos) {
        self.now = now;
        self.handle_token_loss();
    }

    /// Logs and counts the loss of the token, and starts a gather. An operational node also requests a check of its
    /// interface. A node in recovery restores the old ring's state first.
    fn handle_token_loss(&mut self) {
        let consensus = self.config.consensus;
        match self.state {
            State::Operational => {
                self.log(Level::Debug, "The token was lost in the OPERATIONAL state.".to_owned());
                let token = self.config.token;
                self.log(
                    Level::Notice,
                    format!(
                        "A processor failed, forming new configuration: token timed out ({token}ms), \
                         waiting {consensus}ms for consensus."
                    ),
                );
                self.out.push_back(Action::CheckInterface);
                self.enter_gather(GatherFrom::LostInOperational);
                self.stats.operational_token_lost += 1;
            }
            State::Gather => {
                self.log(Level::Debug, format!("The consensus timeout expired ({consensus}ms)."));
                self.handle_consensus_timeout();
                self.enter_gather(GatherFrom::ConsensusExpired);
                self.stats.gather_token_lost += 1;
            }
            State::Commit => {
                self.log(Level::Debug, "The token was lost in the COMMIT state.".to_owned());
                self.enter_gather(GatherFrom::LostInCommit);
                self.stats.commit_token_lost += 1;
            }
            State::Recovery => {
                self.log(Level::Debug, "The token was lost in the RECOVERY state.".to_owned());
                self.abandon_recovery();
                self.enter_gather(GatherFrom::LostInRecovery);
            }
        }
    }

    /// Records that the process is running now, and arms the timer that does so again after a fifth of the token
    /// timeout.
    fn restart_pause_detection(&mut self) {
        self.pause_stamp = self.now;
        self.timers.arm(Timer::Pause, self.now + millis_to_nanos(self.config.token) / 5);
    }

    /// Returns whether this process was certainly paused for the whole token timeout. Its last sign of life can be a fifth older.
    fn has_missed_ring(&self) -> bool {
        self.now.saturating_sub(self.pause_stamp) >= millis_to_nanos(self.config.token) * 6 / 5
    }

    /// Returns whether this process was paused for more than half of the token timeout. If so, requests that all unread
    /// frames are discarded, since their join messages are outdated.
    fn detect_pause(&mut self) -> bool {
        let pause = self.now.saturating_sub(self.pause_stamp);
        if pause <= millis_to_nanos(self.config.token) / 2 {
            return false;
        }
        let ms = pause / core_types::MILLIS;
        self.log(Level::Notice, format!("Process pause detected for {ms} ms, flushing membership messages."));
        // a token that this node held or finds now is one that the others have given up
        if self.state == State::Operational && self.has_missed_ring() {
            self.arm(Timer::TokenLoss, 0);
        }
        self.restart_pause_detection();
        self.out.push_back(Action::DiscardReceived);
        true
    }

    /// Arms a timer to expire in `after` milliseconds. Moves it if it is armed already.
    fn arm(&mut self, timer: Timer, after: u32) {
        self.timers.arm(timer, self.now + millis_to_nanos(after));
    }

    /// Restarts the token timeout, and the timer for the warning about a late token.
    fn arm_token_loss(&mut self) {
        self.arm(Timer::TokenLoss, self.config.token);
        self.arm_token_warning();
    }

    /// Arms the warning for `token_warning` percent of the token timeout, or disarms it if that is 0.
    fn arm_token_warning(&mut self) {
        match self.config.token_warning {
            0 => self.timers.disarm(Timer::TokenWarning),
            percent => {
                self.timers
                    .arm(Timer::TokenWarning, self.now + u64::from(percent) * millis_to_nanos(self.config.token) / 100);
            }
        }
    }

    /// Stops the token timeout, and the timer for the warning about a late token.
    fn disarm_token_loss(&mut self) {
        self.timers.disarm(Timer::TokenLoss);
        self.timers.disarm(Timer::TokenWarning);
    }

    /// Returns whether this node is the representative of the current or the forming ring.
    fn is_representative(&self) -> bool {
        self.ring.representative == self.me
    }

    /// Passes a token on and keeps it for retransmits.
    fn pass_token(&mut self, frame: Bytes) {
        self.store_token(frame);
        self.send_stored_token();
    }

    /// Stores the token that [`Srp::send_stored_token`] sends, in place of the previous one.
    fn store_token(&mut self, frame: Bytes) {
        if let Some(old) = self.stored_token.replace(frame) {
            self.pool.recycle(old);
        }
    }

    /// Sends the stored token, if any, to the next member. In a ring of one, queues it for this node itself.
    fn send_stored_token(&mut self) {
        let Some(frame) = self.stored_token.clone() else { return };
        if self.state != State::Commit {
            self.stats.orf_token_tx += 1;
        }
        if self.token_target == self.me {
            self.local.push_back(frame);
        } else {
            self.out.push_back(Action::SendToken { to: self.token_target, frame });
        }
    }

    /// Requests that a frame is sent to all other configured nodes. This node receives no copy.
    fn send_to_all(&mut self, frame: Bytes) {
        self.out.push_back(Action::Multicast { frame });
    }

    /// Queues a log line, which comes before deliveries that are still waiting.
    fn log(&mut self, level: Level, line: String) {
        self.out.push_back(Action::Log { level, line });
    }
}
