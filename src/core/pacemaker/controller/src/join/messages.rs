//! The four messages of a join, in their order: [`Offer`], [`JoinRequest`], [`Answer`] and [`Confirmation`].

use crate::{
    cib::descendants, evidence::Evidence, interface::Settings, leadership::Dc, message::Message, peers::Leaving,
    report::Report, stop,
};
use core_cib_model::{
    status::{
        ResourceHistory,
        names::{NODE_STATE, STATUS},
    },
    values::NodeName,
};
use core_messages::controller::{FEATURES, Header, IS_LEAVING, JOIN_ID, data_in, part, task};
use core_types::Release;
use core_xml::Document;

/// Attribute of a confirmation that says whether its controller was started after a crash. The reference's have none.
const IS_RESTARTED: &str = "is_restarted";
/// Attribute of a request with [`JoinRequest::targets`], separated by spaces. Upstream ignores it.
const TARGETS: &str = "fencing_targets";
/// Number of the join in a message that has none. No DC uses it.
const NO_JOIN: i32 = -1;

/// The version of a CIB. Newer ones are greater. Missing parts are -1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct CibVersion {
    admin_epoch: i64,
    epoch: i64,
    updates: i64,
}

/// Returns the number of the join that a message belongs to.
fn number_in(message: &Document) -> Option<i32> {
    message.integer(message.root(), JOIN_ID)
}

/// Returns whether an attribute of a message is exactly `true`.
fn has_flag(message: &Document, name: &str) -> bool {
    message.attribute(message.root(), name) == Some("true")
}

/// What each join message of the DC says.
#[derive(Clone, Copy, Debug)]
pub(super) struct Round {
    pub(super) number: i32,
    /// Whether the DC wants to stop.
    pub(super) is_dc_leaving: bool,
}

impl Round {
    fn message(self, task: &str, to: &str) -> Message {
        let message = Message::new(task, part::CONTROLLER, part::LEADER, Some(to));
        let message = message.with(JOIN_ID, self.number).with(IS_LEAVING, self.is_dc_leaving);

        // A node that has just started has missed the request to stop.
        if self.is_dc_leaving { message.with(stop::ANNOUNCES_STOP, true) } else { message }
    }
}

/// Returns whether and how the DC that has sent a message is leaving.
fn dc_leaving_in(message: &Document) -> Leaving {
    if has_flag(message, IS_LEAVING) { stop::way_of_leaving(message) } else { Leaving::No }
}

/// The DC's offer to join its cluster.
#[derive(Clone, Debug)]
pub(crate) struct Offer {
    /// The sender, with the feature set in the message's header.
    pub(super) dc: Dc,
    /// The feature set that members must be compatible with.
    pub(super) feature_set: String,
    /// Number of the join. An offer without one gets no answer.
    pub(super) number: Option<i32>,
    pub(super) dc_leaving: Leaving,
}

impl Offer {
    /// Reads an offer. Old DCs name no feature set.
    pub(crate) fn read(header: &Header<'_>, message: &Document) -> Offer {
        Offer {
            dc: Dc::of(header),
            feature_set: message.attribute(message.root(), FEATURES).unwrap_or("3.0.14").to_owned(),
            number: number_in(message),
            dc_leaving: dc_leaving_in(message),
        }
    }

    /// Creates the offer for the node `to`.
    pub(super) fn message(round: Round, to: &str, release: Release) -> Message {
        round.message(task::OFFER, to).with(FEATURES, release.feature_set())
    }
}

/// What a node says about its CIB when it asks to join.
#[derive(Clone, Debug)]
pub(super) struct OfferedCib {
    pub(super) version: CibVersion,
    /// The feature set of the last DC that has written it.
    pub(super) feature_set: Option<String>,
}

/// A node's answer to an offer.
#[derive(Clone, Debug)]
pub(crate) struct JoinRequest {
    pub(super) sender: String,
    pub(super) number: i32,
    /// The feature set of the sender's controller.
    pub(super) feature_set: String,
    /// `None` in an incomplete request.
    pub(super) cib: Option<OfferedCib>,
    /// The nodes whose fencing the sender has requested as the DC, and that has not ended.
    pub(super) targets: Vec<NodeName>,
}

