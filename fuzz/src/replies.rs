//! Targets for what Pacemaker's client libraries read from its daemons: replies and notifications, and their parts.
//!
//! Each reader gets each message, because a library cannot know that the daemon sends the kind that it expects.

use crate::{
    edit::{self, parse},
    exchange::kind,
    records::{self, Writer},
};
use core_cib::{Cib, patch_lines};
use core_ipc::{Flags, Format, decode, encode};
use core_messages::{
    attributes, cib,
    client::{self, Answer},
    controller, executor, fencer, launcher, nodes, scheduler,
};
use core_types::Release;
use core_xml::{Document, Limits};
use std::{collections::BTreeSet, hint::black_box, sync::LazyLock};

/// One message of each shape that the daemons of the other targets send to their clients.
static REPLIES: LazyLock<Vec<Document>> = LazyLock::new(|| include_str!("replies.txt").lines().map(parse).collect());

/// Maximum length of a decompressed text in bytes.
const TEXT_MAX: usize = 1 << 20;

/// What the readers have made of a message.
#[derive(Default)]
struct Findings(BTreeSet<&'static str>);

impl Findings {
    fn add<T>(&mut self, name: &'static str, found: impl IntoIterator<Item = T>) {
        // Some readers are lazy, so all items must be consumed.
        for item in found {
            black_box(item);
            self.0.insert(name);
        }
    }

    fn of(message: &Document) -> Findings {
        let mut findings = Findings::default();
        findings.read_as_libcib(message);
        findings.read_as_liblrmd(message);
        findings.read_as_libstonithd(message);
        findings.read_as_libcrmcommon(message);
        findings
    }

    fn read_as_libcib(&mut self, message: &Document) {
        black_box((
            cib::Kind::of(message).ok(),
            cib::client_id(message).ok(),
            cib::call_of(message),
            cib::rc_of(message),
        ));
        self.add("CIB", cib::output_of(message));

        if let Some(patchset) = cib::patchset_in(message) {
            black_box(patch_lines(&patchset));
            let mut copy = Cib::empty("none", 0, Release::OLDEST).document().clone();
            self.add("patch", copy.apply(&patchset, true).or_else(|_| copy.apply(&patchset, false)));
            edit::check(&copy);
        }
    }

    fn read_as_liblrmd(&mut self, message: &Document) {
        black_box((executor::rc_of(message), executor::call_of(message), executor::is_relayed(message)));
        black_box((executor::Welcome::of(message), executor::Registration::of(message, message.root())));
        self.add("result", executor::ResultNotice::of(message).action);
        self.add("parameters", executor::ResultNotice::parameters_in(message));
        self.add("monitors", executor::recurring_in(message).flat_map(|(_, operations)| operations));
        self.add("proxy", executor::ProxyRequest::of(message).map(|request| (request, executor::payload_of(message))));
    }

    fn read_as_libstonithd(&mut self, message: &Document) {
        black_box((fencer::client_id(message), fencer::call_in(message)));
        black_box(fencer::FenceResult::find(message).map(|result| fencer::FenceResult::of(message, result)));
        self.add("devices", fencer::Offers::of(message));
        if let Some(fencer::Notification::Event(_, details)) = fencer::Notification::of(message) {
            self.add("fencing", [details.describe()]);
        }

        let mut history = fencer::history_in(message);
        fencer::sort_history(&mut history, fencer::HistoryEntry::end);
        for is_technical in [false, true] {
            let wording = fencer::Wording { is_technical, is_full: true, time: "now", later: None };
            self.add("history", history.iter().map(|entry| (entry.describe(wording), entry.later_success(&history))));
        }
    }

    fn read_as_libcrmcommon(&mut self, message: &Document) {
        black_box((client::announces_answer(message), nodes::Pong::of(message), nodes::NodeInfo::of(message)));
        self.add("controller", Answer::of(message, controller::NAME).and_then(Answer::of_controller));
        self.add("pacemakerd", Answer::of(message, launcher::NAME).and_then(Answer::of_launcher));
        self.add("plan", Answer::of(message, scheduler::NAME).and_then(Answer::of_scheduler));
        self.add("attribute", client::check_query_reply(message).ok().and_then(|()| attributes::values_in(message)));
    }
}

/// Reads edited copies of the reply that the first record chooses.
pub fn run(input: &[u8]) {
    let Some(first) = records::read(input).next() else { return };
    for record in records::read(input) {
        let mut reply = REPLIES[usize::from(first.arg) % REPLIES.len()].clone();
        edit::apply(&mut reply, record.bytes, &REPLIES);
        Findings::of(&reply);
    }
}

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    (0..).take(REPLIES.len()).map(|reply| Writer::new().and(kind::EDIT, 0, reply, b"").0).collect()
}

/// Reads each record as one of libqb's messages, which since Pacemaker 3.0.1 may be a part of a reply.
pub fn parts(input: &[u8]) {
    let mut format = Format::default();
    for record in records::read(input) {
        let mut bytes = record.bytes.to_vec();
        if format.receive(&mut bytes)
            && let Ok(message) = decode(&bytes, TEXT_MAX)
            && let Ok(reply) = Document::parse_owned(message.text, Limits::default())
        {
            Findings::of(&reply);
        }
    }
}

pub(crate) fn parts_seeds() -> Vec<Vec<u8>> {
    let newer = Format::of("3.0.1".parse().expect("a release"));
    let stream = |reply: &Document| {
        let whole = encode(reply.direct_text(), 1, Flags::empty(), usize::MAX).expect("there is no limit");
        let begun = encode("<a", 2, Flags::PART, usize::MAX).expect("there is no limit");
        let parts = [&whole, &begun].map(|message| newer.parts(message).expect("the newer format")).concat();
        parts.iter().chain([&whole]).fold(Writer::new(), |stream, message| stream.and(0, 0, 0, message)).0
    };
    REPLIES.iter().map(stream).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_reader_understands_one_of_the_replies() {
        let found: BTreeSet<&str> = REPLIES.iter().flat_map(|reply| Findings::of(reply).0).collect();
        let all =
            "CIB attribute controller devices fencing history monitors pacemakerd parameters patch plan proxy result";
        assert_eq!(Vec::from_iter(found).join(" "), all);
    }
}
