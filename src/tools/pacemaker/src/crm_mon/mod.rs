//! `crm_mon`: shows the state of the cluster, once or as it changes.

mod console;
mod display;
mod follow;
mod notify;
mod page;
mod terminal;

use crate::{
    base::{CommandLine, Explain, Failure, Outcome, Output, Tool, duration, given},
    cluster::cib,
};
use clap::Args;
use core_admin::monitor::{Choice, one_line};
use core_messages::exit;
use core_types::{Change::SummaryNamesItsSource, Release, text::to_path};
use display::Display;
use nix::sys::stat::{Mode, umask};
use pacemaker_admin::{
    nodes::Asked,
    status::{OPTIONAL_DAEMON_TIMEOUT, Snapshot, Source, Unavailable},
};
use page::{Format, Page};
use std::{
    io::{IsTerminal, stdin, stdout},
    time::Duration,
};

const NO_CLUSTER: &str = "Connection to cluster failed";

/// The exit code by which Nagios knows a critical state.
const CRITICAL: u8 = 2;

/// Permissions that a new web page does not have. A web server must be able to read it.
const PAGE_UMASK: Mode = Mode::from_bits_truncate(0o022);

/// Shows the state of the cluster. On a terminal it follows the changes, and the key ? lists what can be shown.
/// --output-as may also be html or console
#[derive(Args)]
pub(crate) struct Arguments {
    /// Show the state once
    #[arg(short = '1', long)]
    one_shot: bool,
    /// Follow the changes in the background, for --output-to or --external-agent
    #[arg(short, long)]
    daemonize: bool,
    /// With --daemonize: write the process id to this file
    #[arg(short, long, value_name = "FILE")]
    pid_file: Option<String>,
    /// Time between attempts to connect, and between reloads of a web page, instead of 5 s
    #[arg(short, long, value_name = "TIME", value_parser = duration)]
    interval: Option<Duration>,
    /// Run this program for each result of an operation
    #[arg(short = 'E', long, value_name = "FILE")]
    external_agent: Option<String>,
    /// Give this text to that program
    #[arg(short, long, value_name = "TEXT")]
    external_recipient: Option<String>,
    /// Run that program for each fencing, too
    #[arg(short = 'W', long)]
    watch_fencing: bool,
    /// Show this CIB instead of the cluster's
    #[arg(short, long, value_name = "FILE")]
    xml_file: Option<String>,
    /// Show one line, with an exit code for Nagios
    #[arg(short, long)]
    simple_status: bool,
    /// Write XML with the old root element crm_mon
    #[arg(short = 'X', long)]
    as_xml: bool,
    #[arg(short = 'h', long, value_name = "FILE", hide = true)]
    as_html: Option<String>,
    #[arg(short = 'N', long, hide = true)]
    disable_ncurses: bool,
    #[arg(short, long, hide = true)]
    web_cgi: bool,
    #[command(flatten)]
    display: Display,
    #[command(flatten)]
    page: Page,
    #[arg(skip)]
    choice: Choice,
    /// The file that is written after each change.
    #[arg(skip)]
    destination: Option<String>,
}

impl Tool for Arguments {
    const NAME: &str = "crm_mon";

