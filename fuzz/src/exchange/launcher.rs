//! Pacemakerd beside sbd, with daemons that start, answer checks, and end when they get a signal. Clients ask for its state and
//! stop it.

use super::{Daemons, Exchange, Wire, agent_exit, kind, read_agent_exit, script};
use crate::edit::check;
use core_messages::{
    controller,
    launcher::{NAME, Request, pong, stopping},
};
use core_pacemaker_daemon::launcher::{Action, DAEMONS, Daemon, Launcher, Liveness, Now, ProcessExit, Settings, State};
use core_xml::Document;
use std::{collections::BTreeSet, time::Duration};

/// The sender of a message.
#[derive(Clone)]
enum Sender {
    /// The client with this process id.
    Client(u32),
    /// The system, with the end of a daemon.
    Exit(Daemon),
    /// A daemon that is checked. It serves its socket if the message has the exit code 0.
    Check(Daemon),
}

struct Launchers {
    machine: Launcher,
    running: BTreeSet<Daemon>,
    has_cluster: bool,
    /// The states that clients were told, in this order.
    reported: Vec<State>,
}

fn clocks(now: Duration) -> Now {
    Now::new(now, Duration::from_secs(1_700_000_000) + now)
}

impl Launchers {
    fn start() -> Launchers {
        let settings = Settings { has_sbd: true, waits_for_sbd: true, fail_fast: false };
        let mut machine = Launcher::new(settings, clocks(Duration::ZERO));
        machine.start();
        Launchers { machine, running: BTreeSet::new(), has_cluster: true, reported: Vec::new() }
    }

    fn handle_request(&mut self, pid: u32, message: &Document, now: Now) {
        match Request::of(message) {
            Request::Ping(name) => {
                let (state, last_success) = self.machine.ping(name, pid, now);
                check(&pong(message, state.name(), last_success, core_types::Release::OLDEST));
                self.reported.push(state);
            }
            Request::Stop => {
                check(&stopping(message, true, core_types::Release::OLDEST));
                self.machine.stop(now);
            }
            Request::ForgetNode | Request::Unknown(_) => {}
        }
    }

    /// Reports the end of a daemon, if it runs. Without an exit code, it was killed.
    fn end(&mut self, daemon: Daemon, code: Option<i32>, now: Now) {
        if self.running.remove(&daemon) {
            let exit = code.map_or_else(|| ProcessExit::Signal(9, "Killed".to_owned()), ProcessExit::Code);
            self.machine.handle_exit(daemon, &exit, self.has_cluster, now);
        }
    }
}

impl Daemons for Launchers {
    type Route = Sender;

    fn requests() -> Vec<Document> {
        let request = |(task, from)| {
            controller::Request { task, to: NAME, from, host: None, reference: "1" }
                .document("tool", core_types::Release::OLDEST)
        };
        [("ping", "1_sbd"), ("ping", "crmadmin"), ("quit", "crmadmin"), ("rm_node_cache", "crm_node")]
            .map(request)
            .into()
    }

    fn client_route(client: u8) -> Sender {
        Sender::Client((client % 2).into())
    }

    fn deliver(&mut self, sender: Sender, message: Document, now: Duration) {
        let now = clocks(now);
        match sender {
            Sender::Client(pid) => self.handle_request(pid, &message, now),
            Sender::Exit(daemon) => self.end(daemon, read_agent_exit(&message).code, now),
            Sender::Check(daemon) => {
                let liveness = match read_agent_exit(&message).code {
                    Some(0) => Liveness::Serves,
                    Some(1) => Liveness::Other(1),
                    Some(2) => Liveness::Foreign,
                    _ => Liveness::Silent,
                };
                self.machine.handle_check(daemon, liveness, now);
            }
        }
    }

    fn cause_event(&mut self, number: u16, now: Duration) {
        let daemon = DAEMONS[usize::from(number) % DAEMONS.len()];
        match usize::from(number) / DAEMONS.len() % 8 {
            0 => self.end(daemon, None, clocks(now)),
            1 => self.machine.client_left((number % 2).into()),
            2 => self.has_cluster = false,
            3 => {
                self.has_cluster = true;
                self.machine.cluster_returned();
            }
            // an error, and the requests to stay down and to reset the host
            kind => self.end(daemon, Some([0, 1, 100, 101][kind - 4]), clocks(now)),
        }
    }

    fn deadline(&self) -> Option<Duration> {
        Some(self.machine.deadline())
    }

    fn tick(&mut self, now: Duration) {
        self.machine.tick(clocks(now));
    }

    fn carry_out(&mut self, wire: &mut Wire<Sender>, now: Duration) {
        let mut actions = self.machine.take_actions();
        while !actions.is_empty() {
            for action in actions {
                match action {
                    Action::Start(daemon) => {
                        assert!(self.running.insert(daemon), "{daemon:?} runs twice");
                        self.machine.handle_start(daemon, Some(2), clocks(now));
                    }
                    Action::Signal(daemon, _) => wire.send(Sender::Exit(daemon), agent_exit("")),
                    Action::Check(daemon) => wire.send(Sender::Check(daemon), agent_exit("")),
                    _ => {}
                }
            }
            actions = self.machine.take_actions();
        }
    }
}

/// Runs pacemakerd with an input.
pub fn run(input: &[u8]) {
    Exchange::run(Launchers::start(), input);
}

/// Returns an input in which sbd lets the daemons start, one of them is killed, and a client stops them.
pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let start = [(kind::REQUEST, 1), (kind::REQUEST, 0), (kind::WAIT, 9), (kind::DELIVER, 9), (kind::EVENT, 2)];
    let stop = [(kind::REQUEST, 1), (kind::REQUEST, 3), (kind::REQUEST, 2), (kind::DELIVER, 9), (kind::REQUEST, 0)];
    vec![script(start.into_iter().chain(stop).chain([(kind::EVENT, 6)]))]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_seed_starts_and_stops_the_daemons() {
        let reported = Exchange::run(Launchers::start(), &seeds()[0]).reported;
        assert_eq!([reported[0], reported[2], reported[3]], [State::WaitsForSbd, State::Running, State::Stopped]);
    }
}
