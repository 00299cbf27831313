//! The steps of a scenario as a shell script. The drill runs this very script, so a user can shorten it and run it again.
//!
//! The script prints each step as a line, and waits until the drill answers with an empty one.

use scenario::{Action, Command, Daemon, Host, Misbehaviour, Resource, Scenario, Section, Step};
use std::{
    io::{self, BufRead, BufReader, Write},
    path::Path,
    process::{self, Child, Stdio},
    sync::mpsc::{self, Receiver, TryRecvError},
    thread,
};
use xtask::Result;

/// The beginning of each script.
const HEADER: &str = r#"#!/bin/sh
# Steps of the drill. To run them on Systole: make drill SCRIPT=FILE. To run them on the reference, add MEMBERS=rrr.
# You can delete steps, and add commands with `on`. The seed chooses the configuration.
step() { echo "$*"; read -r _; }
on() { step on "$@"; }
"#;
/// The beginning of the line with the seed.
const SEED: &str = "seed=";

/// Returns the name of a daemon's program.
pub(super) fn program_of(host: Host, daemon: Daemon) -> &'static str {
    match daemon {
        Daemon::Corosync => "corosync",
        Daemon::Launcher => "pacemakerd",
        Daemon::Cib => "pacemaker-based",
        Daemon::Fencer => "pacemaker-fenced",
        Daemon::Executor if host == Host::REMOTE => "pacemaker-remoted",
        Daemon::Executor => "pacemaker-execd",
        Daemon::Attributes => "pacemaker-attrd",
        Daemon::Scheduler => "pacemaker-schedulerd",
        Daemon::Controller => "pacemaker-controld",
    }
}

/// Returns the word for a misbehaviour, which the agent reads.
pub(super) fn word_of(how: Misbehaviour) -> &'static str {
    match how {
        Misbehaviour::Fails => "fails",
        Misbehaviour::Hangs => "hangs",
        Misbehaviour::IsSlow => "slow",
        Misbehaviour::IsDegraded => "degraded",
    }
}

/// Returns the shell's text for a command. It has no single quotes. All hosts have the folder `$SHARED`.
pub(super) fn write_command(command: Command) -> String {
    let on = |resource: Resource, options: &str| format!("crm_resource --resource {} {options}", resource.top_id());
    let on_one_or_all = |resource: Option<Resource>, option: &str| {
        resource.map_or_else(|| format!("crm_resource {option}"), |resource| on(resource, option))
    };
    let set = |resource: Resource, name: &str, value: u32| {
        format!("crm_resource --resource {} --set-parameter {name} --parameter-value {value}", resource.id())
    };
    let target_role = |role: &str| format!("--meta --set-parameter target-role --parameter-value {role}");
    match command {
        Command::Move(resource, host) => on(resource, &format!("--move --node {host:?}")),
        Command::Promote(host) => on(Resource::Store, &format!("--move --promoted --node {host:?}")),
        Command::MoveConnection(host) => format!("crm_resource --resource remote --move --node {host:?}"),
        Command::Connect(is_on) => {
            format!("crm_resource --resource remote {}", target_role(if is_on { "Started" } else { "Stopped" }))
        }
        Command::Disable(resource) => on(resource, &target_role("Stopped")),
        Command::Ban(resource, host) => on(resource, &format!("--ban --node {host:?}")),
        Command::Clear(resource) => on(resource, "--clear"),
        Command::Cleanup(resource) => on_one_or_all(resource, "--cleanup"),
        Command::Refresh(resource) => on_one_or_all(resource, "--refresh"),
        Command::RefreshOn(resource, host) => on_one_or_all(Some(resource), &format!("--refresh --node {host:?}")),
        Command::Restart(resource) => on(resource, "--restart"),
        Command::Enable(resource) => on(resource, "--meta --delete-parameter target-role"),
        Command::Standby(host, is_on) => {
            format!("crm_attribute --node {host:?} --lifetime forever --name standby --update {is_on}")
        }
        Command::Maintenance(is_on) => format!("crm_attribute --name maintenance-mode --update {is_on}"),
        Command::SetGeneration(resource, value) => set(resource, "generation", value),
        Command::SetNote(resource, value) => set(resource, "note", value),
        Command::SaveCib => {
            r#"new=$(mktemp -p "$SHARED") && cibadmin --query >"$new" && mv "$new" "$SHARED/saved.xml""#.to_owned()
        }
        Command::RestoreCib(epoch) => format!(
            r#"sed "1s/admin_epoch=\"[0-9]*/admin_epoch=\"{epoch}/" "$SHARED/saved.xml" | cibadmin --replace --xml-pipe"#
        ),
        Command::ClearStatus => {
            "cibadmin --query | sed '/<status>/,/<.status>/c <status/>' | cibadmin --replace --xml-pipe".to_owned()
        }
        Command::Push(section, rack) => {
            let scope = if section == Section::Cib { String::new() } else { format!(" --scope {}", section.name()) };
            format!(
                "copy=$(mktemp) && cibadmin --query >$copy && CIB_file=$copy crm_attribute --node n1 --name rack --update {rack} && \
                 CIB_file=$copy cibadmin --query{scope} | cibadmin --replace{scope} --xml-pipe"
            )
        }
        Command::Fence(host) => format!("stonith_admin --reboot {host:?}"),
        Command::Confirm(host) => format!("stonith_admin --confirm {host:?}"),
    }
}