impl JoinRequest {
    /// Reads a request. Old members name no feature set.
    pub(crate) fn read(header: &Header<'_>, message: &Document) -> JoinRequest {
        let cib = data_in(message).map(|data| {
            let count = |name| message.attribute(data, name).and_then(|text| text.parse().ok()).unwrap_or(-1);
            OfferedCib {
                version: CibVersion {
                    admin_epoch: count("admin_epoch"),
                    epoch: count("epoch"),
                    updates: count("num_updates"),
                },
                feature_set: message.attribute(data, FEATURES).map(str::to_owned),
            }
        });
        let targets = message.attribute(message.root(), TARGETS).unwrap_or_default();
        JoinRequest {
            sender: header.sender.to_owned(),
            number: number_in(message).unwrap_or(NO_JOIN),
            feature_set: message.attribute(message.root(), FEATURES).unwrap_or("pre-3.1.0").to_owned(),
            cib,
            targets: targets.split_whitespace().map(NodeName::from).collect(),
        }
    }

    /// Creates the request for the join `number`. `version` has the attributes of the CIB's root.
    pub(super) fn message(dc: &Dc, number: i32, version: Document, targets: &[NodeName], release: Release) -> Message {
        let mut message = Message::new(task::JOIN, part::LEADER, part::CONTROLLER, Some(&dc.name));
        if !targets.is_empty() {
            message = message.with(TARGETS, targets.iter().map(NodeName::as_str).collect::<Vec<_>>().join(" "));
        }
        message.with(JOIN_ID, number).with(FEATURES, release.feature_set()).with_data(version)
    }
}

/// The DC's decision about a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Accepted,
    Rejected,
}

/// The DC's answer to a request.
#[derive(Clone, Debug)]
pub(crate) struct Answer {
    pub(super) dc: Dc,
    pub(super) number: i32,
    pub(super) verdict: Verdict,
    pub(super) evidence: Evidence,
    pub(super) dc_leaving: Leaving,
}

impl Answer {
    /// Reads an answer. One without a verdict is a rejection.
    pub(crate) fn read(header: &Header<'_>, message: &Document) -> Answer {
        Answer {
            dc: Dc::of(header),
            number: number_in(message).unwrap_or(NO_JOIN),
            verdict: if has_flag(message, task::WELCOME) { Verdict::Accepted } else { Verdict::Rejected },
            evidence: Evidence::read(message),
            dc_leaving: dc_leaving_in(message),
        }
    }

    /// Creates the answer for the node `to`.
    pub(super) fn message(round: Round, to: &str, verdict: Verdict, evidence: &Evidence) -> Message {
        let mut data = Document::new(STATUS);
        evidence.append_to(&mut data);
        round.message(task::WELCOME, to).with(task::WELCOME, verdict == Verdict::Accepted).with_elements(data)
    }
}

/// The history in a confirmation.
#[derive(Clone, Debug)]
pub(super) struct Reported {
    /// A status section with the state of the sender, followed by those of its remote nodes.
    pub(super) status: Document,
    /// Whether the sender knows no resource on its own node.
    pub(super) is_empty: bool,
}

/// An accepted node's last message.
#[derive(Clone, Debug)]
pub(crate) struct Confirmation {
    pub(super) sender: String,
    pub(super) number: i32,
    /// Whether the sender's controller was started after a crash; `None` from the reference.
    pub(super) is_restarted: Option<bool>,
    /// `None` in an incomplete confirmation.
    pub(super) history: Option<Reported>,
    /// What is under way on the sender and its remote nodes.
    pub(super) reports: Vec<Report>,
    pub(super) evidence: Evidence,
}

impl Confirmation {
    /// Reads a confirmation.
    pub(crate) fn read(header: &Header<'_>, message: &Document) -> Confirmation {
        let history = data_in(message).map(|own_state| {
            let mut status = Document::new(STATUS);
            for state in descendants(message, message.root(), NODE_STATE) {
                status.insert_copy(status.root(), None, message, state);
            }
            Reported { status, is_empty: ResourceHistory::all_below(message, own_state).next().is_none() }
        });
        Confirmation {
            sender: header.sender.to_owned(),
            number: number_in(message).unwrap_or(NO_JOIN),
            is_restarted: message.attribute(message.root(), IS_RESTARTED).map(core_cib_model::values::is_true),
            history,
            reports: Report::read_all(message),
            evidence: Evidence::read(message),
        }
    }

