//! The digests that the scheduler compares with a resource's history, for `crm_resource --digests` and `pcmk_resource_digests()`.

use core_cib_model::{
    status::names,
    values::{parse_timeout, to_millis},
};
use core_status::{Digested, Markup, NodeIndex, RscId, Status, Task, in_hash_order, parameters_digest};
use core_xml::Escapes;
use std::{collections::BTreeMap, sync::Arc};

/// The digest of one selection of parameters.
#[derive(Debug)]
struct Digest {
    kind: &'static str,
    hash: Arc<str>,
    parameters: BTreeMap<String, String>,
}

/// The digests of a primitive on a node.
#[derive(Debug)]
pub struct Digests<'a> {
    resource: &'a str,
    node: &'a str,
    task: Task,
    /// In milliseconds.
    interval: u32,
    overrides: &'a BTreeMap<String, String>,
    all: Vec<Digest>,
}

impl<'a> Digests<'a> {
    /// Computes the digests, with `overrides` in place of configured values. Returns `None` unless the resource is a primitive.
    #[must_use]
    pub fn of(
        status: &'a Status,
        rsc: RscId,
        node: NodeIndex,
        overrides: &'a BTreeMap<String, String>,
    ) -> Option<Digests<'a>> {
        let input = &status.input;
        let id = &status[rsc].id;
        if !status[rsc].is_primitive() {
            return None;
        }

        // the record that the scheduler checks for changes
        let entry = input
            .recorded_operations(&status[node].name, status[rsc].history_name.as_ref().unwrap_or(id))
            .into_iter()
            .max_by_key(|entry| {
                let is_activation = entry.interval == 0
                    && matches!(entry.task, Task::Start | Task::Monitor | Task::Promote | Task::MigrateFrom);
                (
                    is_activation,
                    entry.interval > 0,
                    !entry.is_last_failure(),
                    entry.view(&input.cib).text(names::OP_RESTART_DIGEST).is_some(),
                    entry.call,
                )
            });
        let task = entry.as_ref().map_or(&Task::Start, |entry| &entry.task);
        let interval =
            overrides.get("CRM_meta_interval").and_then(|millis| parse_timeout(&format!("{millis}ms"))).map(to_millis);
        let interval = interval.or(entry.as_ref().map(|entry| entry.interval)).unwrap_or(0);

        let Digested { all, public, restart, .. } =
            Digested::of(status, rsc, (task, interval), node, entry.as_ref(), overrides);
        let selections = [("all", Some(all)), ("non-private", Some(public)), ("non-reloadable", restart)];
        let all = selections.into_iter().filter_map(|(kind, parameters)| {
            let parameters = parameters?;
            Some(Digest { kind, hash: parameters_digest(&parameters, Escapes::of_cib(&input.cib)), parameters })
        });

        Some(Digests {
            resource: id,
            node: &status[node].name,
            task: task.clone(),
            interval,
            overrides,
            all: all.collect(),
        })
    }

    /// Returns a line for each digest.
    pub fn lines(&self) -> impl Iterator<Item = String> {
        self.all.iter().map(|Digest { kind, hash, .. }| format!("{hash} ({kind} parameters)"))
    }

    /// Adds the digests and their parameters to a document.
    pub fn write(&self, markup: &mut Markup) {
        markup.begin("digests").attribute("resource", self.resource).attribute("node", self.node);
        markup.attribute("task", &self.task).attribute("interval", format_args!("{}ms", self.interval));

        for Digest { kind, hash, parameters } in &self.all {
            let mut pairs = in_hash_order(parameters);
            pairs.sort_by_key(|(name, _)| (name.starts_with("CRM_meta_"), !self.overrides.contains_key(*name)));

            markup.begin("digest").attribute("type", kind.replace('-', "")).attribute("hash", hash);
            pairs
                .into_iter()
                .fold(markup.begin("parameters"), |markup, (name, value)| markup.attribute(name, value))
                .end();
            markup.end();
        }
        markup.end();
    }
}
