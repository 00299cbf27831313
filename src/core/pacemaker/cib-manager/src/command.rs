//! Performs requests and replies to them.

use super::context::RequestContext;
use super::route::{self, ReplyTargets, Route, RoutingFields};
use super::watchers::Earlier;
use super::{Caller, Channel, Manager, Now, System, messages};
use core_cib::{
    Access, Answer, CallOptions, Change, Cib, CibError, Failure, Operation, Options, Upgraded, Versioning,
    find_section, patch_lines,
};
use core_ipc::Flags;
use core_types::{Level, Release};
use core_xml::{Document, Element, Escapes, Form, cib_digest, patch_versions, patched_digest};
use messages::Notification;

/// Interval between patches with a digest, in seconds.
const DIGEST_INTERVAL: u64 = 61;

/// The result of a request.
struct Outcome {
    result: Result<(), CibError>,
    output: Option<Output>,
    timing: Timing,
}

/// When a request is answered.
#[derive(Clone, Copy)]
enum Timing {
    Now,
    /// A later message replies to it.
    Later,
    /// Once all nodes have raised the epoch.
    AfterEpoch,
}

/// The data of a reply.
enum Output {
    /// An element of another document.
    Of(Document, Element),
    /// An element of the CIB itself.
    Element(Element),
}

impl Output {
    /// Returns an output that consists of a whole document.
    fn whole(document: Document) -> Output {
        let root = document.root();
        Output::Of(document, root)
    }
}

impl From<Result<(), CibError>> for Outcome {
    fn from(result: Result<(), CibError>) -> Outcome {
        Outcome { result, output: None, timing: Timing::Now }
    }
}

impl Manager {
    /// Routes a request or reply, and forwards, performs or ignores it accordingly. `from` is the local client, or
    /// `None` for a message from a peer.
    pub(super) fn process(&mut self, from: Option<Caller>, mut request: Document, system: System<'_>) {
        let root = request.root();
        let Some(operation) = request.attribute(root, messages::OPERATION).and_then(Operation::named) else {
            return self.refuse_unknown(from, &request);
        };
        let fields = RoutingFields::of(&request);
        let own = &self.setup.host;
        let route = match from {
            Some(_) => route::of_client(operation, fields, own),
            None => route::of_peer(operation, fields, own, self.primary),
        };
        match route {
            Route::Ignore => {}
            Route::Forward => {
                let context = RequestContext::of(&request, operation, system);
                if let Err(failure) = self.admit(&context, from) {
                    self.log_failure(&failure);
                    let outcome = self.refusal_outcome(failure, None);
                    self.send_reply(&context, &outcome, ReplyTargets { client: true, peer: false }, from);
                    return;
                }

                self.log_forwarding(&context, fields.host);
                if let Some(caller) = from {
                    self.open_call(caller, &request, system.now);
                }
                self.forward(request);
            }
            Route::Pong => self.handle_ping_reply(&request, system.now),
            Route::PassOn => {
                if let Some(rc) = request.attribute(root, messages::UPGRADE_RC).map(str::to_owned) {
                    request.set_attribute(root, messages::RC, &rc);
                }
                let caller = self.close_call(&request);
                self.answer_client(&request, messages::call_options(&request), caller);
                if let Some(caller) = caller {
                    self.answer_queries(caller.client, system);
                }
            }
            Route::Legacy => self.refuse_legacy(&RequestContext::of(&request, operation, system)),
            Route::Perform(targets) => {
                let request = match from {
                    Some(caller) => self.hold_query(caller, request, system.now),
                    None => Some(request),
                };
                if let Some(request) = request {
                    self.perform(&request, operation, from, targets, system);
                }
            }
        }
    }

