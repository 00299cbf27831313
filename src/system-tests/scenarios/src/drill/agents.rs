//! The scripts that run on the hosts, and the events that they report.
//!
//! Scripts and power switch append their events to one file, which therefore has them in their true order.

use scenario::{Action, Host, Resource, Role};
use std::{
    fs::File,
    io::{self, BufRead, BufReader},
    net::SocketAddr,
    path::Path,
    time::Duration,
};
use testkit::{cluster::Cluster, lan};
use xtask::Result;

/// The scripts in each host's `/usr/sbin`.
const SCRIPTS: [(&str, &str); 3] = [
    ("Mark", include_str!("Mark")),
    ("fence_drill", include_str!("fence_drill")),
    ("drill-service", include_str!("drill-service")),
];
/// All roles.
const ROLES: [Role; 3] = [Role::Stopped, Role::Started, Role::Promoted];
/// Name of the file with the events.
const EVENTS: &str = "events";

/// Returns the index of a host in its [`Cluster`], where a client comes before the remote host.
pub(super) fn index_of(host: Host) -> usize {
    host.0 + usize::from(host == Host::REMOTE)
}

/// Returns the file `/run/drill/settings` of a host, which each script reads first. All hosts share `folder`.
pub(super) fn write_settings(host: Host, folder: &Path, switch: SocketAddr) -> String {
    let mut lines = vec![
        format!("HOST={} SHARED='{}'", host.name(), folder.display()),
        format!("SWITCH_ADDRESS={} SWITCH_PORT={}", switch.ip(), switch.port()),
        format!("report() {{ echo \"$HOST $*\" >>\"$SHARED/{EVENTS}\"; }}"),
        "host_at() { case $1 in".to_owned(),
    ];
    lines.extend(Host::ALL.map(|host| format!("{}) echo {} ;;", host.outlet(), lan::host_name(index_of(host)))));
    lines.push("esac; }\napply() { case $1-$2-$3 in".to_owned());
    for action in Action::ALL {
        for (before, fails) in ROLES.into_iter().flat_map(|role| [(role, false), (role, true)]) {
            let (role, code) = action.apply(before, fails);
            let score = role.promotion_score().map(|score| score.to_string()).unwrap_or_default();
            lines.push(format!("{}-{before:?}-{fails}) role={role:?} code={code} score={score} ;;", action.name()));
        }
    }
    lines.push("crash-*) role=Stopped code=0 ;;\nesac; }\n".to_owned());
    lines.join("\n")
}

/// Something that happened on a host.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Event {
    /// An action other than a monitor has begun.
    Begin(Resource, Action),
    /// It has ended, with the role that it leaves and its exit code.
    End(Resource, Action, (Role, i32)),
    /// A resource has crashed, or has arrived by a migration.
    Role(Resource, Role),
    /// A recurring monitor with this interval has run.
    Monitor(Resource, Duration),
    /// An action has begun to fail or to hang.
    Failed(Resource, Action),
    /// A fence agent was asked to turn this outlet off.
    Fence(String),
    /// A fence agent has unfenced the host at this outlet.
    Unfence(String),
    /// The switch has cut the power, and all processes have ended.
    Cut,
    /// `pacemakerd` or `pacemaker-remoted` was killed, and will start again.
    Killed,
    /// One of these has ended with this status.
    PacemakerEnded(u8),
    /// Corosync has ended.
    CorosyncEnded,
}

impl Event {
    /// Reads a line of the file. Returns `None` if it is invalid.
    pub(super) fn parse(line: &str) -> Option<(Host, Event)> {
        let words: Vec<&str> = line.split(' ').collect();
        let event = match words[..] {
            ["cut", name] => {
                let host = Host::ALL.into_iter().find(|host| lan::host_name(index_of(*host)) == name)?;
                return Some((host, Event::Cut));
            }
            [_, "begin", id, action] => Event::Begin(Resource::named(id)?, Action::named(action)?),
            [_, "end", id, "crash", ..] => Event::Role(Resource::named(id)?, Role::Stopped),
            [_, "end", id, action, role, code] => {
                let role = ROLES.into_iter().find(|known| format!("{known:?}") == role)?;
                Event::End(Resource::named(id)?, Action::named(action)?, (role, code.parse().ok()?))
            }
            [_, "arrived", id] => Event::Role(Resource::named(id)?, Role::Started),
            [_, "monitor", id, interval] => {
                Event::Monitor(Resource::named(id)?, Duration::from_millis(interval.parse().ok()?))
            }
            [_, "failed", id, action] => Event::Failed(Resource::named(id)?, Action::named(action)?),
            [_, "fence", outlet, _] => Event::Fence(outlet.to_owned()),
            [_, "unfence", outlet] => Event::Unfence(outlet.to_owned()),
            [_, "killed"] => Event::Killed,
            [_, "ended", "pacemaker", status] => Event::PacemakerEnded(status.parse().ok()?),
            [_, "ended", "corosync", _] => Event::CorosyncEnded,
            _ => return None,
        };
        Some((Host::named(words[0])?, event))
    }
}

/// The reader of the file with the events.
pub(super) struct Events {
    file: BufReader<File>,
    /// The beginning of a line that is not complete yet.
    line: String,
}

impl Events {
    /// Installs the scripts for the next boot of each host, and creates the file in `folder`.
    pub(super) fn install(cluster: &Cluster, folder: &Path) -> io::Result<Events> {
        SCRIPTS.into_iter().try_for_each(|(name, script)| cluster.add_script(name, script))?;
        let path = folder.join(EVENTS);
        cluster.power.report_to(File::options().create(true).append(true).open(&path)?);
        Ok(Events { file: BufReader::new(File::open(path)?), line: String::new() })
    }

    /// Returns the next line, or `None` if there is none yet.
    pub(super) fn read_line(&mut self) -> Result<Option<String>> {
        self.file.read_line(&mut self.line).map_err(|error| format!("{EVENTS}: {error}"))?;
        Ok(self.line.ends_with('\n').then(|| std::mem::take(&mut self.line).trim_end().to_owned()))
    }
}
