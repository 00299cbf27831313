//! The programs of a node.

use core_pacemaker_daemon::launcher::Daemon;

/// A program of pacemaker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Part {
    Cib,
    Fencer,
    Executor,
    Attributes,
    Scheduler,
    Controller,
    /// `pacemakerd`
    Launcher,
    /// The administrator's tools.
    Tools,
}

impl Part {
    /// The daemons that `pacemakerd` starts, in the order of [`core_pacemaker_daemon::launcher::DAEMONS`].
    pub(crate) const CHILDREN: [Part; 6] =
        [Part::Cib, Part::Fencer, Part::Executor, Part::Attributes, Part::Scheduler, Part::Controller];
    /// Number of programs.
    pub(crate) const COUNT: usize = Part::Tools as usize + 1;

    /// Returns the program of one of the launcher's daemons.
    pub(crate) fn of(daemon: Daemon) -> Part {
        Part::CHILDREN[daemon as usize]
    }

    /// Returns the launcher's name for the program, if it is one of its daemons.
    pub(crate) fn daemon(self) -> Option<Daemon> {
        core_pacemaker_daemon::launcher::DAEMONS.get(self as usize).copied()
    }

    /// Returns whether the program is in a CPG group.
    pub(crate) fn has_group(self) -> bool {
        self.daemon().is_some_and(|daemon| daemon.definition().needs_cluster)
    }
}
