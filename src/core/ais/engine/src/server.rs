//! One node: routes each call to the replica or to a local service, and their effects back to the sessions.

use crate::absences::{Absences, Fencing, Settings};
use crate::barrier::Barrier;
use crate::lease::{Due, Lease};
use crate::permit::{Permit, is_lasting_change};
use crate::replica::{Identity, News, Quorum, Replica};
use crate::services::{Caller, Host, Local, Membership, Operation, Output, Processes, Stamp, Supervisor, Wait};
use crate::sessions::{Action, Remedy, Sessions};
use crate::wire::{Packet, Pulse};
use core_ais_messages::limits::AMF_REQUEST_MAX;
use core_ais_messages::{Call, Error, Mode, Reply, Request, SessionId, TIME_END, Time, Welcome, amf, frame, lck};
use std::collections::BTreeSet;

/// The state machine of `aisd`.
///
/// After any inputs, and at the [`deadline`](Server::deadline), call [`tick`](Server::tick). Then carry out
/// [`take_actions`](Server::take_actions), and send each [`take_packet`](Server::take_packet) to the group, in order.
pub struct Server {
    replica: Replica,
    absences: Absences,
    barrier: Barrier,
    lease: Lease,
    local: Local,
    membership: Membership,
    supervisor: Supervisor,
    sessions: Sessions,
    /// The sessions that have sent operations, and whose end the group must learn.
    known_to_group: BTreeSet<SessionId>,
}

impl Server {
    /// Returns a server that has not joined the group yet.
    pub fn new(identity: Identity, processes: Processes) -> Server {
        Server {
            replica: Replica::new(identity),
            absences: Absences::default(),
            barrier: Barrier::default(),
            lease: Lease::default(),
            local: Local::new(identity.node),
            membership: Membership::default(),
            supervisor: Supervisor::new(processes),
            sessions: Sessions::default(),
            known_to_group: BTreeSet::new(),
        }
    }

    /// Returns whether this node has the same state as the group's other members, and applies operations.
    pub fn is_synchronized(&self) -> bool {
        self.replica.is_synchronized()
    }

    /// Returns the replicated state as it would be transferred.
    pub fn snapshot(&self) -> Vec<u8> {
        frame::encode(self.replica.state())
    }

    /// Handles a change of the group's members.
    pub fn handle_group(&mut self, members: BTreeSet<u32>, now: Stamp) {
        self.absences.handle_group(&members, now);
        self.replica.handle_group(members);
    }

    /// Handles the exit of a daemon, after the change of the group that it has caused. Any other daemon that leaves is lost.
    pub fn handle_exit(&mut self, node: u32) {
        self.absences.set_gone(node);
    }

    /// Handles Corosync's settings, at the start and whenever they may have changed.
    pub fn handle_settings(&mut self, settings: Settings) {
        self.absences.set_settings(settings);
        self.replica.set_half_of_pair(self.absences.is_half_of_pair());
    }

    /// Returns whether this node is half of a pair, and knows that the peer's programs are no longer at work. A daemon that is
    /// restarted in the same ring may be told so with [`Server::handle_exit`].
    pub fn has_outlived_peer(&self) -> bool {
        self.is_synchronized() && self.absences.is_half_of_pair() && self.absences.permit() == Permit::Locking
    }

    /// Returns the nodes for which [`Server::handle_fencing`] must be called again and again.
    pub fn awaited_nodes(&self) -> Vec<u32> {
        self.absences.awaited()
    }

    /// Handles what Pacemaker knows about a node.
    pub fn handle_fencing(&mut self, node: u32, fencing: Fencing) {
        self.absences.handle_fencing(node, fencing, &mut self.local);
    }

    /// Handles a new ring, at its place among the group's messages.
    pub fn handle_ring(&mut self, ring: u64, hosts: Vec<Host>) {
        self.replica.handle_ring(ring, hosts.len());
        self.absences.handle_ring(hosts.iter().map(|host| host.id).collect());
        self.replica.set_half_of_pair(self.absences.is_half_of_pair());
        self.membership.handle_ring(ring, hosts, &mut self.local);
    }

