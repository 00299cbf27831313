//! Systemd units as agents: the calls to systemd for an action, and the interpretation of its replies.
//!
//! Replaces `lib/services/systemd.c` (2.1.5). An action first loads the unit, which returns its object. Then it starts or stops
//! the unit or queries its state. While the cluster runs a unit, an override file changes its settings.

use crate::codes::ocf;
use crate::outcome::{ExecStatus, Outcome};
use std::time::Duration;

/// Suffixes of units that can be resources.
const UNIT_SUFFIXES: [&str; 5] = [".service", ".socket", ".mount", ".timer", ".path"];
const SERVICE: &str = ".service";
/// Instance name for a template without one.
const INSTANCE: &str = "pacemaker";
/// Errors for a missing unit.
const MISSING_UNIT_ERRORS: [&str; 3] = ["InvalidName", "LoadFailed", "NoSuchUnit"];
/// Errors while systemd is off the bus, as during `systemctl daemon-reexec`.
const OFF_BUS_ERRORS: [&str; 6] =
    ["NoReply", "ServiceUnknown", "NameHasNoOwner", "Timeout", "TimedOut", "Disconnected"];
/// The states in which an active unit reloads its configuration or its mounts.
const RELOAD_STATES: [&str; 2] = ["reloading", "refreshing"];
const BUS_PREFIX: &str = "org.freedesktop.DBus.Error.";
const SYSTEMD_ERROR_PREFIX: &str = "org.freedesktop.systemd1.";

/// A call to systemd.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UnitCall {
    /// Load the named unit. Returns the path of its object.
    Load(String),
    /// Get a text property of the unit with this object.
    Property(String, &'static str),
    /// Get the path of the open job of the unit with this object; `/` if there is none.
    Job(String),
    /// Get the start timeout of the service with this object, which also limits its reloads. Returns nothing if it has none.
    StartTimeout(String),
    /// Start the named unit. Returns the path of a job.
    Start(String),
    /// See [`UnitCall::Start`].
    Stop(String),
    /// See [`UnitCall::Start`].
    Restart(String),
    /// Reload the unit files.
    Reload,
    /// List the names of unit files.
    List,
}

/// A reply of systemd.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UnitAnswer {
    /// The path of an object.
    Path(String),
    /// A property's value.
    Text(String),
    /// A length of time.
    Time(Duration),
    /// A list of names.
    Names(Vec<String>),
    /// A reply of an unexpected type.
    Unexpected,
    /// Success without a value.
    Nothing,
    /// An error or a missing reply: the name of the D-Bus error and its text.
    Refused(String, String),
}

impl UnitAnswer {
    /// Returns whether systemd was off the bus, so that the call should be repeated.
    #[must_use]
    pub fn is_off_bus(&self) -> bool {
        match self {
            UnitAnswer::Refused(name, _) => {
                name.strip_prefix(BUS_PREFIX).is_some_and(|error| OFF_BUS_ERRORS.contains(&error))
            }
            _ => false,
        }
    }
}

/// A change to the override file before a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Override {
    /// Write the file.
    Write,
    /// Remove the file.
    Remove,
}

/// The next step of an action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UnitStep {
    /// Change the override file, make this call, and pass the reply to [`UnitAction::next`].
    Call(Option<Override>, UnitCall),
    /// Systemd is off the bus: repeat [`UnitAction::repeated`] after a pause.
    Repeat,
    /// The final result.
    Done(Outcome),
}

/// The reply that an action waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    Load,
    /// The open job of the unit, to check whether an earlier job is still open.
    OpenJob,
    State,
    /// The time that systemd allows for a reload.
    ReloadLimit,
    Job,
}

/// An action on a unit.
#[derive(Clone, Debug)]
pub struct UnitAction {
    unit: String,
    action: String,
    /// Whether a client waits for its end. Such clients get more precise results.
    is_awaited: bool,
    stage: Stage,
    /// Path of the unit's object, once the unit is loaded.
    object: String,
    /// The last call.
    call: UnitCall,
    /// Path of the job for a start, stop or restart, as long as it may be open.
    job: Option<String>,
    /// Whether a monitor that meets a reload asks how long that may take.
    asks_for_reload_limit: bool,
    /// See [`UnitAction::reload`].
    reload: Option<Duration>,
}

impl UnitAction {
    /// Stands for a job whose path is unknown. It matches whichever job of the unit is open.
    pub const ANY_JOB: &str = "*";

