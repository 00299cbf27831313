//! A client of the executor that prints the messages it receives, without times.

pub(crate) mod crowd;
pub(crate) mod session;
pub(crate) mod units;

use core_ipc::{Flags, TEXT_MAX, decode, encode};
use core_xml::{Document, Element, Limits};
use sys_qb::Client;

/// Maximum size of messages in bytes.
const BUFFER: usize = 128 << 10;
/// Timeout for replies and events in milliseconds.
const TIMEOUT: i32 = 20_000;
/// Attributes that differ between runs. Only their presence is printed.
const TIMES: [&str; 6] = [
    "lrmd_run_time",
    "lrmd_rcchange_time",
    "lrmd_exec_time",
    "lrmd_queue_time",
    "lrmd_clientid",
    // shortly before a timeout it may be half of the remaining time
    "lrmd_rsc_start_delay",
];

/// A client of the executor.
pub(crate) struct TestClient {
    name: &'static str,
    client: Client,
    last: i32,
}

impl TestClient {
    /// Connects without sending a message.
    pub(crate) fn connect(name: &'static str) -> TestClient {
        let client = Client::connect("lrmd", BUFFER).expect("a connection to the executor");
        TestClient { name, client, last: 0 }
    }

    /// Connects and signs on.
    pub(crate) fn sign_on(name: &'static str) -> TestClient {
        let mut peer = TestClient::connect(name);
        peer.request("register", &format!("lrmd_clientname=\"{name}\" lrmd_protocol_version=\"1.1\""), "");
        peer
    }

    /// Sends a request and prints its reply.
    pub(crate) fn request(&mut self, operation: &str, attributes: &str, resource: &str) {
        let data =
            if resource.is_empty() { String::new() } else { format!("<lrmd_calldata>{resource}</lrmd_calldata>") };
        self.call(&format!("<lrmd_command t=\"lrmd\" lrmd_op=\"{operation}\" {attributes}>{data}</lrmd_command>"));
    }

    /// Sends a text, which may be invalid, and prints its reply.
    pub(crate) fn call(&mut self, text: &str) {
        self.last += 1;
        let message = encode(text, self.last, Flags::CLIENT_RESPONSE, BUFFER).expect("a short message");
        let mut reply = vec![0; BUFFER];
        match self.client.call(&[&message], &mut reply, TIMEOUT) {
            Ok(length) => self.print_message("reply", &reply[..length]),
            Err(errno) => panic!("{} received no reply to {text}: {errno}", self.name),
        }
    }

    /// Sends a request that gets no reply.
    pub(crate) fn send_without_reply(&mut self, operation: &str, flags: Flags) {
        let text = format!(
            "<lrmd_command t=\"lrmd\" lrmd_op=\"{operation}\"><lrmd_calldata><x/></lrmd_calldata></lrmd_command>"
        );
        let message = encode(&text, 0, flags, BUFFER).expect("a short message");
        println!("{} sends {operation}: {:?}", self.name, self.client.send(&[&message]));
    }

    /// Sends a watchdog timeout. Prints a line if the executor still replies.
    pub(crate) fn check_watchdog(&mut self, value: &str) {
        let text = format!(
            "<lrmd_command t=\"lrmd\" lrmd_op=\"lrmd_check\"><lrmd_calldata><lrmd_op lrmd_watchdog=\"{value}\"/></lrmd_calldata></lrmd_command>"
        );
        let message = encode(&text, 0, Flags::CLIENT_RESPONSE, BUFFER).expect("a short message");
        self.client.send(&[&message]).expect("a connected client");
        let poke = encode("<lrmd_command t=\"lrmd\" lrmd_op=\"lrmd_rsc_poke\"/>", 9, Flags::CLIENT_RESPONSE, BUFFER);
        let poke = poke.expect("a short message");
        if self.client.call(&[&poke], &mut vec![0; BUFFER], TIMEOUT).is_ok() {
            println!("{} is served", self.name);
        }
    }

    /// Sends bytes without a valid header.
    pub(crate) fn send_bytes(&mut self, bytes: &[u8]) {
        let _ignored = self.client.send(&[bytes]); // the daemon may refuse it
    }

