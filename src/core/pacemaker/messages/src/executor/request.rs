//! Requests of clients.

use super::{
    ACTION, AGENT, CALL_DATA, CALL_OPTIONS, CLASS, CLIENT_NAME, INHERITANCE, INTERVAL, IS_PROVIDER, NAME, OPERATION,
    ORIGIN, Operation, PROTOCOL_VERSION, PROVIDER, RESOURCE, RESOURCE_ID, START_DELAY, TIMEOUT, TYPE, USER_DATA,
    VERSION_MIN, options, protocol_version, set_root_attributes,
};
use core_cib_model::values::{append_pairs, pairs_in};
use core_types::Release;
use core_xml::{Document, Element};
use std::collections::BTreeMap;

const COMMAND: &str = "lrmd_command";
const WATCHDOG: &str = "lrmd_watchdog";
const ALERT: &str = "lrmd_alert";
const ALERT_ID: &str = "lrmd_alert_id";
const ALERT_PATH: &str = "lrmd_alert_path";

/// Creates a client's first message. The reply is a [`super::Welcome`]. `is_provider` offers to relay connections of a remote
/// node's clients.
#[must_use]
pub fn registration(name: Option<&str>, is_provider: bool, release: Release) -> Document {
    let mut message = Document::new(COMMAND);
    let attributes = [
        (TYPE, Some(NAME)),
        (OPERATION, Some(Operation::SignOn.name())),
        (CLIENT_NAME, name),
        (PROTOCOL_VERSION, Some(protocol_version(release))),
        (IS_PROVIDER, is_provider.then_some("true")),
    ];
    set_root_attributes(&mut message, &attributes);
    message
}

/// The agent that a resource is registered with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Registration<'a> {
    /// Id of the resource.
    pub id: Option<&'a str>,
    /// Class of the agent.
    pub class: Option<&'a str>,
    /// Provider of the agent, if its class has providers.
    pub provider: Option<&'a str>,
    /// Name of the agent.
    pub kind: Option<&'a str>,
}

impl<'a> Registration<'a> {
    /// Reads the registration in an element.
    #[must_use]
    pub fn of(message: &'a Document, node: Element) -> Registration<'a> {
        let attribute = |name| message.attribute(node, name);
        Registration {
            id: attribute(RESOURCE_ID),
            class: attribute(CLASS),
            provider: attribute(PROVIDER),
            kind: attribute(AGENT),
        }
    }

    /// Returns the fields with their attribute names in messages.
    pub(super) fn attributes(&self) -> [(&'static str, Option<&'a str>); 4] {
        [(RESOURCE_ID, self.id), (CLASS, self.class), (PROVIDER, self.provider), (AGENT, self.kind)]
    }
}

/// The arguments of an operation on a resource.
#[derive(Clone, Copy, Debug, Default)]
pub struct Execution<'a> {
    /// Id of the resource.
    pub resource: Option<&'a str>,
    /// Action of the agent.
    pub action: Option<&'a str>,
    /// Text that comes back with the result.
    pub user_data: Option<&'a str>,
    /// Interval in milliseconds; 0 runs once.
    pub interval: u32,
    /// Timeout in milliseconds; 0 for none.
    pub timeout: i32,
    /// Start delay in milliseconds.
    pub start_delay: i32,
}

/// A client's request, as the client builds it.
#[derive(Clone, Debug)]
pub struct Command {
    /// The operation.
    operation: Operation,
    options: u32,
    timeout: i32,
    subject: Option<Document>,
}

impl Command {
    /// Creates a request without options. The data is an element with these attributes. `origin` is the name of the reference's
    /// function.
    fn new(operation: Operation, element: &str, origin: &str, attributes: &[(&str, Option<&str>)]) -> Command {
        let mut subject = Document::new(element);
        set_root_attributes(&mut subject, &[(ORIGIN, Some(origin))]);
        set_root_attributes(&mut subject, attributes);
        Command { operation, options: 0, timeout: 0, subject: Some(subject) }
    }

