//! One query or change of attributes. Queries always read the CIB. Changes of a running cluster's transient values go to the
//! attribute daemon, which would overwrite them otherwise.

use crate::{
    base::{Explain, Failure, Outcome, Output},
    cluster::{
        attributes::{Attributes, Update, Wait, within_line},
        cib::{self, Cib},
        nodes,
    },
};
use clap::Args;
use core_cib::attribute::{AttributeError, Location, Node, Pair, Scope};
use core_cib_model::values::Pattern;
use core_messages::{
    attributes::{Change, Task},
    cib::{CallOptions, CibError},
    exit,
    results::Code,
};
use core_types::{
    Change::{AttributeLinesAreEscaped, IncrementsOnRequest, PatternsChangeAllSections, TransientUtilization},
    Release,
};

/// The name that the CIB records with each change.
pub(super) const CLIENT: &str = "crm_attribute";
/// What precedes the reason why the CIB has refused a request.
const REFUSED: &str = "Error performing operation";

// the options that the shortcuts have, too
#[derive(Args)]
pub(super) struct Basics {
    /// Show the value; this is the default
    #[arg(short = 'G', long, alias = "get-value")]
    query: bool,
    /// Set the value
    #[arg(short = 'v', long, alias = "attr-value", value_name = "VALUE")]
    update: Option<String>,
    /// Remove the value
    #[arg(short = 'D', long, alias = "delete-attr")]
    delete: bool,
    /// Use an attribute of this node
    #[arg(short = 'N', short_alias = 'U', long, aliases = ["node-uname", "uname"])]
    pub(super) node: Option<String>,
    /// Use the value that lasts until the node leaves the cluster (reboot), or the permanent one (forever)
    #[arg(short, long)]
    pub(super) lifetime: Option<String>,
    /// Use only the attribute with this id
    #[arg(short, long, alias = "attr-id")]
    id: Option<String>,
    /// Show only the value
    #[arg(short, short_alias = 'Q', long)]
    quiet: bool,
}

/// Returns the attribute with the promotion score of a resource, by default of the calling agent's.
pub(super) fn promotion_score(resource: Option<String>) -> Option<String> {
    let mut resources = resource.into_iter().chain(sys_os::variable("OCF_RESOURCE_INSTANCE"));
    resources
        .find(|resource| !resource.is_empty())
        .map(|resource| core_cib_model::values::promotion_attribute(&resource))
}

#[derive(Clone, PartialEq, Eq)]
pub(super) enum Action {
    Query,
    Update(String),
    Delete,
}

#[derive(Clone)]
pub(super) struct Request {
    pub(super) action: Action,
    pub(super) at: Location,
    /// The name of the node; `None` for the default.
    pub(super) node: Option<String>,
    /// Selects attributes in place of a name.
    pub(super) pattern: Option<Pattern>,
    /// What a query shows if it finds nothing.
    pub(super) default: Option<String>,
    pub(super) wait: Wait,
    /// Whether the CIB's subscribers are not notified of a change.
    pub(super) is_hidden: bool,
    pub(super) is_quiet: bool,
    pub(super) release: Release,
}

impl Request {
    /// Creates a request for an attribute. `section` counts if the options name no lifetime.
    pub(super) fn new(basics: Basics, name: Option<String>, section: &str, release: Release) -> Request {
        let section = match basics.lifetime.as_deref().unwrap_or(section) {
            word if word.eq_ignore_ascii_case("reboot") => "status",
            word if word.eq_ignore_ascii_case("forever") => "nodes",
            word => word,
        };
        Request {
            action: basics.update.map_or(if basics.delete { Action::Delete } else { Action::Query }, Action::Update),
            at: Location { section: section.to_owned(), id: basics.id, name, ..Location::default() },
            node: basics.node,
            pattern: None,
            default: None,
            wait: Wait::No,
            is_hidden: false,
            is_quiet: basics.quiet,
            release,
        }
    }

    pub(super) fn run(self, output: &mut Output) -> Outcome {
        self.run_with(output, Request::perform)
    }

    /// Opens the CIB and finds the node. `work` does the rest.
    pub(super) fn run_with(
        mut self,
        output: &mut Output,
        work: fn(&Request, &mut Cib, &mut Output) -> Outcome,
    ) -> Outcome {
        let is_named = self.at.name.is_some() || self.pattern.is_some();
        let is_complete = match self.action {
            Action::Query => true,
            Action::Update(_) => is_named || self.at.id.is_some(),
            Action::Delete => is_named,
        };
        if !is_complete {
            let verb = if self.action == Action::Delete { "delete" } else { "update" };
            return Err(Failure::usage(format_args!("Error: must specify attribute name or pattern to {verb}")));
        }
        cib::with(CLIENT, output, self.release, |cib, output| {
            if !matches!(self.at.scope(), Scope::Cluster | Scope::Tickets) {
                self.find_node(cib)?;
            }
            work(&self, cib, output)
        })
    }

    fn find_node(&mut self, cib: &mut Cib) -> Outcome {
        // a file needs no running cluster
        let host = || sys_os::variable("CIB_file").and_then(|_| sys_os::node_name());
        let known = nodes::attribute_owner(self.node.take(), self.release).or_else(host);
        let name = known.map_or_else(|| nodes::name(None, self.release), Ok)?;
        let problem = format!("Could not map name={name} to a UUID");
        self.at.node = Some(match Node::find(cib, &name) {
            Err(code) if code == CibError::NotFound || code == CibError::Denied => {
                Err(Failure::new(exit::NO_SUCH_OBJECT, problem))
            }
            found => found.or_fail(problem),
        }?);
        self.node = Some(name);
        Ok(())
    }

