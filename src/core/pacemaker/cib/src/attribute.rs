//! Finds, sets and deletes attributes of nodes and options of the cluster, by requests to a CIB. libcib and the tools share it.
//!
//! Counterpart: `lib/cib/cib_attrs.c`. New sets and attributes get the same ids, because users' scripts and access rules name them.

use crate::{CallOptions, CibError, Operation, section};
use core_cib_model::status::names::{NODE_STATE, REMOTE_NODE, STATUS, TICKETS, TRANSIENT_ATTRIBUTES};
use core_messages::{cib::Command, results::Code};
use core_types::{Change, Release};
use core_xml::{Document, XPath, sanitize_id};

/// A CIB that answers requests: that of a manager, or a file.
pub trait Store {
    /// Carries out a request, and returns its output if it has one.
    ///
    /// # Errors
    /// The request has failed.
    fn perform(&mut self, command: Command) -> Result<Option<Document>, Code>;
}

/// Returns the elements that an XPath selects in the local copy of the CIB. There is at least one.
fn select(store: &mut impl Store, xpath: String, user: Option<String>) -> Result<Vec<Document>, Code> {
    let found = query(store, xpath, user)?;
    if found.name(found.root()) != Some("xpath-query") {
        return Ok(vec![found]);
    }
    Ok(found.elements(found.root()).map(|element| found.extract(element)).collect())
}

/// Returns the one element that an XPath selects, or several in an `xpath-query`.
fn query(store: &mut impl Store, xpath: String, user: Option<String>) -> Result<Document, Code> {
    let options = CallOptions::SYNC_CALL | CallOptions::SCOPE_LOCAL | CallOptions::XPATH;
    let command = Command { section: Some(xpath), user, ..Command::new(Operation::Query, options) };
    store.perform(command)?.ok_or(CibError::NotFound.into())
}

/// Returns the condition that a field has a value; nothing without a value.
fn having(field: &str, value: Option<&str>) -> String {
    value.map_or_default(|value| format!("[@{field}={}]", XPath::literal(value)))
}

/// A node that can have attributes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Node {
    /// Its id in the CIB.
    pub id: String,
    /// Whether it is a remote or guest node, which has no entry in the section `nodes` until it needs one.
    pub is_remote: bool,
}

impl Node {
    /// Finds a node by its name, ignoring case.
    ///
    /// # Errors
    /// [`CibError::NotFound`] for an unknown node, or the query has failed.
    pub fn find(store: &mut impl Store, name: &str) -> Result<Node, Code> {
        const FOLD: &str = "'ABCDEFGHIJKLMNOPQRSTUVWXYZ','abcdefghijklmnopqrstuvwxyz'";
        let remote_states = format!("{STATUS}/{NODE_STATE}[@{REMOTE_NODE}='true']");
        let places = [
            ("configuration/nodes/node", "uname"),
            ("configuration/resources/primitive[@class='ocf'][@provider='pacemaker'][@type='remote']", "id"),
            ("configuration/resources/primitive/meta_attributes/nvpair[@name='remote-node']", "value"),
            (remote_states.as_str(), "id"),
        ];
        let name = XPath::literal(&name.to_ascii_lowercase());
        let paths = places.map(|(path, field)| format!("/cib/{path}[translate(@{field},{FOLD})={name}]"));
        select(store, paths.join("|"), None)?.first().and_then(Node::read).ok_or(CibError::NotFound.into())
    }

    fn read(element: &Document) -> Option<Node> {
        let field = |name| element.attribute(element.root(), name);
        let (id, is_remote) = match element.name(element.root())? {
            "node" if !field("type").is_some_and(|kind| kind.eq_ignore_ascii_case("remote")) => ("id", false),
            "primitive" => ("id", true),
            "nvpair" => ("value", true),
            _ => ("uname", true),
        };
        Some(Node { id: field(id)?.to_owned(), is_remote })
    }
}

/// An attribute as the CIB has it.
#[derive(Clone, Debug)]
pub struct Pair(Document);

impl Pair {
    /// Returns a field, such as `id`, `name` or `value`.
    #[must_use]
    pub fn field(&self, name: &str) -> Option<&str> {
        self.0.attribute(self.0.root(), name)
    }
}

/// The reason why an attribute was not found or changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AttributeError {
    /// Several attributes match. These lines list them for the user.
    Ambiguous(Vec<String>),
    /// The CIB has refused a new value. The line describes the change for the user.
    Refused(Code, String),
    /// Any other reason.
    Other(Code),
}

impl AttributeError {
    /// Returns the reason as a number.
    #[must_use]
    pub fn code(&self) -> Code {
        match self {
            AttributeError::Ambiguous(_) => CibError::Ambiguous.into(),
            AttributeError::Refused(code, _) | AttributeError::Other(code) => *code,
        }
    }
}

impl<T: Into<Code>> From<T> for AttributeError {
    fn from(code: T) -> AttributeError {
        AttributeError::Other(code.into())
    }
}