    /// Refuses an unknown operation. Its client gets a reply, also through another node.
    fn refuse_unknown(&mut self, from: Option<Caller>, request: &Document) {
        let of_request = |name| request.attribute(request.root(), name);
        let name = of_request(messages::OPERATION).unwrap_or("(null)");
        self.log(Level::Error, "cib_get_operation_id", format!("Operation {name} is not valid"));
        let reason = "Pre-processing of command failed: Invalid argument".to_owned();
        self.log(Level::Error, "cib_process_request", reason);
        let is_local = of_request(messages::HOST).is_some_and(|host| self.setup.host == host);
        match (from, of_request(messages::ORIGIN)) {
            (Some(caller), _) => self.answer_error(caller, request, CibError::Invalid),
            (None, Some(origin)) if is_local && of_request(messages::REPLY_TO).is_none() => {
                let mut reply = messages::error(request, CibError::Invalid);
                reply.set_attribute(reply.root(), messages::REPLY_TO, origin);
                self.send_to_peers(Some(origin), reply);
            }
            _ => {}
        }
    }

    /// Refuses an update in the legacy format, which contains only a result. Requests the whole CIB instead.
    fn refuse_legacy(&mut self, context: &RequestContext<'_>) {
        let text = format!("Detected legacy {} global update from {}", context.operation.name(), context.origin);
        self.log(Level::Info, "parse_peer_options_v2", text);
        if !self.setup.alone {
            self.request_cib();
        }
    }

    /// Performs a request on this node and replies to `targets`. If the CIB is broken, replies with that error instead.
    pub(super) fn perform(
        &mut self,
        request: &Document,
        operation: Operation,
        from: Option<Caller>,
        targets: ReplyTargets,
        system: System<'_>,
    ) {
        let context = &RequestContext::of(request, operation, system);
        self.refresh_options(system);
        let outcome = if let Some(broken) = self.broken {
            let reason = format!("Refusing requests until the CIB is repaired and pacemaker restarts: {broken}");
            self.log(Level::Error, "cib_process_request", reason);
            let output = self.access(context).is_none().then(|| Output::Element(self.cib.document().root()));
            Outcome { output, ..Err(broken).into() }
        } else {
            let outcome = self.perform_operation(context, self.is_privileged(from));
            self.log_completion(context, outcome.result);
            outcome
        };
        match outcome.timing {
            Timing::Now => self.conclude(context, &outcome, targets, from),
            Timing::Later => {}
            Timing::AfterEpoch => self.request_epoch(context, targets),
        }
        if let Some(change) = self.take_unanswered(context) {
            let context = RequestContext::of(&change.request, change.operation, system);
            self.conclude(&context, &Ok(()).into(), change.targets, None);
        }
    }

    /// Replies to a request, and then to the queries that have waited for it.
    fn conclude(
        &mut self,
        context: &RequestContext<'_>,
        outcome: &Outcome,
        targets: ReplyTargets,
        from: Option<Caller>,
    ) {
        let closed = if from.is_none() && targets.client { self.close_call(context.request) } else { None };
        self.send_reply(context, outcome, targets, from.or(closed));
        if let Some(caller) = closed {
            self.answer_queries(caller.client, context.system);
        }
    }

    /// Passes a request to the handler of its operation. Denies privileged operations unless `privileged` is set.
    fn perform_operation(&mut self, context: &RequestContext<'_>, privileged: bool) -> Outcome {
        if context.operation.is_privileged() && !privileged {
            return Err(CibError::Denied).into();
        }
        match context.operation {
            Operation::Upgrade if context.newest_schema().is_none() => self.decide_upgrade(context),
            Operation::Primary => {
                // a new primary checks whether all peers have the same CIB
                self.schedule_digest_check(context.system.now);
                self.set_primary(true)
            }
            operation if operation.modifies() => self.perform_change(context),
            _ => self.perform_read_only(context),
        }
    }