    pub(super) fn perform(&self, cib: &mut Cib, output: &mut Output) -> Outcome {
        let value = match &self.action {
            Action::Query => return self.show(cib, output),
            Action::Update(value) => Some(value.as_str()),
            Action::Delete => None,
        };
        if cib.is_live() && self.is_for_daemon() {
            let update = Update::new(self.change_for_daemon(value), self.wait, self.release)?;
            match Attributes::connect() {
                Ok(mut daemon) => return update.send(&mut daemon).map_err(|error| update.failure(&error)),
                Err(error) => output.explain(&update.failure(&error.into())),
            }
        }
        if self.pattern.is_none() {
            return self.change(&self.at, value, cib, output);
        }
        if self.at.scope() != Scope::Transient && !self.release.has(PatternsChangeAllSections) {
            return Err(Failure::usage(
                "Error: pattern can only be used with query, or with till-reboot update or delete",
            ));
        }
        self.find(cib)?.iter().try_for_each(|pair| {
            let at = Location { name: pair.field("name").map(str::to_owned), ..self.at.clone() };
            self.change(&at, value, cib, output)
        })
    }

    /// Returns whether the attribute daemon can make the change. It knows no ids.
    fn is_for_daemon(&self) -> bool {
        self.at.scope() == Scope::Transient && (self.at.name.is_some() || self.pattern.is_some())
    }

    fn change_for_daemon(&self, value: Option<&str>) -> Change {
        Change {
            task: Some(Task::Update),
            name: self.at.name.clone().filter(|_| self.pattern.is_none()),
            pattern: self.pattern.as_ref().map(Pattern::to_string),
            value: value.map(str::to_owned),
            host: self.node.clone(),
            set: self.at.set.clone().filter(|_| value.is_some()),
            is_remote: self.at.node.as_ref().is_some_and(|node| node.is_remote),
            is_utilization: self.at.set_type.is_some() && self.release.has(TransientUtilization),
            ..Change::default()
        }
    }

    /// Sets or deletes one attribute in the CIB. It is no error to delete a missing one.
    fn change(&self, at: &Location, value: Option<&str>, cib: &mut Cib, output: &mut Output) -> Outcome {
        let mut options = CallOptions::SYNC_CALL;
        options.set(CallOptions::INHIBIT_NOTIFY, self.is_hidden);
        options.set(CallOptions::SCORE_UPDATE, self.release.has(IncrementsOnRequest));
        let done = match value {
            Some(value) => at.update(cib, value, options, self.release),
            None => at.delete(cib, None, options).map(|line| self.inform(&line, output)),
        };
        done.or_else(|error| match error {
            AttributeError::Ambiguous(lines) => {
                lines.iter().for_each(|line| self.inform(line, output));
                let advice = "Please choose from one of the matches below and supply the 'id' with --attr-id";
                Err(Failure::new(exit::MULTIPLE, advice))
            }
            AttributeError::Refused(code, line) => {
                output.error(line);
                Err(code).or_fail(REFUSED)
            }
            AttributeError::Other(code) if value.is_none() && code == CibError::NotFound => Ok(()),
            AttributeError::Other(code) => Err(code).or_fail(REFUSED),
        })
    }

    fn inform(&self, line: &str, output: &mut Output) {
        if !self.is_quiet {
            output.line(line);
        }
    }

    /// Returns the selected attributes, if there are any.
    pub(super) fn find(&self, cib: &mut Cib) -> Outcome<Vec<Pair>> {
        let pairs = match self.at.find(cib) {
            Err(code) if code == CibError::NotFound => Vec::new(),
            found => found.or_fail(REFUSED)?,
        };
        let Some(pattern) = &self.pattern else { return Ok(pairs) };
        let (mut matcher, mut selected) = (pattern.matcher(), Vec::new());
        for pair in pairs {
            let is_match = pair.field("name").map_or(Ok(false), |name| matcher.is_match(name));
            if is_match
                .map_err(|error| Failure::usage(format_args!("The pattern '{pattern}' cannot be used: {error}")))?
            {
                selected.push(pair);
            }
        }
        Ok(selected)
    }

    fn show(&self, cib: &mut Cib, output: &mut Output) -> Outcome {
        let pairs = self.find(cib)?;
        if pairs.is_empty() {
            let default = self.default.as_deref().ok_or(Code::from(CibError::NotFound)).or_fail(REFUSED)?;
            self.show_value(self.at.name.as_deref(), Some(default), output);
        }
        pairs.iter().for_each(|pair| self.show_value(pair.field("name"), pair.field("value"), output));
        Ok(())
    }

    fn show_value(&self, name: Option<&str>, value: Option<&str>, output: &mut Output) {
        let Location { section, id, .. } = &self.at;
        output.xml(|markup| {
            markup.begin("attribute").optional("name", name).attribute("value", value.unwrap_or_default());
            markup.attribute("scope", section).optional("id", id.as_ref()).end();
        });
        if self.is_quiet {
            value.into_iter().for_each(|value| output.line(value));
            return;
        }
        let gap = if self.release.has(AttributeLinesAreEscaped) { "" } else { " " };
        let [id, name] = [("id", id.as_deref()), ("name", name)]
            .map(|(word, text)| text.map_or_else(|| gap.to_owned(), |text| format!("{word}={text} ")));
        output.line(format_args!(
            "scope={section} {id}{name}value={}",
            within_line(value.unwrap_or("(null)"), self.release)
        ));
    }
}
