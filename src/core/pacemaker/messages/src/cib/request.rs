//! Requests of clients.

use super::{
    ASYNC_ID, CALL_DATA, CALL_ID, CALL_OPTIONS, CLIENT_NAME, COMMAND, CallOptions, HOST, NAME, NOTIFY, OPERATION,
    ORIGIN, REGISTER, SECTION, TYPE, USER, append_wrapped_copy, set_root_attributes,
};
use core_xml::{Document, Element, Kind};

/// A client's request.
#[derive(Clone, Debug, Default)]
pub struct Command {
    /// Name of the operation. The manager refuses unknown ones.
    pub operation: String,
    /// Node that performs the request; `None` for the default.
    pub host: Option<String>,
    /// Name of a section, or an XPath.
    pub section: Option<String>,
    /// The request's data.
    pub data: Option<Document>,
    /// Options of the request.
    pub options: CallOptions,
    /// The user whose access rules apply, if it is not the client's own.
    pub user: Option<String>,
}

impl Command {
    /// Creates a request for the whole CIB, without data.
    #[must_use]
    pub fn new(operation: super::Operation, options: CallOptions) -> Command {
        Command { operation: operation.name().to_owned(), options, ..Command::default() }
    }

    /// Returns the requests in a transaction, in their order.
    pub fn all_in(transaction: &Document) -> impl Iterator<Item = Command> {
        let requests = transaction.elements(transaction.root()).filter(|node| transaction.name(*node) == Some(COMMAND));
        requests.map(|request| {
            let message = transaction.extract(request);
            let text = |name| message.attribute(message.root(), name).map(str::to_owned);
            Command {
                operation: text(OPERATION).unwrap_or_default(),
                host: text(HOST),
                section: text(SECTION),
                data: call_data(&message).map(|data| message.extract(data)),
                options: call_options(&message),
                user: text(USER),
            }
        })
    }

    /// Returns the request's message. `token` is the client id that the manager assigned.
    #[must_use]
    pub fn document(&self, call: i32, token: &str) -> Document {
        let mut message = Document::new(COMMAND);
        let (call, options) = (call.to_string(), self.options.bits().cast_signed().to_string());
        let attributes = [
            ("__name__", Some(COMMAND)),
            (TYPE, Some(NAME)),
            (ASYNC_ID, Some(token)),
            (OPERATION, Some(&self.operation)),
            (HOST, self.host.as_deref()),
            (SECTION, self.section.as_deref()),
            (CALL_ID, Some(&call)),
            (USER, self.user.as_deref()),
            (CALL_OPTIONS, Some(&options)),
        ];
        set_root_attributes(&mut message, &attributes);
        if let Some(data) = &self.data {
            append_wrapped_copy(&mut message, CALL_DATA, data, data.root());
        }
        message
    }
}

/// Creates a local client's first message. The reply has its id ([`super::client_id`]).
#[must_use]
pub fn registration(name: Option<&str>) -> Document {
    let mut message = Document::new(COMMAND);
    let options = CallOptions::SYNC_CALL.bits().to_string();
    let attributes =
        [(TYPE, Some(NAME)), (OPERATION, Some(REGISTER)), (CLIENT_NAME, name), (CALL_OPTIONS, Some(&options))];
    set_root_attributes(&mut message, &attributes);
    message
}

/// Creates the message with a remote client's name, which follows its login.
#[must_use]
pub fn remote_registration(name: Option<&str>, token: &str) -> Document {
    let command = Command { operation: REGISTER.to_owned(), ..Command::default() };
    let mut message = command.document(0, token);
    set_root_attributes(&mut message, &[(CLIENT_NAME, name)]);
    message
}

/// A request to start or end notifications of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Subscription<'a> {
    /// Name of the event: [`super::Notification::name`].
    pub event: Option<&'a str>,
    /// 0 ends the notifications.
    pub enabled: i32,
}

const EVENT: &str = "cib_notify_type";
const ENABLED: &str = "cib_notify_activate";

impl<'a> Subscription<'a> {
    /// Reads a client's message.
    #[must_use]
    pub fn of(message: &'a Document) -> Subscription<'a> {
        let root = message.root();
        Subscription { event: message.attribute(root, EVENT), enabled: message.integer(root, ENABLED).unwrap_or(0) }
    }

    /// Creates the message. Local and remote clients use different names for its root element.
    #[must_use]
    pub fn document(&self, element: &str) -> Document {
        let mut message = Document::new(element);
        let enabled = self.enabled.to_string();
        set_root_attributes(&mut message, &[(OPERATION, Some(NOTIFY)), (EVENT, self.event), (ENABLED, Some(&enabled))]);
        message
    }
}

/// The attributes of a request, as a manager reads them.
#[derive(Clone, Copy, Debug)]
pub struct RequestFields<'a> {
    /// Name of a section, or an XPath.
    pub section: Option<&'a str>,
    /// Options of the request.
    pub options: CallOptions,
    /// Name of the node that sent the request.
    pub origin: &'a str,
    /// Name of the client.
    pub client: &'a str,
    /// Number that the client gave to the request.
    pub call: &'a str,
    /// The user whose access rules apply.
    pub user: &'a str,
}

