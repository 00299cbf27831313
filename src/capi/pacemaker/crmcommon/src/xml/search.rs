//! Finds elements by XPath, by reference, and as sections of a CIB.

use super::{Text, constant, decode};
use capi_ffi::pacemaker::{Logger, c_text, call, entry, log};
use core_types::{Change, Level};
use std::{
    ffi::{CStr, c_char, c_int, c_void},
    ptr::null,
};
use sys_xml::live::{Matches, Node};

type Helper = unsafe extern "C-unwind" fn(Node, *mut c_void);

/// Returns the element of each match in a node's document.
fn all_matches(node: Option<Node>, xpath: Option<&CStr>) -> Vec<Option<Node>> {
    node.zip(xpath.filter(|xpath| !xpath.is_empty())).and_then(|(node, xpath)| node.find_all(xpath)).unwrap_or_default()
}

/// Returns the only match in a node's document. Logs why there is none.
fn only_match(node: Option<Node>, xpath: &CStr, level: c_int) -> Option<Node> {
    let found = all_matches(node, Some(xpath));
    if let [only] = found[..] {
        return only;
    }
    if let Some(logger) = Logger::at(level, c"get_xpath_object").filter(|logger| logger.is_enabled()) {
        let path = |node: Option<Node>| node.map_or_else(|| c"unknown path".to_owned(), Node::xpath);
        let (xpath, problem) = (decode(xpath), if found.is_empty() { "No match" } else { "Too many matches" });
        logger.write(&format!("{problem} for {xpath} in {}", decode(&path(node))));
        for (index, one) in found.into_iter().enumerate() {
            logger.write(&format!("{xpath}[{index}] = {}", decode(&path(one))));
        }
    }
    None
}

/// Returns the absolute XPath of a section. Null stands for the whole CIB.
fn section_xpath(name: Text) -> Option<String> {
    core_cib::section_xpath(name.decoded().as_deref().unwrap_or("cib"))
}

/// Searches a node's document. Returns null for an invalid expression.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xpath_search(node: Option<Node>, xpath: Text) -> Option<Matches> {
    node?.search(xpath.get().filter(|xpath| !xpath.is_empty())?)
}

/// Takes a match out of a result.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn getXpathResult(matches: Option<Matches>, index: c_int) -> Option<Node> {
    matches?.take(usize::try_from(index).ok()?)
}

/// Takes out the matches that are inside other matches.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn dedupXpathResults(matches: Option<Matches>) {
    if let Some(matches) = matches {
        matches.take_nested();
    }
}

/// Frees a result.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn freeXpathObject(matches: Option<Matches>) {
    if let Some(matches) = matches {
        // SAFETY: not used again, by the header's contract
        unsafe { matches.free() };
    }
}

/// Calls a function for each match.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn crm_foreach_xpath_result(
    node: Option<Node>,
    xpath: Text,
    helper: Option<Helper>,
    data: *mut c_void,
) {
    let Some(helper) = helper else { return };
    for found in all_matches(node, xpath.get()).into_iter().flatten() {
        // SAFETY: the caller's function with its data
        call(|| unsafe { helper(found, data) });
    }
}

/// Returns the only match, or the node itself without an expression.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
pub(crate) unsafe extern "C-unwind" fn get_xpath_object(xpath: Text, node: Option<Node>, level: c_int) -> Option<Node> {
    xpath.get().map_or(node, |xpath| only_match(node, xpath, level))
}

/// Returns the only match of a path that continues the node's own.
#[cfg(not(pacemaker_3))]
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn get_xpath_object_relative(xpath: Text, node: Option<Node>, level: c_int) -> Option<Node> {
    only_match(node, &c_text(&format!("{}{}", decode(&node?.xpath()), xpath.decoded()?)), level)
}

/// Returns the element that an element refers to, or itself if it is no reference.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn expand_idref(element: Option<Node>, top: Option<Node>) -> Option<Node> {
    let element = element?;
    let Some(id) = element.value(c"id-ref") else { return Some(element) };
    let name = element.name();
    let all = top.unwrap_or(element).document().walk();
    let mut found = all.filter(|node| node.is_named(name) && node.has_value(c"id", Some(&id)));
    let only = found.next().filter(|_| found.next().is_none());
    if only.is_none() {
        let (name, id) = (decode(name), decode(&id));
        log!(Error, c"expand_idref", "Invalid configuration: id-ref '{id}' does not refer to exactly one {name}");
    }
    only
}

/// Returns the XPath of a section, which also finds it inside a message.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cib_xpath_for(name: Text) -> *const c_char {
    section_xpath(name).map_or(null(), |xpath| constant(&format!("/{xpath}")))
}

/// Returns the XPath of a section's parent.
#[entry(on_panic = null())]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_cib_parent_name_for(name: Text) -> *const c_char {
    let xpath = section_xpath(name).unwrap_or_default();
    xpath.rsplit_once('/').filter(|(parent, _)| !parent.is_empty()).map_or(null(), |(parent, _)| constant(parent))
}

/// Returns a section's element. Before 3.0.1, an unknown name means the node itself.
#[entry(on_panic = None)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_find_cib_element(cib: Option<Node>, name: Text) -> Option<Node> {
    let Some(xpath) = section_xpath(name) else {
        return cib.filter(|_| !pacemaker_client::nearest_release().has(Change::UnknownSectionsMatchNothing));
    };
    only_match(cib, &c_text(&format!("/{xpath}")), Level::Trace as c_int)
}