/// What the attributes of a section belong to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// The cluster.
    Cluster,
    /// All resources or all operations.
    Defaults,
    /// The cluster's tickets.
    Tickets,
    /// A node, permanently.
    Permanent,
    /// A node, until it leaves the cluster.
    Transient,
    /// Nothing that pacemaker reads.
    Other,
}

/// The place and the name of an attribute. What is `None` matches everything, or gets its default in a new attribute.
#[derive(Clone, Debug, Default)]
pub struct Location {
    /// A section of the CIB, or `tickets`.
    pub section: String,
    /// The node, for the sections `nodes` and `status`.
    pub node: Option<Node>,
    /// The element of a node's set, if it is not `instance_attributes`.
    pub set_type: Option<String>,
    /// The set's id.
    pub set: Option<String>,
    /// The attribute's id.
    pub id: Option<String>,
    /// The attribute's name.
    pub name: Option<String>,
    /// The user whose access rules apply.
    pub user: Option<String>,
}

/// Stands for a missing text in lines for the user.
const NULL: &str = "(null)";

impl Location {
    /// Returns what the attribute belongs to.
    #[must_use]
    pub fn scope(&self) -> Scope {
        match self.section.to_ascii_lowercase().as_str() {
            "crm_config" => Scope::Cluster,
            "op_defaults" | "rsc_defaults" => Scope::Defaults,
            "tickets" => Scope::Tickets,
            "nodes" => Scope::Permanent,
            "status" => Scope::Transient,
            _ => Scope::Other,
        }
    }

    /// Returns the section of the CIB that holds the attribute.
    fn home(&self) -> &str {
        if self.scope() == Scope::Tickets { "status" } else { &self.section }
    }

    fn node(&self) -> Result<&Node, CibError> {
        self.node.as_ref().ok_or(CibError::Invalid)
    }

    /// Returns the name of the set's element.
    fn set_element(&self) -> &str {
        match self.scope() {
            Scope::Cluster => "cluster_property_set",
            Scope::Defaults => "meta_attributes",
            _ => self.set_type.as_deref().unwrap_or("instance_attributes"),
        }
    }

    fn xpath(&self) -> Result<String, CibError> {
        let element = self.set_element();
        let node = || self.node().map(|node| having("id", Some(&node.id)));
        let sets = match self.scope() {
            Scope::Cluster | Scope::Defaults => element.to_owned(),
            Scope::Tickets => format!("{TICKETS}//{element}"),
            Scope::Transient => format!("{NODE_STATE}{}//{TRANSIENT_ATTRIBUTES}", node()?),
            Scope::Permanent | Scope::Other => format!("node{}//{element}", node()?),
        };
        let section = section::xpath(self.home()).ok_or(CibError::NoMessage)?;
        let [set, id, name] = [("id", &self.set), ("id", &self.id), ("name", &self.name)]
            .map(|(field, value)| having(field, value.as_deref()));
        Ok(format!("{section}//{sets}{set}//nvpair{id}{name}"))
    }

    /// Returns the CIB's answer to the query of [`Location::find`].
    ///
    /// # Errors
    /// As [`Location::find`].
    pub fn query(&self, store: &mut impl Store) -> Result<Document, Code> {
        query(store, self.xpath()?, self.user.clone())
    }

    /// Returns all attributes that match.
    ///
    /// # Errors
    /// [`CibError::NotFound`] if there is none, [`CibError::Invalid`] if a node is needed, [`CibError::NoMessage`] for an
    /// unknown section.
    pub fn find(&self, store: &mut impl Store) -> Result<Vec<Pair>, Code> {
        Ok(select(store, self.xpath()?, self.user.clone())?.into_iter().map(Pair).collect())
    }

    /// Returns the only attribute that matches.
    ///
    /// # Errors
    /// As [`Location::find`], or several match.
    pub fn find_one(&self, store: &mut impl Store) -> Result<Pair, AttributeError> {
        <[Pair; 1]>::try_from(self.find(store)?).map(|[pair]| pair).map_err(|pairs| {
            let mut lines = vec![format!("Multiple attributes match name={}", self.name.as_deref().unwrap_or(NULL))];
            for pair in pairs {
                let [value, id] = ["value", "id"].map(|name| pair.field(name).unwrap_or(NULL));
                lines.push(format!("  Value: {value} \t(id={id})"));
            }
            AttributeError::Ambiguous(lines)
        })
    }

    /// Returns what messages call the attribute. A change needs its name or its id.
    fn label(&self) -> Result<&str, CibError> {
        self.name.as_deref().or(self.id.as_deref()).ok_or(CibError::Invalid)
    }

