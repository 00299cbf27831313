//! Transactions: changes that are made completely or not at all (`based_transaction.c`, since 2.1.7).

use super::context::RequestContext;
use super::{Manager, messages};
use core_cib::{Access, Cib, CibError, Failure, Operation, Transaction};
use core_types::Level;
use core_xml::{Document, compare_versions};
use std::cmp::Ordering;

/// First feature set whose managers know transactions.
const FIRST_FEATURE_SET: &str = "3.19.0";

impl Manager {
    /// Checks a transaction's requests before it is forwarded. Upstream's nodes would commit one that only ours abort.
    pub(super) fn admit_transaction(&self, context: &RequestContext<'_>) -> Result<(), Failure> {
        let message = context.request;
        let Some(transaction) = messages::call_data(message) else { return Ok(()) };

        for part in message.elements(transaction).map(|part| message.extract(part)) {
            if let Some(operation) = part.attribute(part.root(), messages::OPERATION).and_then(Operation::named) {
                let part = RequestContext::of(&part, operation, context.system);
                self.cib.admit(&part.change_request(None), self.setup.release)?;
            }
        }
        Ok(())
    }

    /// Performs a transaction's requests on a copy of the CIB and returns the copy. Stops at the first error.
    pub(super) fn perform_transaction(&mut self, context: &RequestContext<'_>) -> Result<Cib, CibError> {
        let message = context.request;
        let transaction =
            messages::call_data(message).filter(|data| message.name(*data) == Some(messages::TRANSACTION));
        let mut working = Transaction::begin(&self.cib);
        for request in message.children(transaction.ok_or(CibError::Invalid)?) {
            if message.name(request) == Some(messages::COMMAND) {
                self.perform_in_transaction(&mut working, context, &message.extract(request))?;
            }
        }
        Ok(working.into_result())
    }

    /// Performs one request of a transaction on `working`, and logs a failure. Refuses upgrades, requests that name a node,
    /// and operations that transactions do not support.
    fn perform_in_transaction(
        &mut self,
        working: &mut Transaction,
        context: &RequestContext<'_>,
        request: &Document,
    ) -> Result<(), CibError> {
        let of_request = |name| request.attribute(request.root(), name);
        let name = of_request(messages::OPERATION).unwrap_or("(null)");
        let operation = Operation::named(name).ok_or(CibError::Invalid);
        let result = operation.and_then(|operation| {
            // an upgrade needs the decision of the primary
            let is_supported = operation.is_transactional() && operation != Operation::Upgrade;
            if !is_supported || of_request(messages::HOST).is_some() {
                return Err(CibError::Unsupported);
            }
            let part = RequestContext::of(request, operation, context.system);
            let access = self.access(&part).map(Access::for_all_nodes);
            working.perform(&part.change_request(access.as_ref()), context.system.host).map_err(|failure| failure.error)
        });
        result.inspect_err(|error| {
            let (client, origin) = (context.client, context.origin);
            let text =
                format!("Aborting CIB transaction for {client} on {origin} due to failed {name} request: {error}");
            self.log(Level::Error, "process_transaction_requests", text);
        })
    }

    /// Sends the CIB to all nodes after a transaction if its feature set is older than transactions. Only the node that
    /// received the request from its client does this.
    pub(super) fn send_cib_to_old_peers(&mut self, context: &RequestContext<'_>) {
        let cib = self.cib.document();
        let feature_set = cib.attribute(cib.root(), "crm_feature_set").unwrap_or_default();
        let is_old = compare_versions(feature_set, FIRST_FEATURE_SET) == Ordering::Less;
        if is_old && !self.setup.alone && self.setup.host == context.origin {
            // the client must not take the result of this replacement for that of its transaction
            let mut request = messages::without_data(context.request);
            request.remove_attribute(request.root(), messages::CLIENT_ID);
            // cannot fail: there is an origin and a cluster
            let _ignored = self.send_cib(&request, true);
        }
    }
}
