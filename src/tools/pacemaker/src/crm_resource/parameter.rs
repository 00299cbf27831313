//! Shows and changes the definition of a resource.

use super::{Job, refused};
use crate::{
    base::{Explain, Failure, Outcome, write_list},
    cluster::cib::Cib,
};
use core_admin::parameter::{INSTANCE, META, Parameter, SECTION, Slot, followers};
use core_cib_model::rules::{effective_values, sets_in};
use core_messages::{cib::Operation, exit};
use core_status::{RscId, without_instance};
use core_types::Change::ResourceToolHasNewWords;
use core_xml::{Document, is_name};

impl<'a> Job<'a> {
    pub(super) fn show_parameter(&mut self, name: &str) -> Outcome {
        let (status, rsc) = (self.status, self.defined_rsc()?);
        let (id, active) = (&status[rsc].id, status.summarize_active(rsc));
        if active.all > 1 {
            self.output
                .error(format_args!("{id} is active on more than one node, returning the default value for {name}"));
        }
        let value = match self.options.set_kind() {
            INSTANCE if !self.options.element => {
                status.parameters(rsc, active.node.filter(|_| active.all == 1)).get(name).cloned()
            }
            META => status.resources.meta_text(rsc, name).map(str::to_owned),
            kind => match self.definition(rsc, true) {
                own if self.options.element => own.attribute(own.root(), name).map(str::to_owned),
                own => effective_values(&own, &sets_in(&own, own.root(), kind, ""), &status.input.now).remove(name),
            },
        };
        match value {
            Some(value) => write_list("attributes", Some(name), &[value], self.output),
            None => self.output.error(format_args!("Attribute '{name}' not found for '{id}'")),
        }
        Ok(())
    }

    fn parameter<'b>(&self, stored: &'b Document, name: &'b str) -> Parameter<'b>
    where
        'a: 'b,
    {
        let options = self.options;
        Parameter {
            status: self.status,
            stored,
            kind: Some(options.set_kind()),
            name,
            set: options.set_name.as_deref(),
            id: options.nvpair.as_deref(),
        }
    }

    pub(super) fn set_parameter(&mut self, cib: &mut Cib, name: &str) -> Outcome {
        let (rsc, stored) = (self.defined_rsc()?, cib.query(Some(SECTION)).map_err(refused)?);
        let value = self.options.parameter_value.as_deref().filter(|value| !value.is_empty());
        let value = value.ok_or_else(|| Failure::usage("You need to supply a value with the -v option"))?;
        if self.options.element {
            return self.change_element(cib, &stored, name, Some(value));
        }
        let parameter = self.parameter(&stored, name);
        let mut owners = self.owners(parameter, rsc, "update");
        if parameter.kind == Some(INSTANCE) && !self.options.force {
            self.check_for_meta(parameter, rsc)?;
        }
        if parameter.set.is_some() || parameter.id.is_some() {
            owners.drain(..owners.len() - 1);
        }
        let mut slots = self.slots(parameter, &owners)?;
        if self.options.recursive && self.options.meta {
            let anywhere = Parameter { set: None, id: None, ..parameter };
            for follower in followers(self.status, &owners) {
                let owners = self.owners(anywhere, follower, "update");
                slots.extend(self.slots(anywhere, &owners)?);
            }
        }
        slots.iter().try_for_each(|slot| self.store(cib, slot, Some(value)))?;
        if self.status.has(ResourceToolHasNewWords) {
            self.output.xml(|markup| {
                markup.list("resource-settings", &slots, |markup, slot| {
                    markup
                        .begin(&slot.element)
                        .attribute("id", &slot.owner)
                        .begin(&slot.kind)
                        .attribute("id", &slot.set);
                    markup
                        .begin("nvpair")
                        .attribute("id", &slot.id)
                        .attribute("value", value)
                        .attribute("name", name)
                        .end();
                    markup.end();
                    markup.end();
                });
            });
        }
        Ok(())
    }

    pub(super) fn delete_parameter(&mut self, cib: &mut Cib, name: &str) -> Outcome {
        let (rsc, stored) = (self.defined_rsc()?, cib.query(Some(SECTION)).map_err(refused)?);
        if self.options.element {
            return self.change_element(cib, &stored, name, None);
        }
        let parameter = self.parameter(&stored, name);
        let owners = self.owners(parameter, rsc, "delete");
        self.slots(parameter, &owners)?
            .iter()
            .filter(|slot| slot.value.is_some())
            .try_for_each(|slot| self.store(cib, slot, None))
    }

    /// Fails if a meta-attribute has the parameter's name. The user has probably forgotten `--meta`.
    fn check_for_meta(&mut self, parameter: Parameter<'_>, rsc: RscId) -> Outcome {
        let slot = Parameter { kind: Some(META), ..parameter }.slot(self.status.resources.top_level(rsc));
        let Some(Slot { owner, name, id, value: Some(_), .. }) = slot else { return Ok(()) };
        let advice = "add --meta to change it, or --force for a parameter of that name";
        Err(self
            .output
            .refuse(exit::MULTIPLE, format_args!("'{name}' is a meta-attribute of '{owner}' ({id}): {advice}")))
    }

