//! Checks what a scenario expects of a part of its timeline.

use super::{
    timeline::{Event, events},
    watch::Attempt,
};
use scenario::Pattern;

fn is_match(pattern: Pattern, event: &Event) -> bool {
    pattern.matches(event.node, event.text)
}

/// Returns the length of the timeline up to the end of the first event that matches.
pub(super) fn find(timeline: &str, pattern: Pattern) -> Attempt<usize> {
    let mut length = 0;
    for line in timeline.split_inclusive('\n') {
        length += line.len();
        if events(line).any(|event| is_match(pattern, &event)) {
            return Ok(length);
        }
    }
    Err(format!("`{}` has not happened", pattern.text()))
}

/// Checks `expect-order`.
pub(super) fn order(timeline: &str, patterns: &[Pattern]) -> Attempt {
    let places = patterns.iter().map(|pattern| find(timeline, *pattern)).collect::<Attempt<Vec<_>>>()?;
    places.is_sorted().then_some(()).ok_or_else(|| "the events came in another order".to_owned())
}

/// Checks `expect-none`.
pub(super) fn none(timeline: &str, pattern: Pattern) -> Attempt {
    let found = events(timeline).find(|event| is_match(pattern, event));
    found.map_or(Ok(()), |event| Err(format!("`{} {}` has happened", event.node, event.text)))
}

/// Checks `expect-exactly`.
pub(super) fn exactly(timeline: &str, patterns: &[Pattern]) -> Attempt {
    let (filter, expected) = patterns.split_first().expect("no list is empty");
    let is_wanted = |event: &Event| is_match(*filter, event) && event.text.split(' ').nth(2) != Some("probe");
    let found: Vec<Event> = events(timeline).filter(is_wanted).collect();

    if found.len() == expected.len() && expected.iter().zip(&found).all(|(pattern, event)| is_match(*pattern, event)) {
        return Ok(());
    }
    let texts: Vec<String> = found.iter().map(|event| format!("{} {}", event.node, event.text)).collect();
    Err(format!("the events were [{}]", texts.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use scenario::{Scenario, Step};

    #[test]
    fn an_expectation_fails_unless_the_timeline_meets_it() {
        let timeline = "1 n1 call db probe\n2 n1 call db start\n3 n1 fenced\n4 n2 call db start\n";
        for (line, is_met) in [
            ("expect-order n1 down | n1 fenced, n2 call", true),
            ("expect-order n1 fenced, * call db start", false),
            ("expect-order n1 fenced, n2 fenced", false),
            ("expect-none n2 fenced | * call d", true),
            ("expect-none n2 fenced | * call * probe", false),
            ("expect-exactly * call db, n1 call db start, n2 call db start", true),
            ("expect-exactly * call db, n1 call db start", false),
            ("expect-exactly n1 call db, n1 call db stop", false),
        ] {
            let result = match Scenario::parse("test".as_ref(), &format!("nodes n1 n2\n{line}")).unwrap().steps[0].1 {
                Step::ExpectOrder(patterns) => order(timeline, patterns),
                Step::ExpectNone(pattern) => none(timeline, pattern),
                Step::ExpectExactly(patterns) => exactly(timeline, patterns),
                other => panic!("{other}"),
            };
            assert_eq!(result.is_ok(), is_met, "{line}");
        }
    }
}
