//! The methods of `cib_api_operations_t` that make a request. Each returns its result, or the call id of an asynchronous request.

use crate::codes::EINVAL;
use crate::types::{Cib, Operations};
use crate::xml::{XmlOut, read, to_node};
use capi_ffi::pacemaker::entry;
use capi_ffi::{Handle, Text};
use core_messages::cib::{CallOptions, Command, Operation};
use core_xml::Document;
use std::ffi::c_int;
use sys_xml::live::Node;

/// Returns a table with only these methods.
pub(crate) fn table() -> Operations {
    Operations {
        noop: Some(noop),
        ping: Some(ping),
        query: Some(query),
        query_from: Some(query_from),
        sync: Some(sync),
        sync_from: Some(sync_from),
        #[cfg(not(pacemaker_3))]
        is_master: Some(is_primary),
        set_primary: Some(set_primary),
        #[cfg(not(pacemaker_3))]
        set_master: Some(set_primary),
        set_secondary: Some(set_secondary),
        #[cfg(not(pacemaker_3))]
        set_slave: Some(set_secondary),
        #[cfg(not(pacemaker_3))]
        set_slave_all: Some(set_all_secondary),
        upgrade: Some(upgrade),
        bump_epoch: Some(bump_epoch),
        create: Some(create),
        modify: Some(modify),
        #[cfg(not(pacemaker_3))]
        update: Some(modify),
        replace: Some(replace),
        remove: Some(remove),
        erase: Some(erase),
        #[cfg(not(pacemaker_3))]
        delete_absolute: Some(delete_absolute),
        fetch_schemas: Some(fetch_schemas),
        ..Operations::default()
    }
}

/// Converts a caller's `enum cib_call_options`. Unknown bits are kept.
pub(crate) fn call_options(options: c_int) -> CallOptions {
    CallOptions::from_bits_retain(options.cast_unsigned())
}

/// Returns whether the options are consistent: a request that is not broadcast must be local. Pacemaker 3.0 has neither option.
pub(crate) fn is_consistent(options: CallOptions) -> bool {
    cfg!(pacemaker_3) || !options.contains(CallOptions::INHIBIT_BROADCAST) || options.contains(CallOptions::SCOPE_LOCAL)
}

/// Creates a request for the whole CIB, with a caller's options.
pub(crate) fn command(operation: Operation, options: c_int) -> Command {
    Command::new(operation, call_options(options))
}

/// Creates a synchronous request for the local manager.
pub(crate) fn local_command(operation: Operation) -> Command {
    Command::new(operation, CallOptions::SYNC_CALL | CallOptions::SCOPE_LOCAL)
}

/// Reads the arguments of a function for any operation. Returns `None` without an operation.
pub(crate) fn read_command(
    operation: Text,
    host: Text,
    section: Text,
    data: Option<Node>,
    options: c_int,
    user: Text,
) -> Option<Command> {
    Some(Command {
        operation: operation.owned()?,
        host: host.owned(),
        section: section.owned(),
        data: read(data),
        options: call_options(options),
        user: user.owned(),
    })
}

/// Makes a request as the connection's user.
fn send(cib: Handle<Cib>, command: Command, output: XmlOut) -> c_int {
    cib.state().map_or(EINVAL, |cib| cib.submit(Some(Command { user: cib.user(), ..command })).store(output))
}

/// Makes a request that changes a section.
fn change(cib: Handle<Cib>, command: Command, section: Text, data: Option<Node>) -> c_int {
    send(cib, Command { section: section.owned(), data: read(data), ..command }, None)
}

/// Makes any request, or adds it to the transaction. The user defaults to `CIB_user` in the environment.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_internal_op(
    cib: Handle<Cib>,
    operation: Text,
    host: Text,
    section: Text,
    data: Option<Node>,
    output: XmlOut,
    options: c_int,
    user: Text,
) -> c_int {
    let command = read_command(operation, host, section, data, options, user);
    cib.state().map_or(EINVAL, |cib| cib.submit(command).store(output))
}

/// Returns a request's message. Returns null without a token, or if the options contradict each other.
#[entry(on_panic = None, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_create_op(
    call: c_int,
    token: Text,
    operation: Text,
    host: Text,
    section: Text,
    data: Option<Node>,
    options: c_int,
    user: Text,
) -> Option<Node> {
    let request = read_command(operation, host, section, data, options, user)?;
    if !is_consistent(request.options) {
        return None;
    }
    to_node(&request.document(call, &token.decoded()?))
}

