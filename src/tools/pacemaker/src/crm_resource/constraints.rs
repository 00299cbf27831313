//! Shows the locations and colocations of a resource, as a tree in a text and as a list in a document.

use super::Job;
use crate::base::{Outcome, Output};
use core_cib_model::values::format_score;
use core_scheduler::{Colocation, Constraints, Side};
use core_status::{Markup, Outline, Role, RscId};
use core_types::Change::ResourceToolHasNewWords;
use std::collections::HashSet;

struct Tree<'a> {
    constraints: &'a Constraints,
    outline: Outline,
    output: &'a mut Output,
}

impl Job<'_> {
    pub(super) fn show_constraints(&mut self, is_deep: bool) -> Outcome {
        let (rsc, constraints) = (self.widen(self.rsc()?), Constraints::read(self.status.clone()));
        let mut tree = Tree { constraints: &constraints, outline: Outline::new(), output: self.output };
        tree.output.xml(|markup| _ = markup.begin("constraints"));
        tree.add_locations(rsc);
        tree.add_colocations(rsc, Side::Primary, is_deep);
        tree.add_colocations(rsc, Side::Dependent, is_deep);
        tree.output.xml(Markup::end);
        tree.output.text(&tree.outline.into_text());
        Ok(())
    }
}

impl<'a> Tree<'a> {
    fn add_locations(&mut self, rsc: RscId) {
        let Constraints { status, locations, .. } = self.constraints;
        self.outline.begin("Locations");
        for (id, (node, score)) in
            locations.of(rsc).flat_map(|location| location.nodes.iter().map(|entry| (&location.id, *entry)))
        {
            let (node, score, resource) = (&status[node].name, format_score(score), &status[rsc].id);
            self.outline.item(format_args!("Node {node} (score={score}, id={id}, rsc={resource})"));
            self.output.xml(|markup| {
                markup
                    .begin("rsc_location")
                    .attribute("node", node)
                    .attribute("rsc", resource)
                    .attribute("id", id)
                    .attribute("score", score)
                    .end();
            });
        }
        self.outline.end_or_remove();
    }

    /// Begins the list of the colocations in which a resource is on this side, and returns them.
    fn begin(&mut self, rsc: RscId, side: Side) -> impl Iterator<Item = &'a Colocation> + use<'a> {
        let id = &self.constraints.status[rsc].id;
        self.outline.begin(if side == Side::Primary {
            format!("Resources colocated with {id}")
        } else {
            format!("Resources {id} is colocated with")
        });
        self.constraints.colocations(rsc, side)
    }

    /// Follows colocations without recursion, because the configuration decides how long their chains are.
    fn add_colocations(&mut self, rsc: RscId, side: Side, is_deep: bool) {
        let (mut seen, mut open) = (HashSet::from([rsc]), vec![self.begin(rsc, side)]);
        while let Some(list) = open.last_mut() {
            let Some(colocation) = list.next() else {
                open.pop();
                self.outline.end_or_remove();
                self.outline.end();
                continue;
            };
            let other = colocation.end(side.opposite());
            let is_loop = seen.contains(&other);
            self.add_colocation(colocation, side, is_loop);
            if !is_loop {
                self.outline.indent();
                self.add_locations(other);
                if is_deep {
                    seen.insert(other);
                    open.push(self.begin(other, side));
                } else {
                    self.outline.end();
                }
            }
        }
    }

    fn add_colocation(&mut self, colocation: &Colocation, side: Side, is_loop: bool) {
        let status = &self.constraints.status;
        let id = colocation.configured_id(status).unwrap_or_default();
        let (score, role) = (format_score(colocation.score), colocation.primary_role);
        let details = match side {
            _ if is_loop => format!("id={id} - loop"),
            _ if role <= Role::Started => format!("score={score}, id={id}"),
            Side::Primary => format!("score={score}, needs role={}, id={id}", role.name()),
            Side::Dependent => format!("score={score}, with role={}, id={id}", role.name()),
        };
        self.outline.item(format_args!("{} ({details})", status[colocation.end(side.opposite())].id));
        let name = |role: Role| (role != Role::Unknown).then(|| role.name());
        self.output.xml(|markup| {
            markup
                .begin("rsc_colocation")
                .attribute("id", id)
                .attribute("rsc", &status[colocation.dependent].id)
                .attribute("with-rsc", &status[colocation.primary].id)
                .attribute("score", score)
                .optional(
                    "node-attribute",
                    colocation.attribute.as_deref().or(status.has(ResourceToolHasNewWords).then_some("#uname")),
                )
                .optional("rsc-role", name(colocation.dependent_role))
                .optional("with-rsc-role", name(role))
                .end();
        });
    }
}
