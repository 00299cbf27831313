//! `corosync-quorumtool`: shows the quorum and the members, and changes votes.

mod report;

use crate::{
    daemon::Deadline,
    tool::{Explain, Failure, Outcome, Output, Tool},
};
use clap::{Parser, value_parser};
use core_corosync_messages::votequorum::ipc::info;
use core_types::{mar::track, text::to_bytes};
use corosync_client::{
    EventSource,
    cfg::Cfg,
    cmap::Cmap,
    quorum::{self, Membership, Quorum},
    votequorum::{self, Votequorum},
};
use report::{Member, Style};
use std::{num::NonZeroU32, time::Duration};

/// Of these options, the last one counts.
const COMMANDS: [&str; 9] =
    ["status", "monitor", "list", "expected", "votes", "forget_device", "watch", "extra_info", "clear_extra_info"];
/// The exit status in a partition without quorum.
const NOT_QUORATE: u8 = 2;
/// The longest delay of a line about the quorum with `-W`.
const WATCH_INTERVAL: Duration = Duration::from_millis(200);

/// Shows whether this node's partition has quorum, and changes votes.
#[derive(Debug, Parser)]
#[command(name = "corosync-quorumtool", args_override_self = true)]
pub(crate) struct Arguments {
    /// Show the quorum and the members (default). Exit with 2 if there is no quorum
    #[arg(short, overrides_with_all = COMMANDS)]
    status: bool,
    /// Show the same after each change, until corosync ends
    #[arg(short, overrides_with_all = COMMANDS)]
    monitor: bool,
    /// Show only the members
    #[arg(short, overrides_with_all = COMMANDS)]
    list: bool,
    #[command(flatten)]
    style: Style,
    /// Set the votes that all members expect. With too few, two partitions can both have quorum
    #[arg(short, value_name = "VOTES", overrides_with_all = COMMANDS, value_parser = value_parser!(i32).range(1..))]
    expected: Option<i32>,
    /// Set the votes of a node
    #[arg(short, value_name = "VOTES", overrides_with_all = COMMANDS, value_parser = value_parser!(i32).range(0..))]
    votes: Option<i32>,
    /// The node for -v, instead of this one
    #[arg(short, value_name = "NODEID")]
    node: Option<NonZeroU32>,
    /// Unregister this node's quorum device. Its votes are lost, and with them maybe the quorum
    #[arg(short, overrides_with_all = COMMANDS)]
    forget_device: bool,
    /// Print a line for each change of the quorum (q), or of a quorum device's extra information (x)
    #[arg(short = 'W', value_name = "q|x|qx", overrides_with_all = COMMANDS)]
    watch: Option<String>,
    /// Set the extra information of this node's quorum device
    #[arg(short = 'X', value_name = "TEXT", overrides_with_all = COMMANDS, allow_hyphen_values = true)]
    extra_info: Option<String>,
    /// Remove the extra information of this node's quorum device
    #[arg(short = 'C', overrides_with_all = COMMANDS)]
    clear_extra_info: bool,
    /// Print the version of corosync that this tool replaces
    #[arg(short = 'V')]
    version: bool,
}

/// The connections to corosync.
struct Services {
    map: Cmap<()>,
    quorum: Quorum,
    cfg: Cfg,
    /// The name of the quorum provider.
    provider: Option<String>,
    /// `None` with another provider, or without one.
    votes: Option<Votequorum>,
    own: u32,
}

impl Services {
    fn connect() -> Outcome<Services> {
        let map = Cmap::connect().map_err(|_| Failure::new("Cannot initialize CMAP service"))?;
        let quorum = Quorum::connect().map_err(|_| Failure::new("Cannot initialize QUORUM service"))?;
        let no_cfg = |_| Failure::new("Cannot initialise CFG service");
        let cfg = Cfg::connect().map_err(no_cfg)?;
        let provider = map.text("quorum.provider").filter(|_| quorum.has_provider());
        let votes = (provider.as_deref() == Some("corosync_votequorum")).then(Votequorum::connect).transpose();
        let votes = votes.map_err(|_| Failure::new("Cannot initialise VOTEQUORUM service"))?;
        Ok(Services { own: cfg.local_node().map_err(no_cfg)?, map, quorum, cfg, provider, votes })
    }

    /// Returns the service that is needed to `act`.
    fn votes_for(&self, act: &str) -> Outcome<&Votequorum> {
        let missing = || Failure::new(format_args!("You cannot {act}, corosync is not using votequorum"));
        self.votes.as_ref().ok_or_else(missing)
    }

    /// Asks for the membership, and with [`track::CHANGES`] for all later ones.
    fn track(&self, flags: u32) -> Outcome {
        self.quorum.track_start(flags).or_named("Unable to start quorum status tracking:")
    }

    fn next_membership(&self) -> Outcome<Membership> {
        self.quorum.next_membership().or_named("Unable to dispatch quorum status:")
    }

