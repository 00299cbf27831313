//! Checks that each violated guarantee is found: a correct pair of logs, then the same logs with one error.

use super::*;

const FIRST: &str = "I 1:10\nC 1:10:0,2:20:0 - 1:10:1\nT 1.8 1,2\nQ 1 1.8 1,2\n\
    A 1 9 aa\nS 1\nD 1:10 1 9 aa\nD 2:20 1 9 bb\nA 2 9 cc\nS 2\nD 1:10 2 9 cc\nD 2:20 2 9 dd\n\
    C 1:10:0 2:20:3 -\nT 1.12 1\nQ 0 1.12 1\nA 3 1 ee\nS 3\nD 1:10 3 1 ee\n";
const SECOND: &str = "I 2:20\nC 2:20:0 - 2:20:1\nC 1:10:0,2:20:0 - 1:10:1\nT 1.8 1,2\nQ 1 1.8 1,2\n\
    A 1 9 bb\nS 1\nD 1:10 1 9 aa\nD 2:20 1 9 bb\nA 2 9 dd\nS 2\nD 1:10 2 9 cc\nD 2:20 2 9 dd\nX\n";

/// Returns the judge's report on two logs in a cluster of two. The first witness is drained.
fn judge_logs(first: &str, second: &str) -> Vec<String> {
    judge_logs_with(false, first, second)
}

/// Returns the same as [`judge_logs`], with `is_upstream` set for the second witness.
fn judge_logs_with(is_upstream: bool, first: &str, second: &str) -> Vec<String> {
    let lines = |text: &str| text.lines().map(|line| line.parse().unwrap()).collect::<Vec<Line>>();
    let (first, second) = (lines(first), lines(second));
    let first = Witness { is_running: true, is_upstream: false, lines: &first };
    let second = Witness { is_running: false, is_upstream, lines: &second };
    find_violations(&[first, second], 2).iter().map(|broken| format!("{}: {}", broken.rule, broken.text)).collect()
}

/// Checks that the first log violates a guarantee after one passage is replaced.
fn assert_violates(promise: &str, from: &str, to: &str) {
    assert!(FIRST.contains(from), "{from:?}");
    let found = judge_logs(&FIRST.replacen(from, to, 1), SECOND);
    assert!(found.iter().any(|line| line.starts_with(&format!("{promise}:"))), "{promise}: {found:?}");
}

#[test]
fn valid_lines_are_parsed_and_others_refused() {
    let one = Process { node: NodeId(1), pid: 20 };
    let change = Change { members: vec![one], left: vec![], joined: vec![(one, 1)] };
    assert_eq!("C 1:20:0 - 1:20:1".parse(), Ok(Line::Event(Event::Changed(change))));

    let ring = Ring { seq: 8, representative: NodeId(1), disks_lost: 0 };
    assert_eq!("T 1.8 2,1".parse(), Ok(Line::Event(Event::Ring(ring, vec![NodeId(1), NodeId(2)]))));

    let delivered = Event::Delivered { from: one, number: 7, body: Body { length: 9, hash: 255 } };
    assert_eq!("D 1:20 7 9 ff".parse(), Ok(Line::Event(delivered)));
    assert!("D 1:20 7 9".parse::<Line>().is_err());
    assert!("C 1:20 - -".parse::<Line>().is_err());
}

#[test]
fn correct_logs_violate_nothing() {
    assert_eq!(judge_logs(FIRST, SECOND), Vec::<String>::new());
}

#[test]
fn each_violated_guarantee_is_found() {
    assert_violates("T1", "D 2:20 1 9 bb", "D 2:20 1 9 b0");
    assert_violates("T2", "D 2:20 1 9 bb\n", "D 2:20 1 9 bb\nD 2:20 1 9 bb\n");
    assert_violates("T3", "D 1:10 3 1 ee\n", "");
    assert_violates(
        "T4",
        "D 2:20 1 9 bb\nA 2 9 cc\nS 2\nD 1:10 2 9 cc\nD 2:20 2 9 dd\n",
        "D 2:20 1 9 bb\nA 2 9 cc\nS 2\nD 1:10 2 9 cc\nA 4 9 ff\nS 4\nA 5 9 f0\nS 5\nD 1:10 5 9 f0\n",
    );
    assert_violates("T6", "D 1:10 2 9 cc\nD 2:20 2 9 dd\n", "D 2:20 2 9 dd\nD 1:10 2 9 cc\n");
    assert_violates("T7", "T 1.8 1,2", "T 1.8 1,2,3");
    assert_violates("T7", "T 1.12 1\n", "T 1.4 1\n");
    assert_violates("T11", "C 1:10:0,2:20:0 - 1:10:1", "C 1:10:0 - 1:10:1");
    assert_violates("T11", "C 1:10:0 2:20:3 -", "C 1:10:0 3:30:3 -");
    assert_violates("Q1", "Q 0 1.12 1", "Q 1 1.12 1");
}

#[test]
fn a_membership_begins_with_one_join_and_its_first_message() {
    assert_violates("T11", "- 1:10:1", "- 2:20:4");
    assert_violates("T11", "A 2 9 cc", "C 1:10:0,2:20:0 - 2:20:1\nA 2 9 cc");

    let lines = judge_logs(FIRST, &SECOND.replace("D 1:10 1 9 aa\n", ""));
    assert!(lines.iter().any(|line| line.starts_with("T4")), "{lines:?}");
}

#[test]
fn only_upstream_may_deliver_anything_after_a_leave() {
    let second = SECOND.replace('X', "L\nC - 1:10:3,2:20:2 -\nD 1:10 3 1 ee\nX");
    assert_eq!(judge_logs_with(true, FIRST, &second), Vec::<String>::new());
    let lines = judge_logs(FIRST, &second);
    assert!(lines.iter().any(|line| line.starts_with("T11")), "{lines:?}");
}