    /// Tries an upgrade on the primary first. If it succeeds, requests the upgrade to the resulting schema from all nodes. This
    /// request comes from the primary itself, so no user's access rules apply.
    fn decide_upgrade(&mut self, context: &RequestContext<'_>) -> Outcome {
        let origin = context.origin;
        let error = match context.system.host.upgrade(self.cib.document(), None) {
            Ok(Some(Upgraded { schema: Some(schema), .. })) => {
                let text = format!("Upgrade request from {origin} verified");
                self.log(Level::Notice, "cib_process_upgrade_server", text);
                self.send_to_peers(None, messages::upgrade(context.request, origin, Ok(&schema)));
                return Outcome { timing: Timing::Later, ..Ok(()).into() };
            }
            Ok(_) => CibError::SchemaUnchanged,
            Err(error) => error,
        };
        let text = format!("Rejecting upgrade request from {origin}: {error} | rc={} peer={origin}", error.rc());
        self.log(Level::Info, "cib_process_upgrade_server", text);
        if self.setup.host != origin {
            self.send_to_peers(Some(origin), messages::upgrade(context.request, origin, Err(error)));
        }
        let access = self.access(context);
        let rejected = (error == CibError::Schema).then(|| Box::new(self.cib.document().clone()));
        self.refusal_outcome(Failure { rejected, ..error.into() }, access.as_ref())
    }

    /// Performs an operation that does not change the CIB: a query, ping, sync, shutdown or request for schemas, or one
    /// about the primary role. Denies it if the user may read nothing.
    fn perform_read_only(&mut self, context: &RequestContext<'_>) -> Outcome {
        let readable = match self.access(context).map(|access| self.cib.readable_by(&access)).transpose() {
            Err(error) => return Err(error).into(),
            Ok(Some(None)) => return Err(CibError::Denied).into(),
            Ok(readable) => readable.flatten(),
        };
        match context.operation {
            Operation::Query => {
                let whole = context.section.is_some_and(|section| section.eq_ignore_ascii_case("all"))
                    && !context.options.contains(CallOptions::XPATH);
                let section = context.section.filter(|_| !whole);
                let answer = readable.as_ref().unwrap_or(&self.cib).query(section, context.options, self.setup.release);
                match (answer, readable) {
                    (Err(failure), _) => self.refusal_outcome(failure, None),
                    (Ok(Answer::Made(made)), _) => Outcome { output: Some(Output::whole(made)), ..Ok(()).into() },
                    (Ok(Answer::Element(node)), None) => {
                        Outcome { output: Some(Output::Element(node)), ..Ok(()).into() }
                    }
                    (Ok(Answer::Element(node)), Some(copy)) => {
                        Outcome { output: Some(Output::Of(copy.into_document(), node)), ..Ok(()).into() }
                    }
                }
            }
            Operation::Ping => self.answer_ping(context),
            Operation::SyncToAll | Operation::SyncToOne => {
                // a node that missed a patch requests all CIBs, also its own
                let is_own = context.operation == Operation::SyncToOne && self.setup.host == context.origin;
                if is_own && !self.setup.alone {
                    return Ok(()).into();
                }
                self.send_cib(context.request, context.operation == Operation::SyncToAll).into()
            }
            Operation::Shutdown => {
                let is_reply = context.request.attribute(context.request.root(), messages::REPLY_TO).is_some();
                self.handle_shutdown_message(context.origin, is_reply).into()
            }
            Operation::Schemas => {
                let data = messages::call_data(context.request);
                let version = data.and_then(|data| context.request.attribute(data, "version"));
                version.map_or(Err(CibError::Invalid).into(), |version| Outcome {
                    output: Some(Output::whole(context.system.host.newer_schemas(version))),
                    ..Ok(()).into()
                })
            }
            Operation::IsPrimary if !self.primary => Err(CibError::NotPrimary).into(),
            Operation::Secondary | Operation::AllSecondary => self.set_primary(false),
            _ => Ok(()).into(),
        }
    }

