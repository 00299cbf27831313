//! New messages of this controller.

use core_messages::controller::{Request, add_data, part};
use core_types::Release;
use core_xml::{Document, Element};

/// A request that has no reference yet. The controller numbers its messages in the order in which they leave.
#[derive(Debug)]
pub(crate) struct Message {
    task: String,
    to: String,
    from: String,
    host: Option<String>,
    attributes: Vec<(&'static str, String)>,
    /// A document, and those of its elements that are the message's data.
    data: Option<(Document, Vec<Element>)>,
    /// An element that follows the data.
    appendix: Option<Document>,
}

impl Message {
    /// Creates a request. `to` and `from` are subsystems or clients. `host` is the receiving node; `None` stands for all
    /// nodes.
    pub(crate) fn new(task: &str, to: &str, from: &str, host: Option<&str>) -> Message {
        Message {
            task: task.to_owned(),
            to: to.to_owned(),
            from: from.to_owned(),
            host: host.map(str::to_owned),
            attributes: Vec::new(),
            data: None,
            appendix: None,
        }
    }

    /// Creates a request from a controller to all controllers.
    pub(crate) fn to_all(task: &str) -> Message {
        Message::new(task, part::CONTROLLER, part::CONTROLLER, None)
    }

    /// Returns the message with a further attribute.
    pub(crate) fn with(mut self, name: &'static str, value: impl ToString) -> Message {
        self.attributes.push((name, value.to_string()));
        self
    }

    /// Returns the message with a whole document as its data.
    pub(crate) fn with_data(mut self, data: Document) -> Message {
        let root = data.root();
        self.data = Some((data, vec![root]));
        self
    }

    /// Returns the message with each child of a document's root as its data, such as the states in a status section.
    pub(crate) fn with_elements(mut self, data: Document) -> Message {
        let elements = data.elements(data.root()).collect();
        self.data = Some((data, elements));
        self
    }

    /// Returns the message with an element beside its data, if there is one.
    pub(crate) fn with_appendix(self, appendix: Option<Document>) -> Message {
        Message { appendix, ..self }
    }

    /// Returns the XML. The time in seconds since 1970 and the message's number make its reference unique.
    pub(crate) fn into_document(self, epoch: i64, number: u32, release: Release) -> Document {
        let Message { task, to, from, host, attributes, data, appendix } = self;
        let reference = format!("{task}-{from}-{epoch}-{number}");
        let request = Request { task: &task, to: &to, from: &from, host: host.as_deref(), reference: &reference };
        let mut message = request.document("create_request", release);
        for (name, value) in attributes {
            message.set_attribute(message.root(), name, &value);
        }
        if let Some((data, elements)) = data {
            for element in elements {
                add_data(&mut message, &data, element);
            }
        }
        if let Some(appendix) = appendix {
            message.insert_copy(message.root(), None, &appendix, appendix.root());
        }
        message
    }
}
