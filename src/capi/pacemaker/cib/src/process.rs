//! The operations on CIB nodes (`cib_process_*()`), which the reference's manager calls.
//!
//! Counterpart: `lib/cib/cib_ops.c` (2.1.5). `core_cib` does the work on a document. The result overwrites the nodes of the CIB,
//! so that pointers to its root stay valid.

use crate::codes::{EINVAL, ENXIO};
use crate::requests::call_options;
use crate::schemas::Installed;
use crate::xml::{Tree, XmlOut, read, read_with_nodes, to_node};
use capi_ffi::pacemaker::{c_text, entry, log, results};
use capi_ffi::{InOut, Text};
use core_cib::{Answer, CallOptions, Cib, CibError, Failure, Operation, Origin, Request};
use core_messages::cib::{DIGEST, NEWEST_SCHEMA};
use core_xml::{Document, Element, XPath, v1_changes_configuration};
use glib_sys::{GFALSE, GTRUE, gboolean};
use std::ffi::{CStr, c_char, c_int};
use std::ptr::null;
use sys_xml::live::Node;

/// The arguments of an operation that changes a CIB.
struct Change<'a> {
    options: c_int,
    section: Text<'a>,
    request: Option<Node>,
    input: Option<Node>,
    /// The CIB. The other nodes may be parts of it, so they are read before it changes.
    result: InOut<'a, Option<Tree>>,
    answer: XmlOut<'a>,
}

impl Change<'_> {
    /// Runs the operation in place. Returns 0 or a negative code; after a failure, `answer` may hold details.
    fn apply(self, operation: Operation) -> c_int {
        let place = self.answer.map(|place| place.write(None));
        let Some(Some(tree)) = self.result else { return EINVAL };
        let Some(mut cib) = tree.read().map(Cib::with_any_root) else { return EINVAL };

        let section = self.section.owned();
        let data = read(self.input);
        let fields = self.request.and_then(Node::read_attributes);
        let attribute = |name| fields.as_ref().and_then(|fields| fields.attribute(fields.root(), name));
        let request = Request {
            operation,
            section: section.as_deref(),
            options: call_options(self.options),
            data: data.as_ref().map(|data| (data, data.root())),
            digest: attribute(DIGEST),
            origin: Origin::default(),
            access: None,
            newest_schema: attribute(NEWEST_SCHEMA),
        };

        if let Err(Failure { error, answer, .. }) =
            cib.perform_unchecked(&request, &Installed::for_call(request.options))
        {
            if let (Some(place), Some(answer)) = (place, answer) {
                *place = to_node(&answer);
            }
            return error.rc();
        }
        if tree.overwrite(cib.document()) { 0 } else { EINVAL }
    }

    /// Inserts the input into the first element that the XPath `section` finds. Returns `-ENXIO` if there is none.
    fn create_at_xpath(self) -> c_int {
        let Some(Some(tree)) = self.result else { return EINVAL };
        let (Some(mut cib), Some(data)) = (tree.read(), read(self.input)) else { return EINVAL };
        let Some(parent) = find_first(&cib, &self.section.decoded().unwrap_or_default()) else { return ENXIO };

        cib.insert_copy(parent, None, &data, data.root());
        if tree.overwrite(&cib) { 0 } else { EINVAL }
    }
}

/// Returns the first element that an XPath finds. An invalid one finds nothing.
fn find_first(document: &Document, xpath: &str) -> Option<Element> {
    XPath::parse(xpath).and_then(|xpath| xpath.elements(document)).ok()?.first().copied()
}

/// Queries `existing` and sets `answer` to one of its own nodes, or to a new node that the caller frees. Returns 0 or a
/// negative code.
fn query(options: c_int, section: Text, existing: Option<Node>, answer: XmlOut) -> c_int {
    let place = answer.map(|place| place.write(None));
    let Some((document, nodes)) = read_with_nodes(existing) else { return ENXIO };

    let options = call_options(options);
    let section = section.decoded();
    let section =
        section.filter(|section| options.contains(CallOptions::XPATH) || !section.eq_ignore_ascii_case("all"));
    let cib = Cib::preserving_text(document);

    match (cib.query(section.as_deref(), options, pacemaker_client::nearest_release()), place) {
        (Err(failure), _) => return failure.error.rc(),
        (Ok(Answer::Element(element)), Some(place)) => *place = nodes.get(&element).copied(),
        (Ok(Answer::Made(created)), Some(place)) => *place = to_node(&created),
        (Ok(_), None) => {}
    }
    0
}

/// Queries the CIB. `answer` becomes a part of `existing`, or a new node that the caller frees.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_query(
    _operation: Text,
    options: c_int,
    section: Text,
    _request: Option<Node>,
    _input: Option<Node>,
    existing: Option<Node>,
    _result: InOut<Option<Tree>>,
    answer: XmlOut,
) -> c_int {
    query(options, section, existing, answer)
}