    /// Makes this manager the primary or a secondary, and logs a change of the role. Always succeeds.
    fn set_primary(&mut self, primary: bool) -> Outcome {
        match (self.primary, primary) {
            (false, true) => self.log(Level::Info, "cib_process_readwrite", "We are now in R/W mode".to_owned()),
            (true, false) => self.log(Level::Info, "cib_process_readwrite", "We are now in R/O mode".to_owned()),
            _ => {}
        }
        self.primary = primary;
        Ok(()).into()
    }

    /// Returns the reply to a ping, with the digest of the local CIB. Records which node sent the ping.
    fn answer_ping(&mut self, context: &RequestContext<'_>) -> Outcome {
        let sequence = context.request.attribute(context.request.root(), messages::PING_ID);
        let (pong, digest) = messages::pong(self.cib.document(), sequence, self.setup.release);
        let text = format!("Reporting our current digest to {}: {digest} for {}", context.origin, self.version());
        self.log(Level::Info, "cib_process_ping", text);
        self.peers.pinged_by = Some(context.origin.into());
        Outcome { output: Some(Output::whole(pong)), ..Ok(()).into() }
    }

    /// Performs a request that changes the CIB, and reports the result to the log and the subscribers. A dry run
    /// changes only a copy. If a patch needs a newer CIB, a secondary node requests the whole CIB.
    fn perform_change(&mut self, context: &RequestContext<'_>) -> Outcome {
        let is_repair = self.is_repair_with_fewer_updates(context.request, context.origin);
        self.invalidate_ping();
        if context.operation == Operation::ApplyPatch && self.should_skip_patch() {
            let text = "Not applying diff (sync in progress)".to_owned();
            self.log(Level::Notice, "cib_server_process_diff", text);
            return Err(CibError::DiffResync).into();
        }
        let access = self.access(context).map(Access::for_all_nodes);
        let request = context.change_request(access.as_ref());
        let transacted = (context.operation == Operation::CommitTransaction).then(|| self.perform_transaction(context));
        let perform = |cib: &mut Cib, versioning| match &transacted {
            Some(Err(error)) => Err((*error).into()),
            Some(Ok(result)) => cib.apply_result(result.document(), &request, versioning, context.system.host),
            None => cib.change(&request, versioning, context.system.host),
        };
        let has_version = context.options.contains(CallOptions::INHIBIT_BROADCAST)
            || messages::is_true(context.request, messages::UPDATE);
        let versioning = if has_version { Versioning::Given } else { Versioning::Managed };
        if context.options.contains(CallOptions::DRY_RUN) {
            return match perform(&mut self.cib.clone(), versioning) {
                Ok(_) => Ok(()).into(),
                Err(failure) => self.refusal_outcome(failure, access.as_ref()),
            };
        }
        let replaced = (context.operation == Operation::Replace).then(|| section_digests(&self.cib));
        let before = self.version();
        let is_whole =
            context.operation == Operation::Replace && request.data.is_some_and(|(data, top)| is_cib(data, top));
        // Upstream's nodes take a forced CIB. If this one kept its later updates, it would refuse their repairs, too.
        let is_forced = self.setup.release.has(core_types::Change::SyncCanBeForced)
            && messages::is_true(context.request, messages::FORCE_REPLACE);
        // the changes of an incomplete or different status do not make it newer than that of the other nodes
        let ignores_updates = is_whole && has_version && (self.is_from_disk || is_repair || is_forced);
        let updates = ignores_updates.then(|| self.cib.set_num_updates("0"));
        let earlier = self.note_sights(context.system);
        let result = perform(&mut self.cib, versioning);
        match (&result, updates) {
            (Ok(_), _) => self.is_from_disk &= !is_whole,
            (Err(_), Some(updates)) => drop(self.cib.set_num_updates(&updates)),
            (Err(_), None) => {}
        }
        match result {
            Ok(change) => {
                let requests_epoch = change.lacks_epoch && !has_version && self.is_in_charge_of_epoch(context);
                let timing = if requests_epoch { Timing::AfterEpoch } else { Timing::Now };
                if is_whole {
                    self.finish_resync(context.request, &before);
                }
                self.schedule_digest_check(context.system.now);
                self.publish_change(context, change, replaced, request.data, &earlier);
                if transacted.is_some() {
                    self.send_cib_to_old_peers(context);
                }
                Outcome { timing, ..Ok(()).into() }
            }
            Err(mut failure) => {
                if failure.error == CibError::DiffResync {
                    failure.error = self.handle_missed_patch();
                }
                if is_whole && messages::is_true(context.request, messages::UPDATE) {
                    self.resend_overtaken_cib(context.request, context.origin);
                }
                self.log_failure(&failure);
                self.notify_refusal(context, &failure, request.data);
                self.refusal_outcome(failure, access.as_ref())
            }
        }
    }

