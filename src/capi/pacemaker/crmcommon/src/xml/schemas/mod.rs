//! Validates and upgrades CIBs with the installed schemas, which are compiled on first use.

#[cfg(not(pacemaker_3))]
mod validation;

use super::decode;
use capi_ffi::pacemaker::{entry, log, log_line_of};
use capi_ffi::{InOut, Out, Spare};
use core_cib::schema::{Acceptance, Line, Schemas};
use core_types::Level;
use core_xml::Document;
use glib_sys::{GFALSE, gboolean};
use std::ffi::c_int;
use sys_xml::{Folder, live::Node};

static SCHEMAS: Spare<Schemas<Folder>> = Spare::empty();

/// Lists the schemas, unless that has been done.
pub(super) fn load() {
    with_schemas(true, |_| ());
}

/// Frees the schemas.
pub(super) fn unload() {
    SCHEMAS.take();
}

/// Calls a function with the schemas. Afterwards, the messages of the validator and the stylesheets go to the log or to standard
/// error, and all others to the log.
fn with_schemas<T>(to_log: bool, body: impl FnOnce(&Schemas<Folder>) -> T) -> T {
    let open = || Box::new(Folder::of_host(|reason| log!(Error, c"crm_schema_init", "{reason}")));
    let schemas = SCHEMAS.take().unwrap_or_else(open);
    let result = body(&schemas);
    schemas.take_lines().iter().for_each(|line| report(line, to_log));
    SCHEMAS.put(schemas);
    result
}

fn report(line: &Line, to_log: bool) {
    if to_log || !line.is_of_stylesheet() {
        log_line_of(line.message.severity.level(), line.function, c"schemas.c", &line.message.text);
    } else {
        sys_os::print_error(format_args!("{}\n", line.message));
    }
}

/// Converts a schema's index for C, where -1 stands for none.
fn number(index: Option<usize>) -> c_int {
    index.and_then(|index| c_int::try_from(index).ok()).unwrap_or(-1)
}

/// The CIB of a C caller that lets a function free it and put another in its place. Only such a caller creates one.
#[repr(transparent)]
struct Replaceable(Node);

impl Replaceable {
    /// Puts a new tree in the place of the CIB, which is freed. Returns false if the document is too deep.
    fn replace(&mut self, document: &Document) -> bool {
        let Some(new) = Node::from_document(document) else { return false };
        // SAFETY: the caller uses only the new CIB, by the type's invariant
        unsafe { std::mem::replace(&mut self.0, new).free() };
        true
    }
}

/// Why a CIB cannot be used.
#[derive(Clone, Copy, Debug)]
enum Unusable {
    /// It names no known schema, which pacemaker 3.0 requires.
    NoSchema,
    TooOld,
}

/// Returns the index of the schema that a CIB names. In pacemaker 2.1, case does not matter, and no name means `none`.
fn schema_of(cib: Node, schemas: &Schemas<Folder>) -> Option<usize> {
    let (name, catalogue) = (cib.value(c"validate-with"), schemas.catalogue());
    let name = name.as_deref().map(decode);
    let index = catalogue.index_of(name.as_deref());
    index.filter(|_| !cfg!(pacemaker_3) || name.as_deref() == Some(catalogue.name(index)))
}

/// Upgrades a CIB if its schema is too old. Otherwise, reads only the name of that.
fn make_usable(cib: &mut Replaceable, to_log: bool) -> Result<(), Unusable> {
    let complain = |level, text: &str| {
        if to_log {
            log_line_of(level, "cli_config_update", c"schemas.c", text);
            #[cfg(not(pacemaker_3))]
            validation::record_problem(level);
        } else {
            sys_os::print_error(format_args!("{text}\n"));
        }
    };
    let acceptance = with_schemas(to_log, |schemas| {
        let named = schema_of(cib.0, schemas);
        if named.is_none() && cfg!(pacemaker_3) {
            return Err(Unusable::NoSchema);
        }

        match schemas.accept_schema(named) {
            Some(acceptance) => Ok(Ok(acceptance)),
            None => Ok(schemas.accept(&cib.0.read().ok_or(Unusable::NoSchema)?)),
        }
    })?;
    match acceptance {
        Ok(Acceptance::AsItIs) => Ok(()),
        Ok(Acceptance::Unchecked) => {
            let text = "Schema validation of configuration is disabled (enabling is encouraged and prevents common \
                        misconfigurations)";
            complain(Level::Warning, text);
            Ok(())
        }
        Ok(Acceptance::Upgraded(document)) => cib.replace(&document).then_some(()).ok_or(Unusable::TooOld),
        Err(refusal) => {
            complain(Level::Error, &refusal.to_string());
            Err(Unusable::TooOld)
        }
    }
}

/// Upgrades a CIB if its schema is too old. Returns whether it can be used.
#[entry(on_panic = GFALSE)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cli_config_update(
    cib: InOut<Option<Replaceable>>,
    schema: Out<c_int>,
    to_log: gboolean,
) -> gboolean {
    let Some(Some(cib)) = cib else { return GFALSE };
    let is_usable = make_usable(cib, to_log != 0).is_ok();
    if let Some(schema) = schema {
        schema.write(number(with_schemas(true, |schemas| schema_of(cib.0, schemas))));
    }
    is_usable.into()
}

/// Does the same, and returns a standard code.
#[entry(on_panic = libc::EINVAL)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_update_configured_schema(cib: InOut<Option<Replaceable>>) -> c_int {
    const CIB_CORRUPT: c_int = -1007;
    let Some(cib) = cib else { return libc::EINVAL };
    match cib.as_mut().map_or(Err(Unusable::NoSchema), |cib| make_usable(cib, true)) {
        Ok(()) => 0,
        Err(Unusable::NoSchema) => CIB_CORRUPT,
        Err(Unusable::TooOld) => capi_ffi::pacemaker::results::legacy_to_rc(core_cib::CibError::Transform.rc()),
    }
}
