//! Access rules (ACLs): the parts of a CIB that a user may read and change (`lib/common/acl.c`).
//!
//! A rule is an XPath that allows or denies access to the elements it finds. These elements are marked. An element without marks
//! uses those of its nearest marked ancestor. On the same element, denial takes precedence over permission. Without any mark,
//! access is denied. If a `deny` rule cannot be evaluated, nobody knows what it protects, so its users are denied everything.

use crate::{CibError, merge::Data};
use bitflags::bitflags;
use core_cib_model::rules::{limits::denies_all, permission_kind, permission_xpath};
use core_xml::{Attribute, Document, Element, Step, Touched, Tree, XPath, XPathError};
use std::{
    cell::RefCell,
    collections::{HashMap, HashSet},
    iter::successors,
};

/// The reference's function that checks changes, for the trace.
const CHECK: &str = "pcmk__check_acl";
/// See [`CHECK`]; for new elements.
const CREATION: &str = "pcmk__apply_creation_acl";

bitflags! {
    /// The kinds of rules that find an element.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    struct Marks: u8 {
        const READ = 1;
        const WRITE = 2;
        const DENY = 4;
    }
}

impl Marks {
    /// Returns whether the marks allow writing; `None` without a `write` or a `deny` mark.
    fn allows_writing(self) -> Option<bool> {
        self.intersects(Marks::WRITE | Marks::DENY).then_some(!self.contains(Marks::DENY))
    }
}

/// A user's rules.
#[derive(Clone, Debug)]
pub struct Access {
    user: String,
    rules: Vec<Rule>,
    /// Whether a `deny` rule with an invalid XPath denies all access.
    is_strict: bool,
    decisions: RefCell<Vec<Decision>>,
}

#[derive(Clone, Debug)]
struct Rule {
    mode: Marks,
    text: String,
    xpath: Result<XPath, XPathError>,
}

/// A `write` or `deny` rule, for a caller that evaluates it on another kind of tree.
#[derive(Clone, Copy, Debug)]
pub struct WriteRule<'a> {
    /// The valid XPath of the elements that it applies to.
    pub xpath: &'a str,
    /// Whether they may be changed.
    pub is_allowed: bool,
}

/// A decision about an element or attribute: the name of the reference's function and the text that it traces.
pub type Decision = (&'static str, String);

/// Maximum number of decisions that are kept for one request.
const DECISIONS_MAX: usize = 200;

/// A user's rules on one CIB.
pub(crate) struct Allowed<'a> {
    access: &'a Access,
    marks: HashMap<Element, Marks>,
    /// Elements that existed when `marks` was computed. New elements use later marks.
    known: HashSet<Element>,
}

/// The elements of a CIB that a user's rules select. It is cheaper than a copy with the readable parts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sight(HashMap<Element, Marks>);

impl Sight {
    /// Returns whether the user may read the root's attributes, and all of `top`, which is the root or a child of it.
    #[must_use]
    pub fn covers(&self, cib: &Document, top: Element) -> bool {
        let mut denied = self.0.iter().filter(|(_, marks)| marks.contains(Marks::DENY)).map(|(node, _)| *node);
        let is_inside = |node| successors(Some(node), |node| cib.parent(*node)).any(|above| above == top);
        self.0.contains_key(&cib.root()) && !denied.any(|node| node == cib.root() || is_inside(node))
    }
}

/// What a user may do with an element.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Permission {
    /// Nothing.
    None,
    /// Read it.
    Read,
    /// Read and change it.
    Write,
}

impl Access {
    /// Returns whether rules apply to a user if the CIB enables them (`pcmk_acl_required()`).
    #[must_use]
    pub fn is_needed_by(user: &str) -> bool {
        core_secrets::is_restricted(user)
    }

    /// Reads a user's rules and those of its groups. The user has no rules unless the CIB has exactly one `<acls>`.
    #[must_use]
    pub fn of(cib: &Document, user: &str, is_in_group: &dyn Fn(&str) -> bool) -> Access {
        let mut access =
            Access { user: user.to_owned(), rules: Vec::new(), is_strict: true, decisions: RefCell::default() };
        let acls = XPath::parse("//acls").and_then(|xpath| xpath.elements(cib)).unwrap_or_default();
        let [acls] = acls.as_slice() else { return access };
        for entry in cib.elements(*acls) {
            let named = cib.attribute(entry, "name").or(cib.id(entry));
            let is_applicable = match cib.name(entry) {
                Some("acl_target" | "acl_user") => named == Some(user),
                Some("acl_group") => named.is_some_and(is_in_group),
                _ => false,
            };
            if is_applicable {
                access.add_entry(cib, *acls, entry);
            }
        }
        access
    }