    /// Creates the confirmation of the join `number`. `status` has the states of this node and its remote nodes.
    pub(super) fn message(
        dc: &Dc,
        number: i32,
        settings: &Settings,
        mut status: Document,
        reports: &[Report],
        evidence: &Evidence,
    ) -> Message {
        reports.iter().for_each(|report| report.append_to(&mut status));
        evidence.append_to(&mut status);
        let message = Message::new(task::CONFIRM, part::LEADER, part::CONTROLLER, Some(&dc.name));
        message.with(JOIN_ID, number).with(IS_RESTARTED, settings.is_restarted).with_elements(status)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_messages::controller::set_sender;
    use core_xml::Limits;

    const ROUND: Round = Round { number: 7, is_dc_leaving: true };

    /// Returns what a recipient reads from a message of `n1`.
    fn receive<T>(message: Message, read: fn(&Header<'_>, &Document) -> T) -> T {
        let mut message = message.into_document(0, 1, Release::OLDEST);
        set_sender(&mut message, "n1");
        read(&Header::of(&message).expect("a header"), &message)
    }

    fn xml(text: &str) -> Document {
        Document::parse(text, Limits::default()).expect("valid XML")
    }

    fn dc() -> Dc {
        Dc { name: "n2".into(), feature_set: "3.16.1".to_owned() }
    }

    #[test]
    fn messages_of_the_dc_are_read_as_written() {
        let offer = receive(Offer::message(ROUND, "n2", Release::OLDEST), Offer::read);
        assert_eq!((&*offer.dc.name, &*offer.feature_set), ("n1", "3.16.1"));
        assert_eq!((offer.number, offer.dc_leaving), (Some(7), Leaving::WithNotice));
        for verdict in [Verdict::Accepted, Verdict::Rejected] {
            let answer = receive(Answer::message(ROUND, "n2", verdict, &Evidence::default()), Answer::read);
            assert_eq!((answer.number, answer.verdict, answer.dc_leaving), (7, verdict, Leaving::WithNotice));
        }
    }

    #[test]
    fn the_admin_epoch_of_a_request_outweighs_its_epoch_and_updates() {
        let version = |attributes: &str| {
            let message =
                JoinRequest::message(&dc(), 7, xml(&format!("<generation_tuple {attributes}/>")), &[], Release::OLDEST);
            receive(message, JoinRequest::read).cib.expect("a version").version
        };
        assert!(version("admin_epoch='1' epoch='0' num_updates='0'") > version("admin_epoch='0' epoch='9'"));
        assert!(version("admin_epoch='0' epoch='10'") > version("admin_epoch='0' epoch='9' num_updates='9'"));
    }

    #[test]
    fn resources_on_remote_nodes_do_not_count_as_the_senders_history() {
        let status = xml("<status><node_state id='1'/><node_state id='r'><lrm_resource/></node_state></status>");
        let confirmation = receive(
            Confirmation::message(&dc(), 7, &Settings::default(), status, &[], &Evidence::default()),
            Confirmation::read,
        );
        let Reported { status, is_empty } = confirmation.history.expect("a history");
        assert!(is_empty);
        assert_eq!(status.elements(status.root()).count(), 2);
        assert_eq!((confirmation.number, confirmation.is_restarted), (7, Some(false)));
    }

    #[test]
    fn messages_without_content_belong_to_no_join() {
        let empty = || Message::to_all(task::NOOP);
        assert_eq!(receive(empty(), Offer::read).number, None);
        assert_eq!(receive(empty(), Answer::read).verdict, Verdict::Rejected);
        let request = receive(empty(), JoinRequest::read);
        assert!(request.number == NO_JOIN && request.cib.is_none());
        let confirmation = receive(empty(), Confirmation::read);
        assert!(confirmation.is_restarted.is_none() && confirmation.history.is_none());
    }
}
