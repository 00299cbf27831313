//! Targets for daemons that exchange messages: the controller, the fencer, the executor and pacemakerd.
//!
//! Messages to these daemons only count if they name the current election, join, transition or operation. The daemons therefore
//! run as usual, and an input decides what happens to the messages on their way: it edits, drops and repeats them,
//! adds requests of clients, and lets time pass.
//!
//! Besides panics, a target finds messages of a daemon that are not XML, and timers that stay due.

pub mod controller;
pub mod executor;
pub mod fencer;
pub mod launcher;

use crate::{
    edit,
    records::{self, Record, Writer},
};
use core_peers::Host;
use core_xml::Document;
use std::{collections::VecDeque, time::Duration};

/// What a record does. Its bytes are edits.
pub(crate) mod kind {
    /// Delivers `arg` messages.
    pub(crate) const DELIVER: u8 = 0;
    /// Delivers `arg` messages and an edited one. With an odd `selector`, its original follows.
    pub(crate) const EDIT: u8 = 1;
    /// Delivers `arg` messages and drops one.
    pub(crate) const DROP: u8 = 2;
    /// Delivers an edited copy of the message that is `arg` messages old.
    pub(crate) const REPEAT: u8 = 3;
    /// Delivers an edited copy of the request with the number `arg`. `selector` chooses the client.
    pub(crate) const REQUEST: u8 = 4;
    /// Lets `arg` seconds pass, in which no message arrives.
    pub(crate) const WAIT: u8 = 5;
    /// Causes the event with the number `arg`, such as the loss of a node.
    pub(crate) const EVENT: u8 = 6;
    pub(crate) const COUNT: u8 = 7;
}

/// Maximum number of messages that one input delivers. Daemons may answer an edited message for ever.
const DELIVERIES_MAX: usize = 1500;
/// Number of messages that are delivered after the last record, so that its effects show.
const LAST_DELIVERIES: u16 = 100;
/// Maximum number of timers that expire while one record waits. The remaining ones expire late.
const TICKS_MAX: usize = 100;
/// Maximum number of ticks that a daemon may need at one moment.
const TICKS_AT_ONCE_MAX: usize = 1000;

/// Messages on their way, each with its route.
struct Wire<R>(VecDeque<(R, Document)>);

impl<R> Wire<R> {
    fn send(&mut self, route: R, message: Document) {
        self.0.push_back((route, message));
    }
}

/// The daemons of a target, with stand-ins for all that they talk to.
trait Daemons {
    /// The sender and recipient of a message.
    type Route: Clone;

    /// Returns valid requests of clients.
    fn requests() -> Vec<Document>;
    /// Returns the route of a request from the client with this number.
    fn client_route(client: u8) -> Self::Route;
    /// Passes a message to its recipient.
    fn deliver(&mut self, route: Self::Route, message: Document, now: Duration);
    /// Causes an event that is not a message.
    fn cause_event(&mut self, number: u16, now: Duration);
    /// Returns when [`Daemons::tick`] is due.
    fn deadline(&self) -> Option<Duration>;
    /// Handles expired timers.
    fn tick(&mut self, now: Duration);
    /// Carries out the daemons' actions.
    fn carry_out(&mut self, wire: &mut Wire<Self::Route>, now: Duration);
}

/// A run of daemons with one input.
struct Exchange<D: Daemons> {
    daemons: D,
    now: Duration,
    wire: Wire<D::Route>,
    /// The requests of clients, followed by all delivered messages. Edits take parts from them.
    messages: Vec<Document>,
    /// The routes of the delivered messages.
    routes: Vec<D::Route>,
}

impl<D: Daemons> Exchange<D> {
    /// Runs daemons that were started at the time 0 with an input.
    fn run(daemons: D, input: &[u8]) -> D {
        let (wire, messages) = (Wire(VecDeque::new()), D::requests());
        let mut exchange = Exchange { daemons, now: Duration::ZERO, wire, messages, routes: Vec::new() };
        exchange.daemons.carry_out(&mut exchange.wire, exchange.now);
        records::read(input).for_each(|record| exchange.handle_record(record));
        exchange.deliver_next(LAST_DELIVERIES);
        exchange.daemons
    }

