//! Keeps a cluster running under the eyes of the judge: passes events on, boots fenced hosts, and waits for programs.
//!
//! Whatever the drill does itself, it first passes on all earlier events. So the judge gets everything in its true order.

use super::{
    agents::{Event, Events},
    hosts::Hosts,
    script::write_command,
};
use scenario::{Command, Host, Judge, Rule};
use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
    process::Child,
    thread,
    time::{Duration, Instant, SystemTime},
};
use testkit::lan::Disk;
use xtask::Result;

/// Time between two reads of the events.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Time in which a host boots. The others form a ring without it before.
const BOOT_TIME: Duration = Duration::from_secs(14);
/// Maximum time for a program whose output the drill waits for.
const QUERY_TIMEOUT: Duration = Duration::from_secs(30);
/// Exit status of a program that got SIGTERM before it could handle it.
const TERMINATED: u8 = 143;

/// The state of a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    /// Its daemons were started.
    Running,
    /// Its pacemaker was asked to stop.
    Stopping,
    /// Its pacemaker has stopped as requested.
    Stopped,
    /// Its pacemaker or corosync has ended otherwise.
    Broken,
    /// It has no power until this time.
    Booting(Instant),
    /// It has no power until a step boots it.
    Off,
}

impl State {
    /// Returns whether the host has power.
    pub(super) fn has_power(self) -> bool {
        !matches!(self, State::Booting(_) | State::Off)
    }
}

/// Returns the message for a violation.
pub(super) fn describe((rule, how): (Rule, String)) -> String {
    format!("{rule:?}: {how}")
}

/// Returns the message for a failure of the drill itself.
pub(super) fn describe_error(error: impl std::fmt::Display) -> String {
    format!("set-up: {error}")
}

/// A command that runs.
struct Running {
    child: Child,
    text: String,
    /// The host that it fences.
    target: Option<Host>,
}

/// A cluster and its judge.
pub(super) struct Watch {
    pub(super) hosts: Hosts,
    pub(super) judge: Judge,
    events: Events,
    states: BTreeMap<Host, State>,
    commands: Vec<Running>,
    folder: PathBuf,
    /// The log of steps and events.
    timeline: File,
}

impl Watch {
    /// Begins to watch hosts on which no daemon runs yet. Logs go to `folder`.
    pub(super) fn new(hosts: Hosts, judge: Judge, events: Events, folder: &Path) -> io::Result<Watch> {
        let timeline = File::create(folder.join("timeline.log"))?;
        let folder = folder.to_owned();
        Ok(Watch { hosts, judge, events, states: BTreeMap::new(), commands: Vec::new(), folder, timeline })
    }

    /// Adds a line to the timeline, with the time of day in UTC as in the daemons' logs.
    pub(super) fn log(&mut self, text: &str) {
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
        let (hour, minute, second) = (now.as_secs() / 3600 % 24, now.as_secs() / 60 % 60, now.as_secs() % 60);
        let line = format!("{hour:02}:{minute:02}:{second:02}.{:03} {text}\n", now.subsec_millis());
        let _ignored = self.timeline.write_all(line.as_bytes()); // only people read it
    }

    /// Returns the state of a host.
    pub(super) fn state(&self, host: Host) -> State {
        self.states.get(&host).copied().unwrap_or(State::Off)
    }

    /// Changes the state of a host.
    pub(super) fn set_state(&mut self, host: Host, state: State) {
        self.states.insert(host, state);
    }

    /// Returns the text of a command that still runs.
    pub(super) fn running_command(&self) -> Option<&str> {
        self.commands.first().map(|command| command.text.as_str())
    }

    /// Passes all events so far to the judge.
    pub(super) fn read_events(&mut self) -> Result<()> {
        while let Some(line) = self.events.read_line()? {
            let (host, event) = Event::parse(&line).ok_or_else(|| describe_error(format!("invalid event `{line}`")))?;
            if !matches!(event, Event::Monitor(..)) {
                self.log(&format!("    {line}"));
            }
            self.handle_event(host, event).map_err(describe)?;
        }
        Ok(())
    }

    /// Passes an event to the judge, and updates the state of its host.
    fn handle_event(&mut self, host: Host, event: Event) -> std::result::Result<(), (Rule, String)> {
        let is_stopping = self.state(host) == State::Stopping;
        match event {
            Event::Begin(resource, action) => self.judge.check_begin(host, resource, action)?,
            Event::End(resource, action, result) => self.judge.check_end(host, resource, action, result)?,
            Event::Role(resource, role) => self.judge.check_role(host, resource, role)?,
            Event::Monitor(resource, interval) => self.judge.record_monitor(host, resource, interval),
            Event::Failed(resource, action) => self.judge.record_failed_action(host, resource, action),
            Event::Fence(outlet) => self.judge.check_outlet(&outlet).map(drop)?,
            Event::Unfence(outlet) => {
                let host = Host::at_outlet(&outlet);
                let host = host.ok_or((Rule::Unfencing, format!("a fence agent got the outlet `{outlet}`")))?;
                self.judge.check_unfencing(host)?;
            }
            Event::Cut => {
                // the drill may have booted the host since
                self.hosts.power_off(host);
                self.record_power_loss(host);
            }
            // the next pacemakerd does not know the request
            Event::Killed if is_stopping => self.set_state(host, State::Running),
            Event::Killed => {}
            Event::PacemakerEnded(0 | TERMINATED) if is_stopping => self.set_state(host, State::Stopped),
            Event::PacemakerEnded(_) | Event::CorosyncEnded => {
                self.judge.check_loss(host, "ended its daemons")?;
                self.set_state(host, State::Broken);
            }
        }
        Ok(())
    }