#[test]
fn members_that_move_together_must_receive_the_same() {
    // Both were members from the first ring on, and neither joined in it.
    let whole = |text: &str| text.replace("T 1.8 1,2", "T 1.4 1,2\nT 1.8 1,2");
    let third = whole(SECOND).replace('X', "C 1:10:0,2:20:0 - -\nT 1.12 1,2");
    let first = whole(FIRST).replace("C 1:10:0 2:20:3 -\nT 1.12 1\nQ 0 1.12 1", "C 1:10:0,2:20:0 - -\nT 1.12 1,2");
    assert_eq!(judge_logs(&first, &third), Vec::<String>::new());
    let less = third.replace("D 1:10 2 9 cc\n", "");
    assert!(judge_logs(&first, &less).iter().any(|line| line.starts_with("T8")), "{:?}", judge_logs(&first, &less));
}

#[test]
fn messages_must_follow_those_that_their_sender_had_received() {
    // The sender of dd had received cc. The delivery of dd is not in its own log.
    let second = SECOND.replace("A 2 9 dd\nS 2\nD 1:10 2 9 cc\nD 2:20 2 9 dd\n", "D 1:10 2 9 cc\nA 2 9 dd\nS 2\n");
    let first = FIRST.replace("D 1:10 2 9 cc\nD 2:20 2 9 dd\n", "D 2:20 2 9 dd\nD 1:10 2 9 cc\n");
    assert_eq!(judge_logs(FIRST, &second), Vec::<String>::new());
    assert!(judge_logs(&first, &second).iter().any(|line| line.starts_with("T5")));
}

/// A message of one byte has only the last byte of its number. After an absence of more than 256 messages, it would be taken
/// for an earlier one if the judge ignored the ring.
#[test]
fn short_messages_are_not_taken_for_those_of_earlier_rings() {
    let of_a_byte = |number: u64| format!("A {number} 1 ff\nS {number}\nD 1:10 {} 1 ff\n", number & 0xff);
    let alone: String = (3..=300).map(of_a_byte).collect();
    let together = "C 1:10:0,2:20:0 - 2:20:4\nT 1.16 1,2\nQ 1 1.16 1,2\n";
    let last = "D 2:20 3 9 ee\nD 1:10 45 1 ff\n";
    let away = &FIRST[..FIRST.find("A 3").unwrap()];
    let first = format!("{away}{alone}{together}A 301 1 ff\nS 301\n{last}");
    let second = format!(
        "{}C 2:20:0 1:10:3 -\nT 2.12 2\nQ 0 2.12 2\nC 1:10:0,2:20:0 - 1:10:4\nT 1.16 1,2\nQ 1 1.16 1,2\n\
         A 3 9 ee\nS 3\n{last}X\n",
        SECOND.trim_end_matches("X\n")
    );
    assert_eq!(judge_logs(&first, &second), Vec::<String>::new());
    let lines = judge_logs(&first, &second.replace(last, "D 1:10 45 1 ff\nD 2:20 3 9 ee\n"));
    assert!(lines.iter().any(|line| line.starts_with("T6")), "{lines:?}");
}

/// Node 1 was alone when it sent its third message. The second's daemon does not report that, so node 2 misses it without a
/// reason.
#[test]
fn only_the_reference_may_omit_members_that_were_away() {
    let together = "C 1:10:0,2:20:0 - 2:20:4\nT 1.16 1,2\nQ 1 1.16 1,2\n";
    let first = format!("{FIRST}{together}A 4 9 ff\nS 4\nD 1:10 4 9 ff\n");
    let second = format!("{}T 1.16 1,2\nQ 1 1.16 1,2\nD 1:10 4 9 ff\nX\n", SECOND.trim_end_matches("X\n"));
    assert_eq!(judge_logs_with(true, &first, &second), Vec::<String>::new());
    let lines = judge_logs(&first, &second);
    assert!(lines.iter().any(|line| line.starts_with("T4")), "{lines:?}");
    // If its sender has not seen node 2 leave and join, there is no reason to miss the message.
    let both = first.replace("C 1:10:0 2:20:3 -\nT 1.12 1\nQ 0 1.12 1\n", "").replace(together, "T 1.16 1,2\n");
    let lines = judge_logs_with(true, &both, &second);
    assert!(lines.iter().any(|line| line.starts_with("T4")), "{lines:?}");
}

/// Both lost each other, and only one received the ring in between.
#[test]
fn members_that_lost_each_other_may_receive_different_events() {
    let whole = |text: &str| text.replace("T 1.8 1,2", "T 1.4 1,2\nT 1.8 1,2");
    let first = whole(&FIRST[..FIRST.find("C 1:10:0 2:20:3").unwrap()]);
    let second = whole(SECOND.trim_end_matches("X\n")).replace("D 1:10 2 9 cc\n", "");
    let then = |log: &str, changes: &str| format!("{log}{changes}T 1.12 1,2\nQ 1 1.12 1,2\nT 1.16 1,2\n");
    let one = then(&first, "C 1:10:0 2:20:3 -\nC 1:10:0,2:20:0 - 2:20:4\n");
    let two = then(&second, "C 2:20:0 1:10:3 -\nC 1:10:0,2:20:0 - 1:10:4\n");
    assert_eq!(judge_logs(&one, &two), Vec::<String>::new());
    let lines = judge_logs(&then(&first, ""), &then(&second, ""));
    assert!(lines.iter().any(|line| line.starts_with("T8")), "{lines:?}");
}
