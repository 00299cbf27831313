//! Runs actions of devices: their order, delays, timeouts and retries.

use super::Delegate;
use super::job::{Job, Work};
use crate::action::{Action, AgentExit, RunId};
use crate::agent::agent_for;
use crate::device::{ACTION_LIMIT, Device};
use core_agents::{Class, Ended, ExecStatus, Outcome, ProcessExit, StartError, output_lines};
use core_cib_model::values::{FenceAction, NodeName};
use core_messages::fencer::{Delay, FenceResult, code};
use core_types::{Level, LogLine, Now};
use std::collections::BTreeMap;
use std::time::Duration;

/// Timeout of actions without one.
const TIMEOUT: Duration = Duration::from_secs(60);
/// Delay before a failed action runs again.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Part of the timeout, in percent, after which a failed action does not run again.
const RETRY_UNTIL: u32 = 70;
/// Reason for the failure of an agent without its secrets.
const NO_SECRETS: &str = "Failed to get CIB secrets";
/// Time after which a killed agent that does not end is ignored.
const KILL_TIMEOUT: Duration = Duration::from_secs(5);

/// An action of a device.
#[derive(Clone, Debug)]
pub(super) struct Command {
    pub(super) job: Job,
    pub(super) action: FenceAction,
    pub(super) target: Option<NodeName>,
    /// Id of the device.
    pub(super) device: String,
    /// Timeout of all attempts together.
    timeout: Duration,
    pub(super) state: State,
    /// Whether the target has joined since the agent started. The device may have acted before that.
    pub(super) is_outdated: bool,
}

/// How far an action is.
#[derive(Clone, Debug)]
pub(super) enum State {
    /// It waits for the device, and for the end of its delay.
    Queued { not_before: Option<Duration> },
    /// Its agent runs.
    Running(Attempt),
    /// It failed and will run again at `until`.
    Pausing {
        until: Duration,
        /// Number of the next attempt.
        number: u32,
        /// Start of the first attempt.
        began: Duration,
    },
}

/// One of several runs of an agent. The device may be removed meanwhile.
#[derive(Clone, Debug)]
pub(super) struct Attempt {
    /// 1 for the first.
    number: u32,
    /// Maximum number of attempts.
    count: u32,
    agent: String,
    /// The action that the agent supports.
    action: FenceAction,
    /// Start of the first attempt.
    began: Duration,
    /// When the agent is killed. After that, when it is ignored.
    limit: Duration,
    timed_out: bool,
}

impl Attempt {
    /// Makes this attempt the last one.
    pub(super) fn forbid_retries(&mut self) {
        self.count = self.number;
    }
}

impl Command {
    /// Returns when the delay or the pause ends, or when the agent times out; `None` if the action only waits for its
    /// device.
    pub(super) fn next_timer(&self) -> Option<Duration> {
        match &self.state {
            State::Queued { not_before } => *not_before,
            State::Running(attempt) => Some(attempt.limit),
            State::Pausing { until, .. } => Some(*until),
        }
    }

    /// Records that a node has joined, which matters if the action has started for it.
    pub(super) fn handle_join(&mut self, node: &str) {
        let is_target = self.target.as_ref().is_some_and(|target| target == node);
        self.is_outdated |= is_target && matches!(self.state, State::Running(_));
    }

    /// Returns ` targeting n1`, or nothing.
    pub(super) fn targeting(&self) -> String {
        self.target.as_ref().map_or_else(String::new, |target| format!(" targeting {target}"))
    }
}

/// Returns the result of an agent that ran, and a line for the log.
fn interpret_exit(exit: &ProcessExit, attempt: &Attempt, key: &str, pid: u32, timeout: Duration) -> (Outcome, LogLine) {
    let class = Class::Stonith;
    let ended = Ended {
        class,
        agent: class.agent_label(),
        action: attempt.action.name(),
        key,
        pid,
        timeout: i32::try_from(timeout.as_millis()).unwrap_or(i32::MAX),
        timed_out: attempt.timed_out,
        cancelled: false,
    };
    let signal = exit.signal.as_ref().map(|(number, name)| (*number, name.as_str()));
    let (outcome, level, text) = ended.outcome(exit.code, signal, &exit.stderr);
    (outcome, LogLine::new(level, "async_action_complete", text))
}

/// Returns the result of an action whose device was removed.
pub(super) fn removed_device() -> FenceResult {
    let reason = "Device was removed before action could be executed";
    Outcome::with_reason(code::ERROR, ExecStatus::NoFenceDevice, reason).into()
}