    /// Creates a request that only checks the connection.
    #[must_use]
    pub fn poke() -> Command {
        Command::new(Operation::Poke, RESOURCE, "lrmd_api_poke_connection", &[])
    }

    /// Creates the registration of a resource.
    #[must_use]
    pub fn register(resource: &Registration<'_>) -> Command {
        Command::new(Operation::Register, RESOURCE, "lrmd_api_register_rsc", &resource.attributes())
    }

    /// Creates the removal of a resource.
    #[must_use]
    pub fn unregister(resource: Option<&str>) -> Command {
        Command::new(Operation::Unregister, RESOURCE, "lrmd_api_unregister_rsc", &[(RESOURCE_ID, resource)])
    }

    /// Creates a query for a resource's agent. The reply has a [`Registration`].
    #[must_use]
    pub fn information(resource: Option<&str>) -> Command {
        Command::new(Operation::Information, RESOURCE, "lrmd_api_get_rsc_info", &[(RESOURCE_ID, resource)])
    }

    /// Creates a query for the recurring operations of one resource, or of all for `None` ([`super::recurring_in`]).
    #[must_use]
    pub fn recurring(resource: Option<&str>) -> Command {
        let operation = Operation::Recurring;
        match resource {
            None => Command { operation, options: 0, timeout: 0, subject: None },
            _ => Command::new(operation, RESOURCE, "lrmd_api_get_recurring_ops", &[(RESOURCE_ID, resource)]),
        }
    }

    /// Creates a request for an operation on a resource.
    #[must_use]
    pub fn execute<N: AsRef<str>, V: AsRef<str>>(
        execution: &Execution<'_>,
        parameters: impl IntoIterator<Item = (N, V)>,
    ) -> Command {
        let attributes = [
            (RESOURCE_ID, execution.resource),
            (ACTION, execution.action),
            (USER_DATA, execution.user_data),
            (INTERVAL, Some(&*execution.interval.to_string())),
            (TIMEOUT, Some(&*execution.timeout.to_string())),
            (START_DELAY, Some(&*execution.start_delay.to_string())),
        ];
        let command = Command::new(Operation::Execute, RESOURCE, "lrmd_api_exec", &attributes);
        Command { timeout: execution.timeout, ..command }.with_parameters(parameters)
    }

    /// Creates a request to cancel an operation.
    #[must_use]
    pub fn cancel(resource: Option<&str>, action: Option<&str>, interval: u32) -> Command {
        let attributes = [(ACTION, action), (RESOURCE_ID, resource), (INTERVAL, Some(&*interval.to_string()))];
        Command::new(Operation::Cancel, RESOURCE, "lrmd_api_cancel", &attributes)
    }

    /// Creates a request to run an alert agent. `timeout` is in milliseconds. Only the client itself gets the result.
    #[must_use]
    pub fn alert<N: AsRef<str>, V: AsRef<str>>(
        id: Option<&str>,
        path: Option<&str>,
        timeout: i32,
        parameters: impl IntoIterator<Item = (N, V)>,
    ) -> Command {
        let attributes = [(ALERT_ID, id), (ALERT_PATH, path), (TIMEOUT, Some(&*timeout.to_string()))];
        let command = Command::new(Operation::Alert, ALERT, "lrmd_api_exec_alert", &attributes);
        Command { options: options::NOTIFY_ORIGINATOR.cast_unsigned(), timeout, ..command }.with_parameters(parameters)
    }

    /// Creates a request to check a node's watchdog. `watchdog` is `stonith-watchdog-timeout`.
    #[must_use]
    pub fn check(watchdog: Option<&str>) -> Command {
        Command::new(Operation::Check, OPERATION, "lrmd__validate_remote_settings", &[(WATCHDOG, watchdog)])
    }

    /// Sets the options of the request ([`options`]).
    #[must_use]
    pub fn with_options(mut self, options: u32) -> Command {
        self.options = options;
        self
    }

    /// Sets the timeout of the call in milliseconds.
    #[must_use]
    pub fn with_timeout(mut self, timeout: i32) -> Command {
        self.timeout = timeout;
        self
    }

    /// Returns the operation.
    #[must_use]
    pub fn operation(&self) -> Operation {
        self.operation
    }

