//! Carries out the actions of totem and the steps of the sync barrier.

use crate::members;
use crate::service::{Configuration, Service, SyncStep, log};
use crate::state::{ServiceHost, State, Timer};
use crate::sync::Step;
use crate::{Destination, Engine, Shell};
use core_totem::{Action, Delivery, Group};
use core_types::mar::RequestHeader;
use core_types::{Guarantee, Nanos, NodeId, ServiceId};
use zerocopy::FromBytes;

/// Interval of a service's calls in a ring of one until its sync has ended, in nanoseconds.
const SYNC_RETRY_DELAY: Nanos = 10_000_000;

impl Engine {
    /// Carries out totem's next action. Returns false if there is none.
    pub(crate) fn run_totem_action(&mut self, shell: &mut dyn Shell) -> bool {
        let Some(action) = self.state.totem.next_action(self.state.now) else { return false };
        match action {
            Action::SendToken { to, frame } => self.send_frame(shell, Destination::Node(to), &frame),
            Action::Multicast { frame } => self.send_frame(shell, Destination::Everyone, &frame),
            Action::StoreRingId(ring) => self.state.halted = !shell.store_ring_id(ring),
            Action::Deliver(Delivery { from, group: Group::Services, message, swapped }) => {
                self.deliver_to_service(shell, from, &message, swapped);
            }
            Action::Deliver(Delivery { from, group: Group::Sync, message, swapped }) => {
                self.state.sync.deliver(from, &message, swapped);
            }
            Action::Configuration(configuration) => self.handle_configuration(shell, &configuration),
            Action::TokenSent => self.state.sync.token(),
            Action::CheckInterface => shell.check_interface(),
            Action::DiscardReceived => shell.discard_received(),
            Action::Log { level, line } => shell.log("TOTEM", level, format_args!("{line}")),
        }
        true
    }

    /// Sends a frame, and counts the failures in a row in `continuous_sendmsg_failures`.
    fn send_frame(&mut self, shell: &mut dyn Shell, destination: Destination, frame: &[u8]) {
        let failures = &mut self.state.totem.srp_stats().continuous_sendmsg_failures;
        *failures = if shell.send(destination, frame) { 0 } else { failures.saturating_add(1) };
    }

    /// Passes an ordered message to the service that its header names. Drops it silently if that service is not loaded,
    /// and with a warning if the service does not know its type.
    fn deliver_to_service(&mut self, shell: &mut dyn Shell, from: NodeId, message: &[u8], swapped: bool) {
        let Ok((header, _)) = RequestHeader::read_from_prefix(message) else { return };
        let id = if swapped { header.id.swap_bytes() } else { header.id } as u32;
        let (service, kind) = (id >> 16, id as u16);
        let Some(service) = ServiceId::ALL.into_iter().find(|&known| known as u32 == service) else { return };
        if self.services[service as usize].is_none() {
            return;
        }
        if self.state.counters.count_received(service, kind) {
            self.with_service(shell, service, |service, local| service.deliver(local, kind, message, from, swapped));
        } else {
            let number = service as u16;
            log!(shell, "MAIN", Warning, "discarded unknown message {kind} for service {number}");
        }
    }

    /// Reports a configuration change to the map and the services, and aborts a running sync. A regular configuration
    /// also starts a new sync. Clients' multicasts wait from now on.
    fn handle_configuration(&mut self, shell: &mut dyn Shell, configuration: &core_totem::Configuration) {
        let was_syncing = std::mem::replace(&mut self.state.syncing, true);
        self.state.timers.disarm(Timer::SyncAgain);
        self.state.ring = configuration.ring;
        self.publish_members(shell, configuration);
        let view = Configuration {
            ring: configuration.ring,
            members: &configuration.members,
            left: &configuration.left,
            joined: &configuration.joined,
            transitional: configuration.transitional,
        };
        if !configuration.transitional {
            self.state.members.clone_from(&configuration.members);
            shell.set_members(&configuration.members);
        }
        self.for_each_service(shell, |service, local| service.handle_configuration(local, &view));
        if was_syncing {
            self.state.sync.abort();
        }
        if configuration.transitional {
            self.state.sync.transitional(&configuration.members);
        } else {
            self.state.sync.start(&configuration.members, configuration.ring);
        }
    }