    /// Returns the reply to a refused request: the element that could not be created, or the readable parts of the rejected CIB.
    fn refusal_outcome(&self, failure: Failure, access: Option<&Access>) -> Outcome {
        let rejected = failure.rejected.and_then(|rejected| match access {
            None => Some(*rejected),
            Some(access) => Cib::new(*rejected).ok()?.readable_by(access).ok()?.map(|cib| cib.document().clone()),
        });
        let output = failure.answer.map(|answer| *answer).or(rejected).map(Output::whole);
        Outcome { output, ..Err(failure.error).into() }
    }

    /// Notifies subscribers of a change that was refused after its patchset was computed.
    fn notify_refusal(&mut self, context: &RequestContext<'_>, failure: &Failure, data: Option<(&Document, Element)>) {
        let Some(patch) = &failure.patch else { return };
        let mut diff = (**patch).clone();
        if let Some(rejected) = &failure.rejected {
            add_digest(&mut diff, rejected, self.setup.release, &mut self.digest_due, context.system.now);
        }
        for line in patch_lines(&diff) {
            self.log(Level::Info, "cib_perform_op", line);
        }
        if failure.error == CibError::Schema {
            let schema = failure.rejected.as_ref().and_then(|cib| cib.attribute(cib.root(), "validate-with"));
            let schema = schema.unwrap_or("unspecified");
            let text = format!("Updated CIB does not validate against {schema} schema");
            self.log(Level::Warning, "cib_perform_op", text);
        }
        if !context.options.contains(CallOptions::INHIBIT_NOTIFY) {
            let rc = failure.error.rc();
            let message = messages::change(self.cib.document(), context.request, rc, data, &diff);
            self.notify(Notification::Diff, message);
        }
    }

    /// Logs the reason of a refusal, or the elements that could not be created.
    fn log_failure(&mut self, failure: &Failure) {
        let Some(answer) = &failure.answer else { return };
        if let Some(reason) = core_cib::refusal_reason(answer) {
            self.log(Level::Error, "cib_process_request", format!("Refusing a change: {reason}"));
            return;
        }

        let text = format!("Action cib_create failed: {} (cde={})", failure.error, failure.error.rc());
        self.log(Level::Warning, "update_results", text);
        for line in core_secrets::hide_in_xml(answer).text(answer.root(), Form::Formatted).lines() {
            self.log(Level::Error, "cib_process_create", format!("CIB Update failures   {line}"));
        }
    }

