//! Hides credentials in texts, without knowing their values.

use crate::rules::{HIDDEN, Syntax, find_credentials, is_secret_name};
use std::ops::Range;

/// The options with which Pacemaker's tools take the value of a parameter or attribute.
const VALUE_OPTIONS: [&str; 7] = ["-v", "-U", "-B", "--parameter-value", "--update", "--update-both", "--attr-value"];

/// Returns a text with [`HIDDEN`] in these places, which may overlap.
pub(crate) fn hide_places(text: &str, mut places: Vec<Range<usize>>) -> String {
    places.sort_by_key(|place| place.start);

    let mut shown = String::new();
    let mut done = 0;
    for place in places {
        if place.start > done || shown.is_empty() {
            shown.extend([&text[done..place.start], HIDDEN]);
        }
        done = done.max(place.end);
    }
    shown + &text[done..]
}

/// Returns a command line without its credentials, such as the value in `crm_resource -p password -v x`.
#[must_use]
pub fn hide_in_command(command: &str) -> String {
    let mut places = find_credentials(command, Syntax::Value);

    // The value can have blanks, so all that follows its option is hidden.
    if command.split([' ', '=']).any(is_secret_name) {
        let options =
            VALUE_OPTIONS.iter().filter_map(|option| Some(command.find(&format!(" {option}"))? + option.len()));
        places.extend(options.map(|last| last + 1..command.len()));
    }
    hide_places(command, places)
}

/// Returns the beginning of a daemon's message that has no parameter and no attribute's value. It is for a trace.
#[must_use]
pub fn cut_at_values(message: &str) -> &str {
    let ends = ["value=", "<attributes", "options=", "run-command="].iter().filter_map(|mark| message.find(mark));
    &message[..ends.min().unwrap_or(message.len())]
}
