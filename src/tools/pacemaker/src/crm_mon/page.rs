//! A whole report in each format.

use crate::{
    base::{Outcome, TIMES},
    cluster::nodes::health_line,
};
use clap::Args;
use core_admin::monitor::{Choice, Monitor};
use core_messages::exit;
use core_status::{Markup, Outline, command_line};
use core_types::Release;
use pacemaker_admin::status::Snapshot;
use std::time::Duration;

/// The classes are the reference's, so that users' stylesheets fit.
const STYLE: &str = ".online, .rsc-ok { color: green } .offline, .health_red, .rsc-failed, .warning { color: red } \
    .maint, .standby, .rsc-managed { color: blue } .health_yellow, .rsc-multiple { color: darkorange } \
    .rsc-failure-ignored { color: darkgreen } .warning { font-weight: bold }";

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Format {
    #[default]
    Console,
    Text,
    Html,
    Xml,
    /// XML with the root `crm_mon` and without a status.
    OldXml,
    None,
}

/// Returns a report, or the reason why there is none, in the style of an empty outline.
fn text(snapshot: Outcome<Snapshot>, choice: &Choice, mut outline: Outline) -> String {
    let mut head = outline.clone();
    match snapshot {
        Ok(Snapshot { heading, cluster }) => {
            heading.iter().for_each(|health| head.line(health_line(health)));
            if let Some((status, surroundings)) = cluster {
                Monitor::new(status, choice, &surroundings, TIMES).print(&mut outline);
            }
        }
        Err(failure) => head.line(failure.reason),
    }
    head.into_text() + &outline.into_text()
}

#[derive(Args)]
#[command(next_help_heading = "Web pages")]
pub(super) struct Page {
    /// The title
    #[arg(long, value_name = "TEXT", default_value = "Cluster Status")]
    html_title: String,
    /// Link to this stylesheet
    #[arg(long, value_name = "URI")]
    html_stylesheet: Option<String>,
    /// Begin with the header of a CGI program
    #[arg(long)]
    pub(super) html_cgi: bool,
    #[arg(skip)]
    pub(super) format: Format,
    /// The time after which a browser loads the page again.
    #[arg(skip)]
    pub(super) reload: Option<Duration>,
}

impl Page {
    /// Returns a report, or the reason why there is none.
    pub(super) fn render(&self, snapshot: Outcome<Snapshot>, choice: &Choice, release: Release) -> String {
        match self.format {
            Format::None => String::new(),
            Format::Console | Format::Text => text(snapshot, choice, Outline::new()),
            Format::Html => self.html(&text(snapshot, choice, Outline::html())),
            Format::Xml => {
                let mut markup = Markup::for_result(release, &command_line(std::env::args_os()));
                match snapshot.map(|snapshot| snapshot.write(choice, &mut markup)) {
                    Ok(()) => markup.into_result(exit::OK, &[]),
                    Err(failure) => markup.into_result(failure.code, &[failure.reason]),
                }
            }
            Format::OldXml => {
                let mut markup = Markup::new();
                markup.begin("crm_mon").attribute("version", release.version());
                if let Ok(snapshot) = snapshot {
                    snapshot.write(choice, &mut markup);
                }
                markup.into_text()
            }
        }
    }

    fn html(&self, body: &str) -> String {
        let mut head = Markup::new();
        head.begin("head").begin("meta").attribute("charset", "utf-8").end();
        head.text_element("title", &self.html_title);
        if let Some(time) = self.reload {
            head.begin("meta").attribute("http-equiv", "refresh").attribute("content", time.as_secs()).end();
        }
        head.text_element("style", STYLE);
        if let Some(link) = &self.html_stylesheet {
            head.begin("link").attribute("rel", "stylesheet").attribute("href", link).end();
        }
        let header = if self.html_cgi { "Content-Type: text/html\n\n" } else { "" };
        format!("{header}<!DOCTYPE html>\n<html lang=\"en\">\n{}<body>\n{body}</body>\n</html>\n", head.into_text())
    }
}