    /// Records that a host has lost its power. It boots later, unless a step keeps it off.
    fn record_power_loss(&mut self, host: Host) {
        self.judge.record_power_loss(host);
        if self.state(host) != State::Off {
            self.set_state(host, State::Booting(Instant::now() + BOOT_TIME));
        }
    }

    /// Cuts a host's power. It boots later.
    pub(super) fn reboot(&mut self, host: Host) -> Result<()> {
        self.hosts.power_off(host);
        self.read_events()?;
        self.record_power_loss(host);
        Ok(())
    }

    /// Cuts a host's power, and keeps it off.
    pub(super) fn power_off(&mut self, host: Host) -> Result<()> {
        self.reboot(host)?;
        self.set_state(host, State::Off);
        Ok(())
    }

    /// Accepts the failure of an operation on a host that has no power, because it can be fenced at any time.
    pub(super) fn unless_lost<T>(&self, host: Host, result: io::Result<T>) -> Result<Option<T>> {
        match result {
            Err(error) if self.hosts.is_alive(host) => Err(describe_error(error)),
            result => Ok(result.ok()),
        }
    }

    /// Boots a host and starts its daemons.
    pub(super) fn boot(&mut self, host: Host, disk: Disk) -> Result<()> {
        self.log(&format!("    {host:?} boots"));
        for state in ["incoming", "arrived"] {
            let _ignored = fs::remove_file(self.folder.join(format!("{host:?}.{state}"))); // most hosts have none
        }
        self.judge.record_boot(host);
        self.set_state(host, State::Running);
        let booted = self.hosts.boot(host, disk);
        let started =
            booted.and_then(|()| self.hosts.start_corosync(host)).and_then(|()| self.hosts.start_pacemaker(host));
        self.unless_lost(host, started).map(drop)
    }

    /// Starts a shell's text on a host, if that has power. Nothing waits for its end.
    pub(super) fn start_text(&mut self, host: Host, text: &str, target: Option<Host>) -> Result<()> {
        let started = self.hosts.shell(host, "commands", text).and_then(|mut shell| shell.spawn());
        let child = self.unless_lost(host, started)?;
        self.commands.extend(child.map(|child| Running { child, text: format!("`{text}` on {host:?}"), target }));
        Ok(())
    }

    /// Starts a command on a host, if that has power.
    pub(super) fn start_command(&mut self, host: Host, command: Command) -> Result<()> {
        let target = if let Command::Fence(target) = command { Some(target) } else { None };
        self.start_text(host, &write_command(command), target)
    }

    /// Runs a shell's text on a host, and returns its output. Returns `None` if it fails or takes too long.
    pub(super) fn query(&mut self, host: Host, text: &str) -> Result<Option<String>> {
        let path = self.folder.join("output");
        // an earlier program that took too long may still write to the old file
        let _ignored = fs::remove_file(&path);
        let output = File::create(&path).map_err(describe_error)?;
        let started = self.hosts.shell(host, "queries", text).and_then(|mut shell| shell.stdout(output).spawn());
        let Some(mut child) = self.unless_lost(host, started)? else { return Ok(None) };
        let until = Instant::now() + QUERY_TIMEOUT;
        let status = loop {
            thread::sleep(POLL_INTERVAL / 5);
            let (polled, status) = (self.poll(), child.try_wait().map_err(describe_error)?);
            if polled.is_err() || status.is_some() || Instant::now() > until {
                thread::spawn(move || child.wait());
                break polled.map(|()| status)?;
            }
        };
        self.read_events()?;
        let succeeded = status.is_some_and(|status| status.success());
        succeeded.then(|| fs::read_to_string(path)).transpose().map_err(describe_error)
    }

    /// Handles all that has happened: events, the ends of commands, resets, and the time to boot.
    fn poll(&mut self) -> Result<()> {
        let has_ended = |command: &mut Running| !matches!(command.child.try_wait(), Ok(None));
        let ended: Vec<Running> = self.commands.extract_if(.., has_ended).collect();
        // The switch holds the hosts until it has reported a cut. So a host that is gone without that event has reset itself.
        let gone: Vec<Host> = Host::ALL.into_iter().filter(|host| !self.hosts.is_alive(*host)).collect();
        self.read_events()?;
        for mut command in ended {
            let status = command.child.wait().map_err(describe_error)?;
            self.log(&format!("    {}: {status}", command.text));
            let target = command.target.filter(|_| status.success());
            target.map_or(Ok(()), |target| self.judge.check_fence_success(target)).map_err(describe)?;
        }
        for host in gone {
            match self.state(host) {
                State::Booting(time) if Instant::now() >= time => self.boot(host, Disk::Kept)?,
                State::Booting(_) | State::Off => {}
                _ => {
                    self.log(&format!("    {host:?} reset itself"));
                    self.judge.check_loss(host, "reset itself").map_err(describe)?;
                    self.reboot(host)?;
                }
            }
        }
        Ok(())
    }

    /// Handles what happens within a time, or within [`POLL_INTERVAL`] if that is longer.
    pub(super) fn pass(&mut self, time: Duration) -> Result<()> {
        let until = Instant::now() + time;
        loop {
            thread::sleep(POLL_INTERVAL);
            self.poll()?;
            if Instant::now() >= until {
                return Ok(());
            }
        }
    }
}