    /// Handles news about quorum. They may come before or after their ring.
    pub fn handle_quorum(&mut self, quorum: Quorum) {
        self.replica.handle_quorum(quorum);
    }

    /// Handles a message of the group.
    pub fn handle_packet(&mut self, from: u32, bytes: &[u8], now: Stamp) {
        let (news, outputs) = self.local.capture(|local| self.replica.handle_packet(from, bytes, now, local));
        match news {
            Some(News::Installation(installation)) => {
                let holders = self.replica.state().lock_holders().map(|(node, _)| node).collect();
                self.absences.handle_installation(&installation, holders, now);
                self.barrier.handle_installation(&installation);
                self.local.removals.set_needed(self.absences.has_lost_nodes());
            }
            Some(News::Pulse(pulse)) => self.handle_pulse(from, pulse),
            None => {}
        }

        for output in outputs {
            self.pass_barrier(output, now);
        }
        for (node, time) in self.replica.take_boot_times() {
            self.membership.set_boot_time(node, time);
        }
    }

    fn handle_pulse(&mut self, from: u32, pulse: Pulse) {
        let is_own = from == self.local.node();
        if is_own && self.replica.is_ring_quorate() {
            self.lease.renew(pulse.sent);
        }
        if pulse.round.is_some() && pulse.round == self.replica.completed_round() {
            self.barrier.handle_pulse(from, is_own.then_some(pulse.number));
        }
    }

    /// Passes on the effect of an operation, or holds it back.
    fn pass_barrier(&mut self, output: Output, now: Stamp) {
        // a daemon that is alone needs no pulse for a change, but an answer that waits at all may outlast the round
        let can_answer_at_once = !self.replica.has_peers() && self.barrier.is_empty();

        match output {
            Output::Answer(_, Ok(Reply::Lock(lck::Status::Granted))) => {
                self.lease.start(now);
                // Without the permit, a lock only passes between programs of this node, and the peer still sees it as held.
                self.barrier.hold(output, self.absences.permit());
            }
            Output::Answer(caller, Ok(_)) if !can_answer_at_once && self.sessions.is_lasting_change(caller) => {
                self.barrier.hold(output, Permit::Changing);
            }
            _ => {
                if let Some(output) = self.barrier.pass(output) {
                    self.local.push(output);
                }
            }
        }
    }

    /// Opens a session for a program that may use the services.
    pub fn open_session(&mut self) -> Welcome {
        self.sessions.open()
    }

    /// Ends a session, and closes its handles.
    pub fn close_session(&mut self, session: SessionId) {
        self.sessions.close(session);
        self.release(session);
    }

    /// Closes a session's handles. Returns whether that takes an operation.
    fn release(&mut self, session: SessionId) -> bool {
        self.membership.close_session(session);
        self.supervisor.close_session(session, &mut self.local);
        let is_known = self.known_to_group.remove(&session);
        if is_known {
            self.replica.submit(&Operation::Close(session));
        }
        is_known
    }

    /// Handles a call.
    pub fn handle_call(&mut self, session: SessionId, Call { id, mode, request }: Call, now: Stamp) {
        let caller = Caller { node: self.local.node(), session, call: id };
        if matches!(request, Request::NextEvent) {
            // a dispatch that succeeds tells the program that it still has its locks
            self.tick(now);
            let outcome = self.sessions.next_event(session);
            self.sessions.answer(caller, outcome);
        } else if let Err(error) = self.admit(caller, mode, &request) {
            self.sessions.answer(caller, Err(error));
        } else if let Some(outcome) = self.route(caller, mode, request, now).transpose() {
            // after the call's events, so that a dispatch right after the answer finds them
            self.local.push(Output::Answer(caller, outcome));
        }
        self.tick(now);
    }

