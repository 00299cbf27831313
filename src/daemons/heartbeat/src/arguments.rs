//! The command line.

use clap::{ArgAction, Parser};
use core_heartbeat_engine::resources::Holding;

/// Watches the nodes of /etc/ha.d/ha.cf, carries their messages, and runs the groups of haresources. See heartbeat(8).
#[derive(Clone, Debug, Parser)]
#[command(name = "heartbeat")]
pub(crate) struct Arguments {
    /// Stay in the foreground
    #[arg(short)]
    pub(crate) foreground: bool,
    /// Stop the running daemon and its groups, and wait for that
    #[arg(short)]
    pub(crate) kill: bool,
    /// Check the files and make the running daemon read them; its groups keep running
    #[arg(short)]
    pub(crate) reload: bool,
    /// Report whether the daemon runs
    #[arg(short)]
    pub(crate) status: bool,
    /// Log more; can be repeated
    #[arg(short, action = ArgAction::Count)]
    pub(crate) debug: u8,
    /// Log the settings at the start
    #[arg(short)]
    pub(crate) verbose: bool,
    /// Run without real-time priority
    #[arg(short)]
    pub(crate) low_priority: bool,
    /// Manage no resources
    #[arg(short = 'M')]
    pub(crate) unmanaged: bool,
    /// Print the defaults of ha.cf
    #[arg(short = 'D')]
    pub(crate) defaults: bool,
    #[arg(short = 'W', hide = true)]
    pub(crate) wiki: bool,
    /// Print the version
    #[arg(short = 'V', long)]
    pub(crate) version: bool,
    /// Continue an earlier run in the same process (the daemon uses this itself)
    #[arg(short = 'R')]
    pub(crate) restarted: bool,
    /// The groups of that run: none, local, foreign or all
    #[arg(short = 'C', value_name = "GROUPS", requires = "restarted")]
    pub(crate) held: Option<Holding>,
}

impl Arguments {
    /// Returns the arguments of the run that follows this one.
    pub(crate) fn for_restart(&self, held: Holding) -> Vec<&'static str> {
        let mut arguments = vec!["-R", "-C", held.as_str()];
        arguments.extend(self.unmanaged.then_some("-M"));
        arguments.extend(self.low_priority.then_some("-l"));
        arguments.extend(std::iter::repeat_n("-d", self.debug.into()));
        arguments
    }
}
