//! The functions for single schemas, which pacemaker 3.0 has made internal.

use super::{Replaceable, number, with_schemas};
use crate::xml::{Text, constant, escapes};
use capi_ffi::pacemaker::{c_text, entry};
use capi_ffi::{InOut, Out};
use core_cib::CibError;
use core_cib::schema::{NONE, Subject, UpgradeMode, numbered};
use core_types::Level;
use core_xml::Form;
use glib_sys::{GFALSE, GTRUE, gboolean};
use std::{
    ffi::{c_char, c_int},
    ptr::null,
};
use sys_xml::live::Node;

unsafe extern "C" {
    static mut crm_config_error: gboolean;
    static mut crm_config_warning: gboolean;
}

/// Tells the program that an error or a warning about its configuration was logged.
pub(super) fn record_problem(level: Level) {
    let flag = if level == Level::Error { &raw mut crm_config_error } else { &raw mut crm_config_warning };
    // SAFETY: this library's variable, and only one thread uses the library
    unsafe { flag.write(GTRUE) };
}

/// Prints how a CIB violates each schema. This is for CIBs that name none, which are accepted nevertheless.
fn print_all_faults(subject: Subject<'_>) {
    for fault in with_schemas(false, |schemas| schemas.validate_against_all(subject)) {
        sys_os::print_error(format_args!("{fault}\n"));
    }
}

/// Returns the number of a schema, or -1.
#[entry(on_panic = -1)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_schema_version(name: Text) -> c_int {
    number(with_schemas(true, |schemas| schemas.catalogue().index_of(name.decoded().as_deref())))
}

/// Returns the name of a schema, or `unknown`.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_schema_name(number: c_int) -> *const c_char {
    with_schemas(true, |schemas| constant(schemas.catalogue().name(usize::try_from(number).ok())))
}

/// Returns the name of the newest schema.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_latest_schema() -> *const c_char {
    with_schemas(true, |schemas| constant(schemas.catalogue().latest_name()))
}

/// Validates a node's document against a schema, or else the one that the node names. If it names none, it gets `none`.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn validate_xml(node: Option<Node>, schema: Text, to_log: gboolean) -> gboolean {
    let Some((node, cib)) = node.and_then(|node| Some((node, node.root()?.read()?))) else { return GFALSE };
    let Some(name) = schema.get().map(ToOwned::to_owned).or_else(|| node.value(c"validate-with")) else {
        print_all_faults(Subject::Tree(&cib));
        node.set(c"validate-with", c_text(NONE));
        return GTRUE;
    };
    let name = crate::xml::decode(&name);
    let is_valid = with_schemas(to_log != 0, |schemas| {
        if cib.attribute(cib.root(), "validate-with") == Some(&name) {
            return schemas.is_valid(&cib);
        }
        schemas
            .catalogue()
            .index_of(Some(&name))
            .is_some_and(|index| schemas.matches_schema(Subject::Tree(&cib), index))
    });
    is_valid.into()
}

/// Prints a CIB with line numbers, and validates it with messages that refer to them.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn validate_xml_verbose(node: Option<Node>) -> gboolean {
    let Some(cib) = node.and_then(Node::read) else { return GFALSE };
    let (name, text) = ("cib-invalid", &cib.text_with(cib.root(), Form::Formatted, escapes()));
    sys_os::print_error(numbered(text));
    if cib.attribute(cib.root(), "validate-with").is_none() {
        print_all_faults(Subject::Text { name, text });
    }
    with_schemas(false, |schemas| schemas.is_text_valid(&cib, name, text)).into()
}

/// Moves a CIB to the newest schema that it matches. Replaces it if it has to be transformed.
#[entry(on_panic = CibError::Transform.rc())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn update_validation(
    cib: InOut<Option<Replaceable>>,
    best: Out<c_int>,
    newest: c_int,
    transform: gboolean,
    to_log: gboolean,
) -> c_int {
    let Some(best) = best else { return -libc::EINVAL };
    let best = best.write(0);
    let Some(Some(cib)) = cib else { return -libc::EINVAL };
    let Some(document) = cib.0.read() else { return -libc::EINVAL };
    let mode = if transform == 0 { UpgradeMode::AsItIs } else { UpgradeMode::Transform };
    let update = with_schemas(to_log != 0, |schemas| schemas.update(&document, usize::try_from(newest).ok(), mode));
    if update.transformed.is_some_and(|transformed| !cib.replace(&transformed)) {
        return CibError::Transform.rc();
    }
    if let Some(schema) = update.schema {
        cib.0.set(c"validate-with", c_text(&schema));
    }
    *best = number(update.best);
    update.outcome.map_or_else(CibError::rc, |()| 0)
}
