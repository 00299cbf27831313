//! A member's report of the operations that are under way on a node.

use crate::{
    cib::{append, descendants},
    message::Message,
};
use core_cib_model::values::{NodeName, is_true};
use core_messages::controller::{TRANSITION_KEY, task};
use core_xml::Document;
use std::time::Duration;

/// The element with the operations on one node. The reference ignores it.
const LIST: &str = "operations_in_flight";

/// Attribute of that element for [`Report::is_used`].
const IS_USED: &str = "is_used";

/// Attribute of that element for [`Report::has_just_booted`].
const HAS_JUST_BOOTED: &str = "has_just_booted";

/// Attribute of an operation with the milliseconds until it has a result at the latest.
const TIME_LEFT: &str = "time_left";

/// An operation under way.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Running {
    pub(crate) resource: String,
    /// The transition key with which its result comes.
    pub(crate) key: String,
    /// Time until it has a result at the latest.
    pub(crate) time_left: Duration,
}

/// All operations under way on a member, or on one of its remote nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Report {
    pub(crate) node: NodeName,
    pub(crate) operations: Vec<Running>,
    /// Whether the node may have run resources since it booted.
    pub(crate) is_used: bool,
    /// Whether the node joins for the first time since it booted, so that no DC can have sent it an operation yet.
    pub(crate) has_just_booted: bool,
}

impl Report {
    /// Reads the reports in a message.
    pub(crate) fn read_all(message: &Document) -> Vec<Report> {
        let read = |element| {
            Some(Running {
                resource: message.id(element)?.to_owned(),
                key: message.attribute(element, TRANSITION_KEY)?.to_owned(),
                time_left: Duration::from_millis(message.attribute(element, TIME_LEFT)?.parse::<u32>().ok()?.into()),
            })
        };
        let lists = descendants(message, message.root(), LIST);
        lists
            .filter_map(|list| {
                let operations = message.elements(list).filter_map(read).collect();
                let [is_used, has_just_booted] =
                    [IS_USED, HAS_JUST_BOOTED].map(|name| message.attribute(list, name).is_some_and(is_true));
                Some(Report { node: message.id(list)?.into(), operations, is_used, has_just_booted })
            })
            .collect()
    }

    /// Appends the report to the root of a document with a message's data.
    pub(crate) fn append_to(&self, data: &mut Document) {
        let [is_used, has_just_booted] = [self.is_used, self.has_just_booted].map(|flag| flag.to_string());
        let attributes = [("id", &*self.node), (IS_USED, &is_used), (HAS_JUST_BOOTED, &has_just_booted)];
        let list = append(data, data.root(), LIST, &attributes);
        for Running { resource, key, time_left } in &self.operations {
            let time_left = u32::try_from(time_left.as_millis()).unwrap_or(u32::MAX).to_string();
            append(data, list, "operation", &[("id", resource), (TRANSITION_KEY, key), (TIME_LEFT, &time_left)]);
        }
    }

    /// Creates the message that brings the report to the DC outside of a join.
    pub(crate) fn message(&self) -> Message {
        let mut data = Document::new(LIST);
        self.append_to(&mut data);
        Message::to_all(task::NOOP).with_elements(data)
    }
}