    /// Returns the timeout of the call in milliseconds. 0 stands for the connection's default.
    #[must_use]
    pub fn timeout(&self) -> i32 {
        self.timeout
    }

    /// Adds an agent's parameters to the request's data. Does nothing if the request has no data.
    fn with_parameters<N: AsRef<str>, V: AsRef<str>>(
        mut self,
        parameters: impl IntoIterator<Item = (N, V)>,
    ) -> Command {
        if let Some(subject) = &mut self.subject {
            append_pairs(subject, subject.root(), parameters);
        }
        self
    }

    /// Returns the message. `token` is the client id that the executor assigned.
    #[must_use]
    pub fn document(&self, token: &str) -> Document {
        let mut message = Document::new(COMMAND);
        let attributes = [
            ("__name__", Some(COMMAND)),
            (TYPE, Some(NAME)),
            ("lrmd_async_id", Some(token)),
            (OPERATION, Some(self.operation.name())),
            (TIMEOUT, Some(&*self.timeout.to_string())),
            (CALL_OPTIONS, Some(&*self.options.to_string())),
        ];
        set_root_attributes(&mut message, &attributes);
        if let Some(subject) = &self.subject {
            let data = message.append_element(message.root(), CALL_DATA);
            message.insert_copy(data, None, subject, subject.root());
        }
        message
    }
}

/// A client's request, as the executor reads it.
#[derive(Clone, Copy, Debug)]
pub struct Request<'a> {
    document: &'a Document,
    /// First resource in the request.
    resource: Option<Element>,
}

impl<'a> Request<'a> {
    /// Reads a client's message.
    #[must_use]
    pub fn new(document: &'a Document) -> Request<'a> {
        let mut nodes = document.walk(document.root()).nodes();
        let resource = nodes.find(|node| document.name(*node) == Some(RESOURCE));
        Request { document, resource }
    }

    /// Returns an attribute of the request's root element.
    fn attribute(&self, name: &str) -> Option<&'a str> {
        self.document.attribute(self.document.root(), name)
    }

