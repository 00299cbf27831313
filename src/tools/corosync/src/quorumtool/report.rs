//! The three sections of the report. crmsh, pcs and exporters parse them, including their spaces.

use crate::tool::Output;
use clap::{Args, ValueEnum};
use core_corosync_messages::votequorum::{
    QDEVICE_NODEID, decode_name,
    ipc::{InfoReply, info},
};
use core_types::text::from_bytes;
use corosync_client::quorum::Membership;
use std::net::IpAddr;

/// How members are shown.
#[derive(Debug, Args)]
pub(super) struct Style {
    /// Show the names or addresses of all links of a member
    #[arg(short)]
    all_links: bool,
    /// Show addresses instead of names
    #[arg(short = 'i')]
    addresses: bool,
    /// Show node ids as hexadecimal numbers
    #[arg(short = 'H')]
    hexadecimal: bool,
    /// Always show the column of the quorum device, for programs
    #[arg(short)]
    parsable: bool,
    /// The order of the members
    #[arg(short, value_enum, default_value = "a")]
    order: Order,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Order {
    /// As corosync lists them
    #[value(name = "a")]
    Listed,
    /// By node id
    #[value(name = "i")]
    Id,
    /// By name
    #[value(name = "n")]
    Name,
}

/// A member of the partition.
pub(super) struct Member {
    pub(super) id: u32,
    pub(super) is_local: bool,
    pub(super) name: String,
    pub(super) info: Option<InfoReply>,
    /// The extra information of its quorum device.
    pub(super) extra_info: Option<Vec<u8>>,
}

impl Member {
    fn has(&self, flag: u32) -> bool {
        self.info.is_some_and(|info| info.flags & flag != 0)
    }

    /// Returns whether its quorum device is alive, votes, and makes its partition win: `A,V,NMW`. `NR` if none is registered.
    fn device_state(&self) -> String {
        if !self.has(info::QDEVICE_REGISTERED) {
            return "NR".to_owned();
        }
        let flags = [(info::QDEVICE_ALIVE, "A"), (info::QDEVICE_CAST_VOTE, "V"), (info::QDEVICE_MASTER_WINS, "MW")];
        flags.map(|(flag, name)| format!("{}{name}", if self.has(flag) { "" } else { "N" })).join(",")
    }
}

/// Returns extra information as text if it is a printable C string, and otherwise in hexadecimal.
pub(super) fn describe_extra_info(info: &[u8]) -> String {
    match info {
        [] => "<unset>".to_owned(),
        [text @ .., 0] if text.iter().all(|byte| matches!(byte, b' '..=b'~')) => {
            String::from_utf8_lossy(text).into_owned()
        }
        _ => {
            let bytes: Vec<String> = info.iter().map(|byte| format!("{byte:02X} ")).collect();
            format!("{} bytes: {}", info.len(), bytes.concat())
        }
    }
}

fn print_title(title: &str, output: &mut Output) {
    output.line(title);
    output.line("-".repeat(title.len()));
}

fn print_field(name: &str, value: impl std::fmt::Display, output: &mut Output) {
    output.line(format_args!("{:18}{value}", format!("{name}:")));
}

/// Prints the votes as a node counts them.
pub(super) fn print_votes(own: &InfoReply, output: &mut Output) {
    const FLAGS: [(u32, &str); 7] = [
        (info::TWONODE, "2Node "),
        (info::QUORATE, "Quorate "),
        (info::WAIT_FOR_ALL, "WaitForAll "),
        (info::LAST_MAN_STANDING, "LastManStanding "),
        (info::AUTO_TIE_BREAKER, "AutoTieBreaker "),
        (info::ALLOW_DOWNSCALE, "AllowDownscale "),
        (info::QDEVICE_REGISTERED, "Qdevice "),
    ];
    output.line("");
    print_title("Votequorum information", output);
    print_field("Expected votes", own.expected_votes, output);
    print_field("Highest expected", own.highest_expected, output);
    print_field("Total votes", own.total_votes, output);
    let note = if own.flags & info::QUORATE == 0 { "Activity blocked" } else { " " };
    print_field("Quorum", format_args!("{} {note}", own.quorum), output);
    let flags = FLAGS.iter().filter(|(flag, _)| own.flags & flag != 0).map(|(_, name)| *name);
    print_field("Flags", flags.collect::<String>(), output);
}

impl Style {
    fn id(&self, id: u32) -> String {
        if self.hexadecimal { format!("{id:#010x}") } else { id.to_string() }
    }

    /// Returns what a member is called. Its name in the list of nodes stands for its first address.
    pub(super) fn name(&self, listed: Option<String>, addresses: &[IpAddr]) -> String {
        let mut listed = listed.filter(|name| !name.is_empty());
        let name = |address: &IpAddr| {
            let name = (!self.addresses).then(|| listed.take().or_else(|| sys_os::name_of(*address)));
            name.flatten().unwrap_or_else(|| address.to_string())
        };
        let count = if self.all_links { addresses.len() } else { 1 };
        addresses.iter().take(count).map(name).collect::<Vec<_>>().join(", ")
    }

    pub(super) fn print_quorum(&self, membership: &Membership, provider: Option<&str>, own: u32, output: &mut Output) {
        print_title("Quorum information", output);
        print_field("Date", sys_os::local_time().text(), output);
        print_field("Quorum provider", provider.unwrap_or("Not configured"), output);
        print_field("Nodes", membership.members.len(), output);
        print_field("Node ID", self.id(own), output);
        print_field("Ring ID", membership.ring, output);
        print_field("Quorate", if membership.is_quorate { "Yes" } else { "No" }, output);
    }

    /// Prints the table of the members. A quorum device has the last row.
    pub(super) fn print_members(&self, mut members: Vec<Member>, has_votes: bool, output: &mut Output) {
        let has_device = members.iter().any(|member| member.has(info::QDEVICE_REGISTERED));
        let device = members.first().and_then(|member| member.info).filter(|_| has_device);
        match self.order {
            Order::Listed => {}
            Order::Id => members.sort_by_key(|member| member.id),
            Order::Name => members.sort_by(|one, other| one.name.cmp(&other.name)),
        }
        let columns = 1 + usize::from(has_votes) + usize::from(has_votes && (has_device || self.parsable));
        let row = |cells: [&str; 3], name: &str| {
            cells[..columns].iter().map(|cell| format!("{cell:>10} ")).collect::<String>() + name
        };
        output.line("");
        print_title("Membership information", output);
        output.line(row(["Nodeid", "Votes", "Qdevice"], "Name"));
        for member in &members {
            let votes = member.info.map_or(0, |info| info.votes).to_string();
            let extra_info = member.extra_info.as_deref().map(|info| format!(" [{}]", describe_extra_info(info)));
            let name = format!(
                "{}{}{}",
                member.name,
                extra_info.unwrap_or_default(),
                if member.is_local { " (local)" } else { "" }
            );
            output.line(row([&self.id(member.id), &votes, &member.device_state()], &name));
        }
        if let Some(InfoReply { qdevice_votes, qdevice_name, .. }) = device {
            let (id, name) = (self.id(QDEVICE_NODEID), from_bytes(decode_name(&qdevice_name).unwrap_or_default()));
            output.line(if members.iter().any(|member| member.is_local && member.has(info::QDEVICE_CAST_VOTE)) {
                row([&id, &qdevice_votes.to_string(), ""], &name)
            } else {
                row([&id, "0", ""], &format!("{name} (votes {qdevice_votes})"))
            });
        }
    }
}
