//! Functions for versions, patchsets and empty CIBs, and shortcuts for connecting and querying.

use crate::codes::ENOTCONN;
use crate::connection::{Connection, Outcome};
use crate::requests::local_command;
use crate::session::system_name;
use crate::types::{Cib, purpose};
use crate::xml::{Tree, message_field, read, to_node};
use crate::{new, schemas};
use capi_ffi::pacemaker::{Logger, c_text, entry, log, results};
use capi_ffi::{Handle, InOut, Out, write_optional};
use core_messages::cib::{CibError, Operation, UPDATE_RESULT, rc_of};
use core_types::Level;
use core_xml::{Document, patch_versions};
use glib_sys::{GFALSE, GTRUE, gboolean};
use std::ffi::c_int;
use std::rc::Rc;
use sys_xml::live::Node;

/// Reads the whole local CIB synchronously.
fn query_cib(cib: &Connection) -> Outcome {
    cib.submit(Some(local_command(Operation::Query)))
}

/// Signs off and frees a connection. Returns a standard code.
fn clean_up(cib: Rc<Connection>) -> c_int {
    let code = cib.variant().map_or(0, |variant| variant.sign_off(&cib));
    new::delete(Some(cib));
    results::legacy_to_rc(code)
}

/// Returns an element with the attributes of the CIB's root. The caller frees it.
#[entry(on_panic = None, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_get_generation(cib: Handle<Cib>) -> Option<Node> {
    let mut generation = Document::new("generation_tuple");
    if let Some((_, Some(found))) = cib.state().map(|cib| query_cib(&cib).into_parts()) {
        for attribute in found.attributes(found.root()) {
            generation.set_attribute(generation.root(), attribute.name(), attribute.value());
        }
    }
    to_node(&generation)
}

/// Gets a CIB's version. Missing parts become -1.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_version_details(
    cib: Option<Node>,
    admin_epoch: Out<c_int>,
    epoch: Out<c_int>,
    updates: Out<c_int>,
) -> gboolean {
    let fields = cib.and_then(Node::read_attributes);
    let part = |name| fields.as_ref().and_then(|fields| fields.integer(fields.root(), name)).unwrap_or(-1);

    write_optional(admin_epoch, part("admin_epoch"));
    write_optional(epoch, part("epoch"));
    write_optional(updates, part("num_updates"));
    fields.is_some().into()
}

/// Gets the versions after and before a patchset.
#[entry(on_panic = GFALSE, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_diff_version_details(
    diff: Option<Node>,
    admin_epoch: Out<c_int>,
    epoch: Out<c_int>,
    updates: Out<c_int>,
    from_admin_epoch: Out<c_int>,
    from_epoch: Out<c_int>,
    from_updates: Out<c_int>,
) -> gboolean {
    let (from, to) = patch_versions(&read(diff).unwrap_or_else(|| Document::new("diff")));

    write_optional(admin_epoch, to.admin_epoch);
    write_optional(epoch, to.epoch);
    write_optional(updates, to.num_updates);
    write_optional(from_admin_epoch, from.admin_epoch);
    write_optional(from_epoch, from.epoch);
    write_optional(from_updates, from.num_updates);
    GTRUE
}

/// Creates an empty CIB. The caller frees it.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn createEmptyCib(epoch: c_int) -> Option<Node> {
    to_node(core_cib::Cib::empty(&schemas::newest(), epoch, pacemaker_client::nearest_release()).document())
}

/// Applies an event's patchset to a copy of a CIB, which replaces `output`. Succeeds if the CIB already contains the change.
#[entry(on_panic = results::ERR_GENERIC)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_apply_patch_event(
    event: Option<Node>,
    input: Option<Node>,
    output: InOut<Option<Tree>>,
    level: c_int,
) -> c_int {
    let (Some(event), Some(input), Some(output)) = (event, input, output) else { return results::ERR_GENERIC };
    let code = event.read_attributes().as_ref().and_then(rc_of).unwrap_or(results::ERR_GENERIC);
    if code < 0 {
        return code;
    }
    let Some(patchset) = read(message_field(event, UPDATE_RESULT)) else { return code };

    if level > Level::Critical as c_int
        && let Some(logger) = Logger::at(level, c"Config update")
    {
        let shown = core_secrets::hide_in_xml(&patchset);
        let lines = core_cib::patch_lines_for(&shown, "Config update", level < Level::Debug as c_int);
        lines.iter().for_each(|line| logger.write(line));
    }

    let Some(copy) = Tree::copy_of(input) else { return -libc::ENOMEM };
    let applied = output.insert(copy).apply(&patchset).map_or_else(|error| CibError::from(error).rc(), |()| 0);
    if applied == 0 || applied == CibError::OldData.rc() {
        return 0;
    }

    log!(Debug, c"cib_apply_patch_event", "Update didn't apply: {} ({applied})", results::describe(applied));
    *output = None;
    applied
}

/// Connects and reads the CIB. If `place` is null, disconnects afterwards. `found` keeps its node if no query can be made. Returns
/// a standard code.
#[entry(on_panic = libc::ENOMEM, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib__signon_query(place: Out<*mut Cib>, found: InOut<Option<Node>>) -> c_int {
    let Some(found) = found else { return libc::EINVAL };
    let cib = new::from_environment();
    let is_kept = place.is_some();
    write_optional(place, cib.as_ptr());

    let name = system_name().as_deref().map(c_text);
    let mut code =
        cib.variant().map_or(ENOTCONN, |variant| variant.sign_on(&cib, name.as_deref().into(), purpose::COMMAND));
    if code == 0 {
        let (result, output) = query_cib(&cib).into_parts();
        *found = output.as_ref().and_then(to_node);
        code = result;
    }

    if !is_kept {
        clean_up(cib);
    }
    if found.is_none() { results::RC_NO_INPUT } else { results::legacy_to_rc(code) }
}

/// Signs off, frees a connection and sets the pointer to null. Returns a standard code.
///
/// # Safety
/// `place` is null, or points to null or to a connection. It is no reference, because a callback of the sign-off may read it.
#[entry(on_panic = libc::EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib__clean_up_connection(place: *mut Handle<Cib>) -> c_int {
    if place.is_null() {
        return 0;
    }

    // SAFETY: the place holds a handle, and a null pointer is one, too
    let cib = unsafe { place.replace(std::mem::zeroed()) };
    cib.state().map_or(0, clean_up)
}