    /// Returns the name of the operation ([`Operation`]).
    #[must_use]
    pub fn operation(&self) -> Option<&'a str> {
        self.attribute(OPERATION)
    }

    /// Returns the client's name, which only its registration contains.
    #[must_use]
    pub fn client_name(&self) -> Option<&'a str> {
        self.attribute(CLIENT_NAME)
    }

    /// Returns the request's options ([`options`]).
    #[must_use]
    pub fn options(&self) -> i32 {
        self.document.integer(self.document.root(), CALL_OPTIONS).unwrap_or(0)
    }

    /// Returns the client's protocol version.
    #[must_use]
    pub fn version(&self) -> Option<&'a str> {
        self.attribute(PROTOCOL_VERSION)
    }

    /// Returns whether the client's protocol version is supported.
    #[must_use]
    pub fn is_compatible(&self) -> bool {
        self.version().is_some_and(|version| {
            let mut numbers = version.split('.').map(|number| number.parse::<u32>().unwrap_or(0));
            [numbers.next().unwrap_or(0), numbers.next().unwrap_or(0)] >= VERSION_MIN
        })
    }

    /// Returns whether the client connects a remote node to the cluster.
    #[must_use]
    pub fn is_provider(&self) -> bool {
        self.attribute(IS_PROVIDER).is_some_and(|value| value.eq_ignore_ascii_case("true"))
    }

    /// Returns whether the client's cluster sends its schemas on request.
    #[must_use]
    pub fn offers_schemas(&self) -> bool {
        self.version().is_some_and(|version| core_xml::compare_versions(version, "1.2").is_ge())
    }

    /// Returns whether a registration has the mark of [`super::mark_inheritance`].
    #[must_use]
    pub fn asks_for_inheritance(&self) -> bool {
        self.attribute(INHERITANCE).is_some()
    }

    /// Returns an attribute of the request's first resource; `None` if the attribute or the resource is missing.
    fn resource_attribute(&self, name: &str) -> Option<&'a str> {
        self.document.attribute(self.resource?, name)
    }

    /// Returns a numeric attribute of the request's first resource; 0 if it is missing or invalid.
    fn resource_number(&self, name: &str) -> i32 {
        self.resource.and_then(|node| self.document.integer(node, name)).unwrap_or(0)
    }

    /// Returns the id of the resource.
    #[must_use]
    pub fn resource_id(&self) -> Option<&'a str> {
        self.resource_attribute(RESOURCE_ID)
    }

    /// Returns the resource's agent.
    #[must_use]
    pub fn registration(&self) -> Registration<'a> {
        self.resource.map_or_else(Registration::default, |node| Registration::of(self.document, node))
    }

    /// Returns the action of the agent.
    #[must_use]
    pub fn action(&self) -> Option<&'a str> {
        self.resource_attribute(ACTION)
    }

    /// Returns the text that comes back with the result.
    #[must_use]
    pub fn user_data(&self) -> Option<&'a str> {
        self.resource_attribute(USER_DATA)
    }

    /// Returns `stonith-watchdog-timeout`.
    #[must_use]
    pub fn watchdog(&self) -> Option<&'a str> {
        let mut data = self.document.walk(self.document.root()).nodes();
        let data = data.find(|node| self.document.name(*node) == Some(CALL_DATA))?;
        self.document.attribute(self.document.elements(data).next()?, WATCHDOG)
    }

    /// Returns the interval in milliseconds; 0 runs once.
    #[must_use]
    pub fn interval(&self) -> u32 {
        self.resource_attribute(INTERVAL).and_then(|text| text.parse().ok()).unwrap_or(0)
    }

    /// Returns the timeout in milliseconds; 0 for none.
    #[must_use]
    pub fn timeout(&self) -> i32 {
        self.resource_number(TIMEOUT)
    }

    /// Returns the start delay in milliseconds.
    #[must_use]
    pub fn start_delay(&self) -> i32 {
        self.resource_number(START_DELAY)
    }

    /// Returns the agent's parameters.
    #[must_use]
    pub fn parameters(&self) -> BTreeMap<String, String> {
        self.resource.map_or_else(BTreeMap::new, |node| self.parameters_of(node))
    }

    /// Returns the alert to send; `None` if it is incomplete.
    #[must_use]
    pub fn alert(&self) -> Option<AlertRequest<'a>> {
        let document = self.document;
        let mut nodes = document.walk(document.root()).nodes();
        let node = nodes.find(|node| document.name(*node) == Some(ALERT))?;
        Some(AlertRequest {
            id: document.attribute(node, ALERT_ID)?,
            path: document.attribute(node, ALERT_PATH)?,
            timeout: document.integer(node, TIMEOUT).unwrap_or(0),
            parameters: self.parameters_of(node),
        })
    }

    /// Returns copies of the agent's parameters in a resource or alert element.
    fn parameters_of(&self, node: Element) -> BTreeMap<String, String> {
        pairs_in(self.document, node).map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
    }

    /// Returns the resource of a request for recurring operations; `None` for all.
    #[must_use]
    pub fn recurring_resource_id(&self) -> Option<&'a str> {
        let document = self.document;
        let data = document.child(document.root(), Some(CALL_DATA))?;
        document.attribute(document.child(data, Some(RESOURCE))?, RESOURCE_ID)
    }
}