    fn admit(&mut self, caller: Caller, mode: Mode, request: &Request) -> Result<(), Error> {
        use amf::Operation::{Command, Define};
        let adds_to_backlog = match request {
            Request::Amf(request) if borsh::object_length(request).is_ok_and(|length| length > AMF_REQUEST_MAX) => {
                return Err(Error::TooBig);
            }
            Request::Amf(request) => {
                matches!(request, amf::Request::Cluster(_) | amf::Request::Component(_, Define(_) | Command(_)))
            }
            Request::Clm(_) | Request::Finalize => false,
            _ => true,
        };
        if adds_to_backlog && self.replica.is_full() {
            return Err(Error::TryAgain);
        }
        let ends_calls =
            matches!(request, Request::Finalize | Request::Lck(lck::Request::Unlock { .. } | lck::Request::Close(_)));
        self.sessions.begin(caller, mode, ends_calls)
    }

    /// Passes a request to the part that carries it out. Returns `None` if the outcome comes later.
    fn route(&mut self, caller: Caller, mode: Mode, request: Request, now: Stamp) -> Result<Option<Reply>, Error> {
        let Caller { session, call, .. } = caller;
        let local = &mut self.local;
        match request {
            Request::Clm(request) => return self.membership.handle_request(session, &request, local).map(Some),
            Request::Amf(amf::Request::Response { invocation, is_ok }) => {
                self.supervisor.handle_response(session, invocation, is_ok, now, local)?;
            }
            Request::Amf(amf::Request::QuiescingComplete { invocation, is_ok }) => {
                self.supervisor.handle_quiesced(session, invocation, is_ok, local)?;
            }
            // a command goes through the group, so that its callback reflects what pacemaker has done on other nodes
            Request::Amf(amf::Request::Component(name, request)) if !matches!(request, amf::Operation::Command(_)) => {
                return self.supervisor.handle_request(caller, &name, request, now, local);
            }
            Request::Finalize => {
                self.supervisor.stop_healthchecks(session);
                if self.release(session) {
                    self.replica.submit(&Operation::Confirm(session, call));
                    return Ok(None);
                }
            }
            request => {
                self.submit(caller, mode, request, now);
                return Ok(None);
            }
        }
        Ok(Some(Reply::Done))
    }

    fn submit(&mut self, caller: Caller, mode: Mode, request: Request, now: Stamp) {
        let wait = Wait::of(&request);
        let is_command = request.can_block() && wait.is_none();
        if is_lasting_change(&request) {
            self.sessions.mark_lasting_change(caller);
        }
        let ticket = self.replica.submit(&Operation::Call(caller.session, caller.call, request));
        self.known_to_group.insert(caller.session);
        if let Mode::WaitFor(timeout) = mode {
            // programs open with timeout 0, and expect that to wait for the cluster
            let remedy =
                if is_command { Remedy::Abandon } else { Remedy::Cancel((timeout > 0).then_some(ticket), wait) };
            self.sessions.set_timeout(caller, now.after(timeout), remedy);
        }
    }

    fn time_out(&mut self, caller: Caller, remedy: Remedy) {
        match remedy {
            Remedy::Cancel(ticket, wait) if !ticket.is_some_and(|ticket| self.replica.withdraw(ticket)) => {
                if let Some(wait) = wait {
                    self.replica.submit(&Operation::TimeOut(caller.session, caller.call, wait));
                }
            }
            Remedy::Cancel(..) | Remedy::Abandon => self.sessions.finish(caller, Err(Error::Timeout)),
        }
    }

    /// Returns the steady time at which [`Server::tick`] is due; `TIME_END` if nothing waits.
    pub fn deadline(&self, now: Stamp) -> Time {
        let release = if self.is_synchronized() { self.absences.deadline().max(now.steady) } else { TIME_END };
        let locks = release.min(self.lease.deadline(self.absences.lease()));
        self.replica.deadline(now).min(self.sessions.deadline()).min(self.supervisor.deadline()).min(locks)
    }