impl<'a> RequestFields<'a> {
    /// Reads a request. Uses defaults for missing attributes.
    #[must_use]
    pub fn of(request: &'a Document) -> RequestFields<'a> {
        let of_request = |name| request.attribute(request.root(), name);
        RequestFields {
            section: of_request(SECTION),
            options: call_options(request),
            origin: of_request(ORIGIN).unwrap_or("local"),
            client: of_request(CLIENT_NAME).unwrap_or_default(),
            call: of_request(CALL_ID).unwrap_or("(null)"),
            user: of_request(USER).unwrap_or_default(),
        }
    }
}

/// Returns a request's options.
#[must_use]
pub fn call_options(request: &Document) -> CallOptions {
    let bits = request.integer(request.root(), CALL_OPTIONS).unwrap_or(0);
    CallOptions::from_bits_retain(bits.cast_unsigned())
}

/// Returns a message without its child elements. The attributes identify the sender and the request.
#[must_use]
pub fn without_data(message: &Document) -> Document {
    let mut copy = Document::new(message.name(message.root()).unwrap_or_default());
    let root = copy.root();
    for attribute in message.attributes(message.root()) {
        copy.set_attribute(root, attribute.name(), attribute.value());
    }
    copy
}

/// Returns whether an attribute is `true`, the form that pacemaker uses in its own messages.
#[must_use]
pub fn is_true(request: &Document, name: &str) -> bool {
    request.attribute(request.root(), name) == Some("true")
}

/// Returns the element with a request's data, or `None`. If the data is in a wrapper such as `cib_fragment`, returns
/// the `cib` element in it.
#[must_use]
pub fn call_data(request: &Document) -> Option<Element> {
    let holder = request.child(request.root(), Some(CALL_DATA))?;
    let fragment = request.children(holder).find(|node| !matches!(request.kind(*node), Kind::Text(_)))?;
    match request.name(fragment) {
        Some(name) if ["cib_fragment", "crm_xml", CALL_DATA].iter().any(|known| name.eq_ignore_ascii_case(known)) => {
            request.child(fragment, Some("cib"))
        }
        _ => Some(fragment),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cib::Operation;
    use core_xml::Form;

    fn text(message: &Document) -> String {
        message.text(message.root(), Form::Compact)
    }

    /// The order of attributes is that of `cib_create_op()` and of the registrations in libcib.
    #[test]
    fn requests_are_equal_to_those_of_the_reference() {
        let full = Command {
            operation: Operation::Modify.name().to_owned(),
            host: Some("n2".to_owned()),
            section: Some("nodes".to_owned()),
            data: Some(Document::new("node")),
            options: CallOptions::SYNC_CALL | CallOptions::CAN_CREATE,
            user: Some("u".to_owned()),
        };
        assert_eq!(
            text(&full.document(7, "x")),
            "<cib_command __name__=\"cib_command\" t=\"cib\" cib_async_id=\"x\" cib_op=\"cib_modify\" cib_host=\"n2\" \
             cib_section=\"nodes\" cib_callid=\"7\" cib_user=\"u\" cib_callopt=\"4104\"><cib_calldata><node/></cib_calldata>\
             </cib_command>"
        );
        assert_eq!(
            text(&registration(Some("me"))),
            "<cib_command t=\"cib\" cib_op=\"register\" cib_clientname=\"me\" cib_callopt=\"4096\"/>"
        );
        assert_eq!(
            text(&remote_registration(Some("me"), "x")),
            "<cib_command __name__=\"cib_command\" t=\"cib\" cib_async_id=\"x\" cib_op=\"register\" cib_callid=\"0\" \
             cib_callopt=\"0\" cib_clientname=\"me\"/>"
        );
    }

    #[test]
    fn managers_read_what_clients_write() {
        let command = Command {
            operation: Operation::Query.name().to_owned(),
            section: Some("status".to_owned()),
            data: Some(Document::new("status")),
            options: CallOptions::NO_CHILDREN,
            ..Command::default()
        };
        let message = command.document(3, "x");
        let fields = RequestFields::of(&message);
        assert_eq!(fields.section, Some("status"));
        assert_eq!(fields.options, CallOptions::NO_CHILDREN);
        assert_eq!(fields.call, "3");
        assert_eq!(call_data(&message).and_then(|data| message.name(data)), Some("status"));
        let subscription = Subscription { event: Some("cib_diff_notify"), enabled: 1 };
        let message = subscription.document("cib-callback");
        assert_eq!(Subscription::of(&message), subscription);
        assert_eq!(
            text(&message),
            "<cib-callback cib_op=\"cib_notify\" cib_notify_type=\"cib_diff_notify\" cib_notify_activate=\"1\"/>"
        );
    }
}
