//! Shows the state again after each change, and connects again when the cluster returns.

use super::{
    Arguments, NO_CLUSTER,
    console::Console,
    notify::{Notifier, warn},
    page::Format,
};
use crate::{
    base::{Explain, Failure, Outcome, Output, Signals, Tool},
    cluster::{
        cib::{self, Cib},
        watch::Watch,
    },
};
use core_admin::monitor::Sections;
use core_messages::exit;
use core_types::text::{to_bytes, to_path};
use nix::{
    errno::Errno,
    poll::{PollFd, PollFlags, poll},
    sys::signal::Signal,
};
use pacemaker_admin::status::{OPTIONAL_DAEMON_TIMEOUT, Snapshot, Source};
use pacemaker_client::{
    RequestError,
    fencer::{Client as Fencer, Event, Topic},
};
use std::{
    ops::ControlFlow,
    os::fd::AsFd,
    time::{Duration, Instant},
};
use sys_os::{LockError, LockFile};

/// Milliseconds for which changes are collected into one report.
const TICK: u16 = 500;

/// The connections that tell of changes.
struct Links {
    cib: Cib,
    watch: Watch,
    fencer: Option<Fencer>,
}

struct Follower {
    arguments: Arguments,
    source: Source,
    links: Result<Links, RequestError>,
    next_attempt: Instant,
    notifier: Option<Notifier>,
    console: Option<Console>,
    /// The time at which a daemon tries again to write its file, after that has failed.
    next_write: Option<Instant>,
}

/// Runs until a signal or the user ends it.
pub(super) fn run(arguments: Arguments, source: Source, output: &mut Output) -> Outcome {
    let notifier = arguments
        .external_agent
        .clone()
        .map(|program| Notifier::new(program, arguments.external_recipient.clone(), source.release));
    let mut follower = Follower {
        arguments,
        source,
        links: Err(Errno::ENOTCONN.into()),
        next_attempt: Instant::now(),
        notifier,
        console: None,
        next_write: None,
    };
    let _pid_file = if follower.arguments.daemonize { follower.detach(output)? } else { None };
    // this may ask for a password
    follower.connect(output);
    let signals = Signals::catch(&[Signal::SIGWINCH])?;
    if follower.arguments.page.format == Format::Console && follower.arguments.destination.is_none() {
        follower.console = Console::open();
    }
    follower.refresh(output)?;
    while let ControlFlow::Continue(is_stale) = follower.await_user(&signals) {
        let is_due = follower.next_write.is_some_and(|time| time <= Instant::now());
        if [is_stale, is_due, follower.read_changes(), follower.connect(output)].contains(&true) {
            follower.refresh(output)?;
        }
    }
    Ok(())
}

/// Locks the file with the process id.
fn lock(path: &str) -> Outcome<LockFile> {
    LockFile::acquire(&to_path(path)).map_err(|error| {
        let reason = match error {
            LockError::AlreadyRunning => "another crm_mon uses it; end that one, or name another file".to_owned(),
            LockError::Create(error) | LockError::Write(error) => error.to_string(),
            LockError::Lock(errno) => errno.desc().to_owned(),
        };
        Failure::new(exit::ERROR, format_args!("Could not lock {path}: {reason}"))
    })
}

impl Follower {
    /// Moves to the background. Tries the files first, while the user can still see an error.
    fn detach(&mut self, output: &mut Output) -> Outcome<Option<LockFile>> {
        let path = self.arguments.pid_file.clone();
        drop(path.as_deref().map(lock).transpose()?);
        if self.arguments.destination.is_some() {
            self.show(output)?;
        }
        sys_os::detach().map_err(|(_, errno)| errno).or_fail("Could not move to the background")?;
        path.as_deref().map(lock).transpose()
    }

    /// Waits one tick for a key or a signal. Continues with whether the report must be shown again.
    fn await_user(&mut self, signals: &Signals) -> ControlFlow<(), bool> {
        let stdin = std::io::stdin();
        let mut sources = vec![PollFd::new(signals.as_fd(), PollFlags::POLLIN)];
        if let Some(console) = &self.console {
            // the terminal itself only reports that it is gone
            sources.extend([
                PollFd::new(console.as_fd(), PollFlags::POLLIN),
                PollFd::new(stdin.as_fd(), PollFlags::empty()),
            ]);
        }
        let is_ready = poll(&mut sources, TICK).is_ok_and(|count| count > 0);
        let [has_key, is_gone] = [1, 2].map(|index| sources.get(index).and_then(PollFd::any) == Some(true));
        if is_gone || signals.take().is_some_and(|signal| signal != Signal::SIGWINCH) {
            return ControlFlow::Break(());
        }
        if let Some(console) = self.console.as_mut().filter(|_| has_key) {
            console.read_key(&mut self.arguments.choice)?;
        }
        ControlFlow::Continue(is_ready)
    }

