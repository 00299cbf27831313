//! Locates attributes in a CIB: builds the XPath of existing ones, and the surrounding elements of new ones.

use crate::convert::text;
use crate::process::path_of;
use capi_ffi::pacemaker::log;
use core_xml::{Document, NodeId};
use std::ffi::{CStr, CString, c_char, c_int};

/// Standard code for invalid arguments.
pub(crate) const INVALID: c_int = libc::EINVAL;

/// The location and the name of an attribute.
#[derive(Debug)]
pub(crate) struct AttributeLocation {
    pub(crate) section: String,
    pub(crate) node: Option<String>,
    pub(crate) set_type: Option<String>,
    pub(crate) set: Option<String>,
    pub(crate) id: Option<String>,
    pub(crate) name: Option<String>,
    pub(crate) user: Option<CString>,
}

impl AttributeLocation {
    /// Reads a C function's arguments. Returns `None` without a section.
    ///
    /// # Safety
    /// All are null or strings.
    pub(crate) unsafe fn read(
        section: *const c_char,
        node: *const c_char,
        [set_type, set, id, name, user]: [*const c_char; 5],
    ) -> Option<AttributeLocation> {
        // SAFETY: null or strings, by the caller's contract
        unsafe {
            Some(AttributeLocation {
                section: text(section)?,
                node: text(node),
                set_type: text(set_type),
                set: text(set),
                id: text(id),
                name: text(name),
                user: if user.is_null() { None } else { Some(CStr::from_ptr(user).to_owned()) },
            })
        }
    }

    /// Returns whether the attribute is in the section `name`, ignoring case.
    fn is_section(&self, name: &str) -> bool {
        self.section.eq_ignore_ascii_case(name)
    }

    /// Returns an XPath that finds the attribute. Fails with `EINVAL` if the section needs a node and none is given,
    /// and with `ENOMSG` for an unknown section.
    pub(crate) fn xpath(&self) -> Result<String, c_int> {
        let (mut section, mut above, mut set_type) = (self.section.as_str(), String::new(), self.set_type.as_deref());
        if self.is_section("crm_config") {
            set_type = Some("cluster_property_set");
        } else if self.is_section("op_defaults") || self.is_section("rsc_defaults") {
            set_type = Some("meta_attributes");
        } else if self.is_section("tickets") {
            section = "status";
            above = "//tickets".to_owned();
        } else {
            let node = self.node.as_deref().ok_or(INVALID)?;
            let mut element = "node";
            if self.is_section("status") {
                (element, set_type) = ("node_state", Some("transient_attributes"));
            }
            above = format!("//{element}[@id='{node}']");
        }
        let path = path_of(section).ok_or_else(|| {
            log!(Warning, c"find_attr", "{section} CIB section not known");
            libc::ENOMSG
        })?;
        let set = self.set.as_ref().map_or_else(String::new, |set| format!("[@id='{set}']"));
        let which = match (&self.id, &self.name) {
            (Some(id), Some(name)) => format!("[@id='{id}' and @name='{name}']"),
            (Some(id), None) => format!("[@id='{id}']"),
            (None, Some(name)) => format!("[@name='{name}']"),
            (None, None) => String::new(),
        };
        Ok(format!("{path}{above}//{}{set}//nvpair{which}", set_type.unwrap_or("instance_attributes")))
    }
}

/// Returns an attribute as an `nvpair` element (`crm_create_nvpair_xml()`). The id defaults to the name.
pub(crate) fn new_nvpair(id: Option<&str>, name: Option<&str>, value: Option<&str>) -> Document {
    let mut pair = Document::new("nvpair");
    let root = pair.root();
    let id = match (id, name) {
        (None, Some(name)) => Some(name.to_owned()),
        (id, _) => id.map(str::to_owned),
    };
    for (field, text) in [("id", id.as_deref()), ("name", name), ("value", value)] {
        if let Some(text) = text {
            pair.set_attribute(root, field, text);
        }
    }
    pair
}

/// A change that sets an attribute.
pub(crate) struct Setting {
    pub(crate) data: Document,
    pub(crate) section: String,
    /// The id of the attribute's set, if it was given or generated.
    pub(crate) set: Option<String>,
}

/// Returns a change that creates an attribute, with all elements around it. Generates missing ids. Fails with `EINVAL`
/// if the section is `nodes` or `status` and no node is given.
pub(crate) fn new_attribute(at: &AttributeLocation, value: &str, node_type: Option<&str>) -> Result<Setting, c_int> {
    let (mut section, mut node, mut node_type) = (at.section.as_str(), at.node.as_deref(), node_type);
    let mut target: Option<(Document, NodeId)> = None;
    let mut tag = None;
    if at.is_section("tickets") {
        (section, node, node_type) = ("status", None, Some("tickets"));
        let mut document = Document::new("status");
        let tickets = document.append_element(document.root(), "tickets");
        target = Some((document, tickets));
    } else if at.is_section("nodes") {
        let id = node.ok_or(INVALID)?;
        if node_type.is_some_and(|kind| kind.eq_ignore_ascii_case("remote")) {
            let mut document = Document::new("nodes");
            let element = document.append_element(document.root(), "node");
            for (field, text) in [("type", "remote"), ("id", id), ("uname", id)] {
                document.set_attribute(element, field, text);
            }
            target = Some((document, element));
        } else {
            tag = Some("node");
        }
    } else if at.is_section("status") {
        let id = node.ok_or(INVALID)?;
        let mut document = Document::new("node_state");
        let root = document.root();
        document.set_attribute(root, "id", id);
        target = Some((document, root));
        tag = Some("transient_attributes");
    } else {
        (tag, node) = (Some(section), None);
    }
    let for_tickets = node_type.is_some_and(|kind| kind.eq_ignore_ascii_case("tickets"));
    let set_id = at.set.clone().unwrap_or_else(|| match node {
        _ if section.eq_ignore_ascii_case("crm_config") => "cib-bootstrap-options".to_owned(),
        _ if for_tickets => format!("{section}-tickets"),
        Some(node) => match &at.set_type {
            Some(kind) => format!("{section}-{node}-{kind}"),
            None => format!("{section}-{node}"),
        },
        None => format!("{section}-options"),
    });
    let id = at
        .id
        .clone()
        .unwrap_or_else(|| format!("{set_id}-{}", at.name.as_deref().unwrap_or("(null)")).replace([':', '#'], "."));
    let name = at.name.as_deref().unwrap_or(&id);
    let set_tag = if node.is_none() && !for_tickets {
        if section.eq_ignore_ascii_case("crm_config") { "cluster_property_set" } else { "meta_attributes" }
    } else {
        at.set_type.as_deref().unwrap_or("instance_attributes")
    };
    for (name, id) in [(tag, node), (Some(set_tag), Some(set_id.as_str()))] {
        let Some(name) = name else { continue };
        let (mut document, element) = match target.take() {
            Some((mut document, parent)) => {
                let element = document.append_element(parent, name);
                (document, element)
            }
            None => {
                let document = Document::new(name);
                let root = document.root();
                (document, root)
            }
        };
        if let Some(id) = id {
            document.set_attribute(element, "id", id);
        }
        target = Some((document, element));
    }
    let (mut data, set) = target.ok_or(INVALID)?;
    let pair = new_nvpair(Some(&id), Some(name), Some(value));
    data.insert_copy(set, None, &pair, pair.root());
    Ok(Setting { data, section: section.to_owned(), set: Some(set_id) })
}