    fn prepare(&mut self, line: &mut CommandLine, release: Release) -> Outcome {
        let settings = &mut line.output;
        settings.output_to = self.as_html.clone().or(settings.output_to.take()).filter(|path| path != "-");
        settings.output_as.iter_mut().for_each(|name| name.make_ascii_lowercase());
        let is_old_html = self.web_cgi || self.as_html.is_some();
        let old = given([
            (self.as_xml, Format::OldXml),
            (is_old_html, Format::Html),
            (self.disable_ncurses || self.simple_status, Format::Text),
        ])
        .next();
        let format = match (old, settings.output_as.as_deref()) {
            (Some(format), _) => format,
            (_, None | Some("console")) => Format::Console,
            (_, Some("html")) => Format::Html,
            (_, Some("xml")) => Format::Xml,
            (_, Some("text")) => Format::Text,
            (_, Some(_)) => Format::None,
        };
        if format == Format::Html {
            umask(PAGE_UMASK);
        }
        let has_file = settings.output_to.is_some();
        let follows = match format {
            _ if self.one_shot || self.simple_status || self.web_cgi || self.source(release).file.is_some() => false,
            _ if self.daemonize => true,
            Format::Console => {
                self.external_agent.is_some() || (!has_file && stdin().is_terminal() && stdout().is_terminal())
            }
            _ if release.has(SummaryNamesItsSource) => has_file && self.interval.is_some(),
            _ => matches!(format, Format::Text | Format::Html),
        };
        if follows && self.daemonize && !has_file && self.external_agent.is_none() {
            return Err(Failure::usage("--daemonize requires at least one of --output-to and --external-agent"));
        }
        // the output knows only some formats, and refuses unknown ones
        settings.output_as.take_if(|_| format != Format::None && (follows || format != Format::Xml));
        self.destination = settings.output_to.take_if(|_| follows);
        (self.one_shot, self.page.format, self.page.reload) = (!follows, format, has_file.then(|| self.interval()));
        self.page.html_cgi |= self.web_cgi;
        self.choice = self.display.choice(line, format, release)?;
        Ok(())
    }

    fn run(self, output: &mut Output, release: Release) -> Outcome {
        let source = self.source(release);
        if self.simple_status {
            return show_line(&source, output);
        }
        if !self.one_shot {
            return follow::run(self, source, output);
        }
        let snapshot = collect(&source, &self.choice, output).inspect_err(|failure| {
            // the readers of these formats need a document in any case
            if matches!(self.page.format, Format::OldXml | Format::Html) {
                output.text(&self.page.render(Err(Failure::new(failure.code, &failure.reason)), &self.choice, release));
            }
        })?;
        if output.is_xml() {
            output.xml(|markup| snapshot.write(&self.choice, markup));
        } else {
            output.text(&self.page.render(Ok(snapshot), &self.choice, release));
        }
        Ok(())
    }
}

impl Arguments {
    fn interval(&self) -> Duration {
        self.interval.unwrap_or(Duration::from_secs(5)).max(Duration::from_secs(1))
    }

    fn source(&self, release: Release) -> Source {
        Source {
            file: self.xml_file.as_deref().map(to_path).or_else(cib::selected_file),
            client: Self::NAME.to_owned(),
            release,
        }
    }
}

/// Collects one report.
fn collect(source: &Source, choice: &Choice, output: &mut Output) -> Outcome<Snapshot> {
    match source.snapshot(choice, output.log(), |text| sys_os::print_error(format_args!("warning: {text}\n"))) {
        Ok(snapshot) => Ok(snapshot),
        Err(Unavailable::Launcher(error)) => {
            let (error, message) = Asked::Launcher.explain(error, OPTIONAL_DAEMON_TIMEOUT, source.release);
            message.iter().for_each(|message| output.error(message));
            Err(error).or_fail(NO_CLUSTER)
        }
        Err(Unavailable::Cib(error)) => Err(error).or_fail(NO_CLUSTER),
        Err(Unavailable::Schema(refusal)) => Err(Failure::new(exit::CONFIGURATION, refusal)),
    }
}

fn show_line(source: &Source, output: &mut Output) -> Outcome {
    let whole = source
        .open(output.log())
        .and_then(|cib| Ok(cib.into_whole()?))
        .or_fail("CLUSTER CRIT: Connection to cluster failed");
    let status = whole
        .and_then(|whole| cib::status_of(whole, source.release))
        .map_err(|failure| Failure { code: CRITICAL, ..failure })?;
    let verdict = one_line(&status);
    let (Ok(line) | Err(line)) = &verdict;
    output.line(line);
    verdict.map(drop).map_err(|_| Failure::silent(exit::ERROR))
}
