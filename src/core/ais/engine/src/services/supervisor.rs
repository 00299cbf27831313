//! The components of this node: passes the agent's commands to them, and finds their failures for the agent's monitor.
//!
//! Counterpart: `services/amfcomp.c`. The agent starts and kills processes, and pacemaker decides on recovery.

use crate::services::amf::Presence;
use crate::services::ids::{Caller, Stamp, require};
use crate::services::local::{Local, Output};
use crate::services::state::{Operation, State};
use core_ais_messages::amf::{self, Callback, Command, Definition, HaState, Health, Invoker, Scope};
use core_ais_messages::limits::AMF_ITEMS_MAX;
use core_ais_messages::{Error, Event, Name, Reply, SessionId, TIME_END, Time};
use std::collections::BTreeMap;

/// A process. The time of its start tells it from later ones with the same id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Process {
    /// The process id.
    pub pid: u64,
    /// The time of its start, in any unit.
    pub start: u64,
}

/// Returns a running process and its descendants down to a depth, or all of them for a negative one. Empty if it has ended.
pub type Processes = fn(pid: u64, depth: i32) -> Vec<Process>;

struct Healthcheck {
    session: SessionId,
    stage: Stage,
    due: Time,
}

/// What a health check waits for.
#[derive(Clone, Copy, PartialEq)]
enum Stage {
    NextCallback,
    Response(u64),
    Confirmation,
}

struct Watch {
    /// The process that the request named.
    root: u64,
    errors: u32,
}

/// A command of the agent. It has an invocation once the component has been called.
#[derive(Clone, Copy)]
struct Task {
    agent: Caller,
    command: Command,
    invocation: Option<u64>,
}

struct Component {
    name: Name,
    definition: Definition,
    session: Option<SessionId>,
    state: Option<HaState>,
    task: Option<Task>,
    healthchecks: BTreeMap<Name, Healthcheck>,
    watched: BTreeMap<Process, Watch>,
    /// The first failure. Only a restart clears it.
    failure: Option<String>,
    has_error_report: bool,
}

impl Component {
    fn new(name: Name, definition: Definition) -> Component {
        Component {
            name,
            definition,
            session: None,
            state: None,
            task: None,
            healthchecks: BTreeMap::new(),
            watched: BTreeMap::new(),
            failure: None,
            has_error_report: false,
        }
    }

    fn announcement(&self, presence: Presence) -> Operation {
        Operation::Announce { component: self.name.clone(), csi: self.definition.csi.clone(), presence }
    }

    fn set_state(&mut self, state: Option<HaState>, operations: &mut Vec<Operation>) {
        if std::mem::replace(&mut self.state, state) != state {
            operations.push(self.announcement(state.map_or(Presence::Unassigned, Presence::Assigned)));
        }
    }

    /// Ends the agent's command. The agent learns of a success only when the new state has its place in the order.
    fn finish(&mut self, is_ok: bool, operations: &mut Vec<Operation>, local: &mut Local) {
        let Some(Task { agent, command, .. }) = self.task.take() else { return };
        if !is_ok {
            self.failure.get_or_insert_with(|| "it has not carried out a command".to_owned());
            local.answer(agent, Err(Error::FailedOperation));
            return;
        }
        let state = match command {
            Command::Assign(HaState::Quiescing) => Some(HaState::Quiesced),
            Command::Assign(state) => Some(state),
            Command::Remove | Command::Terminate => None,
        };
        self.set_state(state, operations);
        operations.push(Operation::Confirm(agent.session, agent.call));
    }

    fn unregister(&mut self, operations: &mut Vec<Operation>, local: &mut Local) {
        self.session = None;
        self.healthchecks.clear();
        self.set_state(None, operations);
        self.failure.get_or_insert_with(|| "it is no longer registered".to_owned());
        self.finish(self.task.is_some_and(|task| !matches!(task.command, Command::Assign(_))), operations, local);
    }

    /// Returns the command whose callback a session has got with this invocation.
    fn command_of(&self, session: SessionId, invocation: u64) -> Option<Command> {
        self.task
            .filter(|task| self.session == Some(session) && task.invocation == Some(invocation))
            .map(|task| task.command)
    }

    /// Starts the next period of a health check whose last result is `is_ok`.
    fn schedule(&mut self, key: Name, session: SessionId, invoker: Invoker, is_ok: bool, now: Stamp) {
        if !is_ok {
            self.failure.get_or_insert_with(|| format!("health check '{key}' has failed"));
        }
        let Definition { healthcheck_period: period, healthcheck_timeout: timeout, .. } = self.definition;
        let (stage, wait) = match invoker {
            Invoker::Framework => (Stage::NextCallback, period),
            Invoker::Component => (Stage::Confirmation, period.saturating_add(timeout)),
        };
        self.healthchecks.insert(key, Healthcheck { session, stage, due: now.after(wait) });
    }

