//! The history of fencing in messages: to a client, and between fencers.

use super::{
    ACTION, BROADCAST, CALL_DATA, CALL_OPTIONS, CLIENT_NAME, DELEGATE, FENCING_ID, FenceResult, NAME, OPERATION,
    ORIGIN, Operation, Options, SUBTYPE, State, TARGET, TYPE, code, find_element, owned_attribute,
};
use core_agents::{ExecStatus, Outcome};
use core_cib_model::values::{FenceAction, NodeName};
use core_xml::{Document, Element};

const LIST: &str = "st_history";
const ENTRY: &str = "st_execute";
const DATE: &str = "st_date";
const NANOSECONDS: &str = "st_date_nsec";
const STATE: &str = "st_state";
const DIFFERENTIAL: &str = "st_differential";

/// An operation in the history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HistoryEntry {
    /// Unique id of the operation. Clients do not get it.
    pub id: Option<String>,
    /// Name of the node that was to be fenced.
    pub target: NodeName,
    /// `off`, `reboot` or `on`.
    pub action: String,
    /// Name of the owner's node.
    pub origin: Option<NodeName>,
    /// Name of the node that ran the device.
    pub delegate: Option<String>,
    /// Name of the client that wanted it.
    pub client_name: Option<String>,
    /// Time of its end: seconds and nanoseconds since 1970. 0 before.
    pub ended: (i64, i64),
    /// Its state.
    pub state: State,
    /// Its result.
    pub result: FenceResult,
}

impl HistoryEntry {
    /// Returns whether the target was to be turned on.
    #[must_use]
    pub fn is_unfencing(&self) -> bool {
        FenceAction::of(&self.action).is_unfencing()
    }

    /// Appends an element with this entry and its result to `list`.
    fn write(&self, message: &mut Document, list: Element) {
        let node = message.append_element(list, ENTRY);
        let attributes = [
            (FENCING_ID, self.id.as_deref()),
            (TARGET, Some(&*self.target)),
            (ACTION, Some(&*self.action)),
            (ORIGIN, self.origin.as_deref()),
            (DELEGATE, self.delegate.as_deref()),
            (CLIENT_NAME, self.client_name.as_deref()),
            (DATE, Some(&*self.ended.0.to_string())),
            (NANOSECONDS, Some(&*self.ended.1.to_string())),
            (STATE, Some(&*(self.state as i32).to_string())),
        ];
        crate::set_attributes(message, node, &attributes);
        self.result.write(message, node);
    }

    /// Reads an entry. Missing numbers are 0, and a missing result becomes [`ExecStatus::Unknown`].
    fn of(message: &Document, node: Element) -> HistoryEntry {
        let attribute = |name| owned_attribute(message, node, name);
        let number = |name| message.attribute(node, name).and_then(|text| text.parse().ok()).unwrap_or(0);
        // fencers before 2.1.3 do not say what the result was
        let has_result = message.attribute(node, "rc-code").is_some();
        let unknown = || Outcome::new(code::INDETERMINATE, ExecStatus::Unknown).into();
        HistoryEntry {
            id: attribute(FENCING_ID),
            target: attribute(TARGET).unwrap_or_default().into(),
            action: attribute(ACTION).unwrap_or_default(),
            origin: attribute(ORIGIN).map(NodeName::from),
            delegate: attribute(DELEGATE),
            client_name: attribute(CLIENT_NAME),
            ended: (number(DATE), number(NANOSECONDS)),
            state: State::of(message.integer(node, STATE).unwrap_or(0)),
            result: if has_result { FenceResult::of(message, node) } else { unknown() },
        }
    }
}

/// Appends a list of operations to an element. Returns the list's element.
fn append_history(message: &mut Document, node: Element, entries: &[HistoryEntry]) -> Element {
    let list = message.append_element(node, LIST);
    for entry in entries {
        entry.write(message, list);
    }
    list
}

/// Adds the history to the reply to a client.
pub fn add_history(reply: &mut Document, entries: &[HistoryEntry]) {
    let root = reply.root();
    let data = reply.append_element(root, CALL_DATA);
    append_history(reply, data, entries);
}

/// Creates the message to all fencers about their histories: [`Options::BROADCAST`] or [`Options::CLEANUP`], which can be limited
/// to a target. `is_differential` says that these are only the operations that another fencer does not know.
#[must_use]
pub fn history_broadcast(
    options: Options,
    target: Option<&str>,
    entries: &[HistoryEntry],
    is_differential: bool,
) -> Document {
    let mut message = Document::new(super::COMMAND);
    let options = (options | Options::DISCARD_REPLY).bits().to_string();
    let attributes = [
        (TYPE, Some(NAME)),
        (SUBTYPE, Some(BROADCAST)),
        (OPERATION, Some(Operation::History.name())),
        (CALL_OPTIONS, Some(&*options)),
    ];
    crate::set_root_attributes(&mut message, &attributes);
    let root = message.root();
    let holder = message.append_element(root, CALL_DATA);
    let data = message.append_element(holder, "stonith_send_broadcast_history");
    crate::set_attributes(&mut message, data, &[(TARGET, target)]);
    if !entries.is_empty() {
        let list = append_history(&mut message, data, entries);
        crate::set_attributes(&mut message, list, &[(DIFFERENTIAL, is_differential.then_some("true"))]);
    }
    message
}

/// Returns the operations in a message.
#[must_use]
pub fn history_in(message: &Document) -> Vec<HistoryEntry> {
    let list = find_element(message, LIST).into_iter();
    list.flat_map(|list| message.elements(list)).map(|node| HistoryEntry::of(message, node)).collect()
}

/// Returns whether a broadcast history only has what its receivers may lack. It gets no answer.
#[must_use]
pub fn is_differential(message: &Document) -> bool {
    let list = find_element(message, LIST);
    list.and_then(|list| message.attribute(list, DIFFERENTIAL)).is_some_and(core_cib_model::values::is_true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fencers_read_each_other_s_histories() {
        let entry = HistoryEntry {
            id: Some("i".into()),
            target: "n1".into(),
            action: "off".into(),
            origin: Some("n2".into()),
            delegate: None,
            client_name: Some("c".into()),
            ended: (1_700_000_000, 5),
            state: State::Done,
            result: FenceResult::success(),
        };
        let entries = [entry.clone(), HistoryEntry { id: Some("j".into()), state: State::Running, ..entry }];
        let message = history_broadcast(Options::BROADCAST, None, &entries, true);
        assert_eq!(history_in(&message), entries);
        assert!(is_differential(&message));
        assert!(history_in(&history_broadcast(Options::CLEANUP, Some("n1"), &[], false)).is_empty());
    }
}