    /// Sets the attribute. Creates it, and the elements around it, if necessary.
    ///
    /// # Errors
    /// See [`AttributeError`].
    pub fn update(
        &self,
        store: &mut impl Store,
        value: &str,
        options: CallOptions,
        release: Release,
    ) -> Result<(), AttributeError> {
        let label = self.label()?;
        let (data, set) = match self.find_one(store) {
            Ok(pair) => (nvpair(pair.field("id"), self.name.as_deref(), Some(value)), self.set.clone()),
            Err(error) if error.code() == CibError::NotFound => {
                let set = self.set.clone().map_or_else(|| self.default_set(), Ok)?;
                let id = self.id.clone().unwrap_or_else(|| default_id(&set, label, release));
                (self.enclose(&set, &nvpair(Some(&id), Some(label), Some(value)))?, Some(set))
            }
            Err(error) => return Err(error),
        };
        self.change(store, Command::new(Operation::Modify, options), data).map_err(|code| {
            let place = format!("section={}, set={}", self.home(), set.as_deref().unwrap_or("<null>"));
            AttributeError::Refused(code, format!("Error setting {label}={value} ({place}): {code}"))
        })
    }

    /// Deletes the attribute, but with a `value` only if it has that one. Returns a line for the user.
    ///
    /// # Errors
    /// See [`AttributeError`].
    pub fn delete(
        &self,
        store: &mut impl Store,
        value: Option<&str>,
        options: CallOptions,
    ) -> Result<String, AttributeError> {
        self.label()?;
        let found = self.id.is_none().then(|| self.find_one(store)).transpose()?;
        let found = found.as_ref().and_then(|pair| pair.field("id"));
        let data = nvpair(found.or(self.id.as_deref()), self.name.as_deref(), value);
        self.change(store, Command::new(Operation::Delete, options), data)?;
        let kind = if self.node.is_some() { "attribute" } else { "option" };
        let [set, name] = [("set", &self.set), ("name", &self.name)]
            .map(|(word, text)| text.as_ref().map_or_default(|text| format!(" {word}={text}")));
        Ok(format!("Deleted {} {kind}: id={}{set}{name}", self.section, found.unwrap_or(NULL)))
    }

    fn change(&self, store: &mut impl Store, command: Command, data: Document) -> Result<(), Code> {
        let options = command.options | CallOptions::QUORUM_OVERRIDE;
        let section = Some(self.home().to_owned());
        store.perform(Command { section, data: Some(data), options, user: self.user.clone(), ..command }).map(drop)
    }

    /// Returns the id of the set for a new attribute.
    fn default_set(&self) -> Result<String, CibError> {
        let kind = self.set_type.as_ref().map_or_default(|kind| format!("-{kind}"));
        Ok(match self.scope() {
            Scope::Cluster => "cib-bootstrap-options".to_owned(),
            Scope::Tickets => "status-tickets".to_owned(),
            Scope::Defaults | Scope::Other => format!("{}-options", self.section),
            Scope::Permanent | Scope::Transient => format!("{}-{}{kind}", self.section, self.node()?.id),
        })
    }

    /// Puts a new attribute into the set with this id, and that into the elements up to one that the CIB must have.
    fn enclose(&self, set: &str, pair: &Document) -> Result<Document, CibError> {
        let element = if self.scope() == Scope::Other { "meta_attributes" } else { self.set_element() };
        let set = wrap(element, &[("id", set)], pair);
        Ok(match self.scope() {
            Scope::Cluster | Scope::Defaults | Scope::Other => wrap(&self.section, &[], &set),
            Scope::Tickets => wrap(STATUS, &[], &wrap(TICKETS, &[], &set)),
            Scope::Transient => {
                let id = [("id", self.node()?.id.as_str())];
                wrap(NODE_STATE, &id, &wrap(TRANSIENT_ATTRIBUTES, &id, &set))
            }
            Scope::Permanent => match self.node()? {
                Node { id, is_remote: false } => wrap("node", &[("id", id)], &set),
                Node { id, .. } => {
                    wrap("nodes", &[], &wrap("node", &[("type", "remote"), ("id", id), ("uname", id)], &set))
                }
            },
        })
    }
}

/// Returns the id of a new attribute in a set.
fn default_id(set: &str, name: &str, release: Release) -> String {
    let id = sanitize_id(&format!("{set}-{name}"));
    let is_forbidden = |character: char| !character.is_alphanumeric() && !"-_".contains(character);
    if release.has(Change::AttributeIdsAreValid) { id.replace(is_forbidden, ".") } else { id }
}

/// Returns an element with these fields and this content.
fn wrap(name: &str, fields: &[(&str, &str)], content: &Document) -> Document {
    let mut element = Document::new(name);
    let root = element.root();
    for (name, value) in fields {
        element.set_attribute(root, name, value);
    }
    element.insert_copy(root, None, content, content.root());
    element
}

/// Returns the element of an attribute. The id defaults to the name.
fn nvpair(id: Option<&str>, name: Option<&str>, value: Option<&str>) -> Document {
    let mut pair = Document::new("nvpair");
    for (field, text) in [("id", id.or(name)), ("name", name), ("value", value)] {
        if let Some(text) = text {
            pair.set_attribute(pair.root(), field, text);
        }
    }
    pair
}