    /// Waits for `count` events that contain `part`.
    pub(crate) fn count(&mut self, part: &str, count: usize) {
        let mut event = vec![0; BUFFER];
        let mut counted = 0;
        while counted < count {
            let length = self.client.event(&mut event, TIMEOUT).expect("more events");
            counted += usize::from(decode(&event[..length], TEXT_MAX).is_ok_and(|message| message.text.contains(part)));
        }
        let _ignored = self.client.drain_notifications(); // the daemon may have ended
    }

    /// Registers an OCF agent of the tests.
    pub(crate) fn register(&mut self, id: &str, kind: &str) {
        self.register_as(id, "ocf", Some("test"), kind);
        self.print_events(1);
    }

    pub(crate) fn register_as(&mut self, id: &str, class: &str, provider: Option<&str>, kind: &str) {
        let provider = provider.map_or_else(String::new, |provider| format!("lrmd_provider=\"{provider}\""));
        let resource =
            format!("<lrmd_rsc lrmd_rsc_id=\"{id}\" lrmd_class=\"{class}\" {provider} lrmd_type=\"{kind}\"/>");
        self.request("lrmd_rsc_register", "", &resource);
    }

    pub(crate) fn exec(&mut self, id: &str, action: &str, interval: u32) {
        self.exec_with(id, action, interval, "", "", "");
    }

    /// Executes an operation with further attributes and parameters.
    pub(crate) fn exec_with(
        &mut self,
        id: &str,
        action: &str,
        interval: u32,
        request: &str,
        more: &str,
        parameters: &str,
    ) {
        let resource = format!(
            "<lrmd_rsc lrmd_rsc_id=\"{id}\" lrmd_rsc_action=\"{action}\" lrmd_rsc_interval=\"{interval}\" {more}>\
             <attributes {parameters}/></lrmd_rsc>"
        );
        self.request("lrmd_rsc_exec", request, &resource);
    }

    /// Sends a request about a resource with an action and an interval.
    pub(crate) fn request_for(&mut self, operation: &str, id: &str, action: &str, interval: u32) {
        let resource =
            format!("<lrmd_rsc lrmd_rsc_id=\"{id}\" lrmd_rsc_action=\"{action}\" lrmd_rsc_interval=\"{interval}\"/>");
        self.request(operation, "", &resource);
    }

    /// Waits for `count` events and prints them.
    pub(crate) fn print_events(&mut self, count: usize) {
        let mut event = vec![0; BUFFER];
        for _ in 0..count {
            match self.client.event(&mut event, TIMEOUT) {
                Ok(length) => self.print_message("event", &event[..length]),
                Err(errno) => panic!("{} received no event: {errno}", self.name),
            }
        }
        let _ignored = self.client.drain_notifications(); // the daemon may have ended
    }

    fn print_message(&self, what: &str, bytes: &[u8]) {
        match decode(bytes, TEXT_MAX) {
            Ok(message) => {
                let id = if what == "reply" { message.id - self.last } else { 0 };
                println!("{} {what} {id} {:#x} {}", self.name, message.flags.bits(), normalize(&message.text));
            }
            Err((error, _)) => println!("{} {what}: {error}", self.name),
        }
    }
}

/// Formats a message with sorted attributes, without times.
fn normalize(text: &str) -> String {
    match Document::parse(text, Limits::default()) {
        Ok(document) => write(&document, document.root()),
        Err(error) => format!("{error}: {text}"),
    }
}

fn write(document: &Document, node: Element) -> String {
    let timed_out = document.attribute(node, "lrmd_exec_op_status") == Some("2");
    let mut attributes: Vec<String> = document
        .attributes(node)
        .map(|attribute| {
            let value = match attribute.name() {
                name if !TIMES.contains(&name) => attribute.value(),
                "lrmd_run_time" | "lrmd_rcchange_time" if attribute.value() == "0" => "never",
                "lrmd_rsc_start_delay" if !timed_out && attribute.value().ends_with("00") => attribute.value(),
                _ => "*",
            };
            format!(" {}={value:?}", attribute.name())
        })
        .collect();
    attributes.sort();
    let children: Vec<String> = document.elements(node).map(|child| write(document, child)).collect();
    format!("<{}{}>{}", document.name(node).unwrap_or_default(), attributes.concat(), children.concat())
}
