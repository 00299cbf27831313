//! A request with everything that is needed to perform it.

use super::{System, messages};
use core_cib::{Access, CallOptions, CibError, Operation, Origin, Request, part_of};
use core_types::Level;
use core_xml::Document;
use messages::RequestFields;

/// A request and what is needed to perform it.
pub(super) struct RequestContext<'a> {
    pub(super) request: &'a Document,
    pub(super) operation: Operation,
    pub(super) section: Option<&'a str>,
    pub(super) options: CallOptions,
    /// Name of the node that sent the request.
    pub(super) origin: &'a str,
    pub(super) client: &'a str,
    pub(super) call: &'a str,
    pub(super) user: &'a str,
    pub(super) system: System<'a>,
}

impl<'a> RequestContext<'a> {
    /// Reads the section, options and sender from a request's attributes.
    pub(super) fn of(request: &'a Document, operation: Operation, system: System<'a>) -> RequestContext<'a> {
        let RequestFields { section, options, origin, client, call, user } = RequestFields::of(request);
        RequestContext { request, operation, section, options, origin, client, call, user, system }
    }

    /// Converts the message into a [`Request`] for the CIB. If its data is a whole CIB, selects the part for its
    /// section.
    pub(super) fn change_request<'b>(&'b self, access: Option<&'b Access>) -> Request<'b> {
        let data = messages::call_data(self.request);
        let data = if self.operation == Operation::ApplyPatch {
            data
        } else {
            data.and_then(|data| part_of(self.request, data, self.section))
        };
        let of_request = |name| self.request.attribute(self.request.root(), name);
        Request {
            operation: self.operation,
            section: self.section.filter(|_| self.operation != Operation::ApplyPatch),
            options: self.effective_options(),
            data: data.map(|node| (self.request, node)).filter(|_| uses_data(self.operation)),
            digest: of_request(messages::DIGEST),
            origin: Origin {
                host: self.origin,
                client: of_request(messages::CLIENT_NAME),
                user: of_request(messages::USER),
                time: self.system.time_text,
            },
            access,
            newest_schema: self.newest_schema(),
        }
    }

    /// Returns whether the reference would change the CIB in place: the request changes the section `status` and is no
    /// dry run.
    pub(super) fn is_in_place(&self) -> bool {
        self.operation.modifies()
            && self.section.is_some_and(|section| section.eq_ignore_ascii_case("status"))
            && !self.options.contains(CallOptions::DRY_RUN)
    }

    /// Returns the request's options with `ZERO_COPY` set if this node changes the CIB in place.
    pub(super) fn effective_options(&self) -> CallOptions {
        let mut options = self.options;
        if self.operation.modifies() {
            options.set(CallOptions::ZERO_COPY, self.is_in_place());
        }
        options
    }

    /// Returns the level at which the request's result is logged. Only changes that fail unexpectedly are warnings or errors.
    pub(super) fn completion_level(&self, result: Result<(), CibError>) -> Level {
        let is_peer_s_cib = messages::is_true(self.request, messages::UPDATE);
        match result {
            _ if !self.operation.modifies() => Level::Trace,
            Ok(()) => Level::Info,
            // all nodes may offer their CIBs, and the newest one is kept
            Err(CibError::OldData | CibError::DiffResync | CibError::DiffFailed) if is_peer_s_cib => Level::Trace,
            Err(_) if is_peer_s_cib => Level::Error,
            // daemons use an XPath as the condition of a change
            Err(CibError::NotFound) if self.options.contains(CallOptions::XPATH) => Level::Info,
            Err(_) => Level::Warning,
        }
    }

    /// Returns the schema that all nodes must upgrade to; `None` until the primary has selected it.
    pub(super) fn newest_schema(&self) -> Option<&'a str> {
        self.request.attribute(self.request.root(), messages::NEWEST_SCHEMA)
    }
}

/// Returns whether an operation takes its input from the request's data.
fn uses_data(operation: Operation) -> bool {
    matches!(
        operation,
        Operation::Modify
            | Operation::ApplyPatch
            | Operation::Replace
            | Operation::Create
            | Operation::Delete
            | Operation::CommitTransaction
    )
}
