//! All options, and the text that describes them.

use core_types::arguments::OptionSpec;

// these stand for options without a letter
pub(super) const OUTPUT_AS: u8 = 1;
pub(super) const OUTPUT_TO: u8 = 2;
pub(super) const TEXT_FANCY: u8 = 3;
pub(super) const EXPLAIN: u8 = 4;
pub(super) const ON: u8 = 5;
/// Options that the reference accepts but does not describe.
pub(super) const IGNORED: u8 = 6;
/// The option that describes the first group of options. Those for the other groups follow.
pub(super) const HELP_GROUP: u8 = 0x80;

/// An option with the name of its value for the help text.
struct Entry(OptionSpec, &'static str);

/// Options that belong together.
pub(super) struct Group {
    name: &'static str,
    title: &'static str,
    entries: &'static [Entry],
}

/// Returns the entry for an option without a value.
const fn flag_option(short: u8, long: &'static str, help: &'static str) -> Entry {
    Entry(OptionSpec { short, long: Some(long), takes_value: false, help }, "")
}

/// Returns the entry for an option with a value, which the help text calls `value`.
const fn value_option(short: u8, long: &'static str, value: &'static str, help: &'static str) -> Entry {
    Entry(OptionSpec { short, long: Some(long), takes_value: true, help }, value)
}

pub(super) const GROUPS: [Group; 7] = [
    Group {
        name: "all",
        title: "General options",
        entries: &[
            flag_option(b'h', "help", "Describe all options and exit"),
            flag_option(b'$', "version", "Print the version and exit"),
            flag_option(b'V', "verbose", "Print errors of the configuration; repeat it for warnings and notices"),
            flag_option(b'Q', "quiet", "Print only what other options ask for"),
        ],
    },
    Group {
        name: "output",
        title: "Output",
        entries: &[
            value_option(OUTPUT_AS, "output-as", "FORMAT", "Print text (the default) or xml"),
            value_option(OUTPUT_TO, "output-to", "FILE", "Print to a file; - is standard output"),
            flag_option(TEXT_FANCY, "text-fancy", "Print titles and indentation also with scores or utilization"),
        ],
    },
    Group {
        name: "operations",
        title: "What to show",
        entries: &[
            flag_option(b'R', "run", "Show what the cluster would do"),
            flag_option(b'S', "simulate", "Also carry that out in a simulation, and show the state afterwards"),
            flag_option(
                b'X',
                "in-place",
                "Like --simulate, and write the state afterwards into the file of --xml-file",
            ),
            flag_option(b'A', "show-attrs", "Show attributes of nodes"),
            flag_option(b'c', "show-failcounts", "Show how often resources failed, and the failed operations"),
            flag_option(b's', "show-scores", "Show the scores of resources on nodes"),
            flag_option(b'U', "show-utilization", "Show the capacity of nodes, and what resources use of it"),
            value_option(
                EXPLAIN,
                "explain",
                "RESOURCE",
                "Show what its scores consist of, and why actions on it are necessary",
            ),
            value_option(
                ON,
                "on",
                "NODE",
                "With --explain: show the smallest change that moves the resource to this node",
            ),
            value_option(b'P', "profile", "FOLDER", "Measure how long it takes to plan each CIB in a folder"),
            value_option(b'N', "repeat", "COUNT", "With --profile: plan each CIB this many times"),
        ],
    },
    Group {
        name: "synthetic",
        title: "Events before the cluster acts",
        entries: &[
            value_option(b'u', "node-up", "NODE", "A node joins"),
            value_option(b'd', "node-down", "NODE", "A node leaves"),
            value_option(b'f', "node-fail", "NODE", "A node is lost"),
            value_option(
                b'i',
                "op-inject",
                "OPERATION",
                "An operation had this result, such as web_monitor_10000@node1=7",
            ),
            value_option(b'F', "op-fail", "OPERATION", "An operation will have this result in the simulation"),
            value_option(b't', "set-datetime", "TIME", "The time is another one (ISO 8601)"),
            value_option(b'q', "quorum", "BOOLEAN", "The cluster has quorum, or does not"),
            value_option(b'w', "watchdog", "BOOLEAN", "The cluster has a watchdog, or does not"),
            value_option(b'g', "ticket-grant", "TICKET", "The site gets a ticket"),
            value_option(b'r', "ticket-revoke", "TICKET", "The site loses a ticket"),
            value_option(b'b', "ticket-standby", "TICKET", "The site must not use a ticket for now"),
            value_option(b'e', "ticket-activate", "TICKET", "The site may use a ticket again"),
        ],
    },
    Group {
        name: "artifact",
        title: "Files to write",
        entries: &[
            value_option(b'I', "save-input", "FILE", "Write the CIB after the events"),
            value_option(b'O', "save-output", "FILE", "Write the CIB after the simulation"),
            value_option(b'G', "save-graph", "FILE", "Write the transition graph as XML"),
            value_option(b'D', "save-dotfile", "FILE", "Write the transition graph as a drawing for dot(1)"),
            flag_option(b'a', "all-actions", "Draw unnecessary actions, too"),
        ],
    },
    Group {
        name: "source",
        title: "Where the CIB comes from (by default, standard input)",
        entries: &[
            flag_option(b'L', "live-check", "The running cluster"),
            value_option(b'x', "xml-file", "FILE", "A file, which can be compressed"),
            flag_option(b'p', "xml-pipe", "Standard input"),
        ],
    },
    Group { name: "", title: "", entries: &HIDDEN },
];

/// Accepted for scripts that were written for older versions of the reference.
const HIDDEN: [Entry; 4] = [
    flag_option(b'j', "pending", ""),
    flag_option(IGNORED, "xml-simple-list", ""),
    flag_option(IGNORED, "xml-substitute", ""),
    Entry(OptionSpec { short: b'?', long: None, takes_value: false, help: "" }, ""),
];

/// Returns the options as the parser needs them. Each group has another one that describes it.
pub(super) fn known_options() -> Vec<OptionSpec> {
    const HELP: [&str; 6] =
        ["help-all", "help-output", "help-operations", "help-synthetic", "help-artifact", "help-source"];
    let options = GROUPS.iter().flat_map(|group| group.entries).map(|entry| entry.0);
    let help = (HELP_GROUP..).zip(HELP);
    let help = help.map(|(short, long)| OptionSpec { short, long: Some(long), takes_value: false, help: "" });
    options.chain(help).collect()
}

/// Returns the description of one group of options, or of all of them.
pub(super) fn help(group: Option<&Group>) -> String {
    let mut text = String::from(
        "Usage: crm_simulate [OPTION]...\n\nShows what a Pacemaker cluster would do, also after events that did not happen.\n",
    );
    let is_wanted = |candidate: &&Group| {
        !candidate.name.is_empty() && group.is_none_or(|group| group.name == "all" || group.name == candidate.name)
    };
    for group in GROUPS.iter().filter(is_wanted) {
        text += &format!("\n{}:\n", group.title);
        for Entry(option, value) in group.entries {
            let short = if option.short.is_ascii_graphic() {
                format!("-{}, ", char::from(option.short))
            } else {
                "    ".to_owned()
            };
            let separator = if value.is_empty() { "" } else { "=" };
            let names = format!("{short}--{}{separator}{value}", option.long.unwrap_or_default());
            text += &format!("  {names:<29} {}\n", option.help);
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn help_can_be_limited_to_a_group() {
        let source = help(GROUPS.iter().find(|group| group.name == "source"));
        assert!(source.contains("--live-check") && !source.contains("--node-up"), "{source}");
        assert!(help(None).contains("--node-up"));
    }

    #[test]
    fn manual_page_has_all_options() {
        let page = include_str!("../../../../../man/crm_simulate.8").replace('\\', "");
        for Entry(option, _) in GROUPS.iter().filter(|group| !group.name.is_empty()).flat_map(|group| group.entries) {
            let name = format!("--{}", option.long.unwrap_or_default());
            let is_described = |line: &str| {
                let mut words = line.split([' ', ',', '=', '"']);
                line.starts_with(".B") && words.any(|word| word == name)
            };
            assert!(page.lines().any(is_described), "crm_simulate(8) lacks {name}");
        }
    }

    #[test]
    fn every_group_has_an_option_that_describes_it() {
        for (index, group) in GROUPS.iter().enumerate().filter(|(_, group)| !group.name.is_empty()) {
            let name = format!("help-{}", group.name);
            let option = known_options().into_iter().find(|option| option.long == Some(&name));
            assert_eq!(option.map(|option| usize::from(option.short - HELP_GROUP)), Some(index), "{name}");
        }
    }
}