    /// Returns the rules that decide about changes. Returns `None` if the user has no rule at all or is locked out, and so may not
    /// even set the attributes of a new element.
    #[must_use]
    pub fn write_rules(&self) -> Option<Vec<WriteRule<'_>>> {
        let locks_out = |rule: &Rule| rule.xpath.as_ref().is_err_and(|error| self.locks_out(rule.mode, error));
        if self.rules.is_empty() || self.rules.iter().any(locks_out) {
            return None;
        }

        let valid = self.rules.iter().filter(|rule| rule.xpath.is_ok());
        Some(
            valid
                .filter_map(|rule| Some(WriteRule { xpath: &rule.text, is_allowed: rule.mode.allows_writing()? }))
                .collect(),
        )
    }

    /// Returns whether an error in a rule denies the user all access.
    fn locks_out(&self, mode: Marks, error: &XPathError) -> bool {
        denies_all(self.is_strict && mode == Marks::DENY, error)
    }

    /// Returns the rules for a change that all nodes perform. Upstream's nodes skip invalid rules, so every node must.
    #[must_use]
    pub fn for_all_nodes(self) -> Access {
        Access { is_strict: false, ..self }
    }

    /// Returns whether the user is denied all access because a rule cannot be evaluated.
    #[must_use]
    pub fn is_locked_out(&self, cib: &Document) -> bool {
        self.mark_elements(cib).is_err()
    }

    /// Returns the elements that the rules select. There are none if the user is locked out.
    #[must_use]
    pub fn sight(&self, cib: &Document) -> Sight {
        Sight(self.mark_elements(cib).unwrap_or_default())
    }

    /// Adds the rules of a user, group or role, and of the roles that it refers to.
    fn add_entry(&mut self, cib: &Document, acls: Element, entry: Element) {
        // Without a schema, roles can refer to each other.
        let mut seen = HashSet::new();
        let mut pending: Vec<Element> = cib.elements(entry).collect();
        while let Some(child) = pending.pop() {
            let marks = match permission_kind(cib, child) {
                Some("role" | "role_ref") => {
                    let role = |node: &Element| cib.name(*node) == Some("acl_role") && cib.id(*node) == cib.id(child);
                    if let Some(role) = cib.elements(acls).find(role).filter(|_| cib.id(child).is_some())
                        && seen.insert(role)
                    {
                        pending.extend(cib.elements(role));
                    }
                    continue;
                }
                Some("read") => Marks::READ,
                Some("write") => Marks::WRITE,
                Some("deny") => Marks::DENY,
                _ => continue,
            };
            if let Some(text) = permission_xpath(cib, child) {
                self.rules.push(Rule { mode: marks, xpath: XPath::parse(&text), text });
            }
        }
    }

    /// Returns and clears the decisions for the trace, at most `DECISIONS_MAX`.
    pub fn take_decisions(&self) -> Vec<Decision> {
        self.decisions.take()
    }

    /// Records a decision for [`Access::take_decisions`], unless there are already [`DECISIONS_MAX`].
    fn trace(&self, function: &'static str, text: impl FnOnce() -> String) {
        let mut decisions = self.decisions.borrow_mut();
        if decisions.len() < DECISIONS_MAX {
            decisions.push((function, text()));
        }
    }

    /// Checks an element that was just added to `parent`. A user without rules may add only elements without attributes. Other
    /// users are checked after the whole change.
    ///
    /// # Errors
    /// [`CibError::Denied`]
    pub(crate) fn check_new_element(
        &self,
        cib: &Document,
        parent: Element,
        (data, top): Data<'_>,
    ) -> Result<(), CibError> {
        let Some(first) = data.walk(top).nodes().find(|node| data.attributes(*node).next().is_some()) else {
            return Ok(());
        };
        if !self.rules.is_empty() {
            return Ok(());
        }
        let within = successors(Some(first), |node| data.parent(*node).filter(|_| *node != top));
        let mut names: Vec<&str> = within.filter_map(|node| data.name(node)).collect();
        names.reverse();
        let attribute = data.attributes(first).next().map_or("", |attribute| attribute.name());
        self.trace_missing_rules(|| format!("{}/{}[@{attribute}]", cib.path(parent), names.join("/")));
        self.trace_scaffolding(data.name(top).unwrap_or_default(), None);
        Err(CibError::Denied)
    }

    /// Checks the changes of a user without rules. Returns [`CibError::Denied`] unless they only add elements without
    /// attributes outside `<acls>`.
    fn check_changes_without_rules(&self, cib: &Document, touched: &[Touched]) -> Result<(), CibError> {
        let created = |touched: &Touched| if let Touched::Created(node) = touched { Some(*node) } else { None };
        let new: HashSet<Element> = touched.iter().filter_map(created).collect();
        // The reference refuses the attributes of a new element. Its path therefore has no ids.
        let path = |node: Element| {
            let inside: Vec<Element> =
                successors(Some(node), |node| cib.parent(*node)).take_while(|node| new.contains(node)).collect();
            let above = inside.last().map_or(Some(node), |top| cib.parent(*top));
            let names = inside.iter().rev().map(|node| format!("/{}", cib.name(*node).unwrap_or("comment")));
            above.map_or_else(String::new, |above| cib.path(above)) + &names.collect::<String>()
        };
        let mut allowed = true;
        for touched in touched {
            let (node, attribute) = match *touched {
                Touched::Created(node) if is_scaffolding(cib, node) && cib.id(node).is_none() => continue,
                Touched::Created(node) => (node, cib.attributes(node).next().map(Attribute::name)),
                Touched::Attributes(node) => (node, cib.changed_attributes(node).next().map(|(name, _)| name)),
                Touched::Deleted { node, .. } => (node, None),
            };
            allowed = false;
            self.trace_missing_rules(|| match attribute {
                Some(attribute) => format!("{}[@{attribute}]", path(node)),
                None => cib
                    .deletions()
                    .iter()
                    .find(|gone| gone.is_of(node))
                    .map_or_else(|| path(node), |gone| gone.path.clone()),
            });
        }
        for node in touched.iter().filter_map(created) {
            self.trace_scaffolding(cib.name(node).unwrap_or("comment"), None);
        }
        if allowed { Ok(()) } else { Err(CibError::Denied) }
    }

    /// Traces that access to a path is denied because the user has no rules.
    fn trace_missing_rules(&self, path: impl FnOnce() -> String) {
        self.trace(CHECK, || format!("User '{}' without ACLs denied read/write access to {}", self.user, path()));
    }

    /// Traces that an element may be created without a rule (see [`is_scaffolding`]).
    fn trace_scaffolding(&self, name: &str, id: Option<&str>) {
        let id = id.unwrap_or("<unset>");
        self.trace(CREATION, || format!("Creation of <{name}> scaffolding with id=\"{id}\" is implicitly allowed"));
    }

    /// Evaluates the rules on a CIB.
    ///
    /// # Errors
    /// [`CibError::Denied`] if a rule cannot be evaluated.
    pub(crate) fn evaluate<'a>(&'a self, cib: &Document) -> Result<Allowed<'a>, CibError> {
        let marks = self.mark_elements(cib)?;
        Ok(Allowed { access: self, marks, known: cib.walk(cib.root()).nodes().collect() })
    }

    /// Returns what the user may do with each element and comment.
    ///
    /// # Errors
    /// [`CibError::Denied`] if a rule cannot be evaluated.
    pub fn permissions(&self, cib: &Document) -> Result<HashMap<Element, Permission>, CibError> {
        let allowed = self.evaluate(cib)?;
        let permission =
            |node| match successors(Some(node), |node| cib.parent(*node)).find_map(|node| allowed.marks.get(&node)) {
                _ if allowed.can_write(cib, node) => Permission::Write,
                Some(marks) if !marks.contains(Marks::DENY) => Permission::Read,
                _ => Permission::None,
            };
        Ok(cib.walk(cib.root()).nodes().map(|node| (node, permission(node))).collect())
    }

    /// Returns the elements that the rules select, each with the kinds of its rules. Returns [`CibError::Denied`] after an
    /// error that [`denies_all`].
    fn mark_elements(&self, cib: &Document) -> Result<HashMap<Element, Marks>, CibError> {
        let mut marks: HashMap<Element, Marks> = HashMap::new();
        for Rule { mode, xpath, .. } in &self.rules {
            match xpath.as_ref().map_err(XPathError::clone).and_then(|xpath| xpath.elements(cib)) {
                Ok(found) => found.into_iter().for_each(|element| *marks.entry(element).or_default() |= *mode),
                Err(error) if self.locks_out(*mode, &error) => {
                    return Err(CibError::Denied);
                }
                Err(_) => {}
            }
        }
        Ok(marks)
    }
}

