//! `iso8601`: shows how pacemaker reads dates, durations and periods.

use crate::base::{Failure, Outcome, Output, Tool};
use clap::Args;
use core_cib_model::values::{DateTime, Notation, Period, Span};
use core_messages::exit;
use core_types::Release;
use std::fmt::Display;

/// Shows how pacemaker reads a date, a duration or a period of ISO 8601
#[derive(Args)]
pub(crate) struct Arguments {
    /// Show the current time
    #[arg(short, long)]
    now: bool,
    /// Show this date, such as "2027-03-01 12:00:00 +01:00", 2027-060 or 2027-W09-1
    #[arg(short, long, value_name = "DATE")]
    date: Option<String>,
    /// Show the start and the end of this period, such as 2027-03-01/P1M
    #[arg(short, long, value_name = "PERIOD")]
    period: Option<String>,
    /// Show this duration, such as P1DT12H; with a date, also its end
    #[arg(short = 'D', long, value_name = "DURATION")]
    duration: Option<String>,
    /// Exit with 1 unless the date, or the end of the duration, is shown as this text
    #[arg(short = 'E', long, value_name = "TEXT")]
    expected: Option<String>,
    /// Show times as seconds since the year 1
    #[arg(short, long)]
    seconds: bool,
    /// Show times as seconds since 1970
    #[arg(short = 'S', long)]
    epoch: bool,
    /// Show times with their own offsets, and not in UTC
    #[arg(short = 'L', long)]
    local: bool,
    /// Show dates as a year and a day
    #[arg(short = 'O', long)]
    ordinal: bool,
    /// Show dates as a year, a week and a day
    #[arg(short = 'W', long)]
    week: bool,
}

impl Tool for Arguments {
    const NAME: &str = "iso8601";
    const COMMANDS: &[&str] = &["now", "date"];

    fn run(self, output: &mut Output, release: Release) -> Outcome {
        let now = sys_cib::now().for_release(release);
        let (label, mut time) = match self.date.as_deref() {
            Some(text) if !text.eq_ignore_ascii_case("now") => {
                ("Date", Some(DateTime::parse(text, &now).ok_or_else(|| invalid("date/time", text))?))
            }
            text => ("Current date/time", (self.now || text.is_some()).then_some(now)),
        };
        if let Some(time) = time {
            show(label, "date", self.text(time, self.local), output);
        }
        let span = self
            .duration
            .as_ref()
            .map(|text| {
                Span::parse(text).filter(|span| span.is_valid_in(release)).ok_or_else(|| invalid("duration", text))
            })
            .transpose()?;
        if let Some(span) = span {
            show("Duration", "duration", span, output);
        }
        if let Some(text) = &self.period {
            let period = Period::parse(text, &now).filter(|period| period.is_valid_in(release));
            let period = period.ok_or_else(|| invalid("interval", text))?;
            let [start, end] = [period.start, period.end].map(|time| self.text(time, self.local));
            output.line(format_args!("Period: {start} to {end}"));
            output.xml(|markup| {
                markup.list("period", [("start", start), ("end", end)], |markup, (name, time)| {
                    markup.text_element(name, time);
                });
            });
        }
        if let (Some(time), Some(span)) = (&mut time, span) {
            *time = span.after(*time);
            show("Duration ends at", "duration_ends", self.text(*time, true), output);
        }
        match time.zip(self.expected.as_ref()) {
            Some((time, expected)) if !self.text(time, self.local).eq_ignore_ascii_case(expected) => {
                Err(Failure::silent(exit::ERROR))
            }
            _ => Ok(()),
        }
    }
}

impl Arguments {
    fn text(&self, time: DateTime, keeps_offset: bool) -> String {
        let time = if keeps_offset { time } else { time.with_offset(0) };
        match self {
            Arguments { seconds: true, .. } => (time.timestamp() + DateTime::SECONDS_BEFORE_EPOCH).to_string(),
            Arguments { epoch: true, .. } => time.timestamp().to_string(),
            Arguments { week: true, .. } => time.text(Notation::Week),
            Arguments { ordinal: true, .. } => time.text(Notation::Ordinal),
            _ => time.text(Notation::Calendar),
        }
    }
}

fn invalid(kind: &str, text: &str) -> Failure {
    Failure::new(exit::INVALID_PARAMETER, format_args!("Invalid {kind} specified: {text}"))
}

fn show(label: &str, element: &str, value: impl Display, output: &mut Output) {
    output.line(format_args!("{label}: {value}"));
    output.xml(|markup| markup.text_element(element, value));
}
