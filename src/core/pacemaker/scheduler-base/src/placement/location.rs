//! Location constraints.

use crate::placement::{Criterion, Target, resolve, sets_of};
use core_cib_model::{
    meta,
    options::{NODE_HEALTH_BASE, NODE_HEALTH_STRATEGY},
    rules::{Context, Location as RuleLocation, expand_captures, referenced},
    values::{INFINITY, Pattern, PatternError, add_scores},
};
use core_status::{Discovery, Entry, HealthStrategy, Kind, NodeIndex, Role, RscId, Scores, Status};
use core_types::{Change, Level};
use core_xml::Element;
use std::{cell::Cell, collections::HashMap, rc::Rc};

/// A resource's preferences for nodes (`pe__location_t`).
#[derive(Clone, Debug)]
pub struct Location {
    /// The id of the constraint or rule, or the reason for one that the cluster adds.
    pub id: String,
    /// The resource.
    pub rsc: RscId,
    /// The role for which the constraint holds. [`Role::Unknown`] for every role.
    pub role: Role,
    /// Where the resource is probed.
    pub discovery: Discovery,
    /// Scores of nodes.
    pub nodes: Vec<(NodeIndex, i32)>,
}

impl Location {
    /// Returns whether the constraint is for all roles, or for the next one of a resource.
    fn applies_to(&self, status: &Status, rsc: RscId) -> bool {
        [Role::Unknown, status[rsc].next_role].contains(&self.role)
    }
}

/// All location constraints.
#[derive(Clone, Debug, Default)]
pub struct Locations {
    /// Constraints in the order in which they were created. They are applied in the opposite one.
    all: Vec<Rc<Location>>,
    of_resource: HashMap<RscId, Vec<Rc<Location>>>,
}

/// The settings that a resource gets from its set or from the constraint's pattern.
#[derive(Clone, Copy, Default)]
struct ResourceSettings<'a> {
    role: Option<&'a str>,
    score: Option<&'a str>,
    /// Parts of the resource's id that the constraint's pattern captured.
    captures: &'a [Option<&'a str>],
}

/// Returns whether the obsolete `lifetime` of a constraint is missing or in effect (`evaluate_lifetime()`). Records
/// when the result may change.
#[must_use]
pub fn is_in_effect(status: &mut Status, constraint: Element) -> bool {
    let input = status.input.clone();
    let Some(lifetime) = input.cib.child(constraint, Some("lifetime")) else { return true };
    let next_change = Cell::new(None);
    let context = Context { next_change: Some(&next_change), ..Context::at(&input.now) };
    let is_in_effect = context.is_in_effect(&input.cib, lifetime);
    if let Some(time) = next_change.get() {
        status.recheck.add(time.timestamp());
    }
    is_in_effect
}

/// Parses an `rsc-pattern`. Also returns whether an exclamation mark selects the resources that do not match.
///
/// # Errors
/// The pattern is invalid.
pub fn parse_resource_pattern(text: &str) -> Result<(Pattern, bool), PatternError> {
    let inverted = text.strip_prefix('!');
    Ok((inverted.unwrap_or(text).parse()?, inverted.is_some()))
}

impl Locations {
    /// Returns all constraints, the newest first.
    pub fn all(&self) -> impl Iterator<Item = &Location> {
        self.all.iter().rev().map(|location| &**location)
    }

    /// Adds the preferences that come from the health of nodes (`pcmk__apply_node_health()`).
    pub fn add_health(&mut self, status: &mut Status) {
        let strategy = status.options.health;
        if strategy == HealthStrategy::None {
            return;
        }

        let options = &status.options.all;
        let base = if strategy == HealthStrategy::Progressive { options.get(NODE_HEALTH_BASE) } else { 0 };
        let name = options.spelling(NODE_HEALTH_STRATEGY).to_owned();

        for node in status.nodes.to_vec() {
            let attributes = status[node].attributes.iter().filter(|(name, _)| name.starts_with("#health"));
            let health = attributes.fold(base, |sum, (_, value)| add_scores(status.options.score(value), sum));
            if health == 0 {
                continue;
            }
            status.note(Level::Info, "pcmk__apply_node_health", |status| {
                format!("Overall system health of {} is {health}", status[node].name)
            });

            for rsc in status.resources.outermost().to_vec() {
                let is_spared = status.resources.meta(rsc, meta::ALLOW_UNHEALTHY_NODES);
                if health > 0 || !is_spared {
                    let location = Location {
                        id: name.clone(),
                        rsc,
                        role: Role::Unknown,
                        discovery: Discovery::Always,
                        nodes: vec![(node, health)],
                    };
                    self.add(status, location);
                }
            }
        }
    }

