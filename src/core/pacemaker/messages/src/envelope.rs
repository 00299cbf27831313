//! The form of messages that the controller, the scheduler and pacemakerd have in common (`lib/common/messages.c`, 2.1.5).

use crate::set_root_attributes;
use core_types::Release;
use core_xml::{Document, Element};

/// The element with a message's content.
pub(crate) const CONTENT: &str = "crm_xml";
/// The name of a message's task.
pub(crate) const TASK: &str = "crm_task";

/// A request's name and addresses.
#[derive(Clone, Copy, Debug)]
pub struct Request<'a> {
    /// Name of the task.
    pub task: &'a str,
    /// Daemon, or part of one, that receives the request.
    pub to: &'a str,
    /// Daemon, part or client that sends it.
    pub from: &'a str,
    /// Node that receives it; `None` for all.
    pub host: Option<&'a str>,
    /// Name that the reply repeats.
    pub reference: &'a str,
}

impl Request<'_> {
    /// Creates the message. `origin` is the name of the reference's function.
    #[must_use]
    pub fn document(&self, origin: &str, release: Release) -> Document {
        let Request { task, to, from, host, reference } = *self;
        Draft { task: Some(task), to: Some(to), from: Some(from), host, reference }.document(Some(origin), release)
    }
}

/// A [`Request`] whose parts may be missing, as in those of C programs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Draft<'a> {
    pub(crate) task: Option<&'a str>,
    pub(crate) to: Option<&'a str>,
    pub(crate) from: Option<&'a str>,
    pub(crate) host: Option<&'a str>,
    pub(crate) reference: &'a str,
}

impl Draft<'_> {
    pub(crate) fn document(&self, origin: Option<&str>, release: Release) -> Document {
        let mut message = Document::new("create_request_adv");
        let attributes = [
            ("origin", origin),
            ("t", Some("crmd")),
            ("version", Some(&release.feature_set().to_string())),
            ("subt", Some("request")),
            ("reference", Some(self.reference)),
            (TASK, self.task),
            ("crm_sys_to", self.to),
            ("crm_sys_from", self.from),
            ("crm_host_to", self.host),
        ];
        set_root_attributes(&mut message, &attributes);
        message
    }
}

/// Creates the reply to a request, with a copy of `content`, addressed to the request's sender. `origin` is the name of
/// the reference's function.
#[must_use]
pub fn reply(request: &Document, origin: &str, content: &Document, release: Release) -> Document {
    let mut reply = empty_reply(request, Some(origin), release);
    add_data(&mut reply, content, content.root());
    reply
}

/// Does the same as [`reply`], without content.
#[must_use]
pub fn empty_reply(request: &Document, origin: Option<&str>, release: Release) -> Document {
    let asked = |name| request.attribute(request.root(), name);
    // since 3.0, a client names the daemon as the type, and ignores a reply with another one
    let kind = asked("t").filter(|kind| ["pengine", "pacemakerd"].contains(kind)).unwrap_or("crmd");
    let mut reply = Document::new("create_reply_adv");
    let attributes = [
        ("origin", origin),
        ("t", Some(kind)),
        ("version", Some(&release.feature_set().to_string())),
        ("subt", Some("response")),
        ("reference", asked("reference")),
        (TASK, asked(TASK)),
        ("crm_sys_to", asked("crm_sys_from")),
        ("crm_sys_from", asked("crm_sys_to")),
        ("crm_host_to", asked("src").filter(|host| !host.is_empty())),
    ];
    set_root_attributes(&mut reply, &attributes);
    reply
}

/// Adds a copy of the element `node` of `data` to a message, inside a new `crm_xml` element.
pub fn add_data(message: &mut Document, data: &Document, node: Element) {
    let root = message.root();
    let holder = message.append_element(root, CONTENT);
    message.insert_copy(holder, None, data, node);
}
