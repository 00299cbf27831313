//! Values in configurations and messages as pacemaker reads them: booleans, scores, times, dates, patterns, names of
//! actions, and lists of names with values.
//!
//! Replaces the parsers in `lib/common/{strings,scores,options,nvpair,iso8601}.c` (2.1.5). Each format has only this one
//! definition. Numbers in C's format are parsed by `core_types`.
//!
//! Left to others: sets of name-value pairs with rules, which only apply at certain times (`core_cib_model::rules`).

mod boolean;
pub mod calendar;
mod date;
mod duration;
mod fence_action;
mod fraction;
mod key;
mod named;
mod names;
mod node_name;
mod pairs;
mod pattern;
mod score;
mod span;
mod task;
mod watchdog;

pub use boolean::{is_true, parse_boolean};
pub use date::{DateTime, Notation};
pub use duration::{
    format_millis, format_millis_with, parse_interval, parse_millis, parse_timeout, to_millis, whole_seconds,
};
pub use fence_action::FenceAction;
pub use fraction::expand_fraction;
pub use key::Key;
pub use names::{compare_names, hash_name, meta_parameter, promotion_attribute};
pub use node_name::NodeName;
pub use pairs::{append_pairs, pairs_in};
pub use pattern::{Matcher, Pattern, PatternError};
pub use score::{
    INFINITY, add_scores, evaluate_increment, format_score, is_infinity, is_minus_infinity, is_positive, parse_count,
    parse_score, try_parse_score,
};
pub use span::{Period, Span, counted};
pub use task::{Task, operation_key};
pub use watchdog::WatchdogTimeout;