    /// Stores a constraint without applying its scores. Marks its resource if the constraint makes discovery exclusive.
    fn add(&mut self, status: &mut Status, location: Location) {
        if location.discovery == Discovery::Exclusive {
            status[location.rsc].exclusive_discovery = true;
        }
        let location = Rc::new(location);
        self.of_resource.entry(location.rsc).or_default().push(location.clone());
        self.all.push(location);
    }

    /// Returns the constraints of a resource, the newest first.
    pub fn of(&self, rsc: RscId) -> impl Iterator<Item = &Location> {
        self.of_resource.get(&rsc).into_iter().flatten().rev().map(Rc::as_ref)
    }

    /// Returns the scores of a member with those of its group's constraints, which otherwise only the first member gets.
    #[must_use]
    pub fn scores_with_group(&self, status: &Status, member: RscId, group: RscId) -> Scores {
        let mut scores = status[member].allowed.clone();
        for location in self.of(group).filter(|location| location.applies_to(status, member)) {
            location.nodes.iter().for_each(|(node, score)| scores.add(*node, *score, Entry::default()));
        }
        scores
    }

    /// Adds a constraint for each resource that an `rsc_location` names by id, tag, set or pattern
    /// (`pcmk__unpack_location()`). Stops at the first unknown resource.
    pub fn unpack(&mut self, status: &mut Status, element: Element) {
        let input = status.input.clone();
        let field = |name| input.cib.attribute(element, name);
        let Some(sets) = sets_of(status, element) else { return };
        if !sets.is_empty() {
            for set in sets {
                let settings =
                    ResourceSettings { role: set.attribute("role"), score: set.attribute("score"), captures: &[] };
                for member in &set.members {
                    let Some(rsc) = *member else { return };
                    self.unpack_for_resource(status, element, rsc, settings);
                }
            }
            return;
        }
        match field("rsc").map(|name| resolve(status, name)) {
            Some(Some(Target::Resource(rsc))) => {
                self.unpack_for_resource(status, element, rsc, ResourceSettings::default());
            }
            Some(Some(Target::Tag(members))) => {
                for rsc in members {
                    let Some(rsc) = rsc else { return };
                    self.unpack_for_resource(status, element, rsc, ResourceSettings::default());
                }
                return;
            }
            Some(None) => return,
            None => {}
        }
        if let Some(pattern) = field("rsc-pattern") {
            self.unpack_pattern(status, element, pattern);
        }
    }

    /// Adds a constraint for all resources whose ids match a pattern. Resources inside others are left out. The scheduler's audit
    /// reports an invalid pattern, and one that needs too many steps makes the configuration too complex.
    fn unpack_pattern(&mut self, status: &mut Status, element: Element, text: &str) {
        let Ok((pattern, is_inverted)) = parse_resource_pattern(text) else { return };
        for rsc in status.resources.outermost().to_vec() {
            let (id, mut matcher) = (status[rsc].id.clone(), pattern.matcher());
            let found = matcher.captures(&id);
            if !status.count_steps(rsc, if found.is_ok() { 50 + matcher.steps() } else { usize::MAX }) {
                return;
            }
            match found {
                Ok(Some(captures)) if !is_inverted => {
                    let settings = ResourceSettings { captures: &captures, ..ResourceSettings::default() };
                    self.unpack_for_resource(status, element, rsc, settings);
                }
                Ok(None) if is_inverted => self.unpack_for_resource(status, element, rsc, ResourceSettings::default()),
                _ => {}
            }
        }
    }