    /// Creates an action. Also returns its first call.
    #[must_use]
    pub fn begin(unit: &str, action: &str, is_awaited: bool) -> (UnitAction, UnitCall) {
        let call = UnitCall::Load(unit_file(unit, false));
        let (unit, action) = (unit.to_owned(), action.to_owned());
        let (object, job) = (String::new(), None);
        let action = UnitAction {
            unit,
            action,
            is_awaited,
            stage: Stage::Load,
            object,
            call: call.clone(),
            job,
            asks_for_reload_limit: false,
            reload: None,
        };
        (action, call)
    }

    /// Makes a monitor return "pending" while this job of the unit is open, because the unit's state is meaningless before its
    /// end.
    #[must_use]
    pub fn after_job(self, job: Option<String>) -> UnitAction {
        UnitAction { job, ..self }
    }

    /// Sets whether a monitor that finds the unit reloading also asks how long systemd allows for that.
    #[must_use]
    pub fn with_reload_limit(self, asks_for_reload_limit: bool) -> UnitAction {
        UnitAction { asks_for_reload_limit, ..self }
    }

    /// Returns the time that systemd allows for the reload that a monitor has found; `None` if there is no reload. It is zero if
    /// systemd has no limit, or was not asked.
    #[must_use]
    pub fn reload(&self) -> Option<Duration> {
        self.reload
    }

    /// Returns the path of the job that this action started or waits for; `None` if it has ended.
    #[must_use]
    pub fn job(&self) -> Option<&str> {
        self.job.as_deref()
    }

    /// Returns the call that checks [`UnitAction::job`]. Its reply is the same path while the job is open. Returns `None` without
    /// a job.
    #[must_use]
    pub fn job_query(&self) -> Option<UnitCall> {
        self.job.is_some().then(|| UnitCall::Job(self.object.clone()))
    }

    /// Returns the last call, to be repeated if its reply is lost. Returns `None` for a restart, because a second one would stop
    /// the unit again. A second start or stop joins the first one's job.
    #[must_use]
    pub fn repeated(&self) -> Option<UnitCall> {
        Some(self.call.clone()).filter(|call| !matches!(call, UnitCall::Restart(_)))
    }

    /// Handles a reply and returns the next step. Clients that wait for the action's end get an error instead of
    /// [`UnitStep::Repeat`].
    pub fn next(&mut self, answer: UnitAnswer) -> UnitStep {
        if answer.is_off_bus() && !self.is_awaited && self.repeated().is_some() {
            return UnitStep::Repeat;
        }
        let step = self.handle_reply(answer);
        if let UnitStep::Call(_, call) = &step {
            self.call = call.clone();
        }
        step
    }

    /// Interprets a reply according to the current stage. Returns the next call or the action's result. A start, stop
    /// or restart succeeds once systemd has queued its job.
    fn handle_reply(&mut self, answer: UnitAnswer) -> UnitStep {
        match (self.stage, answer) {
            (Stage::Load, UnitAnswer::Path(object)) => self.handle_loaded(object),
            (Stage::Load, _) if !self.is_awaited => {
                let reason = format!("No DBus object found for systemd unit {}", self.unit);
                UnitStep::Done(Outcome::with_reason(ocf::UNKNOWN_ERROR, ExecStatus::Error, reason))
            }
            (Stage::Load | Stage::Job, UnitAnswer::Refused(name, _)) => UnitStep::Done(self.convert_error(&name)),
            (Stage::Load, _) => {
                let reason = "systemd DBus method had unexpected reply";
                UnitStep::Done(Outcome::with_reason(ocf::UNKNOWN_ERROR, ExecStatus::Error, reason))
            }
            (Stage::OpenJob, UnitAnswer::Path(job)) if self.waits_for(&job) => {
                self.job = Some(job);
                UnitStep::Done(Outcome::new(ocf::UNKNOWN, ExecStatus::Pending))
            }
            (Stage::OpenJob, _) => {
                self.job = None;
                self.query_state()
            }
            (Stage::State, UnitAnswer::Text(state)) if RELOAD_STATES.contains(&state.as_str()) => self.handle_reload(),
            (Stage::ReloadLimit, answer) => {
                if let UnitAnswer::Time(limit) = answer {
                    self.reload = Some(limit);
                }
                UnitStep::Done(Outcome::new(ocf::OK, ExecStatus::Done))
            }
            (Stage::State, UnitAnswer::Text(state)) => UnitStep::Done(unit_state_outcome(&state)),
            (Stage::State, _) => {
                let reason = format!("Could not get state for unit {} from DBus", self.unit);
                UnitStep::Done(Outcome::with_reason(ocf::UNKNOWN_ERROR, ExecStatus::Error, reason))
            }
            (Stage::Job, UnitAnswer::Path(job)) => {
                self.job = Some(job);
                UnitStep::Done(Outcome::new(ocf::OK, ExecStatus::Done))
            }
            (Stage::Job, _) => {
                let reason = "systemd DBus method had unexpected reply";
                UnitStep::Done(Outcome::with_reason(ocf::OK, ExecStatus::Done, reason))
            }
        }
    }