/// Returns the line that a script prints for a step.
fn write_step(step: Step) -> String {
    match step {
        Step::Run(host, command) => format!("on {host:?} {}", write_command(command)),
        Step::Misbehave(resource, action, how) => format!("next {} {} {}", resource.id(), action.name(), word_of(how)),
        Step::Crash(resource) => format!("crash {}", resource.id()),
        Step::Kill(host, daemon) => format!("kill {host:?} {}", program_of(host, daemon)),
        Step::Freeze(host, daemon) => format!("freeze {host:?} {}", program_of(host, daemon)),
        Step::Thaw(host) => format!("thaw {host:?}"),
        Step::StepClock(host, seconds) => format!("clock {host:?} {seconds:+}"),
        Step::Stop(host) => format!("stop {host:?}"),
        Step::Start(host) => format!("start {host:?}"),
        Step::PowerOff(host) => format!("power-off {host:?}"),
        Step::Boot(host) => format!("boot {host:?}"),
        Step::Split(host) => format!("split {host:?}"),
        Step::Heal => "heal".to_owned(),
        Step::BreakSwitch(true) => "break-switch".to_owned(),
        Step::BreakSwitch(false) => "repair-switch".to_owned(),
        Step::Remove(host) => format!("remove {host:?}"),
        Step::Add(host, id) => format!("add {host:?} {id}"),
        Step::AwaitCommands => "await-commands".to_owned(),
        Step::Repair => "repair".to_owned(),
        Step::Check(false) => "check".to_owned(),
        Step::Check(true) => "check all".to_owned(),
    }
}

/// Returns each command whose number, if it has one, is `number`.
fn list_commands(number: u32) -> Vec<Command> {
    let mut commands = vec![Command::Cleanup(None), Command::Refresh(None), Command::SaveCib, Command::ClearStatus];
    commands.extend([Command::Maintenance(true), Command::Maintenance(false), Command::RestoreCib(number)]);
    commands.extend(Section::ALL.map(|section| Command::Push(section, number)));
    for resource in Resource::ALL {
        commands.extend([Command::Clear, Command::Restart, Command::Enable].map(|command| command(resource)));
        commands.extend([Command::Cleanup, Command::Refresh].map(|command| command(Some(resource))));
        commands.extend([Command::SetGeneration, Command::SetNote].map(|command| command(resource, number)));
        for host in Host::ALL {
            commands.extend([
                Command::Move(resource, host),
                Command::Ban(resource, host),
                Command::RefreshOn(resource, host),
            ]);
        }
    }
    for host in Host::ALL {
        commands.extend([Command::Standby(host, true), Command::Standby(host, false)]);
        commands.extend([Command::Fence(host), Command::Confirm(host), Command::Promote(host)]);
    }
    commands
}

/// Returns each step whose number, if it has one, is `number`.
fn list_steps(number: i32) -> Vec<Step> {
    let mut steps = vec![Step::Heal, Step::AwaitCommands, Step::Repair];
    steps.extend([Step::BreakSwitch, Step::Check].into_iter().flat_map(|step| [step(true), step(false)]));
    for resource in Resource::ALL {
        steps.push(Step::Crash(resource));
        for how in [Misbehaviour::Fails, Misbehaviour::Hangs, Misbehaviour::IsSlow, Misbehaviour::IsDegraded] {
            steps.extend(Action::ALL.map(|action| Step::Misbehave(resource, action, how)));
        }
    }
    for host in Host::ALL {
        let plain = [Step::Thaw, Step::Stop, Step::Start, Step::PowerOff, Step::Boot, Step::Split, Step::Remove];
        steps.extend(plain.map(|step| step(host)));
        steps.extend([Step::StepClock(host, number), Step::Add(host, number.unsigned_abs())]);
        for daemon in [Daemon::Corosync, Daemon::Launcher].into_iter().chain(Daemon::CHILDREN) {
            steps.extend([Step::Kill(host, daemon), Step::Freeze(host, daemon)]);
        }
        steps.extend(list_commands(number.unsigned_abs()).into_iter().map(|command| Step::Run(host, command)));
    }
    steps
}

