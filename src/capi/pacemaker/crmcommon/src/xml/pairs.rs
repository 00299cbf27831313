//! Names with values: in GLib's lists and tables, as attributes, and as `<nvpair>` elements.

use super::{Text, decode, nodes::create};
use capi_ffi::pacemaker::{SinglyLinked, allocate, c_text, copy, entry, insert, table};
use glib_sys::{GHashTable, GSList, gconstpointer, gpointer};
use std::{
    ffi::{CStr, c_int},
    ptr::null_mut,
};
use sys_xml::live::Node;

/// `pcmk_nvpair_t`. The list owns it and its strings, which come from malloc(3).
#[repr(C)]
struct Pair<'a> {
    name: Text<'a>,
    value: Text<'a>,
}

/// A `GSList *` of pairs that the caller gives up, or gets.
#[repr(transparent)]
#[derive(Clone, Copy)]
struct Pairs(*mut GSList);

impl Pairs {
    const EMPTY: Pairs = Pairs(null_mut());

    /// Adds a pair with copies of a name and a value to the front.
    fn prepend(self, name: &CStr, value: Text) -> Pairs {
        let pair = allocate::<Pair<'_>>();
        if pair.is_null() {
            return self;
        }

        // SAFETY: new memory for a pair, copies that live as long as it, and a list by the type's invariant
        unsafe {
            pair.write(Pair { name: Text::from_ptr(copy(name.as_ptr())), value: Text::from_ptr(copy(value.as_ptr())) });
            Pairs(glib_sys::g_slist_prepend(self.0, pair.cast()))
        }
    }
}

/// Frees null or a pair.
unsafe extern "C" fn free_pair(pair: gpointer) {
    // SAFETY: an entry of a list of pairs, which is being freed
    unsafe {
        if let Some(Pair { name, value }) = pair.cast::<Pair<'_>>().as_ref() {
            libc::free(name.as_ptr().cast_mut().cast());
            libc::free(value.as_ptr().cast_mut().cast());
        }
        libc::free(pair);
    }
}

/// Compares two pairs by name.
unsafe extern "C" fn compare_pairs(one: gconstpointer, other: gconstpointer) -> c_int {
    // SAFETY: entries of a list of pairs
    let [one, other] = [one, other].map(|pair| unsafe { (*pair.cast::<Pair<'_>>()).name });
    one.get().cmp(&other.get()) as c_int
}

fn set_if_given(element: Node, name: &CStr, value: Option<&CStr>) {
    if let Some(value) = value {
        element.set(name, value);
    }
}

fn set_if_missing(element: Option<Node>, name: &CStr, value: Text) {
    if let Some(element) = element.filter(|element| element.value_ptr(name).is_null()) {
        set_if_given(element, name, value.get());
    }
}

/// Creates an `<nvpair>`. Without an id, it gets one from its parent and its name.
fn create_pair(parent: Option<Node>, id: Text, name: Text, value: Text) -> Option<Node> {
    let derived = || {
        let set = parent.and_then(|parent| parent.value(c"id")).unwrap_or_else(|| c"nvpair".to_owned());
        let id = format!("{}-{}", decode(&set), name.decoded()?);
        Some(c_text(&if cfg!(pacemaker_3) { core_xml::sanitize_name(&id) } else { core_xml::sanitize_id(&id) }))
    };
    let id = id.get().map(CStr::to_owned).or_else(derived)?;
    let pair = create(parent, c"nvpair")?;
    pair.set(c"id", id);
    set_if_given(pair, c"name", name.get());
    set_if_given(pair, c"value", value.get());
    Some(pair)
}

/// Adds a pair to the front of a list. Adds nothing without a name.
#[entry(on_panic = list)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_prepend_nvpair(list: Pairs, name: Text, value: Text) -> Pairs {
    name.get().map_or(list, |name| list.prepend(name, value))
}

/// Frees a list with its pairs.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_free_nvpairs(list: *mut GSList) {
    // SAFETY: a list of pairs that is not used again, by the header's contract
    unsafe { glib_sys::g_slist_free_full(list, Some(free_pair)) };
}

/// Sorts a list of pairs by name.
#[entry(on_panic = list)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_sort_nvpairs(list: *mut GSList) -> *mut GSList {
    // SAFETY: a list of pairs, by the header's contract
    unsafe { glib_sys::g_slist_sort(list, Some(compare_pairs)) }
}

/// Returns a new list with an element's attributes, the last one first.
#[entry(on_panic = Pairs::EMPTY)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_xml_attrs2nvpairs(element: Option<Node>) -> Pairs {
    let attributes = element.map_or_default(Node::attributes);
    attributes.iter().fold(Pairs::EMPTY, |list, (name, value)| list.prepend(name, value.as_c_str().into()))
}

/// Sets an attribute for each pair that has a value.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_nvpairs2xml_attrs(list: SinglyLinked<Pair>, element: Option<Node>) {
    for pair in list.items() {
        if let Some((element, name)) = element.zip(pair.name.get()) {
            set_if_given(element, name, pair.value.get());
        }
    }
}

/// Creates an `<nvpair>`. Returns null if it would have neither an id nor a name.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_create_nvpair_xml(
    parent: Option<Node>,
    id: Text,
    name: Text,
    value: Text,
) -> Option<Node> {
    create_pair(parent, id, name, value)
}

/// Appends a table's entry as an `<nvpair>` whose id is its name.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn hash2nvpair(name: Text, value: Text, parent: Option<Node>) {
    if parent.is_some() {
        create_pair(parent, name, name, value);
    }
}

/// Adds a table's entry as an attribute, unless that exists.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn hash2field(name: Text, value: Text, element: Option<Node>) {
    if let Some(name) = name.get() {
        set_if_missing(element, name, value);
    }
}

/// Does the same with the name that agents get for a meta attribute. Skips the names of the cluster's own attributes.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn hash2metafield(name: Text, value: Text, element: Option<Node>) {
    if let Some(name) = name.decoded().filter(|name| !name.contains(['#', ':'])) {
        set_if_missing(element, &c_text(&core_cib_model::values::meta_parameter(&name)), value);
    }
}

/// Like `hash2field()`, but a name that begins with a digit gets a `<param>`, because no attribute can have it.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn hash2smartfield(name: Text, value: Text, element: Option<Node>) {
    let Some(name) = name.get() else { return };
    if !name.to_bytes().first().is_some_and(u8::is_ascii_digit) {
        set_if_missing(element, name, value);
    } else if let Some(parameter) = element.and_then(|element| element.append_element(c"param")) {
        parameter.set(c"name", name);
        set_if_given(parameter, c"value", value.get());
    }
}

/// Returns a new table with the attributes and `<param>` elements of the child `<attributes>`.
#[entry(on_panic = null_mut())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml2list(parent: Option<Node>) -> *mut GHashTable {
    let pairs = table();
    let holder = parent.and_then(|parent| parent.elements().find(|child| child.name() == c"attributes"));
    let parameters = holder.into_iter().flat_map(Node::elements).filter(|child| child.name() == c"param");
    let parameters = parameters.filter_map(|parameter| parameter.value(c"name").zip(parameter.value(c"value")));
    for (name, value) in holder.into_iter().flat_map(Node::attributes).chain(parameters) {
        // SAFETY: the new table, and strings
        unsafe { insert(pairs, name.as_ptr(), value.as_ptr()) };
    }
    pairs
}
