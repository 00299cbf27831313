//! Descriptions of cluster options, in the format of resource agents' metadata.

use super::{
    option::{ClusterOption, Daemon, Kind},
    table,
};
use core_types::{Change, Release};

/// What users and their tools read about a cluster option.
#[derive(Clone, Copy, Debug)]
pub struct Description<'a> {
    /// Name of the option.
    pub name: &'a str,
    /// Type of its value, such as `boolean`, `integer`, `time` or `select`.
    pub kind: &'a str,
    /// The value if it is not set; `None` if there is none.
    pub default: Option<&'a str>,
    /// What it does, in a few words of XML text.
    pub short: &'a str,
    /// What it does, as XML text.
    pub long: &'a str,
    /// The allowed values of a `select`.
    pub words: &'a [&'a str],
}

impl Description<'static> {
    /// Describes an option as a daemon's metadata does, which has only the few types that older tools know.
    #[must_use]
    pub fn of(option: ClusterOption) -> Self {
        let (kind, words): (_, &[&str]) = match option.kind {
            Kind::Text | Kind::Version | Kind::Keyword(_) => ("string", &[]),
            Kind::Boolean => ("boolean", &[]),
            Kind::Duration | Kind::WatchdogTimeout => ("time", &[]),
            Kind::Integer | Kind::PositiveInteger | Kind::Score | Kind::PositiveScore => ("integer", &[]),
            Kind::Percentage => ("percentage", &[]),
            Kind::Select(words) | Kind::ExactSelect(words) => ("select", words),
        };
        Description {
            name: option.name,
            kind,
            default: Some(option.default).filter(|default| !default.is_empty()),
            short: option.summary,
            long: option.details.unwrap_or(option.summary),
            words,
        }
    }

    /// Describes an option with its exact type, as `--list-options` does. Returns `None` if the release leaves it out there.
    #[must_use]
    pub fn listed(option: ClusterOption, release: Release) -> Option<Self> {
        let hides_old = release.has(Change::OldOptionsAreUnlisted);
        let plain = Description::of(option);
        let with_kind = |kind| Description { kind, ..plain };

        Some(match (option.name, option.kind) {
            ("remove-after-stop", _) if hides_old => return None,
            ("stonith-action", _) if hides_old => Description { words: &["reboot", "off"], ..plain },
            ("no-quorum-policy", _) if release.has(Change::QuorumPolicyFence) => {
                Description { words: &["stop", "freeze", "ignore", "demote", "fence", "suicide"], ..plain }
            }
            (_, Kind::Version) => Description { default: None, ..with_kind("version") },
            (_, Kind::Text) if option.is_generated => Description { default: None, ..plain },
            (_, Kind::Duration) => with_kind("duration"),
            (_, Kind::WatchdogTimeout) => with_kind("timeout"),
            (_, Kind::PositiveInteger) => with_kind("nonnegative_integer"),
            (_, Kind::Score | Kind::PositiveScore) => with_kind("score"),
            (_, Kind::Keyword(words)) => Description { words, ..with_kind("select") },
            _ => plain,
        })
    }
}

impl<'a> Description<'a> {
    /// Returns the option under each name that it has in a release. An old name comes last, with the name that replaces it.
    pub fn spellings(self, release: Release) -> impl Iterator<Item = (Description<'a>, Option<&'static str>)> {
        let new = table::find(self.name, release).and_then(|option| option.name_in(release));
        let renamed = new.map(|name| (Description { name, ..self }, None));
        renamed.into_iter().chain([(self, new)])
    }
}

/// Returns the metadata of a daemon's cluster options, which it prints for the argument `metadata`.
#[must_use]
pub fn metadata(daemon: Daemon, release: Release) -> String {
    let (program, subject, purpose) = match daemon {
        Daemon::CibManager => (
            "pacemaker-based",
            "Cluster options of the CIB manager",
            "Options that decide who may use the CIB, and how far its clients may fall behind",
        ),
        Daemon::Controller => (
            "pacemaker-controld",
            "Cluster options of the controller",
            "Options for elections, joining nodes, transitions and reactions to fencing",
        ),
        Daemon::Scheduler => (
            "pacemaker-schedulerd",
            "Cluster options of the scheduler",
            "Options that decide where resources run and when nodes are fenced",
        ),
    };
    format_metadata(program, subject, purpose, table::of(daemon, release).map(Description::of), release)
}

/// Returns the metadata of a program's options. `subject` describes them all in a few words, and `purpose` in a sentence.
#[must_use]
pub fn format_metadata<'a>(
    program: &str,
    subject: &str,
    purpose: &str,
    options: impl IntoIterator<Item = Description<'a>>,
    release: Release,
) -> String {
    let describe = |indent: &str, long: &str, short: &str| {
        format!("{indent}<longdesc lang=\"en\">{long}</longdesc>\n{indent}<shortdesc lang=\"en\">{short}</shortdesc>\n")
    };
    let version = release.version();
    let mut text = format!(
        "<?xml version=\"1.0\"?>\n<resource-agent name=\"{program}\" version=\"{version}\">\n  <version>1.1</version>\n{}  \
         <parameters>\n",
        describe("  ", purpose, subject)
    );
    for (option, successor) in options.into_iter().flat_map(|option| option.spellings(release)) {
        let Description { name, kind, default, short, long, words } = option;
        let remark = successor.map(|new| format!("*** Deprecated *** *** Replaced with {new} ***"));
        let short = remark.as_deref().unwrap_or(short);
        let (mut long, mut content) = (long.to_owned(), "/>".to_owned());
        if !words.is_empty() {
            long += &format!("  Allowed values: {}", words.join(", "));
            let words = words.iter().map(|word| format!("        <option value=\"{word}\" />\n"));
            content = format!(">\n{}      </content>", words.collect::<String>());
        }
        let default = default.map_or_default(|default| format!(" default=\"{default}\""));
        text += &format!(
            "    <parameter name=\"{name}\">\n{}      <content type=\"{kind}\"{default}{content}\n    \
             </parameter>\n",
            describe("      ", &long, short)
        );
    }
    text + "  </parameters>\n</resource-agent>\n"
}