    /// Returns the next step of a monitor that has found its unit reloading. Such a unit counts as active.
    fn handle_reload(&mut self) -> UnitStep {
        self.reload = Some(Duration::ZERO);
        if !self.asks_for_reload_limit {
            return UnitStep::Done(Outcome::new(ocf::OK, ExecStatus::Done));
        }

        self.stage = Stage::ReloadLimit;
        UnitStep::Call(None, UnitCall::StartTimeout(self.object.clone()))
    }

    /// Returns whether the reply to [`UnitCall::Job`] is the job that this action waits for.
    fn waits_for(&self, open: &str) -> bool {
        self.job().is_some_and(|job| job == open || (job == UnitAction::ANY_JOB && open != "/"))
    }

    /// Returns the call for the unit's `ActiveState`, and expects its reply next.
    fn query_state(&mut self) -> UnitStep {
        self.stage = Stage::State;
        UnitStep::Call(None, UnitCall::Property(self.object.clone(), "ActiveState"))
    }

    /// Stores the loaded unit's object and returns the action's next call. A monitor first checks an earlier job, if
    /// there is one. Unknown actions end as not implemented.
    fn handle_loaded(&mut self, object: String) -> UnitStep {
        let file = unit_file(&self.unit, false);
        (self.stage, self.object) = (Stage::Job, object);
        match self.action.as_str() {
            "monitor" | "status" => match self.job_query() {
                Some(call) => {
                    self.stage = Stage::OpenJob;
                    UnitStep::Call(None, call)
                }
                None => self.query_state(),
            },
            "start" => UnitStep::Call(Some(Override::Write), UnitCall::Start(file)),
            "stop" => UnitStep::Call(Some(Override::Remove), UnitCall::Stop(file)),
            "restart" => UnitStep::Call(None, UnitCall::Restart(file)),
            action => {
                let reason = format!("Action {action} not implemented for systemd resources");
                UnitStep::Done(Outcome::with_reason(ocf::UNIMPLEMENTED, ExecStatus::Error, reason))
            }
        }
    }

    /// Returns the result for the D-Bus error with this name. A missing unit is a success for a stop, and "not
    /// installed" for other actions.
    fn convert_error(&self, name: &str) -> Outcome {
        let is_missing =
            MISSING_UNIT_ERRORS.iter().any(|error| name.contains(&format!("{SYSTEMD_ERROR_PREFIX}{error}")));
        match self.action.as_str() {
            _ if !is_missing => {
                Outcome::with_reason(ocf::UNKNOWN_ERROR, ExecStatus::Error, "Unable to invoke systemd DBus method")
            }
            action if action.eq_ignore_ascii_case("stop") => Outcome::new(ocf::OK, ExecStatus::Done),
            _ => {
                let reason = format!("systemd unit {} not found", self.unit);
                Outcome::with_reason(ocf::NOT_INSTALLED, ExecStatus::NotInstalled, reason)
            }
        }
    }
}

/// Converts a unit's state to the result of a monitor (`ActiveState` in org.freedesktop.systemd1(5)).
#[must_use]
pub fn unit_state_outcome(state: &str) -> Outcome {
    match state {
        _ if state == "active" || RELOAD_STATES.contains(&state) => Outcome::new(ocf::OK, ExecStatus::Done),
        "activating" | "deactivating" => Outcome::new(ocf::UNKNOWN, ExecStatus::Pending),
        state => Outcome::with_reason(ocf::NOT_RUNNING, ExecStatus::Done, state),
    }
}

/// Converts the monitor result of a unit whose job has ended to the result of its start or stop. "Not running" is a success after a
/// stop, and an error after a start: if a required unit fails, systemd leaves this one inactive, not failed.
#[must_use]
pub fn unit_job_outcome(monitor: Outcome, is_stop: bool) -> Outcome {
    match (monitor.code, monitor.status) {
        (ocf::NOT_RUNNING, ExecStatus::Done) if is_stop => Outcome { code: ocf::OK, ..monitor },
        (ocf::NOT_RUNNING, ExecStatus::Done) => Outcome { code: ocf::UNKNOWN_ERROR, ..monitor },
        _ => monitor,
    }
}