    fn watch(&mut self, root: u64, tree: Vec<Process>, errors: u32) -> Result<(), Error> {
        require(!tree.is_empty(), Error::NotExist)?;
        require(self.watched.len() + tree.len() <= AMF_ITEMS_MAX, Error::NoResources)?;
        for process in tree {
            self.watched.entry(process).or_insert(Watch { root, errors }).errors |= errors;
        }
        Ok(())
    }

    fn unwatch(&mut self, scope: Scope, errors: u32) -> Result<(), Error> {
        let mut result = Err(Error::NotExist);
        self.watched.retain(|process, watch| {
            let is_meant = match scope {
                Scope::Process(pid) => process.pid == pid,
                Scope::WithDescendants(pid) => process.pid == pid || watch.root == pid,
                Scope::All => true,
            };
            if is_meant {
                watch.errors &= !errors;
                result = Ok(());
            }
            watch.errors != 0
        });
        result
    }

    fn health(&mut self, processes: Processes) -> Health {
        if let Some(ended) = self.watched.keys().find(|process| !processes(process.pid, 0).contains(process)) {
            self.failure.get_or_insert_with(|| format!("the watched process {} has ended", ended.pid));
        }
        let report = self.has_error_report.then(|| "an error was reported".to_owned());
        Health { state: self.state, failure: self.failure.clone().or(report) }
    }
}

/// The components that the agent has defined. Call [`Supervisor::tick`] and take the operations after each input.
pub struct Supervisor {
    components: BTreeMap<Name, Component>,
    processes: Processes,
    last_invocation: u64,
    operations: Vec<Operation>,
}

impl Supervisor {
    /// Returns a supervisor without components.
    pub fn new(processes: Processes) -> Supervisor {
        Supervisor { components: BTreeMap::new(), processes, last_invocation: 0, operations: Vec::new() }
    }

    /// Carries out a request about a component. Returns `None` if it is answered later.
    pub fn handle_request(
        &mut self,
        caller: Caller,
        name: &Name,
        request: amf::Operation,
        now: Stamp,
        local: &mut Local,
    ) -> Result<Option<Reply>, Error> {
        use amf::Operation as Asked;
        match (request, self.components.get_mut(name)) {
            (Asked::Define(_), Some(Component { session: Some(_), .. })) => return Err(Error::Exist),
            (Asked::Define(definition), _) => self.define(name, definition, local)?,
            (Asked::Register, None) => return Err(Error::InvalidParam),
            (_, None) => return Err(Error::NotExist),
            (Asked::Forget, _) => self.forget(name, local),
            (Asked::Monitor, Some(component)) => return Ok(Some(Reply::Health(component.health(self.processes)))),
            (Asked::Command(command), Some(component)) => {
                let can_register = component.failure.is_none() && matches!(command, Command::Assign(_));
                require(component.session.is_some() || can_register, Error::FailedOperation)?;
                require(command != Command::Remove || component.state.is_some(), Error::NotExist)?;
                component.finish(false, &mut self.operations, local);
                component.task = Some(Task { agent: caller, command, invocation: None });
                return Ok(None);
            }
            (Asked::Register, Some(component)) => {
                require(component.session.is_none(), Error::Exist)?;
                component.session = Some(caller.session);
            }
            (Asked::Unregister, Some(component)) => {
                require(component.session.ok_or(Error::NotExist)? == caller.session, Error::BadOperation)?;
                component.unregister(&mut self.operations, local);
            }
            (Asked::WatchProcess { pid, depth, errors }, Some(component)) => {
                component.watch(pid, (self.processes)(pid, depth), errors)?;
            }
            (Asked::UnwatchProcess { scope, errors }, Some(component)) => component.unwatch(scope, errors)?,
            (Asked::StartHealthcheck { key, invoker }, Some(component)) => {
                require(!component.healthchecks.contains_key(&key), Error::Exist)?;
                require(component.healthchecks.len() < AMF_ITEMS_MAX, Error::NoResources)?;
                component.schedule(key, caller.session, invoker, true, now);
            }
            (Asked::ConfirmHealthcheck { key, is_ok }, Some(component)) => {
                let check = component.healthchecks.get(&key).filter(|check| check.stage == Stage::Confirmation);
                let session = check.ok_or(Error::NotExist)?.session;
                component.schedule(key, session, Invoker::Component, is_ok, now);
            }
            (Asked::StopHealthcheck { key }, Some(component)) => {
                component.healthchecks.remove(&key).ok_or(Error::NotExist)?;
            }
        }
        Ok(Some(Reply::Done))
    }