    fn handle_record(&mut self, Record { kind, selector, arg, bytes }: Record<'_>) {
        let requests = self.messages.len() - self.routes.len();
        match kind % kind::COUNT {
            kind::DELIVER => self.deliver_next(arg),
            kind::EDIT => {
                self.deliver_next(arg);
                let next = if selector % 2 == 1 { self.wire.0.front().cloned() } else { self.wire.0.pop_front() };
                if let Some((route, message)) = next {
                    self.deliver(route, message, bytes);
                }
            }
            kind::DROP => {
                self.deliver_next(arg);
                self.wire.0.pop_front();
            }
            kind::REPEAT => {
                let Some(age) = usize::from(arg).checked_rem(self.routes.len()) else { return };
                let index = self.routes.len() - 1 - age;
                self.deliver(self.routes[index].clone(), self.messages[requests + index].clone(), bytes);
            }
            kind::REQUEST => {
                self.deliver(D::client_route(selector), self.messages[usize::from(arg) % requests].clone(), bytes);
            }
            kind::WAIT => self.wait(Duration::from_secs(arg.into())),
            _ => {
                self.daemons.cause_event(arg, self.now);
                self.daemons.carry_out(&mut self.wire, self.now);
            }
        }
    }

    /// Delivers up to `count` messages as they are.
    fn deliver_next(&mut self, count: u16) {
        for _ in 0..count {
            let Some((route, message)) = self.wire.0.pop_front() else { return };
            self.deliver(route, message, &[]);
        }
    }

    /// Edits a message and delivers it, unless [`DELIVERIES_MAX`] is reached.
    fn deliver(&mut self, route: D::Route, mut message: Document, edits: &[u8]) {
        if self.routes.len() == DELIVERIES_MAX {
            return;
        }
        self.messages.push(message.clone());
        self.routes.push(route.clone());
        edit::apply(&mut message, edits, &self.messages);
        self.daemons.deliver(route, message, self.now);
        self.daemons.carry_out(&mut self.wire, self.now);
        self.wait(Duration::ZERO);
    }

    /// Advances the clock and handles the timers that expire.
    fn wait(&mut self, time: Duration) {
        let until = self.now + time;
        for _ in 0..TICKS_MAX {
            let Some(due) = self.daemons.deadline().filter(|due| *due <= until) else { break };
            self.now = self.now.max(due);
            self.tick_while_due();
        }
        self.now = until;
    }

    /// Handles all timers that are due now. A daemon whose timer stays due would use a whole processor.
    fn tick_while_due(&mut self) {
        for _ in 0..TICKS_AT_ONCE_MAX {
            self.daemons.tick(self.now);
            self.daemons.carry_out(&mut self.wire, self.now);
            if self.daemons.deadline().is_none_or(|due| due > self.now) {
                return;
            }
        }
        panic!("a timer stays due");
    }
}

/// Returns the node with this index: `n1` for 0.
fn host(index: usize) -> Host {
    Host { node: index as u32 + 1, name: format!("n{}", index + 1).into() }
}

/// Returns the first `count` nodes.
fn hosts(count: usize) -> Vec<Host> {
    (0..count).map(host).collect()
}

/// Returns an input of records without edits, each given by its kind and `arg`.
fn script(steps: impl IntoIterator<Item = (u8, u16)>) -> Vec<u8> {
    steps.into_iter().fold(Writer::new(), |input, (kind, arg)| input.and(kind, 0, arg, b"")).0
}

/// Returns an input for each request of a daemon's clients: `before`, the request, and `after`.
fn each_request<D: Daemons>(before: &[(u8, u16)], after: &[(u8, u16)]) -> Vec<Vec<u8>> {
    let with = |request| script([before, &[(kind::REQUEST, request)], after].concat());
    (0..).take(D::requests().len()).map(with).collect()
}

/// Returns a message that stands for the end of an agent, so that edits reach its exit code and output.
fn agent_exit(output: &str) -> Document {
    let mut exit = Document::new("exit");
    for (name, value) in [("code", "0"), ("stdout", output), ("stderr", "ocf-exit-reason:none")] {
        exit.set_attribute(exit.root(), name, value);
    }
    exit
}

/// Reads a message of [`agent_exit`]. An agent without an exit code was killed.
fn read_agent_exit(exit: &Document) -> core_agents::ProcessExit {
    let text = |name| exit.attribute(exit.root(), name).unwrap_or_default().to_owned();
    let code = exit.integer(exit.root(), "code").map(|code| code & 0xFF);
    let signal = code.is_none().then(|| (9, "Killed".to_owned()));
    core_agents::ProcessExit { code, signal, stdout: text("stdout"), stderr: text("stderr") }
}
