//! `crm_time_t`, which is a moment, a duration, or nothing yet.

use core_cib_model::values::{DateTime, Notation, Span};
use std::ffi::c_int;

/// The flags of `crm_time_as_string()`.
const DATE: c_int = 0x001;
const TIME_OF_DAY: c_int = 0x002;
const ZONE: c_int = 0x004;
const DURATION: c_int = 0x008;
const ORDINAL: c_int = 0x010;
const WEEKS: c_int = 0x020;
const SECONDS: c_int = 0x100;
const EPOCH: c_int = 0x200;
const MICROSECONDS: c_int = 0x400;

/// `crm_time_t`. Callers only hold pointers to it.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Time {
    /// No value. In calculations it is an empty duration.
    Undefined,
    Moment(DateTime),
    Duration(Span),
}

impl Time {
    /// Returns the moment, if this is one.
    pub(super) fn moment(self) -> Option<DateTime> {
        if let Time::Moment(moment) = self { Some(moment) } else { None }
    }

    /// Returns the value as a duration. That of a moment has its year, its day of the year and its time of day.
    pub(super) fn span(self) -> Span {
        match self {
            Time::Undefined => Span::default(),
            Time::Moment(moment) => Span {
                years: moment.date().year().into(),
                months: 0,
                days: moment.date().ordinal().into(),
                seconds: moment.seconds().into(),
            },
            Time::Duration(span) => span,
        }
    }

    /// Returns a moment in UTC, and other values unchanged.
    pub(super) fn in_utc(self) -> Time {
        self.moment().map_or(self, |moment| Time::Moment(moment.with_offset(0)))
    }

    /// Returns the value that is later or longer by a duration.
    pub(super) fn plus(self, span: Span) -> Time {
        match self {
            Time::Moment(moment) => Time::Moment(span.after(moment)),
            _ => Time::Duration(self.span() + span),
        }
    }

    /// Returns the seconds since the year 1, or those of a duration.
    pub(super) fn seconds(self) -> i64 {
        match self {
            Time::Moment(moment) => moment.timestamp() + DateTime::SECONDS_BEFORE_EPOCH,
            _ => self.span().counted_seconds(pacemaker_client::nearest_release()),
        }
    }

    /// Returns a key by which values are in the order of time. Durations come before moments.
    pub(super) fn rank(self) -> (Option<DateTime>, [i64; 4]) {
        let Span { years, months, days, seconds } = self.in_utc().span().with_whole_days();
        (self.moment(), [years, months, days, seconds])
    }

    /// Returns the text for the flags of `crm_time_as_string()`. A duration without one of its own forms is written in words.
    pub(super) fn text(self, flags: c_int) -> String {
        let knows_microseconds =
            || cfg!(pacemaker_3) || pacemaker_client::nearest_release().has(core_types::Change::TimesHaveMicroseconds);
        let has = |flag| flags & flag != 0 && (flag != MICROSECONDS || knows_microseconds());
        let decimals = if has(MICROSECONDS) { ".000000" } else { "" };
        let moment = match self {
            Time::Undefined => return "<undefined time>".to_owned(),
            _ if has(DURATION) => None,
            _ if has(SECONDS) => return format!("{}{decimals}", self.seconds()),
            _ if has(EPOCH) => return format!("{}{decimals}", self.seconds() - DateTime::SECONDS_BEFORE_EPOCH),
            _ if has(ZONE) => self.moment(),
            _ => self.in_utc().moment(),
        };
        let Some(moment) = moment else {
            return if has(MICROSECONDS) { format!("{:.6}", self.span()) } else { self.span().to_string() };
        };
        let date = [(WEEKS, Notation::Week), (ORDINAL, Notation::Ordinal)].into_iter().find(|(flag, _)| has(*flag));
        let date = moment.date_text(date.map_or(Notation::Calendar, |(_, notation)| notation));
        let time = moment.time_text(if has(MICROSECONDS) { Notation::Precise(0) } else { Notation::Calendar });
        let parts = [(DATE, date), (TIME_OF_DAY, time)].into_iter().filter(|(flag, _)| has(*flag));
        parts.map(|(_, part)| part).collect::<Vec<_>>().join(" ")
    }
}
