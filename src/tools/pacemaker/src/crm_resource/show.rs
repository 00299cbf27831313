//! Shows resources: their states, nodes and definitions.

use super::Job;
use crate::base::{Failure, Outcome, write_list};
use core_messages::exit;
use core_status::{Details, Markup, Outline, Role, RscFlags, RscId, View};
use core_xml::Document;

/// The values that flags have in C. pacemaker's lab reads them.
const FLAG_VALUES: [(RscFlags, u64); 15] = [
    (RscFlags::ORPHAN, 1),
    (RscFlags::MANAGED, 1 << 1),
    (RscFlags::BLOCKED, 1 << 2),
    (RscFlags::NOTIFY, 1 << 4),
    (RscFlags::UNIQUE, 1 << 5),
    (RscFlags::FENCE_DEVICE, 1 << 6),
    (RscFlags::PROMOTABLE, 1 << 7),
    (RscFlags::CRITICAL, 1 << 15),
    (RscFlags::FAILED, 1 << 16),
    (RscFlags::ALLOW_MIGRATE, 1 << 23),
    (RscFlags::FAILURE_IGNORED, 1 << 24),
    (RscFlags::MAINTENANCE, 1 << 26),
    (RscFlags::NEEDS_QUORUM, 1 << 28),
    (RscFlags::NEEDS_FENCING, 1 << 29),
    (RscFlags::NEEDS_UNFENCING, 1 << 30),
];
/// The flags in C that all resources have before a transition is planned: provisional and runnable.
const UNPLANNED: u64 = 1 << 8 | 1 << 18;

impl Job<'_> {
    pub(super) fn show_all(&mut self) -> Outcome {
        let (view, mut outline) =
            (View::new(self.status, Details::INACTIVE | Details::NO_NODES | Details::PENDING), Outline::new());
        let has_any = view.print_resources(&mut outline);
        self.output.text(&outline.into_text());
        self.output.xml(|markup| view.write_resources(markup));
        if has_any { Ok(()) } else { Err(Failure::silent(exit::NO_SUCH_OBJECT)) }
    }

    fn all(&self) -> Vec<RscId> {
        self.status.resources.outermost().iter().flat_map(|rsc| self.status.resources.tree(*rsc)).collect()
    }

    pub(super) fn show_ids(&mut self) -> Outcome {
        let resources = self.all().into_iter().map(|rsc| &self.status[rsc]);
        let ids: Vec<&String> =
            resources.filter(|resource| resource.children.is_empty()).map(|resource| &resource.id).collect();
        if ids.is_empty() {
            return Err(self.output.refuse(exit::NO_SUCH_OBJECT, "NO resources configured\n"));
        }
        write_list("resource names", Some("resource"), &ids, self.output);
        Ok(())
    }

    /// Shows resources and colocations for pacemaker's lab.
    pub(super) fn show_for_lab(&mut self) -> Outcome {
        let (status, cib) = (self.status, &self.status.input.cib);
        for rsc in self.all() {
            let (resource, definition) = (&status[rsc], status.resources.definition(rsc));
            let fields = [
                definition.element.as_str(),
                &resource.id,
                resource.history_name.as_ref().unwrap_or(&resource.id),
                resource.parent.map_or("NA", |parent| &status[parent].id),
                definition.provider.as_deref().unwrap_or("NA"),
                definition.class.as_deref().unwrap_or("(null)"),
                definition.agent.as_deref().unwrap_or("(null)"),
                status.current_node(rsc).map_or("NA", |node| &status[node].name),
                if definition.is_of_class("stonith") { "0" } else { "1" },
            ];
            let flags = FLAG_VALUES
                .iter()
                .filter(|(flag, _)| resource.is(*flag))
                .fold(UNPLANNED, |all, (_, value)| all | value);
            self.output.remark(format_args!("Resource: {} {flags} {flags:#018x}", fields.join(" ")));
        }
        let constraints = status.input.section("constraints").into_iter().flat_map(|section| cib.elements(section));
        for colocation in constraints.filter(|constraint| cib.is_named(*constraint, "rsc_colocation")) {
            let fields = ["id", "rsc", "with-rsc", "score", "rsc-role", "with-rsc-role"]
                .map(|name| cib.attribute(colocation, name).unwrap_or("NA"));
            self.output.remark(format_args!("Constraint rsc_colocation {}", fields.join(" ")));
        }
        Ok(())
    }

    pub(super) fn show_nodes(&mut self) -> Outcome {
        let (status, name, rsc) = (self.status, self.name()?, self.rsc()?);
        // the name of what a clone contains stands for all instances
        let whole = &status[if status[rsc].history_name.as_deref() == Some(name) && status[rsc].id != name {
            status.resources.top_level(rsc)
        } else {
            rsc
        }];
        let parts = if whole.is_clone() { &whole.children[..] } else { &[rsc] };
        self.output.xml(|markup| _ = markup.begin("nodes").attribute("resource", name));
        let places: Vec<_> = parts
            .iter()
            .flat_map(|part| status[*part].running_on.iter().map(|node| (*part, &status[*node].name)))
            .collect();
        for (part, node) in places.iter().rev() {
            let is_promoted = status.resources.role(*part, true) == Role::Promoted;
            self.output.answer(
                node,
                format_args!("resource {name} is running on: {node}{}", if is_promoted { " Promoted" } else { "" }),
            );
            self.output.xml(|markup| {
                markup.begin("node").optional("state", is_promoted.then_some("promoted")).end_with_text(node);
            });
        }
        self.output.xml(Markup::end);
        if places.is_empty() && !self.output.is_quiet && !self.output.is_xml() {
            self.output.error(format_args!("resource {name} is NOT running"));
        }
        Ok(())
    }

    /// Returns a resource's element. One that the cluster has added or that is an orphan gets a new one.
    pub(super) fn definition(&self, rsc: RscId, is_expanded: bool) -> Document {
        let (input, definition) = (&self.status.input, self.status.resources.definition(rsc));
        match input
            .cib
            .with_id(&definition.id)
            .iter()
            .find(|element| input.cib.is_named(**element, &definition.element))
        {
            Some(element) if is_expanded => input.expanded(*element),
            Some(element) => input.cib.extract(*element),
            None => {
                let fields = [
                    ("id", Some(&definition.id)),
                    ("class", definition.class.as_ref()),
                    ("provider", definition.provider.as_ref()),
                    ("type", definition.agent.as_ref()),
                ];
                let fields: Vec<_> =
                    fields.into_iter().filter_map(|(name, value)| Some((name, value?.as_str()))).collect();
                core_admin::element(&definition.element, &fields)
            }
        }
    }

    pub(super) fn show_definition(&mut self, is_expanded: bool) -> Outcome {
        let (rsc, view, mut outline) =
            (self.defined_rsc()?, View::new(self.status, Details::PENDING), Outline::plain());
        view.print_resource(rsc, &mut outline);
        self.output.line(outline.into_text() + "Resource XML:");
        self.output.xml(|markup| view.write_resource(rsc, markup.begin("resource_config")));
        self.output.document("xml", &self.definition(rsc, is_expanded));
        self.output.xml(Markup::end);
        Ok(())
    }
}
