//! The command line.

use super::{Depth, Request, Sections, Source, failure};
use crate::base::{CommandLine, Failure, Outcome};
use clap::Args;
use core_messages::exit;
use core_scheduler::Events;
use core_types::text::to_path;

/// Shows what a cluster would do, also after events that did not happen. -V shows errors of the configuration; repeat it for
/// warnings and notices
#[derive(Args)]
pub(crate) struct Arguments {
    /// Read the running cluster's CIB
    #[arg(short = 'L', long)]
    live_check: bool,
    /// Read this file, which can be compressed
    #[arg(short, long, value_name = "FILE")]
    xml_file: Option<String>,
    /// Read standard input (default)
    #[arg(short = 'p', long)]
    xml_pipe: bool,
    #[command(flatten)]
    pub(super) wanted: Wanted,
    #[command(flatten)]
    events: Injected,
    #[command(flatten)]
    pub(super) files: Files,
    #[arg(short = 'j', long = "pending", hide = true)]
    _pending: bool,
    /// Whether titles and indentation stay although scores or utilization are shown.
    #[arg(skip)]
    pub(super) is_fancy: bool,
}

#[derive(Args)]
#[command(next_help_heading = "What to show")]
pub(super) struct Wanted {
    /// Show what the cluster would do
    #[arg(short = 'R', long)]
    run: bool,
    /// Also carry that out in a simulation, and show the state afterwards
    #[arg(short = 'S', long)]
    simulate: bool,
    /// Like --simulate, and write the state afterwards into the file of --xml-file
    #[arg(short = 'X', long)]
    in_place: bool,
    /// Show attributes of nodes
    #[arg(short = 'A', long)]
    show_attrs: bool,
    /// Show how often resources failed, and the failed operations
    #[arg(short = 'c', long)]
    show_failcounts: bool,
    /// Show the scores of resources on nodes
    #[arg(short = 's', long)]
    show_scores: bool,
    /// Show the capacity of nodes, and what resources use of it
    #[arg(short = 'U', long)]
    show_utilization: bool,
    /// Show what its scores consist of, and why actions on it are necessary
    #[arg(long, value_name = "RESOURCE")]
    explain: Option<String>,
    /// With --explain: show the smallest change that moves the resource to this node
    #[arg(long, value_name = "NODE")]
    on: Option<String>,
    /// Measure how long it takes to plan each CIB in a folder
    #[arg(short = 'P', long, value_name = "FOLDER")]
    pub(super) profile: Option<String>,
    /// With --profile: plan each CIB this many times
    #[arg(short = 'N', long, value_name = "COUNT", default_value = "1")]
    repeat: String,
    /// Show only what other options ask for
    #[arg(short = 'Q', long)]
    quiet: bool,
}

#[derive(Args)]
#[command(next_help_heading = "Events before the cluster acts")]
struct Injected {
    /// A node joins
    #[arg(short = 'u', long, value_name = "NODE")]
    node_up: Vec<String>,
    /// A node leaves
    #[arg(short = 'd', long, value_name = "NODE")]
    node_down: Vec<String>,
    /// A node is lost
    #[arg(short = 'f', long, value_name = "NODE")]
    node_fail: Vec<String>,
    /// An operation had this result, such as web_monitor_10000@node1=7
    #[arg(short = 'i', long, value_name = "OPERATION")]
    op_inject: Vec<String>,
    /// An operation will have this result in the simulation
    #[arg(short = 'F', long, value_name = "OPERATION")]
    op_fail: Vec<String>,
    /// The time is another one (ISO 8601)
    #[arg(short = 't', long, value_name = "TIME")]
    set_datetime: Option<String>,
    /// The cluster has quorum, or does not
    #[arg(short, long, value_name = "BOOLEAN")]
    quorum: Option<String>,
    /// The cluster has a watchdog, or does not
    #[arg(short, long, value_name = "BOOLEAN")]
    watchdog: Option<String>,
    /// The site gets a ticket
    #[arg(short = 'g', long, value_name = "TICKET")]
    ticket_grant: Vec<String>,
    /// The site loses a ticket
    #[arg(short = 'r', long, value_name = "TICKET")]
    ticket_revoke: Vec<String>,
    /// The site must not use a ticket for now
    #[arg(short = 'b', long, value_name = "TICKET")]
    ticket_standby: Vec<String>,
    /// The site may use a ticket again
    #[arg(short = 'e', long, value_name = "TICKET")]
    ticket_activate: Vec<String>,
}

#[derive(Args)]
#[command(next_help_heading = "Files to write")]
pub(super) struct Files {
    /// Write the CIB after the events
    #[arg(short = 'I', long, value_name = "FILE")]
    pub(super) save_input: Option<String>,
    /// Write the CIB after the simulation
    #[arg(short = 'O', long, value_name = "FILE")]
    pub(super) save_output: Option<String>,
    /// Write the transition graph as XML
    #[arg(short = 'G', long, value_name = "FILE")]
    pub(super) save_graph: Option<String>,
    /// Write the transition graph as a drawing for dot(1)
    #[arg(short = 'D', long, value_name = "FILE")]
    pub(super) save_dotfile: Option<String>,
    /// Draw unnecessary actions, too
    #[arg(short, long)]
    all_actions: bool,
}

