//! Messages between the controller and the scheduler (`lib/common/{ipc_schedulerd,messages}.c`, 2.1.5).

use crate::{
    cib::Acknowledgement,
    controller,
    envelope::{self, CONTENT},
};
use core_types::Release;
use core_xml::{Document, Element};

/// The scheduler's socket, and its name in messages.
pub const NAME: &str = "pengine";
/// The task of planning a transition.
pub const PLAN: &str = "pe_calc";

/// Acknowledges a message.
pub const ACK: Acknowledgement =
    Acknowledgement { name: "ack", function: "handle_pecalc_request", line: 77, status: 112, protocol: None };
/// Refuses an unknown task (`CRM_EX_INVALID_PARAM`).
pub const ACK_INVALID: Acknowledgement = Acknowledgement { function: "handle_unknown_request", status: 2, ..ACK };
/// Refuses an unreadable message (`CRM_EX_PROTOCOL`).
pub const NACK: Acknowledgement = Acknowledgement { function: "pe_ipc_dispatch", status: 76, ..ACK };

/// What a client wants from the scheduler.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request<'a> {
    /// Nothing: a client introduces itself.
    Hello,
    /// A transition for this CIB.
    Plan(Element),
    /// A reply, which the scheduler does not expect.
    Reply,
    /// A message for this other program.
    Misdirected(&'a str),
    /// Something that the scheduler cannot do.
    Unknown(&'a str),
}

impl<'a> Request<'a> {
    /// Reads a message.
    #[must_use]
    pub fn of(message: &'a Document) -> Request<'a> {
        let root = message.root();
        let attribute = |name| message.attribute(root, name).unwrap_or_default();
        if attribute("subt") == "response" {
            return Request::Reply;
        }
        if attribute("crm_sys_to") != NAME {
            return Request::Misdirected(attribute("crm_sys_to"));
        }
        let cib = message.child(root, Some(CONTENT)).and_then(|content| message.elements(content).next());
        match (attribute("crm_task"), cib) {
            ("hello", _) => Request::Hello,
            (PLAN, Some(cib)) => Request::Plan(cib),
            (task, _) => Request::Unknown(task),
        }
    }
}

/// Returns the reference for a request, from the time in seconds since 1970 and a number.
#[must_use]
pub fn reference(epoch: i64, number: u32) -> String {
    format!("{PLAN}-dc-{epoch}-{number}")
}

/// The task of a pseudo action that waits for an operation which the transition has not ordered. It never completes: the result
/// of that operation ends the transition.
pub const AWAIT_RESULT: &str = "await_result";
/// The task of a pseudo action that follows the probe of a resource in doubt. It never completes either, but aborts the transition.
pub const PLAN_AGAIN: &str = "plan_again";
/// The meta-attribute with the exit code that the plan assumes for the probe of an active resource in doubt. The transition key
/// still expects "not running", so that histories and alerts are upstream's.
pub const ASSUMED_CODE: &str = "op_assumed_rc";

/// Creates the first request on a connection, which the scheduler only acknowledges.
#[must_use]
pub fn hello(release: Release) -> Document {
    let task = controller::task::HELLO;
    envelope::Request { task, to: NAME, from: controller::NAME, host: None, reference: task }
        .document("create_request", release)
}

/// Creates a request for a transition. The reply repeats the reference.
#[must_use]
pub fn plan(reference: &str, cib: &Document, release: Release) -> Document {
    let request = envelope::Request { task: PLAN, to: NAME, from: controller::NAME, host: None, reference };
    let mut message = request.document("create_request", release);
    controller::add_data(&mut message, cib, cib.root());
    message
}

/// Returns the reference, the transition graph, and the name of the file with its input in a reply. Returns `None` for other
/// messages.
#[must_use]
pub fn planned_in(reply: &Document) -> Option<(&str, Document, &str)> {
    let attribute = |name| reply.attribute(reply.root(), name);
    attribute("crm_task").filter(|task| *task == PLAN)?;
    let graph = controller::data_in(reply)?;
    Some((attribute("reference")?, reply.extract(graph), attribute("crm-tgraph-in").unwrap_or_default()))
}

/// Creates the reply to a request, with a transition graph.
#[must_use]
pub fn reply(request: &Document, graph: &Document, release: Release) -> Document {
    envelope::reply(request, "handle_pecalc_request", graph, release)
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::{Form, Limits};

    fn parse(text: &str) -> Document {
        Document::parse(text, Limits::default()).unwrap()
    }

    #[test]
    fn only_requests_for_the_scheduler_are_served() {
        let cib = parse("<m subt='request' crm_task='pe_calc' crm_sys_to='pengine'><crm_xml><cib/></crm_xml></m>");
        assert!(matches!(Request::of(&cib), Request::Plan(node) if cib.name(node) == Some("cib")));
        for (text, request) in [
            ("<m crm_task='pe_calc' crm_sys_to='pengine'/>", Request::Unknown("pe_calc")),
            ("<m crm_task='hello' crm_sys_to='pengine'/>", Request::Hello),
            ("<m crm_task='pe_calc' crm_sys_to='crmd'/>", Request::Misdirected("crmd")),
            ("<m subt='response' crm_sys_to='pengine'/>", Request::Reply),
        ] {
            assert_eq!(Request::of(&parse(text)), request, "{text}");
        }
    }

    #[test]
    fn a_reply_goes_back_to_the_sender() {
        let request = parse("<m reference='r' crm_task='pe_calc' crm_sys_to='pengine' crm_sys_from='crmd' src=''/>");
        let reply = reply(&request, &Document::new("transition_graph"), Release::OLDEST);
        let text = reply.text(reply.root(), Form::Compact);
        let end =
            "crm_task=\"pe_calc\" crm_sys_to=\"crmd\" crm_sys_from=\"pengine\"><crm_xml><transition_graph/></crm_xml>";
        assert!(text.contains("reference=\"r\"") && text.contains(end), "{text}");
    }

    #[test]
    fn a_reply_has_the_type_that_its_client_expects() {
        for (asked, expected) in [("<m t='pengine'/>", "pengine"), ("<m t='crmd'/>", "crmd"), ("<m/>", "crmd")] {
            let reply = reply(&parse(asked), &Document::new("transition_graph"), Release::OLDEST);
            assert_eq!(reply.attribute(reply.root(), "t"), Some(expected));
        }
    }

    #[test]
    fn the_controller_reads_what_the_scheduler_writes() {
        let question = plan("r", &Document::new("cib"), Release::OLDEST);
        assert!(matches!(Request::of(&question), Request::Plan(cib) if question.name(cib) == Some("cib")));
        let answer = reply(&question, &Document::new("transition_graph"), Release::OLDEST);
        let (reference, graph, _) = planned_in(&answer).expect("a graph");
        assert_eq!(reference, "r");
        assert_eq!(graph.name(graph.root()), Some("transition_graph"));
    }
}