/// Returns whether a unit with this load state exists.
#[must_use]
pub fn unit_exists(load_state: &str) -> bool {
    matches!(load_state, "loaded" | "masked")
}

/// Returns the index of a file name's suffix if units with it can be resources.
fn suffix_index(name: &str) -> Option<usize> {
    let at = name.rfind('.')?;
    UNIT_SUFFIXES.contains(&&name[at..]).then_some(at)
}

/// Returns systemd's name for an agent: adds `.service` if it has no unit suffix. A template gets the instance name
/// `pacemaker` if `any_instance` is set or the name has a suffix.
#[must_use]
pub fn unit_file(name: &str, any_instance: bool) -> String {
    match suffix_index(name) {
        Some(at) if name[..at].ends_with('@') => format!("{}{INSTANCE}{}", &name[..at], &name[at..]),
        Some(_) => name.to_owned(),
        None if any_instance && name.ends_with('@') => format!("{name}{INSTANCE}{SERVICE}"),
        None => format!("{name}{SERVICE}"),
    }
}

/// Returns the agents in a list of unit files, sorted without regard to case.
#[must_use]
pub fn unit_agents(files: &[String]) -> Vec<String> {
    let names = files.iter().rev().filter_map(|file| {
        let name = file.rsplit('/').next().unwrap_or(file);
        suffix_index(name).map(|_| name.strip_suffix(SERVICE).unwrap_or(name).to_owned())
    });
    let mut names: Vec<String> = names.collect();
    names.sort_by_cached_key(|name| name.to_ascii_lowercase());
    names
}