    fn define(&mut self, name: &Name, definition: Definition, local: &mut Local) -> Result<(), Error> {
        require(definition.healthcheck_period > 0 && definition.healthcheck_timeout > 0, Error::InvalidParam)?;
        self.forget(name, local);
        require(self.components.len() < AMF_ITEMS_MAX, Error::NoResources)?;
        let component = Component::new(name.clone(), definition);
        self.operations.push(component.announcement(Presence::Unassigned));
        self.components.insert(name.clone(), component);
        Ok(())
    }

    fn forget(&mut self, name: &Name, local: &mut Local) {
        if let Some(mut component) = self.components.remove(name) {
            component.finish(false, &mut self.operations, local);
            self.operations.push(component.announcement(Presence::Absent));
        }
    }

    /// Handles `saAmfResponse`. `InvalidParam` if no callback of the session waits for it.
    pub fn handle_response(
        &mut self,
        session: SessionId,
        invocation: u64,
        is_ok: bool,
        now: Stamp,
        local: &mut Local,
    ) -> Result<(), Error> {
        let is_answered = |check: &Healthcheck| check.session == session && check.stage == Stage::Response(invocation);
        for component in self.components.values_mut() {
            match component.command_of(session, invocation) {
                Some(Command::Assign(HaState::Quiescing)) if is_ok => {
                    component.set_state(Some(HaState::Quiescing), &mut self.operations);
                }
                Some(_) => component.finish(is_ok, &mut self.operations, local),
                None => {
                    let Some((key, _)) = component.healthchecks.iter().find(|(_, check)| is_answered(check)) else {
                        continue;
                    };
                    component.schedule(key.clone(), session, Invoker::Framework, is_ok, now);
                }
            }
            return Ok(());
        }
        Err(Error::InvalidParam)
    }

    /// Handles `saAmfCSIQuiescingComplete`. `InvalidParam` if the invocation did not start quiescing.
    pub fn handle_quiesced(
        &mut self,
        session: SessionId,
        invocation: u64,
        is_ok: bool,
        local: &mut Local,
    ) -> Result<(), Error> {
        let quiescing = Some(Command::Assign(HaState::Quiescing));
        let component =
            self.components.values_mut().find(|component| component.command_of(session, invocation) == quiescing);
        component.ok_or(Error::InvalidParam)?.finish(is_ok, &mut self.operations, local);
        Ok(())
    }

    /// Records that an error was reported or cleared.
    pub fn handle_report(&mut self, name: &Name, is_faulty: bool) {
        if let Some(component) = self.components.get_mut(name) {
            component.has_error_report = is_faulty;
        }
    }

    /// Stops the health checks of a session that is finalized. Those of a process that dies go on, and are missed.
    pub fn stop_healthchecks(&mut self, session: SessionId) {
        for component in self.components.values_mut() {
            component.healthchecks.retain(|_, check| check.session != session);
        }
    }

    /// Unregisters the components of a session.
    pub fn close_session(&mut self, session: SessionId, local: &mut Local) {
        for component in self.components.values_mut().filter(|component| component.session == Some(session)) {
            component.unregister(&mut self.operations, local);
        }
    }

    /// Returns the steady time at which a health check is due.
    pub fn deadline(&self) -> Time {
        self.components
            .values()
            .flat_map(|component| component.healthchecks.values())
            .map(|check| check.due)
            .min()
            .unwrap_or(TIME_END)
    }

    /// Makes the callbacks that are due, and notices missed health checks.
    pub fn tick(&mut self, state: &State, now: Stamp, local: &mut Local) {
        let node = local.node();
        for Component { name, definition, session, task, healthchecks, failure, .. } in self.components.values_mut() {
            let mut invoke = |session, callback| {
                self.last_invocation += 1;
                let invocation = self.last_invocation;
                local.push(Output::Event(session, Event::Component { name: name.clone(), invocation, callback }));
                invocation
            };
            if let (Some(session), Some(Task { command, invocation: invocation @ None, .. })) = (*session, task) {
                let callback = match *command {
                    Command::Assign(wanted) => {
                        Callback::SetCsi(state.components().assignment(node, name, definition, wanted))
                    }
                    Command::Remove => Callback::RemoveCsi(definition.csi.clone()),
                    Command::Terminate => Callback::Terminate,
                };
                *invocation = Some(invoke(session, callback));
            }
            for (key, check) in healthchecks.iter_mut().filter(|(_, check)| check.due <= now.steady) {
                if check.stage == Stage::NextCallback {
                    check.stage = Stage::Response(invoke(check.session, Callback::Healthcheck { key: key.clone() }));
                    check.due = now.after(definition.healthcheck_timeout);
                } else {
                    failure.get_or_insert_with(|| format!("health check '{key}' was missed"));
                    check.due = TIME_END;
                }
            }
        }
    }

    /// Takes the operations for the group.
    pub fn take_operations(&mut self) -> Vec<Operation> {
        std::mem::take(&mut self.operations)
    }
}