    /// Adds the constraint in `element` for one resource: its node and score, or else each of its rules
    /// (`unpack_rsc_location()`). Ignores an unknown node.
    fn unpack_for_resource(
        &mut self,
        status: &mut Status,
        element: Element,
        rsc: RscId,
        settings: ResourceSettings<'_>,
    ) {
        let input = status.input.clone();
        let cib = &input.cib;
        let field = |name| cib.attribute(element, name);
        let discovery = match field("resource-discovery").map(str::to_ascii_lowercase).as_deref() {
            Some("never") => Discovery::Never,
            Some("exclusive") => Discovery::Exclusive,
            _ => Discovery::Always,
        };
        let (Some(node), Some(score)) = (field("node"), settings.score.or_else(|| field("score"))) else {
            for rule in cib.elements(element).filter(|rule| cib.is_named(*rule, "rule")) {
                self.unpack_rule(status, rule, rsc, discovery, settings);
            }
            return;
        };
        let Some(node) = status.nodes.find(node) else { return };
        let role = settings.role.or_else(|| field("role")).map_or(Some(Role::Unknown), Role::parse);
        // an invalid role makes the constraint hold for all of them
        let role = role.filter(|role| matches!(role, Role::Stopped | Role::Promoted)).unwrap_or_default();
        let id = field("id").unwrap_or_default().to_owned();
        let nodes = vec![(node, status.options.score(score))];
        self.add(status, Location { id, rsc, role, discovery, nodes });
    }

    /// Adds a constraint with a score for each node that matches a rule (`generate_location_rule()`). A node that lacks
    /// the rule's `score-attribute` gets `-INFINITY`. Ignores a rule with an invalid role.
    fn unpack_rule(
        &mut self,
        status: &mut Status,
        rule: Element,
        rsc: RscId,
        discovery: Discovery,
        settings: ResourceSettings<'_>,
    ) {
        let input = status.input.clone();
        let cib = &input.cib;
        let Some(rule) = referenced(cib, rule) else { return };
        let field = |name| cib.attribute(rule, name);
        let Some(role) =
            field("role").map_or(Some(Role::Unknown), |role| Role::parse(role).filter(|role| *role != Role::Unknown))
        else {
            return;
        };
        let is_any = field("boolean-op").is_some_and(|word| word.eq_ignore_ascii_case("or"));
        let is_plain = status.has(Change::PlainLocationRules);
        let attribute = field("score").is_none().then(|| field("score-attribute")).flatten();
        let attribute =
            attribute.map(|name| expand_captures(name, settings.captures).unwrap_or_else(|| name.to_owned()));
        let next_change = Cell::new(None);
        let mut nodes = Vec::new();
        if !status.count_steps(rsc, 100 * status.nodes.count()) {
            return;
        }
        for node in status.nodes.ids() {
            let parameters = status.parameters(rsc, Some(node));
            let context = Context {
                node: Some(&status[node].attributes),
                location: Some(RuleLocation {
                    parameters: &parameters,
                    meta: &status.resources.definition(rsc).meta,
                    captures: settings.captures,
                }),
                next_change: Some(&next_change),
                ..Context::at(&input.now)
            };
            if !context.matches(cib, rule) {
                continue;
            }
            let score = match &attribute {
                Some(name) => match status.attribute_for(rsc, node, name) {
                    score if !score.is_some_and(is_score) && status.has(Change::MissingScoresAreIgnored) => continue,
                    score => score.map_or(-INFINITY, |score| status.options.score(score)),
                },
                None => field("score").map_or(0, |score| status.options.score(score)),
            };
            // with `or`, the reference adds the node's own score
            nodes.push((node, if is_any && !is_plain { add_scores(status[node].score, score) } else { score }));
        }
        if !is_any || is_plain {
            // nodes enter the resource's table in this order
            nodes.reverse();
        }
        if let Some(time) = next_change.get() {
            status.recheck.add(time.timestamp());
        }
        let is_for_all = role == Role::Unpromoted || (is_plain && role == Role::Started);
        let role = if is_for_all { Role::Unknown } else { role };
        let id = field("id").unwrap_or_default().to_owned();
        self.add(status, Location { id, rsc, role, discovery, nodes });
    }