    /// Tells the user if there are several values.
    fn show_conflict(&mut self, parameter: Parameter<'_>, rsc: RscId) {
        let pairs = parameter.pairs(rsc);
        if pairs.len() > 1 {
            self.output.remark(format_args!("Multiple attributes match name={}", parameter.name));
            for [value, id] in pairs
                .into_iter()
                .map(|pair| ["value", "id"].map(|name| parameter.stored.attribute(pair, name).unwrap_or_default()))
            {
                self.output.remark(format_args!("  Value: {value} \t(id={id})"));
            }
            self.output.line("");
        }
    }

    /// Returns the resources to change, and tells the user if that is another one than `rsc`.
    pub(super) fn owners(&mut self, parameter: Parameter<'_>, rsc: RscId, verb: &str) -> Vec<RscId> {
        let (status, name) = (self.status, parameter.name);
        if !self.options.force && parameter.id.is_none() {
            self.show_conflict(Parameter { kind: None, ..parameter }, status.resources.top_level(rsc));
        }
        let owners = if self.options.force || parameter.kind != Some(META) { vec![rsc] } else { parameter.owners(rsc) };
        let [meant, other] = [rsc, owners[0]].map(|rsc| without_instance(&status[rsc].id));
        if status[rsc].parent == Some(owners[0]) {
            self.output.remark(format_args!("Performing {verb} of '{name}' on '{other}', the parent of '{meant}'"));
        } else if !owners.contains(&rsc) {
            self.output.remark(format_args!(
                "A value for '{name}' already exists in child '{other}', performing {verb} on that instead of '{meant}'"
            ));
        }
        owners
    }

    /// Finds all slots before anything changes.
    pub(super) fn slots(&mut self, parameter: Parameter<'_>, owners: &[RscId]) -> Outcome<Vec<Slot>> {
        let slots = owners.iter().map(|owner| {
            self.show_conflict(parameter, *owner);
            parameter.slot(*owner).ok_or(Failure::silent(exit::MULTIPLE))
        });
        slots.collect()
    }

    /// Sets a value, or removes the pair.
    pub(super) fn store(&mut self, cib: &mut Cib, slot: &Slot, value: Option<&str>) -> Outcome {
        slot.store(cib, value).map_err(refused)?;

        let verb = if value.is_some() { "Set" } else { "Deleted" };
        let names_set = self.options.set_name.is_some() || (slot.value.is_none() && value.is_some());
        let set = if names_set { format!(" set={}", slot.set) } else { String::new() };
        let value = value.map_or_default(|value| format!(" value={value}"));
        self.output
            .remark(format_args!("{verb} '{}' option: id={}{set} name={}{value}", slot.owner, slot.id, slot.name));
        Ok(())
    }

    /// Sets or removes an attribute of the resource's own element.
    fn change_element(&mut self, cib: &mut Cib, stored: &Document, name: &str, value: Option<&str>) -> Outcome {
        if name == "id" || !is_name(name) {
            return Err(Failure::usage(format_args!("'{name}' cannot be changed")));
        }
        let id = without_instance(&self.status[self.defined_rsc()?].id);
        let own = stored.with_id(id).first().and_then(|own| stored.name(*own));
        let kind = own.ok_or(Failure::silent(exit::NO_SUCH_OBJECT))?;

        // Replacing the element would undo what others have changed in it since it was read.
        match value {
            Some(value) => {
                cib.change(Operation::Modify, SECTION, core_admin::element(kind, &[("id", id), (name, value)]))
            }
            None => cib.remove_resource_attribute(id, name, self.status.input.release),
        }
        .map_err(refused)?;
        self.output.remark(value.map_or_else(
            || format!("Deleted attribute: {name}"),
            |value| format!("Set attribute: name={name} value={value}"),
        ));
        Ok(())
    }

    pub(super) fn delete(&mut self, cib: &mut Cib) -> Outcome {
        let (name, is_new) = (self.name()?, self.status.has(ResourceToolHasNewWords));
        if !is_new {
            self.defined_rsc()?;
        }
        let kind = self.options.resource_type.as_deref().filter(|kind| is_name(kind));
        let kind = kind.ok_or_else(|| {
            Failure::new(
                if is_new { exit::USAGE } else { exit::NO_SUCH_OBJECT },
                "You need to specify a resource type with -t",
            )
        })?;
        let deleted = cib.delete_resource(kind, name);
        if is_new {
            deleted.or_fail(format_args!("Could not delete resource {name}"))
        } else {
            deleted.map_err(refused)
        }
    }
}