impl Allowed<'_> {
    /// Returns a copy with the readable elements; `None` if there are none. Unreadable elements with readable descendants keep
    /// only their `id`.
    pub(crate) fn readable(&self, cib: &Document) -> Option<Document> {
        // Children come before their parents.
        let mut hidden = Vec::new();
        // For each open element: whether it is readable, and whether any of its descendants is.
        let mut open: Vec<(bool, bool)> = Vec::new();
        for step in cib.walk(cib.root()) {
            match step {
                Step::Enter(node) => {
                    let marks = self.marks.get(&node).copied().unwrap_or_default();
                    let above = open.last().is_some_and(|(covered, _)| *covered);
                    let covered = !marks.contains(Marks::DENY) && (above || !marks.is_empty());
                    open.push((covered, covered));
                }
                Step::Leave(node) => {
                    let Some((covered, readable)) = open.pop() else { continue };
                    if !covered {
                        hidden.push((node, readable));
                    }
                    if let Some((_, parent)) = open.last_mut() {
                        *parent |= readable;
                    }
                }
            }
        }
        if hidden.contains(&(cib.root(), false)) || self.access.rules.is_empty() {
            return None;
        }
        let mut copy = cib.clone();
        for (node, readable) in hidden {
            if readable {
                copy.remove_attributes(node, |name| name != "id");
            } else {
                copy.remove(node);
            }
        }
        Some(copy)
    }

    /// Checks the changes that the CIB's document tracks. Returns [`CibError::Denied`] if the user may not make all of
    /// them.
    pub(crate) fn check_changes(mut self, cib: &Document) -> Result<(), CibError> {
        let later = self.access.mark_elements(cib)?;
        let touched = cib.touched();
        if self.access.rules.is_empty() {
            return self.access.check_changes_without_rules(cib, &touched);
        }
        for (node, marks) in &later {
            if !self.known.contains(node) {
                self.marks.insert(*node, *marks);
            }
        }
        let mut allowed = true;
        for touched in &touched {
            allowed &= match *touched {
                Touched::Created(_) => true,
                Touched::Attributes(node) => {
                    self.can_write(cib, node) || {
                        for (name, is_there) in cib.changed_attributes(node) {
                            let attribute = if is_there { format!("[@{name}]") } else { String::new() };
                            self.trace_denial(cib, node, node, || format!("{}{attribute}", cib.path(node)));
                        }
                        false
                    }
                }
                Touched::Deleted { node, parent } => {
                    self.own_decision(node).unwrap_or_else(|| self.can_write(cib, parent)) || {
                        self.trace_denial(cib, node, parent, || {
                            let deleted = cib.deletions().iter().find(|deletion| deletion.is_of(node));
                            deleted.map_or_else(String::new, |deletion| deletion.path.clone())
                        });
                        false
                    }
                }
            };
        }
        // New elements are also checked against the marks after the change.
        for (node, marks) in later {
            *self.marks.entry(node).or_default() |= marks;
        }
        let mut refused = HashSet::new();
        for touched in &touched {
            // descendants of a refused element are refused with it
            if let Touched::Created(node) = *touched
                && (refused.is_empty()
                    || !successors(cib.parent(node), |node| cib.parent(*node)).any(|node| refused.contains(&node)))
                && !self.can_create(cib, node)
            {
                refused.insert(node);
            }
        }
        allowed &= refused.is_empty();
        if allowed { Ok(()) } else { Err(CibError::Denied) }
    }

    /// Returns whether a new element is scaffolding or writable for the user. Traces the decision.
    fn can_create(&self, cib: &Document, node: Element) -> bool {
        let name = cib.name(node).unwrap_or("comment");
        if is_scaffolding(cib, node) {
            self.access.trace_scaffolding(name, cib.id(node));
            return true;
        }
        let id = cib.id(node).unwrap_or("<unset>");
        let allowed = self.can_write(cib, node);
        if !allowed {
            self.trace_denial(cib, node, node, || cib.path(node));
        }
        let verb = if allowed { "allow" } else { "disallow" };
        self.access.trace(CREATION, || format!("ACLs {verb} creation of <{name}> with id=\"{id}\""));
        allowed
    }

    /// Traces that the user may not write to `node` at a path. `within` is the element at which the search for a rule starts.
    fn trace_denial(&self, cib: &Document, node: Element, within: Element, path: impl FnOnce() -> String) {
        self.access.trace(CHECK, || {
            let rule = match (self.own_decision(node), self.nearest_decision(cib, within)) {
                (Some(_), _) => "",
                (None, Some(_)) => "Parent ",
                (None, None) => "Default ",
            };
            format!("{rule}ACL denies user '{}' read/write access to {}", self.access.user, path())
        });
    }

    /// Returns whether an element's own marks allow writing; `None` if it has neither a `write` nor a `deny` mark.
    fn own_decision(&self, node: Element) -> Option<bool> {
        self.marks.get(&node)?.allows_writing()
    }

    /// Returns whether the nearest `write` or `deny` mark from `from` upwards allows writing; `None` if there is none.
    fn nearest_decision(&self, cib: &Document, from: Element) -> Option<bool> {
        successors(Some(from), |node| cib.parent(*node)).find_map(|node| self.own_decision(node))
    }

    /// Returns whether the user may change an element. Without a mark on it or an ancestor, the user may not.
    fn can_write(&self, cib: &Document, from: Element) -> bool {
        self.nearest_decision(cib, from).unwrap_or(false)
    }
}

/// Returns whether every user may create an element: it has only an `id` and is no access rule.
#[must_use]
pub fn is_scaffolding<T: Tree>(cib: &T, node: T::Node) -> bool {
    cib.attributes(node).all(|attribute| attribute.name() == "id") && !cib.path(node).contains("/acls/")
}