    /// Adds all constraints to the scores of their resources (`pcmk__apply_locations()`).
    pub(crate) fn apply(&mut self, status: &mut Status, observe: &mut impl FnMut(&Status, RscId, Criterion<'_>)) {
        for location in self.all.clone().iter().rev() {
            self.apply_to(status, location.rsc, location, &location.nodes);
            observe(status, location.rsc, Criterion::Location(location));
        }
    }

    /// Adds a constraint to a resource's scores and to those inside it (`apply_location()`). Only the first member of a group
    /// gets the scores, because the others follow it.
    fn apply_to(&mut self, status: &mut Status, rsc: RscId, location: &Rc<Location>, nodes: &[(NodeIndex, i32)]) {
        add_to_scores(status, rsc, location, nodes);
        let children = status[rsc].children.clone();
        match &status[rsc].kind {
            Kind::Primitive => {}
            Kind::Clone(_) => {
                for child in children {
                    self.apply_to(status, child, location, nodes);
                }
            }
            Kind::Group(group) => {
                let is_colocated = group.is_colocated;
                let neutral: Vec<(NodeIndex, i32)> = nodes.iter().map(|(node, _)| (*node, 0)).collect();
                for (index, child) in children.into_iter().enumerate() {
                    self.apply_to(status, child, location, if index > 0 && is_colocated { &neutral } else { nodes });
                }
            }
            Kind::Bundle(bundle) => {
                let parts: Vec<RscId> = bundle
                    .replicas
                    .iter()
                    .flat_map(|replica| [Some(replica.container), replica.ip])
                    .flatten()
                    .collect();
                let child = bundle.child.filter(|_| matches!(location.role, Role::Unpromoted | Role::Promoted));
                for part in parts {
                    self.apply_to(status, part, location, nodes);
                }
                if let Some(child) = child {
                    self.apply_to(status, child, location, nodes);
                    self.of_resource.entry(child).or_default().push(location.clone());
                }
            }
        }
    }
}

/// Returns whether a text is a number, an infinite one, or a colour of health.
fn is_score(text: &str) -> bool {
    let is_colour = ["red", "yellow", "green"].iter().any(|colour| colour.eq_ignore_ascii_case(text));
    is_colour || text.trim_start_matches(['+', '-']) == "INFINITY" || core_types::leading_integer(text).is_some()
}

/// Adds the scores in `nodes` to one resource, and applies the constraint's discovery where it is stricter. Does
/// nothing if the constraint is for a role other than the resource's next role.
fn add_to_scores(status: &mut Status, rsc: RscId, location: &Location, nodes: &[(NodeIndex, i32)]) {
    if !location.applies_to(status, rsc) {
        return;
    }
    for (node, score) in nodes {
        let default = Entry { score: 0, discovery: status[*node].discovery, count: 0 };
        status[rsc].allowed.add(*node, *score, default);
        let is_stricter = status[rsc].allowed.get(*node).is_some_and(|entry| entry.discovery < location.discovery);
        if is_stricter {
            status[rsc].exclusive_discovery |= location.discovery == Discovery::Exclusive;
            if let Some(entry) = status[rsc].allowed.get_mut(*node) {
                entry.discovery = location.discovery;
            }
        }
    }
}

/// Returns the id of the constraint that a [`Location`] with this id comes from. The location of a rule has the rule's id.
#[must_use]
pub fn constraint_id<'a>(status: &'a Status, id: &'a str) -> &'a str {
    let cib = &status.input.cib;
    let mut owners = std::iter::successors(cib.with_id(id).first().copied(), |element| cib.parent(*element));
    let constraint = owners.find(|element| cib.is_named(*element, "rsc_location"));
    constraint.and_then(|element| cib.id(element)).unwrap_or(id)
}
