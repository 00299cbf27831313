//! Results of fencing: the reply of a delegate or of the fencer, and the broadcast with which an operation ends.

use super::{
    ACTION, BROADCAST, CALL_DATA, CALL_ID, CALL_OPTIONS, CLIENT_ID, CLIENT_NAME, DELEGATE, DEVICE, FENCING_ID,
    FenceResult, Fencing, MERGED, NAME, NOTIFY, OPERATION, ORIGIN, Operation, REPLY, SUBTYPE, State, TARGET, TYPE,
    owned_attribute,
};
use core_cib_model::values::{FenceAction, NodeName};
use core_xml::Document;

/// Creates the reply to a request: the result, and the attributes by which the requester recognizes its call.
#[must_use]
pub fn reply_to(request: &Document, result: &FenceResult) -> Document {
    let mut reply = Document::new(REPLY);
    crate::set_root_attributes(&mut reply, &[(ORIGIN, Some("fenced_construct_reply")), (TYPE, Some(NAME))]);
    let root = reply.root();
    result.write(&mut reply, root);
    for name in [OPERATION, CALL_ID, CLIENT_ID, CLIENT_NAME, FENCING_ID, CALL_OPTIONS] {
        crate::set_root_attributes(&mut reply, &[(name, request.attribute(request.root(), name))]);
    }
    reply
}

/// The result of an operation or of one attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// The operation.
    pub fencing: Fencing,
    /// Name of the node that ran the device.
    pub delegate: Option<String>,
    /// Whether another request's result was shared.
    pub merged: bool,
    /// Whether all fencers get it: the operation has ended.
    pub is_final: bool,
    /// The result.
    pub result: FenceResult,
}

impl Report {
    /// Creates the message with the result of an attempt: to the owner, or to all if [`Report::is_final`].
    #[must_use]
    pub fn attempt(&self) -> Document {
        self.reply(Operation::Fence)
    }

    /// Creates the reply to a client's request for an action that does not fence.
    #[must_use]
    pub fn execution(&self) -> Document {
        self.reply(Operation::Execute)
    }

    /// Creates the reply with the result of a request of this kind. A final report becomes a broadcast notification
    /// instead.
    fn reply(&self, request: Operation) -> Document {
        let Fencing { id, target, origin, client, client_name, call, options, device, .. } = &self.fencing;
        let mut reply = Document::new(REPLY);
        let operation = if self.is_final { NOTIFY } else { request.name() };
        let attributes = [
            (TYPE, Some(NAME)),
            (SUBTYPE, self.is_final.then_some(BROADCAST)),
            (OPERATION, Some(operation)),
            (DEVICE, device.as_deref()),
            (FENCING_ID, Some(id).filter(|id| !id.is_empty()).map(|id| &**id)),
            (CLIENT_ID, client.as_deref()),
            (CLIENT_NAME, client_name.as_deref()),
            (TARGET, Some(&**target).filter(|target| !target.is_empty())),
            (ACTION, Some(request.name())),
            (ORIGIN, origin.as_deref().or(Some("construct_async_reply"))),
            (CALL_ID, Some(&*call.to_string())),
            (CALL_OPTIONS, Some(&*options.bits().to_string())),
            (MERGED, self.merged.then_some("true")),
        ];
        crate::set_root_attributes(&mut reply, &attributes);
        let root = reply.root();
        self.result.write(&mut reply, root);
        reply
    }

    /// Creates the message with which the owner notifies all fencers, itself included, of the operation's end.
    #[must_use]
    pub fn end(&self) -> Document {
        let mut message = Document::new(REPLY);
        let attributes = [
            (TYPE, Some(NOTIFY)),
            (SUBTYPE, Some(BROADCAST)),
            (OPERATION, Some(NOTIFY)),
            (MERGED, self.merged.then_some("true")),
        ];
        crate::set_root_attributes(&mut message, &attributes);
        let root = message.root();
        let data = message.append_element(root, CALL_DATA);
        let node = message.append_element(data, super::Event::Fence.name());
        let state = if self.result.is_success() { State::Done } else { State::Failed };
        let fencing = &self.fencing;
        let attributes = [
            ("state", Some(&*(state as i32).to_string())),
            (TARGET, Some(&*fencing.target)),
            (ACTION, Some(fencing.action.name())),
            (DELEGATE, self.delegate.as_deref()),
            (FENCING_ID, Some(&*fencing.id)),
            (ORIGIN, fencing.origin.as_deref()),
            (CLIENT_ID, fencing.client.as_deref()),
            (CLIENT_NAME, fencing.client_name.as_deref()),
        ];
        crate::set_attributes(&mut message, node, &attributes);
        self.result.write(&mut message, node);
        message
    }

    /// Reads the result of an attempt or of an operation. Returns `None` for other messages.
    #[must_use]
    pub fn of(message: &Document) -> Option<Report> {
        let (root, node) = (message.root(), FenceResult::find(message)?);
        let attribute = |name| owned_attribute(message, node, name);
        let number = |name| message.integer(node, name).unwrap_or(0);
        Some(Report {
            fencing: Fencing {
                id: attribute(FENCING_ID)?,
                target: attribute(TARGET).unwrap_or_default().into(),
                action: message.attribute(node, ACTION).map_or_default(FenceAction::of),
                origin: attribute(ORIGIN).map(NodeName::from),
                client: attribute(CLIENT_ID),
                client_name: attribute(CLIENT_NAME),
                call: number(CALL_ID),
                options: super::Options::from_bits_retain(number(CALL_OPTIONS)),
                device: attribute(DEVICE),
                ..Fencing::default()
            },
            delegate: attribute(DELEGATE),
            merged: message.attribute(root, MERGED).is_some(),
            is_final: message.attribute(root, SUBTYPE) == Some(BROADCAST),
            result: FenceResult::of(message, node),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_agents::{ExecStatus, Outcome};

    fn report() -> Report {
        let fencing = Fencing {
            id: "i".into(),
            target: "n1".into(),
            action: FenceAction::Off,
            origin: Some("n2".into()),
            client: Some("c".into()),
            client_name: Some("stonith_admin".into()),
            ..Fencing::default()
        };
        let result = Outcome::with_reason(1, ExecStatus::Timeout, "slow").into();
        Report { fencing, delegate: Some("n3".into()), merged: true, is_final: true, result }
    }

    #[test]
    fn fencers_read_each_other_s_results() {
        let end = report();
        assert_eq!(Report::of(&end.end()).as_ref(), Some(&end));
        let mut attempt = Report { delegate: None, is_final: false, ..end };
        attempt.fencing.device = Some("f".into());
        let read = Report::of(&attempt.attempt()).expect("a result");
        attempt.fencing.action = FenceAction::of("st_fence");
        assert_eq!(read, attempt);
    }
}
