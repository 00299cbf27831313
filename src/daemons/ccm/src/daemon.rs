//! The start and the event loop.

use crate::clients::{Clients, interest};
use crate::log::Log;
use core_heartbeat_engine::ccm::{Action, CLIENT_NAME, Ccm, Roster, RosterError, Timing};
use core_heartbeat_messages::client::ccm::SOCKET;
use core_heartbeat_messages::{Message, NodeStatus, api::Request, field};
use core_types::{Level, Now};
use heartbeat_client::Client;
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, ppoll};
use nix::sys::signal::{SigSet, Signal};
use nix::sys::signalfd::{SfdFlags, SignalFd};
use std::{io, os::fd::AsFd, time::Instant};

/// Number of messages that Heartbeat may queue for this daemon before it disconnects it.
const QUEUE_LENGTH: u32 = 1024;
/// The reference's default plugins for quorum, whose rule is built in.
const QUORUM_RULE: &str = "majority:twonodes";

/// The reason for the daemon's end.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    #[error(
        "Cannot sign on to Heartbeat: {0}. It must run, have no other ccm, and allow this user (`apiauth ccm` in ha.cf)"
    )]
    SignOn(io::Error),
    #[error("Lost the connection to Heartbeat: {0}")]
    Heartbeat(#[from] io::Error),
    #[error("Cannot listen on {SOCKET}: {0}. Its folder must exist and belong to this user")]
    Listen(io::Error),
    #[error("HA_quorum={0} is not supported, only {QUORUM_RULE}. Remove the setting from ha.cf")]
    QuorumRule(String),
    #[error("Cannot start: {0}")]
    Roster(#[from] RosterError),
    #[error("Cannot wait for events: {0}")]
    System(#[from] Errno),
}

/// The running daemon.
pub(crate) struct Daemon<'a> {
    ccm: Ccm,
    /// Dropped before `heartbeat`, whose end lets the next daemon create its socket.
    clients: Clients,
    heartbeat: Client,
    signals: SignalFd,
    log: &'a mut Log,
    started: Instant,
}

impl Daemon<'_> {
    /// Signs on and reads the nodes. Heartbeat refuses a second daemon, which therefore leaves the first one's socket alone.
    pub(crate) fn start(log: &mut Log) -> Result<Daemon<'_>, Error> {
        if let Some(rule) = sys_os::variable("HA_quorum").filter(|rule| rule != QUORUM_RULE) {
            return Err(Error::QuorumRule(rule));
        }
        let mut heartbeat = Client::sign_on(Some(CLIENT_NAME)).map_err(Error::SignOn)?;
        heartbeat.request(&Request::SetQueueLength(QUEUE_LENGTH))?;
        let nodes = heartbeat.request_list(&Request::Nodes)?;
        let names_with = |name, value| -> Vec<String> {
            nodes
                .iter()
                .filter(|node| node.text(name) == Some(value))
                .filter_map(|node| node.parse(field::NODE))
                .collect()
        };
        let settings = heartbeat.settings();
        log.set_facility(settings.log_facility);
        log.write(Level::Info, &format!("Hostname: {}", settings.node.as_str()));
        let roster = Roster::new(names_with(field::NODE_TYPE, "normal"), settings.node.as_str())?;
        let clients = Clients::listen(SOCKET.into(), roster.list()).map_err(Error::Listen)?;
        let timing = Timing { keepalive: settings.keepalive, deadtime: settings.deadtime };
        let dead = names_with(field::STATUS, NodeStatus::Dead.as_str());
        let ccm = Ccm::new(roster, &dead, timing, Now { random: sys_os::random(), ..Now::default() });
        let handled = SigSet::from_iter([Signal::SIGTERM, Signal::SIGUSR1, Signal::SIGUSR2]);
        handled.thread_block()?;
        let signals = SignalFd::with_flags(&handled, SfdFlags::SFD_NONBLOCK)?;
        Ok(Daemon { ccm, clients, heartbeat, signals, log, started: Instant::now() })
    }

    /// Runs until SIGTERM.
    pub(crate) fn run(mut self) -> Result<(), Error> {
        loop {
            match self.signals.read_signal()?.map(|info| Signal::try_from(info.ssi_signo.cast_signed())) {
                Some(Ok(Signal::SIGUSR1)) => self.log.change_verbosity(1),
                Some(Ok(Signal::SIGUSR2)) => self.log.change_verbosity(-1),
                Some(_) => return Ok(()),
                None => {}
            }
            while let Some(message) = self.heartbeat.receive()? {
                self.trace("Received", &message);
                self.ccm.handle_message(&message, self.now());
                self.carry_out_actions();
            }
            self.ccm.tick(self.now());
            self.carry_out_actions();
            self.clients.serve(self.log);
            self.wait()?;
        }
    }

    fn now(&self) -> Now {
        Now::at(self.started.elapsed())
    }

    fn carry_out_actions(&mut self) {
        for action in self.ccm.take_actions() {
            match action {
                Action::Send(message) => {
                    self.trace("Sending", &message);
                    // The protocol survives a lost message, and `receive` reports a lost connection.
                    if let Err(error) = self.heartbeat.send(&message) {
                        self.log
                            .write(Level::Warning, &format!("Cannot pass {} to Heartbeat: {error}", message.kind()));
                    }
                }
                Action::Publish { membership, .. } => self.clients.publish(membership, self.log),
                Action::Withdraw => self.clients.withdraw(self.log),
                Action::Log(level, line) => self.log.write(level, &line),
            }
        }
    }

    fn trace(&self, verb: &str, message: &Message) {
        let fields: String =
            message.fields().filter_map(|(name, _)| Some(format!(" {name}={}", message.text(name)?))).collect();
        self.log.write(Level::Debug, &format!("{verb}{fields}"));
    }

    /// Waits for a descriptor or the next deadline.
    fn wait(&self) -> Result<(), Errno> {
        let own = [
            interest(self.heartbeat.transport(), PollFlags::POLLIN),
            PollFd::new(self.signals.as_fd(), PollFlags::POLLIN),
        ];
        let mut interests: Vec<PollFd> = self.clients.interests().chain(own).collect();
        let timeout = self.ccm.deadline().saturating_sub(self.started.elapsed());
        match ppoll(&mut interests, Some(timeout.into()), None) {
            Ok(_) | Err(Errno::EINTR) => Ok(()),
            Err(error) => Err(error),
        }
    }
}