    /// Reports a change to the log and the subscribers. Schedules a write to disk and reads the options again if
    /// necessary. `replaced` holds the result of [`section_digests`] before a replacement.
    fn publish_change(
        &mut self,
        context: &RequestContext<'_>,
        change: Change,
        replaced: Option<[Option<String>; 3]>,
        data: Option<(&Document, Element)>,
        earlier: &Earlier,
    ) {
        let mut patch = change.patch;
        if let Some(diff) = &mut patch {
            if !context.is_in_place() {
                add_digest(diff, self.cib.document(), self.setup.release, &mut self.digest_due, context.system.now);
            }
            for line in patch_lines(diff) {
                self.log(Level::Info, "cib_perform_op", line);
            }
        }
        let is_replaced = replaced.is_some() || context.operation == Operation::CommitTransaction;
        if change.is_stored || is_replaced && !context.is_in_place() {
            self.actions.push(super::Action::Write(context.operation.name()));
        }
        if change.is_stored || replaced.is_some() {
            self.options = Options::of(self.cib.document(), &context.system.local_time);
        }
        let Some(diff) = patch else { return };
        if !context.options.contains(CallOptions::INHIBIT_NOTIFY) {
            self.notify_watchers(context, earlier, &diff);
            let message = messages::change(self.cib.document(), context.request, 0, data, &diff);
            self.notify(Notification::Diff, message);
        }
        let sections = match (context.operation, replaced) {
            (Operation::Erase, _) => messages::SECTIONS.iter().map(|section| section.1).sum(),
            (_, Some(before)) => changed_sections(&before, &section_digests(&self.cib)),
            _ => 0,
        };
        if sections != 0 {
            self.notify_replacement(&diff, sections, context.origin);
        }
    }

    /// Logs a replacement and notifies its subscribers. `sections` has a bit for each section that changed.
    fn notify_replacement(&mut self, diff: &Document, sections: u32, origin: &str) {
        let (from, to) = patch_versions(diff);
        let text = if from.num_updates == to.num_updates {
            format!("Local-only Replace: {to} from {origin}")
        } else {
            format!("Replaced: {from} -> {to} from {origin}")
        };
        self.log(Level::Info, "cib_replace_notify", text);
        let message = messages::replaced(self.cib.document(), 0, sections);
        self.notify(Notification::Replace, message);
        self.notify_watchers_of_replacement(sections);
    }

    /// Sends the outcome of a request to the local client, the requesting peer, or both. With `DISCARD_REPLY`, only a
    /// synchronous client gets a reply, without data.
    fn send_reply(
        &mut self,
        context: &RequestContext<'_>,
        outcome: &Outcome,
        targets: ReplyTargets,
        caller: Option<Caller>,
    ) {
        let is_discarded = context.options.contains(CallOptions::DISCARD_REPLY);
        // a client that waits for a reply gets one, but without data
        let is_awaited = targets.client && context.options.contains(CallOptions::SYNC_CALL);
        if is_discarded && !is_awaited || targets == ReplyTargets::default() {
            return;
        }
        let output = outcome.output.as_ref().filter(|_| !is_discarded).map(|output| match output {
            Output::Of(document, node) => (document, *node),
            Output::Element(node) => (self.cib.document(), *node),
        });
        let rc = outcome.result.map_or_else(CibError::rc, |()| 0);
        let mut reply =
            messages::Reply { request: context.request, options: context.effective_options(), rc, output }.document();
        if let Some(reason) = self.write_failure().filter(|_| targets.client) {
            reply.set_attribute(reply.root(), messages::UNSAVED, reason);
        }
        if targets.client {
            self.answer_client(&reply, context.options, caller);
        }
        if targets.peer && !is_discarded {
            reply.set_attribute(reply.root(), messages::REPLY_TO, context.origin);
            self.send_to_peers(Some(context.origin), reply);
        }
    }

    /// Replies to a client that its request failed.
    pub(super) fn answer_error(&mut self, caller: Caller, request: &Document, error: CibError) {
        self.answer_client(&messages::error(request, error), messages::call_options(request), Some(caller));
    }