    /// Makes the missing connections if it is time for that. Returns whether there is a new one.
    fn connect(&mut self, output: &Output) -> bool {
        if Instant::now() < self.next_attempt {
            return false;
        }
        self.next_attempt = Instant::now() + self.arguments.interval();
        let was_missing = self.links.is_err();
        if was_missing {
            self.links = self
                .source
                .open(output.log())
                .and_then(|mut cib| Ok(Links { watch: Watch::begin(&mut cib)?, cib, fencer: None }));
        }
        let Ok(links) = &mut self.links else { return false };
        if links.fencer.is_some() || !links.cib.is_local() {
            return was_missing;
        }
        let subscribe = |mut fencer: Fencer| {
            fencer.subscribe(Topic::Fence).and_then(|()| fencer.subscribe(Topic::History)).map(|()| fencer)
        };
        links.fencer = Fencer::connect_within(Arguments::NAME, OPTIONAL_DAEMON_TIMEOUT).and_then(subscribe).ok();
        was_missing || links.fencer.is_some()
    }

    /// Reads the notifications that have arrived. Returns whether there were any, or a connection is lost.
    fn read_changes(&mut self) -> bool {
        let notifier = &mut self.notifier;
        notifier.iter_mut().for_each(Notifier::reap);
        let Ok(Links { cib, watch, fencer }) = &mut self.links else { return false };
        let mut has_fencing = false;
        while let Some(news) = fencer.as_mut().and_then(|fencer| fencer.next_event(Some(Duration::ZERO)).transpose()) {
            has_fencing = true;
            match (news, notifier.as_mut().filter(|_| self.arguments.watch_fencing)) {
                (Ok(Event::Notification { topic: Topic::Fence, details }), Some(notifier)) => {
                    notifier.report_fencing(&details);
                }
                (Ok(_), _) => {}
                (Err(_), _) => *fencer = None,
            }
        }
        let update = watch.update(cib, Duration::ZERO, |change| {
            notifier.iter_mut().for_each(|notifier| notifier.report_change(change));
        });
        update.map_err(|error| self.links = Err(error)) != Ok(false) || has_fencing
    }

    fn snapshot(&mut self) -> Outcome<Snapshot> {
        let whole =
            self.links.as_mut().map_err(|error| error.clone()).and_then(|links| links.watch.current(&mut links.cib));
        let whole = whole.inspect_err(|error| self.links = Err(error.clone()));
        let whole = whole.or_fail(format_args!("Waiting until cluster is available on this node ...\n{NO_CLUSTER}"))?;
        let choice = &self.arguments.choice;
        let mut surroundings = self.source.surroundings(self.source.health().ok().flatten(), choice);
        if let Some(Ok(history)) =
            surroundings.fencing.as_mut().filter(|_| !choice.sections.contains(Sections::FENCING))
        {
            history.drop_repetitions();
        }
        Ok(Snapshot { heading: None, cluster: Some((cib::status_of(whole, self.source.release)?, surroundings)) })
    }

    /// Shows the report. Nobody would notice the end of a daemon, so that logs a failure and tries again.
    fn refresh(&mut self, output: &mut Output) -> Outcome {
        let has_failed_before = self.next_write.take().is_some();
        match self.show(output) {
            Err(failure) if self.arguments.daemonize => {
                if !has_failed_before {
                    warn(&format!("{}; trying again", failure.reason));
                }
                self.next_write = Some(Instant::now() + self.arguments.interval());
                Ok(())
            }
            outcome => outcome,
        }
    }

    fn show(&mut self, output: &mut Output) -> Outcome {
        if self.arguments.daemonize && self.arguments.destination.is_none() {
            return Ok(());
        }
        let snapshot = self.snapshot();
        let Arguments { page, choice, destination, .. } = &self.arguments;
        let report = page.render(snapshot, choice, self.source.release);
        match (&self.console, destination) {
            (Some(console), _) => console.show(&report, choice).or_fail("Could not write to the terminal")?,
            (None, Some(path)) => {
                std::fs::write(to_path(path), to_bytes(&report)).or_fail(format_args!("Could not write {path}"))?;
            }
            (None, None) => {
                output.text(&report);
                output.flush();
            }
        }
        if output.is_broken() { Err(Failure::silent(exit::IO)) } else { Ok(()) }
    }
}
