//! The resource agent `ocf:systole:amf`. It runs an AMF component as an instance of a promotable clone.
//!
//! The agent owns the component's process, so that it can stop it without `aisd`. The daemon makes the callbacks and
//! watches the component's health.
#![forbid(unsafe_code)]

mod failure;
mod process;
mod settings;

use ais_client::Client;
use clap::{Parser, ValueEnum};
use core_ais_messages::amf::{self, Command, HaState, Health, Operation};
use core_ais_messages::{Error, Mode, Name, Outcome, Reply, Request, TIME_END};
use failure::{Exit, Failure};
use process::Instance;
use settings::Settings;
use std::process::{ExitCode, Stdio};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

/// Time between two checks whether a component that owes a response still runs.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The promotion scores. The active component has the higher one, so that a node that returns takes nothing away.
const STANDBY_SCORE: &str = "--update=5";
const ACTIVE_SCORE: &str = "--update=10";
const NO_SCORE: &str = "--delete";

/// Runs an AMF component under pacemaker, which passes the parameters in the environment; see ocf_systole_amf(7)
#[derive(Parser)]
#[command(name = "amf", version)]
struct Arguments {
    /// The OCF action
    action: Action,
}

#[derive(Clone, Copy, ValueEnum)]
enum Action {
    Start,
    Stop,
    Monitor,
    Promote,
    Demote,
    Notify,
    ValidateAll,
    MetaData,
}

fn main() -> ExitCode {
    let exit = match Arguments::try_parse() {
        Ok(arguments) => act(arguments.action).unwrap_or_else(|failure| {
            sys_os::print_error(format!("ocf-exit-reason:{failure}\n"));
            failure.exit()
        }),
        Err(usage) => {
            let _ignored = usage.print(); // the exit code says enough
            if usage.use_stderr() { Exit::Unimplemented } else { Exit::Success }
        }
    };
    ExitCode::from(exit as u8)
}

fn act(action: Action) -> Result<Exit, Failure> {
    // the rest of the time is for reporting the reason
    let deadline = Instant::now() + settings::timeout() * 9 / 10;
    match action {
        Action::Start => start(&Settings::read()?, deadline)?,
        Action::Stop => stop(deadline)?,
        Action::Monitor => return monitor(deadline),
        Action::Promote => return change_role(&[HaState::Active], ACTIVE_SCORE, deadline),
        Action::Demote => return change_role(&[Settings::read()?.handover, HaState::Standby], STANDBY_SCORE, deadline),
        Action::Notify => {}
        Action::ValidateAll => drop(Settings::read()?),
        Action::MetaData => sys_os::print(include_str!("metadata.xml")),
    }
    Ok(Exit::Success)
}

/// Sends a request to aisd. Gives up at the deadline, or when `has_hope` no longer holds, even if aisd hangs.
fn ask(component: &Name, operation: Operation, deadline: Instant, has_hope: impl Fn() -> bool) -> Outcome {
    let request = Request::Amf(amf::Request::Component(component.clone(), operation));
    let timeout = deadline.saturating_duration_since(Instant::now()).as_nanos().try_into().unwrap_or(TIME_END);
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || {
        sender.send(Client::connect().and_then(|client| client.call(Mode::WaitFor(timeout), request))).is_ok()
    });
    loop {
        match receiver.recv_timeout(POLL_INTERVAL) {
            Ok(outcome) => return outcome,
            Err(_) if Instant::now() >= deadline => return Err(Error::Timeout),
            Err(_) if !has_hope() => return Err(Error::FailedOperation),
            Err(_) => {}
        }
    }
}

fn command(instance: &Instance, command: Command, deadline: Instant) -> Outcome {
    ask(instance.component(), Operation::Command(command), deadline, || instance.is_running())
}

fn health(instance: &Instance, deadline: Instant) -> Result<Health, Failure> {
    if !instance.is_running() {
        return Err(Failure::Ended);
    }
    let Reply::Health(health) = ask(instance.component(), Operation::Monitor, deadline, || true)? else {
        return Err(Error::MessageError.into());
    };
    Ok(health)
}

/// Changes the instance's promotion score. Any resource gets one: it can become a promotable clone without a further action.
fn set_score(change: &str) {
    if !settings::is_in_cluster() {
        return;
    }
    let mut tool = std::process::Command::new("crm_attribute");
    let reason = match tool.args(["--promotion", change]).stdout(Stdio::null()).status() {
        Ok(status) if status.success() => return,
        Ok(status) => status.to_string(),
        Err(error) => error.to_string(),
    };
    sys_os::print_error(format!("Cannot change the promotion score with crm_attribute: {reason}\n"));
}

fn start(settings: &Settings, deadline: Instant) -> Result<(), Failure> {
    if let Some(old) = Instance::find()? {
        if monitor(deadline).is_ok() {
            return Ok(());
        }
        old.kill(deadline)?;
    }
    ask(&settings.component, Operation::Define(settings.definition.clone()), deadline, || true)?;
    let instance = Instance::start(&settings.command, &settings.component)?;
    command(&instance, Command::Assign(HaState::Standby), deadline)?;
    set_score(STANDBY_SCORE);
    Ok(())
}

/// Leads the component through some states, unless it has the last one already.
fn change_role(states: &[HaState], score: &str, deadline: Instant) -> Result<Exit, Failure> {
    let Some(instance) = Instance::find()?.filter(Instance::is_running) else { return Ok(Exit::NotRunning) };
    if health(&instance, deadline)?.state.as_ref() != states.last() {
        for state in states {
            command(&instance, Command::Assign(*state), deadline)?;
        }
    }
    set_score(score);
    Ok(Exit::Success)
}

/// A failure leaves the score alone. Pacemaker would otherwise cancel this monitor to demote, and never get its result.
fn monitor(deadline: Instant) -> Result<Exit, Failure> {
    let Some(instance) = Instance::find()? else { return Ok(Exit::NotRunning) };
    let Health { state, failure } = health(&instance, deadline)?;
    let (exit, score) = match (state, failure) {
        (_, Some(reason)) => return Err(Failure::Unhealthy { reason, is_active: state == Some(HaState::Active) }),
        (Some(HaState::Active), None) => (Exit::Promoted, ACTIVE_SCORE),
        (Some(HaState::Standby), None) => (Exit::Success, STANDBY_SCORE),
        (_, None) => return Err(Failure::BetweenRoles),
    };
    // the score may be missing: pacemaker was restarted, or an earlier change has failed
    set_score(score);
    Ok(exit)
}

/// Gives the component half of the time to end by itself. Only a process that survives SIGKILL makes this fail.
fn stop(deadline: Instant) -> Result<(), Failure> {
    if let Some(instance) = Instance::find()? {
        let grace = Instant::now() + settings::timeout() / 2;
        let _ignored = command(&instance, Command::Remove, grace); // it is killed in any case
        if command(&instance, Command::Terminate, grace).is_ok() {
            instance.await_end(grace.min(Instant::now() + process::EXIT_TIMEOUT));
        }
        instance.kill(deadline)?;
        let _ignored = ask(instance.component(), Operation::Forget, grace, || true); // the next start replaces it
    }
    set_score(NO_SCORE);
    Ok(())
}