/// Erases the CIB's content.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_erase(
    _operation: Text,
    options: c_int,
    section: Text,
    request: Option<Node>,
    input: Option<Node>,
    _existing: Option<Node>,
    result: InOut<Option<Tree>>,
    answer: XmlOut,
) -> c_int {
    Change { options, section, request, input, result, answer }.apply(Operation::Erase)
}

/// Increments the CIB's epoch.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_bump(
    _operation: Text,
    options: c_int,
    section: Text,
    request: Option<Node>,
    input: Option<Node>,
    _existing: Option<Node>,
    result: InOut<Option<Tree>>,
    answer: XmlOut,
) -> c_int {
    Change { options, section, request, input, result, answer }.apply(Operation::Bump)
}

/// Replaces the CIB or a section.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_replace(
    _operation: Text,
    options: c_int,
    section: Text,
    request: Option<Node>,
    input: Option<Node>,
    _existing: Option<Node>,
    result: InOut<Option<Tree>>,
    answer: XmlOut,
) -> c_int {
    Change { options, section, request, input, result, answer }.apply(Operation::Replace)
}

/// Creates elements. `answer` lists those that could not be created.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_create(
    _operation: Text,
    options: c_int,
    section: Text,
    request: Option<Node>,
    input: Option<Node>,
    _existing: Option<Node>,
    result: InOut<Option<Tree>>,
    answer: XmlOut,
) -> c_int {
    Change { options, section, request, input, result, answer }.apply(Operation::Create)
}

/// Modifies elements.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_modify(
    _operation: Text,
    options: c_int,
    section: Text,
    request: Option<Node>,
    input: Option<Node>,
    _existing: Option<Node>,
    result: InOut<Option<Tree>>,
    answer: XmlOut,
) -> c_int {
    Change { options, section, request, input, result, answer }.apply(Operation::Modify)
}

/// Deletes elements.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_delete(
    _operation: Text,
    options: c_int,
    section: Text,
    request: Option<Node>,
    input: Option<Node>,
    _existing: Option<Node>,
    result: InOut<Option<Tree>>,
    answer: XmlOut,
) -> c_int {
    Change { options, section, request, input, result, answer }.apply(Operation::Delete)
}

/// Upgrades the CIB to a newer schema.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_upgrade(
    _operation: Text,
    options: c_int,
    section: Text,
    request: Option<Node>,
    input: Option<Node>,
    _existing: Option<Node>,
    result: InOut<Option<Tree>>,
    answer: XmlOut,
) -> c_int {
    Change { options, section, request, input, result, answer }.apply(Operation::Upgrade)
}

/// Applies a patchset to a copy of `existing`. The copy replaces `result`, also if the patchset does not apply.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_diff(
    _operation: Text,
    _options: c_int,
    _section: Text,
    _request: Option<Node>,
    input: Option<Node>,
    existing: Option<Node>,
    result: InOut<Option<Tree>>,
    _answer: XmlOut,
) -> c_int {
    let Some(mut cib) = read(existing) else { return EINVAL };

    // Without a patchset, the CIB stays as it is.
    let applied = read(input).map_or(Ok(()), |patchset| cib.apply(&patchset, true));
    if let Some(result) = result {
        *result = Tree::of(&cib);
    }
    applied.map_or_else(|error| CibError::from(error).rc(), |()| 0)
}

/// Runs an operation on the elements that the XPath `section` finds.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_process_xpath(
    operation: Text,
    options: c_int,
    section: Text,
    request: Option<Node>,
    input: Option<Node>,
    existing: Option<Node>,
    result: InOut<Option<Tree>>,
    answer: XmlOut,
) -> c_int {
    let options = options | CallOptions::XPATH.bits().cast_signed();
    let change = Change { options, section, request, input, result, answer };

    match operation.decoded().and_then(|name| Operation::named(&name)) {
        Some(Operation::Query) => query(options, section, existing, change.answer),
        Some(Operation::Create) => change.create_at_xpath(),
        Some(operation @ (Operation::Delete | Operation::Modify | Operation::Replace)) => change.apply(operation),
        _ => 0,
    }
}

/// Increments a part of the version, or resets it to 1.
#[entry(on_panic = EINVAL, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_update_counter(element: Option<Node>, name: Text, reset: gboolean) -> c_int {
    let (Some(element), Some(name)) = (element, name.owned()) else { return EINVAL };
    let Some(fields) = element.read_attributes() else { return EINVAL };

    let old = if reset == GFALSE { fields.integer(fields.root(), &name) } else { None };
    element.set(&c_text(&name), c_text(&old.map_or(1, |old| old.wrapping_add(1)).to_string()));
    0
}