    /// Returns what is known about the members. One that has just left lacks its votes.
    fn describe(&self, membership: &Membership, style: &Style) -> Vec<Member> {
        let mut names = self.map.nodes().unwrap_or_default();
        let describe = |id: &u32| {
            let addresses =
                self.cfg.node_addresses(*id).or_named(format_args!("Unable to get node address for nodeid {id}:"));
            let name =
                style.name(names.remove(id).flatten(), &addresses.inspect_err(Failure::warn).unwrap_or_default());
            let info = self.votes.as_ref().and_then(|votes| votes.info(*id).ok());

            let wanted = info::QDEVICE_REGISTERED | info::QDEVICE_HAS_EXTRA_INFO;
            let extra_info = match &self.votes {
                Some(votes) if info.is_some_and(|info| info.flags & wanted == wanted) => {
                    votes.qdevice_extra_info(*id).ok()
                }
                _ => None,
            };
            Member { id: *id, is_local: *id == self.own, name, info, extra_info }
        };
        membership.members.iter().map(describe).collect()
    }

    fn print_members(&self, membership: &Membership, style: &Style, output: &mut Output) {
        style.print_members(self.describe(membership, style), self.votes.is_some(), output);
    }

    fn print_status(&self, membership: &Membership, style: &Style, output: &mut Output) -> Outcome {
        style.print_quorum(membership, self.provider.as_deref(), self.own, output);
        if let Some(votes) = &self.votes {
            report::print_votes(&votes.info(self.own).or_named("Unable to get node info:")?, output);
            self.print_members(membership, style, output);
        }
        Ok(())
    }

    fn set_extra_info(&self, info: &[u8]) -> Outcome {
        let votes = self.votes_for("set quorum device extra info")?;
        votes.set_qdevice_extra_info(info).or_named("Failed to set extra info")
    }

    /// Prints a line for each event of the kinds in `letters`, until corosync ends.
    fn watch(&self, letters: &str, deadline: Deadline, output: &mut Output) -> Outcome {
        const NO_QUORUM: &str = "Unable to dispatch quorum status:";

        let Some(votes) = &self.votes else {
            output.line("\nQuorum is not configured - cannot monitor");
            return Err(Failure::silent(1));
        };
        self.track(track::CHANGES)?;
        votes.track().or_named("Unable to start votequorum status tracking:")?;
        drop(deadline);
        output.line("Watching for updates:");

        loop {
            while let Some(event) = self.quorum.try_next_event().or_named(NO_QUORUM)? {
                if let quorum::Event::Quorum(membership) = event
                    && letters.contains('q')
                {
                    output.line(if membership.is_quorate { "Quorate" } else { "Not quorate" });
                }
            }
            output.flush()?;

            // The quorum service can report a change after votequorum's last event, so the wait is limited.
            let event = votes.next_event_timeout(WATCH_INTERVAL).or_named("Unable to dispatch votequorum status:")?;
            if let Some(votequorum::Event::ExtraInfo { nodeid, info, .. }) = event
                && letters.contains('x')
            {
                output.line(format_args!("{nodeid:10} {}", report::describe_extra_info(&info)));
            }
        }
    }

    fn forget_device(&self) -> Outcome {
        let votes = self.votes_for("unregister quorum device")?;
        let own = votes.info(self.own).or_named("Unable to get quorum device info:")?;
        if own.flags & info::QDEVICE_REGISTERED == 0 {
            return Ok(());
        }
        votes.qdevice_unregister(own.qdevice_name).or_named("Unable to unregister quorum device:")
    }
}

impl Tool for Arguments {
    fn run(self, output: &mut Output) -> Outcome {
        if self.version {
            let version = sys_corosync_config::nearest_release().version();
            output.line(format_args!("corosync-quorumtool version: {version}"));
            return Ok(());
        }
        if self.watch.as_ref().is_some_and(|letters| !letters.contains(['q', 'x'])) {
            return Err(Failure::new(
                "Invalid watch option. valid watch options are q(quorum) or x(qdevice extra info)",
            ));
        }

        let deadline = Deadline::start();
        let services = Services::connect()?;
        match self {
            Arguments { expected: Some(votes), .. } => {
                let changed = services.votes_for("change expected votes")?.set_expected(votes.unsigned_abs());
                changed.or_named("Unable to set expected votes:")
            }
            Arguments { votes: Some(votes), node, .. } => {
                let node = node.map_or(services.own, NonZeroU32::get);
                let changed = services.votes_for("change node votes")?.set_votes(node, votes.unsigned_abs());
                changed.or_named(format_args!("Unable to set votes {votes} for nodeid: {node}:"))
            }
            Arguments { forget_device: true, .. } => services.forget_device(),
            Arguments { watch: Some(letters), .. } => services.watch(&letters, deadline, output),
            Arguments { extra_info: Some(text), .. } => {
                services.set_extra_info(&[&to_bytes(&text)[..], b"\0"].concat())
            }
            Arguments { clear_extra_info: true, .. } => services.set_extra_info(&[]),
            Arguments { list: true, style, .. } => {
                services.track(track::CURRENT)?;
                services.print_members(&services.next_membership()?, &style, output);
                Ok(())
            }
            Arguments { monitor: true, style, .. } if services.provider.is_some() => {
                services.track(track::CHANGES)?;
                drop(deadline);
                loop {
                    services.print_status(&services.next_membership()?, &style, output)?;
                    output.line("");
                    output.flush()?;
                }
            }
            Arguments { monitor, style, .. } => {
                if monitor {
                    output.line("\nQuorum is not configured - cannot monitor");
                }
                services.track(track::CURRENT)?;
                let membership = services.next_membership()?;
                services.print_status(&membership, &style, output)?;
                if membership.is_quorate { Ok(()) } else { Err(Failure::silent(NOT_QUORATE)) }
            }
        }
    }
}