impl Delegate {
    /// Queues an action of a device (`schedule_stonith_command()`).
    pub(super) fn queue_command(&mut self, job: Job, device: &str, work: Work, now: Now) {
        let id = RunId(self.next_id());
        let Work { action, target, timeout, delay } = work;
        let own_timeout = self.devices.get(device).and_then(|device| device.timeout(&action));
        let mut command = Command {
            job,
            action,
            target,
            device: device.to_owned(),
            timeout: own_timeout.or(timeout).unwrap_or(TIMEOUT),
            state: State::Queued { not_before: None },
            is_outdated: false,
        };

        if delay != Delay::Disabled {
            let wait = self.compute_delay(&command, delay.requested(), now);
            command.state = State::Queued { not_before: (!wait.is_zero()).then(|| now.monotonic + wait) };
        }
        self.commands.insert(id, command);
    }

    /// Returns the `requested` delay plus, for fencing, a random time between `pcmk_delay_base` and `pcmk_delay_max`.
    /// Logs the delay.
    fn compute_delay(&mut self, command: &Command, requested: Duration, now: Now) -> Duration {
        const FUNCTION: &str = "schedule_stonith_command";
        let Command { action, device, target, timeout, .. } = command;
        let delays = self.devices.get(device).map_or_default(|device| device.delays(action, target.as_deref()));
        let [base, max] = [delays.shortest(), delays.longest()].map(|time| time.as_secs());

        if delays.base > delays.longest() {
            let text = format!(
                "pcmk_delay_base ({}s) is larger than pcmk_delay_max ({max}s) for {action} using {device} (limiting to \
                 maximum delay)",
                delays.base.as_secs()
            );
            self.output.log(Level::Warning, FUNCTION, text);
        }

        // As upstream's, the random part is a whole number of seconds.
        let choices = max - base + u64::from(self.release.has(core_types::Change::DelaysReachTheirMaximum));
        let random: u64 =
            now.random.checked_rem(choices.into()).and_then(|seconds| seconds.try_into().ok()).unwrap_or(0);
        let delay = requested + Duration::from_secs(base + random);

        if !delay.is_zero() {
            let [delay, timeout, requested] = [delay, *timeout, requested].map(|time| time.as_secs());
            let text = format!(
                "Delaying '{action}' action{} using {device} for {delay}s | timeout={timeout}s requested_delay={requested}s \
                 base={base}s max={max}s",
                command.targeting()
            );
            self.output.log(Level::Notice, FUNCTION, text);
        }
        delay
    }

    /// Starts queued actions as far as their devices have room for them.
    pub(super) fn start_commands(&mut self, now: Now) {
        while let Some(id) = self.next_command() {
            self.run_attempt(id, 1, now.monotonic, now);
        }
    }

    /// Returns the oldest queued action whose delay is over and whose device is below its `pcmk_action_limit`. Checks
    /// for searches obey the limit, but do not count for it. Actions of removed devices can always start.
    fn next_command(&self) -> Option<RunId> {
        let mut active = BTreeMap::new();
        for command in self.commands.values() {
            if matches!(command.job, Job::Order(_)) && !matches!(command.state, State::Queued { .. }) {
                *active.entry(command.device.as_str()).or_insert(0) += 1;
            }
        }
        let has_room = |device: &Device| {
            let count = active.get(device.definition.id.as_str()).copied().unwrap_or(0);
            device.parameters.get(ACTION_LIMIT).is_none_or(|limit| count < limit)
        };
        let can_start = |command: &Command| {
            matches!(command.state, State::Queued { not_before: None })
                && self.devices.get(&command.device).is_none_or(has_room)
        };
        self.commands.iter().find(|(_, command)| can_start(command)).map(|(id, _)| *id)
    }

    /// Starts attempt `number` of an action; `began` is the start of the first one. Fails the action if its device is
    /// gone. The watchdog runs no agent.
    fn run_attempt(&mut self, id: RunId, number: u32, began: Duration, now: Now) {
        let Some(command) = self.commands.get_mut(&id) else { return };
        let Some(device) = self.devices.get(&command.device) else {
            return self.complete_command(id, &removed_device(), 0, now);
        };
        let (action, target) = (device.supported_action(&command.action), command.target.as_deref());
        let mut lines = Vec::new();
        if *action != command.action {
            let text = format!(
                "Remapping '{}' action{} using {} to '{action}' because agent '{}' does not support reboot",
                command.action,
                command.targeting(),
                command.device,
                device.definition.agent
            );
            lines.push(LogLine::new(Level::Notice, "stonith_device_execute", text));
        }
        let node_id = target.filter(|_| device.wants_node_id()).and_then(|target| self.nodes.id(target));
        let agent = agent_for(device, action, target, node_id, &mut lines);
        command.state = State::Running(Attempt {
            number,
            count: device.parameters.attempts(action),
            agent: device.definition.agent.clone(),
            action: action.clone(),
            began,
            limit: began + command.timeout,
            timed_out: false,
        });
        self.output.extend(lines.into_iter().map(Action::Log));
        if self.is_watchdog(id) {
            self.run_watchdog(id, now);
        } else {
            self.output.push(Action::Run(id, agent));
        }
    }

