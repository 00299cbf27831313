//! Views of a resource's history on a node, and of its entries.
//!
//! Numbers are read as by upstream's `crm_element_value_int()` and `crm_element_value_epoch()`: text may follow them, and an
//! integer that cannot be parsed is -1.

use super::names;
use core_types::leading_integer;
use core_xml::{Document, Element, parse_integer};

/// Returns whether an entry's id is that of the entry that keeps a resource's last failure.
#[must_use]
pub fn is_last_failure(id: &str) -> bool {
    id.ends_with("_last_failure_0")
}

fn parse_time(text: &str) -> Option<i64> {
    leading_integer(text).map(|(seconds, _)| seconds)
}

/// The history of one resource on a node (`lrm_resource`).
#[derive(Clone, Copy, Debug)]
pub struct ResourceHistory<'a> {
    document: &'a Document,
    element: Element,
}

impl<'a> ResourceHistory<'a> {
    /// Creates the view of an element that is known to be a resource's history.
    #[must_use]
    pub fn new(document: &'a Document, element: Element) -> Self {
        ResourceHistory { document, element }
    }

    /// Returns the view of an element, or `None` if it is something else.
    #[must_use]
    pub fn of(document: &'a Document, element: Element) -> Option<Self> {
        document.is_named(element, names::LRM_RESOURCE).then_some(ResourceHistory { document, element })
    }

    /// Returns the histories in the subtree of `top`, in document order.
    pub fn all_below(document: &'a Document, top: Element) -> impl Iterator<Item = Self> {
        document.walk(top).nodes().filter_map(|element| Self::of(document, element))
    }

    /// Returns the element in the document.
    #[must_use]
    pub fn element(self) -> Element {
        self.element
    }

    /// Returns the resource's id.
    #[must_use]
    pub fn id(self) -> Option<&'a str> {
        self.document.id(self.element)
    }

    /// Returns since when the resource waits for its node to return, in seconds since 1970. 0 means that the lock was cleared.
    #[must_use]
    pub fn shutdown_lock(self) -> Option<i64> {
        self.document.attribute(self.element, names::SHUTDOWN_LOCK).and_then(parse_time)
    }

    /// Returns the entries in document order, which is not their order in time.
    pub fn entries(self) -> impl Iterator<Item = OperationEntry<'a>> {
        self.document.elements(self.element).filter_map(move |element| OperationEntry::of(self.document, element))
    }
}

/// An operation in a resource's history, with its result (`lrm_rsc_op`).
#[derive(Clone, Copy, Debug)]
pub struct OperationEntry<'a> {
    document: &'a Document,
    element: Element,
}

/// The attributes that the scheduler needs of every entry. Each has the meaning of the [`OperationEntry`] method with its name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct EntryFields<'a> {
    /// The entry's id.
    pub id: Option<&'a str>,
    /// Resource, task and interval.
    pub key: Option<&'a str>,
    /// The task.
    pub task: Option<&'a str>,
    /// The interval in milliseconds.
    pub interval: Option<u32>,
    /// The agent's exit code.
    pub code: Option<i32>,
    /// The execution status.
    pub status: Option<i32>,
    /// The executor's number of the operation.
    pub call: Option<i32>,
    /// The transition key.
    pub transition_key: Option<&'a str>,
    /// The time of the last change.
    pub changed_at: Option<i64>,
    /// The agent's reason for a failure.
    pub exit_reason: Option<&'a str>,
}

impl<'a> OperationEntry<'a> {
    /// Creates the view of an element that is known to be a history entry.
    #[must_use]
    pub fn new(document: &'a Document, element: Element) -> Self {
        OperationEntry { document, element }
    }

    /// Returns the view of an element, or `None` if it is something else.
    #[must_use]
    pub fn of(document: &'a Document, element: Element) -> Option<Self> {
        document.is_named(element, names::LRM_RSC_OP).then_some(OperationEntry { document, element })
    }

    /// Returns the entries in the subtree of `top`, in document order.
    pub fn all_below(document: &'a Document, top: Element) -> impl Iterator<Item = Self> {
        document.walk(top).nodes().filter_map(|element| Self::of(document, element))
    }

    /// Returns the element in the document.
    #[must_use]
    pub fn element(self) -> Element {
        self.element
    }