    /// Sends a reply to the local client that it names, as an event if the call is asynchronous. Drops a synchronous
    /// IPC reply if `caller` is `None`, because the client no longer waits. Replaces a reply that is too long by an
    /// error.
    fn answer_client(&mut self, reply: &Document, options: CallOptions, caller: Option<Caller>) {
        let uuid = reply.attribute(reply.root(), messages::CLIENT_ID).unwrap_or_default();
        let sync = options.contains(CallOptions::SYNC_CALL);
        let to = self.by_uuid.get(uuid).copied();
        let Some((to, client)) = to.and_then(|to| Some((to, self.clients.get(&to)?))) else {
            if !uuid.is_empty() && !options.contains(CallOptions::DISCARD_REPLY) {
                let call = reply.attribute(reply.root(), messages::CALL_ID).unwrap_or("0");
                let text = format!("Could not send response {call}: client {uuid} not found");
                self.log(Level::Debug, "do_local_notify", text);
            }
            return;
        };
        let is_awaited = sync && matches!(client.identity.channel, Channel::Local { .. });
        if options.contains(CallOptions::DISCARD_REPLY) && !is_awaited || is_awaited && caller.is_none() {
            return;
        }
        let id = caller.map_or(0, |caller| caller.message);
        let flags = if sync { Flags::empty() } else { Flags::SERVER_EVENT };
        self.send(to, id, reply, flags);
    }

    /// Logs that a request is forwarded to the node `to`, or to all nodes if it is `None`.
    fn log_forwarding(&mut self, context: &RequestContext<'_>, to: Option<&str>) {
        let text = format!(
            "Forwarding {} operation for section {} to {} (origin=local/{}/{})",
            context.operation.name(),
            context.section.unwrap_or("'all'"),
            to.unwrap_or("all"),
            context.client,
            context.call
        );
        let level = if context.operation == Operation::Noop { Level::Debug } else { Level::Info };
        self.log(level, "cib_process_request", text);
    }

    /// Logs the result of a request.
    fn log_completion(&mut self, context: &RequestContext<'_>, result: Result<(), CibError>) {
        let text = format!(
            "Completed {} operation for section {}: {} (rc={}, origin={}/{}/{}, version={})",
            context.operation.name(),
            context.section.unwrap_or("'all'"),
            result.map_or_else(|error| error.to_string(), |()| "OK".to_owned()),
            result.map_or_else(CibError::rc, |()| 0),
            context.origin,
            context.client,
            context.call,
            self.version()
        );
        self.log(context.completion_level(result), "cib_process_request", text);
    }

    /// Returns the CIB's version for the log, as `admin_epoch.epoch.num_updates`.
    pub(super) fn version(&self) -> String {
        let cib = self.cib.document();
        let field = |name| cib.attribute(cib.root(), name).unwrap_or("(null)");
        format!("{}.{}.{}", field("admin_epoch"), field("epoch"), field("num_updates"))
    }
}

/// Adds the CIB's digest to its patch if the time `due` is reached, and then sets `due` to [`DIGEST_INTERVAL`] from
/// now.
fn add_digest(diff: &mut Document, cib: &Document, release: Release, due: &mut u64, now: Now) {
    if now.monotonic.as_secs() >= *due {
        *due = now.monotonic.as_secs() + DIGEST_INTERVAL;
        diff.set_attribute(diff.root(), "digest", &patched_digest(cib, Escapes::of_release(release)));
    }
}

/// Returns whether a request's data is a whole CIB: its element is `<cib>`, ignoring case.
fn is_cib(data: &Document, top: Element) -> bool {
    data.name(top).is_some_and(|name| name.eq_ignore_ascii_case("cib"))
}

/// Returns the digests of the sections whose replacement is reported to subscribers.
fn section_digests(cib: &Cib) -> [Option<String>; 3] {
    let document = cib.document();
    messages::SECTIONS.map(|(name, _)| find_section(document, Some(name)).map(|node| cib_digest(document, node)))
}

/// Returns a bit for each of `messages::SECTIONS` whose digest changed.
fn changed_sections(before: &[Option<String>; 3], after: &[Option<String>; 3]) -> u32 {
    let pairs = messages::SECTIONS.iter().zip(before.iter().zip(after));
    pairs.filter(|(_, (before, after))| before != after).map(|((_, bit), _)| bit).sum()
}