    /// Updates `runtime.members.*` for the nodes that left and joined, and logs them.
    fn publish_members(&mut self, shell: &mut dyn Shell, configuration: &core_totem::Configuration) {
        for &node in &configuration.left {
            members::publish_left(&mut self.state.map, node);
            let addresses = members::format_addresses(&shell.addresses(node));
            log!(shell, "MAIN", Debug, "Member left: {addresses}");
        }
        for &node in &configuration.joined {
            let addresses = shell.addresses(node);
            members::publish_joined(&mut self.state.map, node, &addresses);
            log!(shell, "MAIN", Debug, "Member joined: {}", members::format_addresses(&addresses));
        }
    }

    /// Carries out the sync barrier's next step. Returns false if there is none.
    pub(crate) fn run_sync_step(&mut self, shell: &mut dyn Shell) -> bool {
        let Some(step) = self.state.sync.next_step() else { return false };
        match step {
            Step::Multicast(message) => self.state.multicast_sync(message),
            Step::AwaitToken => self.await_token(),
            Step::Start { transitional, members, ring } => self.for_each_service(shell, |service, local| {
                if service.takes_part_in_sync() {
                    service.sync_start(local, &transitional, &members, ring);
                }
            }),
            Step::Process(service) => self.process_service_sync(shell, service),
            Step::Activate(service) => {
                self.with_syncing_service(shell, service, |service, local| service.sync_activate(local));
            }
            Step::Abort(service) => {
                self.with_syncing_service(shell, service, |service, local| service.sync_abort(local));
            }
            Step::Completed => self.finish_sync(shell),
            Step::Log(level, line) => shell.log("SYNC", level, format_args!("{line}")),
        }
        true
    }

    /// Requests a notification when the token is passed on. In a ring of one, that happens within the same [`Engine::run`].
    /// A service that waits for its client is called after a delay then, so that the engine can handle the client's request.
    fn await_token(&mut self) {
        let State { now, members, timers, totem, sync_again, .. } = &mut self.state;
        if std::mem::take(sync_again) && members.len() == 1 {
            timers.arm(Timer::SyncAgain, *now + SYNC_RETRY_DELAY);
        } else {
            totem.notify_token(*now);
        }
    }

    /// Lets the service with this number send its state, and reports the result to the barrier. A service that this
    /// node lacks counts as done.
    fn process_service_sync(&mut self, shell: &mut dyn Shell, number: u16) {
        let mut step = SyncStep::Done;
        self.with_syncing_service(shell, number, |service, local| step = service.sync_process(local));
        self.state.sync_again = matches!(step, SyncStep::Again);
        self.state.sync.processed(step);
    }

    /// Calls a service that takes part in sync. Does nothing if only other members have it.
    fn with_syncing_service(
        &mut self,
        shell: &mut dyn Shell,
        number: u16,
        call: impl FnOnce(&mut dyn Service, &mut ServiceHost<'_>),
    ) {
        if let Some(id) = ServiceId::ALL.into_iter().find(|&id| id as u16 == number) {
            self.with_service(shell, id, |service, local| {
                if service.takes_part_in_sync() {
                    call(service, local);
                }
            });
        }
    }

    /// Ends the sync: totem sends the messages from before it, and clients are served again.
    fn finish_sync(&mut self, shell: &mut dyn Shell) {
        log!(shell, "MAIN", Notice, "Completed service synchronization, ready to provide service.");
        self.state.syncing = false;
        self.state.totem.finish_sync(self.state.now);
        shell.serve_clients(true);
    }
}

impl State {
    /// Queues a message of the sync barrier. If totem refuses it, the barrier sends it again at the next token.
    fn multicast_sync(&mut self, message: Vec<u8>) {
        if self.totem.multicast(self.now, Group::Sync, Guarantee::Agreed, &[&message]).is_err() {
            self.sync.refused(message);
        }
    }
}