    /// Renews the lease of this node's locks, or revokes them.
    fn keep_lease(&mut self, now: Stamp) {
        let Some(due) = self.lease.take_due(self.absences.lease(), now) else { return };
        let holders = self.replica.state().lock_holders();
        let own: Vec<_> = holders.filter(|(node, _)| *node == self.local.node()).map(|(_, session)| session).collect();

        let reason = match due {
            _ if own.is_empty() => {
                self.lease.stop();
                return;
            }
            Due::Expiry => "no quorate ring has answered in time",
            Due::Renewal if self.absences.must_yield(now) => {
                "the peer was not fenced in time, and may have fenced this node"
            }
            Due::Renewal => {
                self.barrier.request_pulse();
                return;
            }
        };

        self.lease.stop();
        self.local.push(Output::Warning(format!("Locks revoked, because {reason}")));
        own.into_iter().for_each(|session| self.local.push(Output::Revoke(session)));
    }

    /// Refuses and confirms calls by what the partition may do, and releases the locks of nodes that are gone.
    fn apply_permit(&mut self, now: Stamp) {
        self.absences.tick(now);
        let permit = self.absences.permit();
        if permit > Permit::Reading {
            self.replica.claim_term();
        }

        for (session, call) in self.replica.take_refused(permit) {
            self.local.answer(Caller { node: self.local.node(), session, call }, Err(Error::TryAgain));
        }
        for output in self.barrier.take_confirmed(permit) {
            self.local.push(output);
        }
        while let Some(node) = self.absences.take_due(now) {
            self.replica.release_locks(node);
        }
    }

    /// Turns the effects of earlier inputs into actions, and handles the timers that have expired.
    pub fn tick(&mut self, now: Stamp) {
        self.replica.tick(now, &mut self.local);
        self.keep_lease(now);
        if self.is_synchronized() {
            self.apply_permit(now);
        }

        loop {
            self.supervisor.tick(self.replica.state(), now, &mut self.local);
            let outputs = self.local.take_outputs();
            if outputs.is_empty() {
                break;
            }
            for output in outputs {
                self.carry_out(output, now);
            }
        }
        for operation in self.supervisor.take_operations() {
            self.replica.submit(&operation);
        }
        while let Some((session, call, remedy)) = self.sessions.take_overdue(now.steady) {
            self.time_out(Caller { node: self.local.node(), session, call }, remedy);
        }
    }

    fn carry_out(&mut self, output: Output, now: Stamp) {
        let Server { sessions, supervisor, local, .. } = self;
        match output {
            Output::Answer(caller, outcome) => sessions.finish(caller, outcome),
            Output::Event(session, event) => sessions.post(session, |mailbox| mailbox.push(event)),
            Output::Deliver(session, delivery) => sessions.post(session, |mailbox| mailbox.deliver(delivery)),
            Output::Withdraw(session, source) => {
                sessions
                    .post(session, |mailbox| mailbox.withdraw(source, |delivery| local.resubscribe(session, delivery)));
            }
            Output::Revoke(session) => sessions.revoke(session),
            Output::Command(caller, name, command) => {
                if sessions.is_waiting(caller)
                    && let Err(error) =
                        supervisor.handle_request(caller, &name, amf::Operation::Command(command), now, local)
                {
                    sessions.finish(caller, Err(error));
                }
            }
            Output::Report(name, is_faulty) => supervisor.handle_report(&name, is_faulty),
            Output::Notice(line) => sessions.push(Action::Notice(line)),
            Output::Warning(line) => sessions.push(Action::Warning(line)),
        }
    }

    /// Takes the actions, oldest first.
    pub fn take_actions(&mut self) -> Vec<Action> {
        self.sessions.take_actions()
    }

    /// Takes the next message for the group. A piece of a stream has a header and at most `limit` bytes more.
    pub fn take_packet(&mut self, limit: usize, now: Stamp) -> Option<Vec<u8>> {
        self.replica.take_packet(limit, now, &self.local).or_else(|| {
            let number = self.barrier.take_pulse()?;
            Packet::Pulse(Pulse { round: self.replica.completed_round(), number, sent: now.steady }).encode()
        })
    }
}