impl Arguments {
    /// Refuses what the options' types do not, and chooses the file for `--in-place`.
    pub(super) fn complete(&mut self, line: &CommandLine) -> Outcome {
        if let Some(format) = line.output.output_as.as_deref().filter(|name| !["text", "xml", "none"].contains(name)) {
            let reason = format_args!("Error creating output format {format}: Unknown output format");
            return Err(Failure::new(exit::NO_SUCH_OBJECT, reason));
        }
        if self.wanted.on.is_some() && self.wanted.explain.is_none() {
            return Err(failure(exit::USAGE, "--on needs --explain, which names the resource"));
        }
        self.xml_file.take_if(|path| path == "-");
        if self.wanted.in_place {
            // what comes from elsewhere cannot be stored there
            self.files.save_output.clone_from(&self.xml_file);
        }
        self.is_fancy = line.output.text_fancy;
        self.rounds().map(drop)
    }

    /// Returns how often `--profile` plans each CIB.
    pub(super) fn rounds(&self) -> Outcome<i64> {
        let text = &self.wanted.repeat;
        text.parse().map_err(|_| failure(exit::USAGE, format_args!("Cannot parse integer value “{text}” for -N")))
    }

    pub(super) fn source(&self) -> Source {
        match &self.xml_file {
            Some(path) => Source::File(to_path(path)),
            None if self.live_check => Source::Live,
            None => Source::Pipe,
        }
    }

    pub(super) fn request(&self, is_verbose: bool) -> Request {
        let Arguments { wanted, events, files, .. } = self;
        let needs_plan = [&wanted.explain, &files.save_graph, &files.save_dotfile].into_iter().any(Option::is_some);
        let depth = if wanted.simulate || wanted.in_place || !events.op_fail.is_empty() {
            Depth::Simulation
        } else if wanted.run || wanted.show_scores || wanted.show_utilization || needs_plan {
            Depth::Plan
        } else {
            Depth::Status
        };
        Request {
            sections: Sections {
                depth,
                is_quiet: wanted.quiet,
                scores: wanted.show_scores,
                utilization: wanted.show_utilization,
                attributes: wanted.show_attrs,
                failures: wanted.show_failcounts,
            },
            is_live: self.live_check,
            is_verbose,
            explain: wanted.explain.clone(),
            on: wanted.on.clone(),
            date: events.set_datetime.clone(),
            events: Events {
                quorum: events.quorum.clone(),
                watchdog: events.watchdog.clone(),
                up: events.node_up.clone(),
                down: events.node_down.clone(),
                failed: events.node_fail.clone(),
                results: events.op_inject.clone(),
                granted: events.ticket_grant.clone(),
                revoked: events.ticket_revoke.clone(),
                standby: events.ticket_standby.clone(),
                activated: events.ticket_activate.clone(),
                ..Events::default()
            },
            failing: events.op_fail.clone(),
            keeps_input: files.save_input.is_some(),
            draws: files.save_dotfile.is_some(),
            draws_all: files.all_actions,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::parse;

    fn parsed(line: &str) -> Arguments {
        let words: Vec<String> = format!("crm_simulate {line}").split(' ').map(str::to_owned).collect();
        let (mut arguments, line, _) = parse::<Arguments>(&words).expect("valid options");
        arguments.complete(&line).expect("valid options");
        arguments
    }

    #[test]
    fn letters_can_be_combined() {
        let arguments = parsed("-x cib.xml -sQ -G graph -t 2005-020");
        let request = arguments.request(false);
        assert_eq!(arguments.source(), Source::File("cib.xml".into()));
        assert!(request.sections.scores && request.sections.is_quiet);
        assert_eq!(request.date.as_deref(), Some("2005-020"));
        assert_eq!(request.sections.depth, Depth::Plan);
    }

    #[test]
    fn events_can_be_repeated() {
        let request = parsed("-d node1 --node-down node2 -F web_start_0@node3=1").request(false);
        assert_eq!(request.events.down, ["node1", "node2"]);
        assert_eq!(request.sections.depth, Depth::Simulation);
    }

    #[test]
    fn last_source_counts_and_only_files_are_changed_in_place() {
        for (line, source, output) in [
            ("-L -X -x cib.xml", Source::File("cib.xml".into()), Some("cib.xml")),
            ("-x cib.xml -XL", Source::Live, None),
            ("-X -x -", Source::Pipe, None),
            ("-X", Source::Pipe, None),
        ] {
            let arguments = parsed(line);
            assert_eq!(arguments.source(), source, "{line}");
            assert_eq!(arguments.files.save_output.as_deref(), output, "{line}");
        }
    }
}