/// A request to run an alert agent.
#[derive(Clone, Debug)]
pub struct AlertRequest<'a> {
    /// Id of the alert.
    pub id: &'a str,
    /// Path of the agent.
    pub path: &'a str,
    /// Timeout in milliseconds; 0 for none.
    pub timeout: i32,
    /// Environment of the agent.
    pub parameters: BTreeMap<String, String>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use core_xml::Form;

    fn text(command: &Command) -> String {
        let message = command.document("x");
        message.text(message.root(), Form::Compact)
    }

    /// The order of attributes is that of liblrmd.
    #[test]
    fn requests_are_equal_to_those_of_the_reference() {
        let message = |operation: &str, timeout: i32, options: i32, data: &str| {
            format!(
                "<lrmd_command __name__=\"lrmd_command\" t=\"lrmd\" lrmd_async_id=\"x\" lrmd_op=\"{operation}\" \
                 lrmd_timeout=\"{timeout}\" lrmd_callopt=\"{options}\"><lrmd_calldata>{data}</lrmd_calldata></lrmd_command>"
            )
        };
        let resource = Registration { id: Some("r"), class: Some("ocf"), provider: Some("p"), kind: Some("a") };
        let data = "<lrmd_rsc lrmd_origin=\"lrmd_api_register_rsc\" lrmd_rsc_id=\"r\" lrmd_class=\"ocf\" lrmd_provider=\"p\" \
                    lrmd_type=\"a\"/>";
        assert_eq!(text(&Command::register(&resource).with_options(3)), message("lrmd_rsc_register", 0, 3, data));
        let execution = Execution {
            resource: Some("r"),
            action: Some("monitor"),
            user_data: Some("u"),
            interval: 10,
            timeout: 20,
            start_delay: 30,
        };
        let data = "<lrmd_rsc lrmd_origin=\"lrmd_api_exec\" lrmd_rsc_id=\"r\" lrmd_rsc_action=\"monitor\" \
                    lrmd_rsc_userdata_str=\"u\" lrmd_rsc_interval=\"10\" lrmd_timeout=\"20\" lrmd_rsc_start_delay=\"30\">\
                    <attributes ip=\"1\"/></lrmd_rsc>";
        assert_eq!(text(&Command::execute(&execution, [("ip", "1")])), message("lrmd_rsc_exec", 20, 0, data));
        let data = "<lrmd_rsc lrmd_origin=\"lrmd_api_cancel\" lrmd_rsc_action=\"monitor\" lrmd_rsc_id=\"r\" \
                    lrmd_rsc_interval=\"10\"/>";
        assert_eq!(text(&Command::cancel(Some("r"), Some("monitor"), 10)), message("lrmd_rsc_cancel", 0, 0, data));
        let data = "<lrmd_alert lrmd_origin=\"lrmd_api_exec_alert\" lrmd_alert_id=\"i\" lrmd_alert_path=\"/p\" \
                    lrmd_timeout=\"5\"><attributes/></lrmd_alert>";
        let alert = Command::alert(Some("i"), Some("/p"), 5, [("", ""); 0]);
        assert_eq!(text(&alert), message("lrmd_alert_exec", 5, 2, data));
        let data = "<lrmd_op lrmd_origin=\"lrmd__validate_remote_settings\" lrmd_watchdog=\"10\"/>";
        assert_eq!(text(&Command::check(Some("10"))), message("lrmd_check", 0, 0, data));
        let hello = registration(Some("me"), true, Release::OLDEST);
        assert_eq!(
            hello.text(hello.root(), Form::Compact),
            "<lrmd_command t=\"lrmd\" lrmd_op=\"register\" lrmd_clientname=\"me\" lrmd_protocol_version=\"1.1\" \
             lrmd_is_ipc_provider=\"true\"/>"
        );
    }

    #[test]
    fn the_executor_reads_what_clients_write() {
        let execution = Execution { resource: Some("r"), action: Some("start"), interval: 7, ..Execution::default() };
        let message = Command::execute(&execution, [("ip", "1"), ("2", "x")]).with_options(4).document("x");
        let request = Request::new(&message);
        assert_eq!(request.operation().and_then(Operation::named), Some(Operation::Execute));
        assert_eq!(request.resource_id(), Some("r"));
        assert_eq!(request.action(), Some("start"));
        assert_eq!(request.interval(), 7);
        assert_eq!(request.options(), options::NOTIFY_CHANGES);
        assert_eq!(request.parameters().len(), 2);
        let message = Command::check(Some("10")).document("x");
        assert_eq!(Request::new(&message).watchdog(), Some("10"));
        let message = Command::recurring(Some("r")).document("x");
        assert_eq!(Request::new(&message).recurring_resource_id(), Some("r"));
        let message = Command::recurring(None).document("x");
        assert_eq!(Request::new(&message).recurring_resource_id(), None);
    }
}