    /// Returns one of the attributes in [`names`] as it is written, for output and comparisons.
    #[must_use]
    #[inline]
    pub fn text(self, name: &str) -> Option<&'a str> {
        self.document.attribute(self.element, name)
    }

    /// Reads the common attributes in one pass. A large CIB has millions of attributes, and each other method searches for one.
    #[must_use]
    #[inline]
    pub fn fields(self) -> EntryFields<'a> {
        let mut fields = EntryFields::default();
        for attribute in self.document.attributes(self.element) {
            let value = attribute.value();
            match attribute.name() {
                "id" => fields.id = Some(value),
                names::OPERATION_KEY => fields.key = Some(value),
                names::OPERATION => fields.task = Some(value),
                names::INTERVAL => fields.interval = leading_integer(value).and_then(|(ms, _)| ms.try_into().ok()),
                names::RC_CODE => fields.code = Some(parse_integer(value)),
                names::OP_STATUS => fields.status = Some(parse_integer(value)),
                names::CALL_ID => fields.call = Some(parse_integer(value)),
                names::TRANSITION_KEY => fields.transition_key = Some(value),
                names::LAST_RC_CHANGE => fields.changed_at = parse_time(value),
                names::EXIT_REASON => fields.exit_reason = Some(value),
                _ => {}
            }
        }
        fields
    }

    /// Returns the entry's id, such as `web_last_0`.
    #[must_use]
    pub fn id(self) -> Option<&'a str> {
        self.document.id(self.element)
    }

    /// Returns resource, task and interval, as in `web_monitor_10000`.
    #[must_use]
    pub fn key(self) -> Option<&'a str> {
        self.text(names::OPERATION_KEY)
    }

    /// Returns the task, such as `monitor`.
    #[must_use]
    pub fn task(self) -> Option<&'a str> {
        self.text(names::OPERATION)
    }

    /// Returns the name of the node that the operation ran on.
    #[must_use]
    pub fn node(self) -> Option<&'a str> {
        self.text(names::ON_NODE)
    }

    /// Returns the agent's exit code.
    #[must_use]
    pub fn code(self) -> Option<i32> {
        self.text(names::RC_CODE).map(parse_integer)
    }

    /// Returns whether and how the execution has ended, as the number of a `core_agents::ExecStatus`.
    #[must_use]
    pub fn status(self) -> Option<i32> {
        self.text(names::OP_STATUS).map(parse_integer)
    }

    /// Returns the executor's number of the operation. It is -1 while the operation is pending, or if the DC has given it up.
    #[must_use]
    pub fn call(self) -> Option<i32> {
        self.text(names::CALL_ID).map(parse_integer)
    }

    /// Returns the text of the transition key, which `core_messages::controller::TransitionKey` parses.
    #[must_use]
    pub fn transition_key(self) -> Option<&'a str> {
        self.text(names::TRANSITION_KEY)
    }

    /// Returns status, exit code and transition key in one text, as in `0:7;9:2:7:<uuid>`.
    #[must_use]
    pub fn magic(self) -> Option<&'a str> {
        self.text(names::TRANSITION_MAGIC)
    }

    /// Returns when the operation ran or its result last changed, in seconds since 1970 by the clock of its node.
    #[must_use]
    pub fn changed_at(self) -> Option<i64> {
        self.text(names::LAST_RC_CHANGE).and_then(parse_time)
    }

    /// Returns the duration in milliseconds.
    #[must_use]
    pub fn duration(self) -> Option<i32> {
        self.text(names::EXEC_TIME).map(parse_integer)
    }

    /// Returns the time in the executor's queue in milliseconds.
    #[must_use]
    pub fn queue_time(self) -> Option<i32> {
        self.text(names::QUEUE_TIME).map(parse_integer)
    }

    /// Returns the agent's reason for a failure. It is empty for most results.
    #[must_use]
    pub fn exit_reason(self) -> Option<&'a str> {
        self.text(names::EXIT_REASON)
    }

    /// Returns the name of the node that a live migration goes to.
    #[must_use]
    pub fn migration_target(self) -> Option<&'a str> {
        self.text(names::MIGRATE_TARGET)
    }

    /// Returns the name of the function that has written the entry.
    #[must_use]
    pub fn origin(self) -> Option<&'a str> {
        self.text(names::DEBUG_ORIGIN)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Limits;

    fn entry_with(attributes: &str) -> Document {
        Document::parse(&format!("<lrm_rsc_op {attributes}/>"), Limits::default()).unwrap()
    }

    #[test]
    fn missing_attributes_get_no_defaults() {
        let document = entry_with("");
        assert_eq!(OperationEntry::new(&document, document.root()).fields(), EntryFields::default());
    }

    #[test]
    fn one_pass_reads_the_same_as_the_single_methods() {
        let document = entry_with(
            "id='a' operation_key='b' operation='c' interval='10' rc-code='7x' op-status='bad' call-id='3' \
             transition-key='d' last-rc-change='99 ' exit-reason='e'",
        );
        let entry = OperationEntry::new(&document, document.root());

        let singly = EntryFields {
            id: entry.id(),
            key: entry.key(),
            task: entry.task(),
            interval: Some(10),
            code: entry.code(),
            status: entry.status(),
            call: entry.call(),
            transition_key: entry.transition_key(),
            changed_at: entry.changed_at(),
            exit_reason: entry.exit_reason(),
        };
        assert_eq!(entry.fields(), singly);
        assert_eq!([singly.code, singly.status, singly.call], [Some(7), Some(-1), Some(3)]);
        assert_eq!(singly.changed_at, Some(99));
    }
}