/// Returns whether a format 1 patchset changes the configuration. If `diff` points to null, creates the patchset from the
/// differences between two CIBs.
#[entry(on_panic = GFALSE, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_config_changed(
    last: Option<Node>,
    next: Option<Node>,
    diff: InOut<Option<Node>>,
) -> gboolean {
    let Some(diff) = diff else { return GFALSE };
    let patchset = read(*diff).or_else(|| {
        let feature_set = pacemaker_client::nearest_release().feature_set().to_string();
        let created = read(next)?.difference(&read(last)?, &feature_set)?;
        *diff = to_node(&created);
        Some(created)
    });
    patchset.is_some_and(|patchset| v1_changes_configuration(&patchset)).into()
}

/// Returns whether a patchset changes cluster options.
#[entry(on_panic = GFALSE, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cib_internal_config_changed(diff: Option<Node>) -> gboolean {
    const OPTIONS: &str = "//crm_config | //change[contains(@path,'/crm_config/')]";
    read(diff).is_some_and(|diff| find_first(&diff, OPTIONS).is_some()).into()
}

/// Records in `failed` that an operation failed, with the reason. Returns false if it succeeded.
#[entry(on_panic = GTRUE, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn update_results(
    failed: Option<Node>,
    target: Option<Node>,
    operation: Text,
    code: c_int,
) -> gboolean {
    if code == 0 {
        return GFALSE;
    }
    let reason = results::describe(code);
    let operation = operation.owned().unwrap_or_default();

    if let Some(target) = target.filter(|target| target.is_element())
        && let Some(update) = failed.and_then(|failed| failed.append_element(c"failed_update"))
    {
        update.append_copy(target);
        if let Some(id) = target.value(c"id") {
            update.set(c"id", id);
        }
        update.set(c"object_type", target.name());
        update.set(c"operation", c_text(&operation));
        update.set(c"reason", c_text(&reason));
    }

    log!(Warning, c"update_results", "Action {operation} failed: {reason} (cde={code})");
    GTRUE
}

/// Returns the XPath of a section, or null for an unknown one. Null stands for the whole CIB.
#[entry(on_panic = null(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_object_path(section: Text) -> *const c_char {
    section_named(section).map_or(null(), |section| section.path.as_ptr())
}

/// Returns the path of a section's parent. Returns null for the whole CIB and for an unknown section.
#[entry(on_panic = null(), exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_object_parent(section: Text) -> *const c_char {
    section_named(section).and_then(|section| section.parent).map_or(null(), CStr::as_ptr)
}

/// Returns the element of a section, or null if the CIB does not have it.
#[entry(on_panic = None, exported_if = not(pacemaker_3))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_object_root(section: Text, root: Option<Node>) -> Option<Node> {
    let (Some((cib, nodes)), Some(section)) = (read_with_nodes(root), section_named(section)) else { return root };
    nodes.get(&find_first(&cib, &section.path.to_string_lossy())?).copied()
}

/// A section of the CIB, with its path and that of its parent.
struct Section {
    name: &'static str,
    parent: Option<&'static CStr>,
    path: &'static CStr,
}

macro_rules! in_configuration {
    ($name:literal, $path:literal) => {
        Section { name: $name, parent: Some(c"/cib/configuration"), path: $path }
    };
}

/// All known sections (`lib/common/cib.c`).
static SECTIONS: [Section; 14] = [
    Section { name: "cib", parent: None, path: c"//cib" },
    Section { name: "status", parent: Some(c"/cib"), path: c"//cib/status" },
    Section { name: "configuration", parent: Some(c"/cib"), path: c"//cib/configuration" },
    in_configuration!("crm_config", c"//cib/configuration/crm_config"),
    in_configuration!("nodes", c"//cib/configuration/nodes"),
    in_configuration!("resources", c"//cib/configuration/resources"),
    in_configuration!("constraints", c"//cib/configuration/constraints"),
    in_configuration!("op_defaults", c"//cib/configuration/op_defaults"),
    in_configuration!("rsc_defaults", c"//cib/configuration/rsc_defaults"),
    in_configuration!("acls", c"//cib/configuration/acls"),
    in_configuration!("fencing-topology", c"//cib/configuration/fencing-topology"),
    in_configuration!("tags", c"//cib/configuration/tags"),
    in_configuration!("alerts", c"//cib/configuration/alerts"),
    Section { name: "all", parent: None, path: c"//cib" },
];

/// Returns a section by its name, or the whole CIB for null.
fn section_named(name: Text) -> Option<&'static Section> {
    let name = name.decoded();
    SECTIONS.iter().find(|section| name.as_deref().is_none_or(|name| section.name == name))
}
