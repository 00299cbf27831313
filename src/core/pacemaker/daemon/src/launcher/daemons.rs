//! The daemons that pacemakerd starts.

/// One of the daemons, in the order of their start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Daemon {
    /// The CIB manager.
    Based,
    /// The fencer.
    Fenced,
    /// The executor.
    Execd,
    /// The attribute daemon.
    Attrd,
    /// The scheduler.
    Schedulerd,
    /// The controller.
    Controld,
}

/// All daemons in the order of their start.
pub const DAEMONS: [Daemon; 6] =
    [Daemon::Based, Daemon::Fenced, Daemon::Execd, Daemon::Attrd, Daemon::Schedulerd, Daemon::Controld];

/// What is known about a daemon.
#[derive(Clone, Copy, Debug)]
pub struct Definition {
    /// Name of its program.
    pub name: &'static str,
    /// Name of the socket that tells whether it works.
    pub socket: &'static str,
    /// Whether it runs as root, not as the cluster's user.
    pub is_root: bool,
    /// Whether it ends when corosync does.
    pub needs_cluster: bool,
}

impl Daemon {
    /// Returns what is known about the daemon.
    #[must_use]
    pub fn definition(self) -> Definition {
        let (name, socket, is_root, needs_cluster) = match self {
            Daemon::Based => ("pacemaker-based", "cib_ro", false, true),
            Daemon::Fenced => ("pacemaker-fenced", "stonith-ng", true, true),
            Daemon::Execd => ("pacemaker-execd", "lrmd", true, false),
            Daemon::Attrd => ("pacemaker-attrd", "attrd", false, true),
            Daemon::Schedulerd => ("pacemaker-schedulerd", "pengine", false, false),
            Daemon::Controld => ("pacemaker-controld", "crmd", false, true),
        };
        Definition { name, socket, is_root, needs_cluster }
    }
}