/// Returns the step for a line that a script has printed, or `None` if it is no step of a scenario.
pub(super) fn parse_step(line: &str) -> Option<Step> {
    let mut numbers = line.split([' ', '"', '/']).filter_map(|word| word.parse().ok());
    list_steps(numbers.next_back().unwrap_or(0)).into_iter().find(|step| write_step(*step) == line)
}

/// A script.
pub(super) struct Script {
    /// The seed of the configuration.
    pub(super) seed: u64,
    pub(super) text: String,
}

impl Script {
    /// Returns the script of a seed.
    pub(super) fn of_seed(seed: u64) -> Script {
        let mut lines = vec![format!("{HEADER}{SEED}{seed}\n")];
        for (pause, step) in Scenario::new(seed).steps {
            lines.extend((!pause.is_zero()).then(|| format!("sleep {:.3}", pause.as_secs_f64())));
            lines.push(match step {
                Step::Run(host, command) => format!("on {host:?} '{}'", write_command(command)),
                Step::Check(_) => format!("step {}\n", write_step(step)),
                _ => format!("step {}", write_step(step)),
            });
        }
        Script { seed, text: lines.join("\n") }
    }

    /// Reads a script from a file.
    pub(super) fn read(path: &Path) -> Result<Script> {
        let text = std::fs::read_to_string(path).map_err(|error| format!("{}: {error}", path.display()))?;
        let seed = text.lines().find_map(|line| line.strip_prefix(SEED)?.parse().ok());
        Ok(Script { seed: seed.ok_or_else(|| format!("{} has no line `{SEED}NUMBER`", path.display()))?, text })
    }

    /// Returns whether a step moves a host's clock.
    pub(super) fn steps_clock(&self, host: Host) -> bool {
        self.text.contains(&format!("clock {host:?} "))
    }
}

/// What a running script does.
pub(super) enum Progress {
    /// It has printed this line, and waits for [`Shell::resume`].
    Line(String),
    Sleeps,
    Ended,
}

/// The shell that runs a script. Dropping it ends the shell.
pub(super) struct Shell {
    child: Child,
    lines: Receiver<String>,
}

impl Shell {
    /// Starts the script in a file.
    pub(super) fn start(path: &Path) -> io::Result<Shell> {
        let mut command = process::Command::new("sh");
        let mut child = command.arg("-e").arg(path).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let output = BufReader::new(child.stdout.take().expect("the output is a pipe"));
        let (sender, lines) = mpsc::channel();
        thread::spawn(move || output.lines().map_while(io::Result::ok).try_for_each(|line| sender.send(line)));
        Ok(Shell { child, lines })
    }

    /// Returns what the script does, without waiting. Fails if it has failed.
    pub(super) fn poll(&mut self) -> Result<Progress> {
        match self.lines.try_recv() {
            Ok(line) => Ok(Progress::Line(line)),
            Err(TryRecvError::Empty) => Ok(Progress::Sleeps),
            Err(TryRecvError::Disconnected) if self.child.wait().is_ok_and(|status| status.success()) => {
                Ok(Progress::Ended)
            }
            Err(TryRecvError::Disconnected) => Err("the script has failed".to_owned()),
        }
    }

    /// Lets the script go on after a step.
    pub(super) fn resume(&mut self) -> io::Result<()> {
        self.child.stdin.as_mut().expect("the input is a pipe").write_all(b"\n")
    }
}

impl Drop for Shell {
    fn drop(&mut self) {
        let _ignored = self.child.kill(); // it may have ended
        let _ignored = self.child.wait(); // its status does not matter
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_script_prints_the_steps_of_its_seed() {
        for seed in 0..30 {
            let steps: Vec<String> = Scenario::new(seed).steps.into_iter().map(|(_, step)| write_step(step)).collect();
            let text = format!("sleep() {{ :; }}\n{}", Script::of_seed(seed).text);
            let output = process::Command::new("sh").args(["-c", &text]).output().expect("a shell");
            assert_eq!(String::from_utf8_lossy(&output.stdout).lines().collect::<Vec<_>>(), steps);
            for line in steps {
                assert!(parse_step(&line).is_some(), "seed {seed}: {line}");
            }
        }
    }
}