/// Requests the manager's schemas that are newer than `version`. The caller frees `output`.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn fetch_schemas(cib: Handle<Cib>, output: XmlOut, version: Text, options: c_int) -> c_int {
    let mut wanted = Document::new("schema");
    if let Some(version) = version.decoded() {
        wanted.set_attribute(wanted.root(), "version", &version);
    }

    // Unlike the other methods, this one ignores `set_user()`.
    let request = Command { data: Some(wanted), ..command(Operation::Schemas, options) };
    cib.state().map_or(EINVAL, |cib| cib.submit(Some(request)).store(output))
}

/// Sends a request that does nothing.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn noop(cib: Handle<Cib>, options: c_int) -> c_int {
    send(cib, command(Operation::Noop, options), None)
}

/// Pings the CIB manager; `output` receives its answer.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn ping(cib: Handle<Cib>, output: XmlOut, options: c_int) -> c_int {
    send(cib, command(Operation::Ping, options), output)
}

/// Reads a section, or the whole CIB for null. The caller frees `output`.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn query(cib: Handle<Cib>, section: Text, output: XmlOut, options: c_int) -> c_int {
    send(cib, Command { section: section.owned(), ..command(Operation::Query, options) }, output)
}

/// Reads a section, or the whole CIB for null, from the manager on `host`. The caller frees `output`.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn query_from(
    cib: Handle<Cib>,
    host: Text,
    section: Text,
    output: XmlOut,
    options: c_int,
) -> c_int {
    send(cib, Command { host: host.owned(), section: section.owned(), ..command(Operation::Query, options) }, output)
}

/// Requests that the CIB be sent to all nodes.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn sync(cib: Handle<Cib>, section: Text, options: c_int) -> c_int {
    send(cib, Command { section: section.owned(), ..command(Operation::SyncToAll, options) }, None)
}

/// Requests that the CIB be sent to all nodes, and addresses the request to `host`.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn sync_from(cib: Handle<Cib>, host: Text, section: Text, options: c_int) -> c_int {
    send(cib, Command { host: host.owned(), section: section.owned(), ..command(Operation::SyncToAll, options) }, None)
}

/// Queries synchronously whether the local manager is the primary. Returns 0 if it is.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn is_primary(cib: Handle<Cib>) -> c_int {
    send(cib, local_command(Operation::IsPrimary), None)
}

/// Makes the local manager the primary.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn set_primary(cib: Handle<Cib>, options: c_int) -> c_int {
    send(cib, Command::new(Operation::Primary, call_options(options) | CallOptions::SCOPE_LOCAL), None)
}

/// Makes the manager a secondary.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn set_secondary(cib: Handle<Cib>, options: c_int) -> c_int {
    send(cib, command(Operation::Secondary, options), None)
}

/// Returns `-EPROTONOSUPPORT` for the deprecated `set_slave_all()`.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn set_all_secondary(_cib: Handle<Cib>, _options: c_int) -> c_int {
    crate::codes::UNSUPPORTED
}

/// Requests an upgrade of the CIB to the newest schema.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn upgrade(cib: Handle<Cib>, options: c_int) -> c_int {
    send(cib, command(Operation::Upgrade, options), None)
}

/// Requests that the CIB's `epoch` be incremented.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn bump_epoch(cib: Handle<Cib>, options: c_int) -> c_int {
    send(cib, command(Operation::Bump, options), None)
}

/// Requests that the elements in `data` be added to a section.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn create(cib: Handle<Cib>, section: Text, data: Option<Node>, options: c_int) -> c_int {
    change(cib, command(Operation::Create, options), section, data)
}

/// Requests that `data` be merged into the matching element of a section. Also serves as `update()`.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn modify(cib: Handle<Cib>, section: Text, data: Option<Node>, options: c_int) -> c_int {
    change(cib, command(Operation::Modify, options), section, data)
}

/// Requests that a section, or the whole CIB, be replaced with `data`.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn replace(cib: Handle<Cib>, section: Text, data: Option<Node>, options: c_int) -> c_int {
    change(cib, command(Operation::Replace, options), section, data)
}

/// Requests that the element that matches `data` be deleted from a section.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn remove(cib: Handle<Cib>, section: Text, data: Option<Node>, options: c_int) -> c_int {
    change(cib, command(Operation::Delete, options), section, data)
}

/// Requests that the CIB's content be erased.
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn erase(cib: Handle<Cib>, output: XmlOut, options: c_int) -> c_int {
    send(cib, command(Operation::Erase, options), output)
}

/// Sends the deprecated absolute delete operation for `data`.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = EINVAL)]
unsafe extern "C-unwind" fn delete_absolute(
    cib: Handle<Cib>,
    section: Text,
    data: Option<Node>,
    options: c_int,
) -> c_int {
    change(cib, command(Operation::AbsoluteDelete, options), section, data)
}