/// Returns an agent's override: the name of its directory, the file name and the content. It orders the unit before pacemaker, so
/// that systemd stops the unit after pacemaker, and stops systemd from restarting a service. Returns `None` if the name is no
/// valid unit name.
#[must_use]
pub fn unit_override(agent: &str) -> Option<(String, &'static str, String)> {
    let is_name = !agent.is_empty() && !agent.contains('/') && !agent.contains('\n');
    let file = unit_file(agent, false);
    let service = if file.ends_with(SERVICE) { "[Service]\nRestart=no\n\n" } else { "" };
    let text = format!(
        "[Unit]\nDescription=Cluster Controlled {agent}\nBefore=pacemaker.service pacemaker_remote.service\n\n{service}"
    );
    is_name.then(|| (format!("{file}.d"), "50-pacemaker.conf", text))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn begin_action(action: &str, is_awaited: bool) -> UnitAction {
        let (mut unit, call) = UnitAction::begin("web", action, is_awaited);
        assert_eq!(call, UnitCall::Load("web.service".to_owned()));
        let step = unit.next(UnitAnswer::Path("/u/web".to_owned()));
        let expected = match action {
            "start" => UnitStep::Call(Some(Override::Write), UnitCall::Start("web.service".to_owned())),
            "stop" => UnitStep::Call(Some(Override::Remove), UnitCall::Stop("web.service".to_owned())),
            "restart" => UnitStep::Call(None, UnitCall::Restart("web.service".to_owned())),
            _ => UnitStep::Call(None, UnitCall::Property("/u/web".to_owned(), "ActiveState")),
        };
        assert_eq!(step, expected);
        unit
    }

    fn code(step: UnitStep) -> (i32, ExecStatus) {
        match step {
            UnitStep::Done(outcome) => (outcome.code, outcome.status),
            step => panic!("{step:?}"),
        }
    }

    fn error(name: &str) -> UnitAnswer {
        UnitAnswer::Refused(format!("{SYSTEMD_ERROR_PREFIX}{name}"), String::new())
    }

    #[test]
    fn units_are_loaded_before_other_calls() {
        for (state, expected) in [
            ("active", (0, ExecStatus::Done)),
            ("reloading", (0, ExecStatus::Done)),
            ("refreshing", (0, ExecStatus::Done)),
            ("activating", (193, ExecStatus::Pending)),
            ("inactive", (7, ExecStatus::Done)),
            ("failed", (7, ExecStatus::Done)),
        ] {
            assert_eq!(
                code(begin_action("status", false).next(UnitAnswer::Text(state.to_owned()))),
                expected,
                "{state}"
            );
        }
        assert_eq!(
            code(begin_action("start", false).next(UnitAnswer::Path("/job/1".to_owned()))),
            (0, ExecStatus::Done)
        );
        assert_eq!(code(begin_action("start", true).next(error("NoSuchUnit"))), (5, ExecStatus::NotInstalled));
        assert_eq!(code(begin_action("stop", true).next(error("NoSuchUnit"))), (0, ExecStatus::Done));
        assert_eq!(code(begin_action("stop", true).next(error("Other"))), (1, ExecStatus::Error));
        assert_eq!(code(begin_action("monitor", true).next(error("Other"))), (1, ExecStatus::Error));
        let (mut unit, _) = UnitAction::begin("web", "promote", true);
        assert_eq!(code(unit.next(UnitAnswer::Path("/u".to_owned()))), (3, ExecStatus::Error));
        let (mut unit, _) = UnitAction::begin("web", "start", true);
        assert_eq!(code(unit.next(error("LoadFailed"))), (5, ExecStatus::NotInstalled));
        let (mut unit, _) = UnitAction::begin("web", "start", false);
        assert_eq!(code(unit.next(error("LoadFailed"))), (1, ExecStatus::Error));
    }

    #[test]
    fn agent_names_are_converted_to_unit_names() {
        for (name, any, file) in [
            ("web", false, "web.service"),
            ("web.socket", false, "web.socket"),
            ("web.x", false, "web.x.service"),
            ("web@", false, "web@.service"),
            ("web@", true, "web@pacemaker.service"),
            ("web@.timer", false, "web@pacemaker.timer"),
            ("web@one", true, "web@one.service"),
        ] {
            assert_eq!(unit_file(name, any), file);
        }
        let files = ["/lib/systemd/system/b.service", "/x/A.timer", "/x/c.target", "plain", "/x/a.service"];
        assert_eq!(unit_agents(&files.map(str::to_owned)), ["a", "A.timer", "b"]);
        assert!(unit_override("../x").is_none());
    }

    #[test]
    fn overrides_are_in_the_unit_s_drop_in_directory() {
        for (agent, folder, restarts) in [
            ("web", "web.service.d", true),
            ("web.service", "web.service.d", true),
            ("web@one", "web@one.service.d", true),
            ("web.timer", "web.timer.d", false),
            ("web@.socket", "web@pacemaker.socket.d", false),
        ] {
            let (found, _, text) = unit_override(agent).unwrap();
            assert_eq!(found.as_str(), folder, "{agent}");
            assert_eq!(text.contains("[Service]"), restarts, "{agent}");
        }
    }

    #[test]
    fn calls_are_repeated_while_systemd_is_disconnected() {
        for name in ["NoReply", "ServiceUnknown"] {
            let lost = || UnitAnswer::Refused(format!("{BUS_PREFIX}{name}"), String::new());
            for action in ["monitor", "start", "stop"] {
                let (mut unit, call) = UnitAction::begin("web", action, false);
                assert_eq!(unit.next(lost()), UnitStep::Repeat);
                assert_eq!(unit.repeated(), Some(call));
                let UnitStep::Call(_, call) = unit.next(UnitAnswer::Path("/u/web".to_owned())) else {
                    panic!("{action}")
                };
                assert_eq!(unit.next(lost()), UnitStep::Repeat);
                assert_eq!(unit.repeated(), Some(call));
            }
            assert_eq!(
                code(begin_action("restart", false).next(lost())),
                (1, ExecStatus::Error),
                "the restart may have been done"
            );
        }
    }

    #[test]
    fn monitors_return_pending_until_the_job_has_ended() {
        let mut start = begin_action("start", false);
        assert_eq!(code(start.next(UnitAnswer::Path("/job/1".to_owned()))), (0, ExecStatus::Done));
        let look = |open: &str| {
            let (unit, _) = UnitAction::begin("web", "monitor", false);
            let mut unit = unit.after_job(start.job().map(str::to_owned));
            let asked = unit.next(UnitAnswer::Path("/u/web".to_owned()));
            assert_eq!(asked, UnitStep::Call(None, UnitCall::Job("/u/web".to_owned())));
            (unit.next(UnitAnswer::Path(open.to_owned())), unit.job().is_some())
        };
        let (step, is_open) = look("/job/1");
        assert_eq!(code(step), (193, ExecStatus::Pending));
        assert!(is_open);
        for ended in ["/", "/job/2"] {
            let state = UnitStep::Call(None, UnitCall::Property("/u/web".to_owned(), "ActiveState"));
            assert_eq!(look(ended), (state, false));
        }
    }
}