    /// Logs the end of an action's agent. Retries a failed action if possible, and completes it otherwise.
    pub(super) fn command_ended(&mut self, id: RunId, ending: AgentExit, now: Now) {
        // it may have been ignored because it did not end when it was killed
        let Some(command) = self.commands.get(&id) else { return };
        let State::Running(attempt) = &command.state else { return };
        let Attempt { number, count, agent, action, .. } = attempt;
        let key = format!("{agent}_{action}_{number}of{count}");
        let mut lines = Vec::new();
        let (outcome, exit) = match ending.exit {
            Ok(exit) => {
                let (outcome, line) = interpret_exit(&exit, attempt, &key, ending.pid, command.timeout);
                lines.push(line);
                (outcome, exit)
            }
            Err(error) => {
                let (outcome, _, line) = error.outcome(Class::Stonith, action.name(), agent, &key, &command.device);
                lines.push(line);
                let no_secrets = || Outcome::with_reason(code::ERROR, ExecStatus::NoSecrets, NO_SECRETS);
                let outcome = if error == StartError::NoSecrets { no_secrets() } else { outcome };
                (outcome, ProcessExit::default())
            }
        };
        let prefix = format!("{agent}[{}] stderr:", ending.pid);
        let stderr = output_lines(&prefix, &exit.stderr);
        lines.extend(stderr.map(|line| LogLine::new(Level::Warning, "log_action", line)));
        self.output.extend(lines.into_iter().map(Action::Log));
        if !outcome.is_success() && self.schedule_retry(id, outcome.status, now) {
            return;
        }
        let output = Some(exit.stdout).filter(|output| !output.is_empty());
        self.complete_command(id, &FenceResult { outcome, output }, ending.pid, now);
    }

    /// Schedules another run of a failed action, if there are attempts and time left (`update_remaining_timeout()`). Returns
    /// whether it runs again.
    fn schedule_retry(&mut self, id: RunId, status: ExecStatus, now: Now) -> bool {
        let Some(command) = self.commands.get_mut(&id) else { return false };
        let timeout = command.timeout;
        let State::Running(last) = &command.state else { return false };
        let Attempt { number, count, agent, action, began, .. } = last;
        if number >= count {
            let text =
                format!("Attempted to execute agent {agent} ({action}) the maximum number of times ({count}) allowed");
            self.output.log(Level::Info, "update_remaining_timeout", text);
            return false;
        }
        let elapsed = now.monotonic.saturating_sub(*began);
        if matches!(status, ExecStatus::Timeout | ExecStatus::NoSecrets) || elapsed >= timeout * RETRY_UNTIL / 100 {
            return false;
        }
        let (number, left) = (number + 1, (timeout - elapsed).as_secs());
        let text = format!("Attempt {number} to execute {agent} ({action}). remaining timeout is {left}");
        command.state = State::Pausing { until: now.monotonic + RETRY_DELAY, number, began: *began };
        self.output.log(Level::Info, "internal_stonith_action_execute", text);
        true
    }

    /// Ends delays and pauses, and kills agents that exceed their time limit.
    pub(super) fn tick_commands(&mut self, now: Now) {
        let is_due = |command: &Command| command.next_timer().is_some_and(|at| at <= now.monotonic);
        let due: Vec<RunId> = self.commands.iter().filter(|(_, command)| is_due(command)).map(|(id, _)| *id).collect();
        for id in due {
            let Some(command) = self.commands.get_mut(&id) else { continue };
            match &mut command.state {
                State::Queued { not_before } => *not_before = None,
                State::Pausing { number, began, .. } => {
                    let (number, began) = (*number, *began);
                    self.run_attempt(id, number, began, now);
                }
                State::Running(attempt) if !attempt.timed_out => {
                    (attempt.timed_out, attempt.limit) = (true, now.monotonic + KILL_TIMEOUT);
                    self.output.push(Action::Kill(id));
                }
                State::Running(_) => {
                    let text = format!("Agent of {} for '{}' will not die!", command.device, command.action);
                    self.output.log(Level::Warning, "child_timeout_callback", text);
                    let reason = "Fence agent did not end when it was killed";
                    let outcome = Outcome::with_reason(code::ERROR, ExecStatus::Timeout, reason);
                    self.complete_command(id, &outcome.into(), 0, now);
                }
            }
        }
    }
}
