//! Shows how often resources have failed on each node, and which operations ran there.

use super::{Details, Markup, Outline, TimeFormat, View};
use crate::{FailCount, HistoryEntry, NodeIndex, RscId, Task, is_probe, sort::sort_list};
use core_agents::ocf;
use core_cib_model::status::{NodeState, names};
use core_types::Change;
use core_xml::Element;

/// What is shown of a resource's history on a node.
struct Record<'a> {
    id: &'a str,
    rsc: RscId,
    failures: FailCount,
    operations: Vec<HistoryEntry>,
}

fn task_name(entry: &HistoryEntry) -> &str {
    if is_probe(entry.task.name(), entry.interval) { "probe" } else { entry.task.name() }
}

impl<'a> View<'a> {
    /// Returns the records of each node that is online.
    fn records(self) -> Vec<(NodeIndex, Vec<Record<'a>>)> {
        let (status, input) = (self.status, &self.status.input);
        let nodes = NodeState::all_in(&input.cib).filter_map(|state| {
            let id = state.id()?;
            let node = self.shown_nodes().find(|node| status[*node].id.eq_ignore_ascii_case(id))?;
            status[node]
                .online
                .then(|| (node, state.resources().filter_map(|history| self.record(node, history.element())).collect()))
        });
        nodes.collect()
    }

    /// Returns what is shown of an `lrm_resource`, if anything.
    fn record(self, node: NodeIndex, history: Element) -> Option<Record<'a>> {
        let resources = &self.status.resources;
        let has_operations = self.has(Details::OPERATIONS);
        let operations =
            if has_operations { Some(self.operations(history)).filter(|all| !all.is_empty())? } else { Vec::new() };
        let id = self.status.input.cib.id(history)?;
        let rsc = resources.find(id)?;
        let is_wanted =
            if resources[resources.top_level(rsc)].is_group() { self.includes(rsc) } else { self.concerns(rsc) };
        let failures = self.status.recorded_failures(node, rsc);
        let id = if has_operations { resources.printable_id(rsc) } else { id };
        (is_wanted && (has_operations || failures.count > 0)).then_some(Record { id, rsc, failures, operations })
    }

    /// Returns the operations in their order, without notifications and without probes that found nothing.
    fn operations(self, history: Element) -> Vec<HistoryEntry> {
        let input = &self.status.input;
        let mut entries: Vec<HistoryEntry> =
            input.cib.elements(history).filter_map(|entry| HistoryEntry::read(input, entry)).collect();
        entries.retain(|entry| {
            entry.task != Task::Notify && (task_name(entry), entry.code) != ("probe", ocf::NOT_RUNNING)
        });
        let mut sorted: Vec<&HistoryEntry> = entries.iter().collect();
        sort_list(&mut sorted, |one, other| one.compare(other, input, true));
        sorted.into_iter().cloned().collect()
    }

    /// Returns an operation's interval, and its times if they are shown.
    fn times(self, entry: &HistoryEntry, format: TimeFormat) -> impl Iterator<Item = (&'static str, String)> {
        let millis = |name| (name, entry.view(&self.status.input.cib).text(name).map(|millis| format!("{millis}ms")));
        let times = [
            ("interval", (entry.interval > 0).then(|| format!("{}ms", entry.interval))),
            (names::LAST_RC_CHANGE, entry.changed.filter(|time| *time > 0).map(format.readable)),
            millis(names::EXEC_TIME),
            millis(names::QUEUE_TIME),
        ];
        let count = if self.has(Details::TIMING) { times.len() } else { 1 };
        times.into_iter().take(count).filter_map(|(name, value)| Some((name, value?)))
    }

    fn describe_operation(self, entry: &HistoryEntry, format: TimeFormat) -> String {
        let mut values: Vec<String> =
            self.times(entry, format).map(|(name, value)| format!("{name}=\"{value}\"")).collect();
        if self.has(Details::TIMING) {
            values.push(format!("rc={} ({})", entry.code, ocf::describe_in(self.status.input.release, entry.code)));
        }
        format!(
            "({}) {}{}{}",
            entry.call,
            task_name(entry),
            if values.is_empty() { "" } else { ": " },
            values.join(" ")
        )
    }

    /// Shows the histories, unless no node is online.
    pub fn print_histories(self, format: TimeFormat, outline: &mut Outline) {
        let nodes = self.records();
        if nodes.is_empty() {
            return;
        }
        outline.section(if self.has(Details::OPERATIONS) { "Operations" } else { "Migration Summary" });
        for (node, records) in nodes {
            outline.begin(format_args!("Node: {}", self.node_name(node)));
            for Record { id, rsc, failures: FailCount { count, last }, operations } in records {
                let mut line = format!("{id}: migration-threshold={}", self.status[rsc].migration_threshold);
                line.extend((count > 0).then(|| format!(" fail-count={count}")));
                line.extend((last > 0).then(|| format!(" last-failure='{}'", (format.readable)(last))));
                if operations.is_empty() {
                    outline.item(line);
                } else {
                    outline.begin(line);
                    operations.iter().for_each(|entry| outline.item(self.describe_operation(entry, format)));
                    outline.end();
                }
            }
            outline.end_or_remove();
        }
        outline.end();
    }

    /// Writes `<node_history>`, unless no node is online.
    pub fn write_histories(self, format: TimeFormat, markup: &mut Markup) {
        markup.list("node_history", self.records(), |markup, (node, records)| {
            if !records.is_empty() {
                markup.begin("node").attribute("name", &self.status[node].name);
                records.iter().for_each(|record| self.write_record(record, format, markup));
                markup.end();
            }
        });
    }

    fn write_record(self, record: &Record<'_>, format: TimeFormat, markup: &mut Markup) {
        let FailCount { count, last } = record.failures;
        markup
            .begin("resource_history")
            .attribute("id", record.id)
            .attribute("orphan", false)
            .optional("removed", self.status.has(Change::NewOptionNames).then_some(false))
            .attribute("migration-threshold", self.status[record.rsc].migration_threshold)
            .optional("fail-count", (count > 0).then_some(count))
            .optional("last-failure", (last > 0).then(|| (format.readable)(last)));
        for entry in &record.operations {
            markup.begin("operation_history").attribute("call", entry.call).attribute("task", task_name(entry));
            markup
                .attribute("rc", entry.code)
                .attribute("rc_text", ocf::describe_in(self.status.input.release, entry.code));
            self.times(entry, format).fold(&mut *markup, |markup, (name, value)| markup.attribute(name, value)).end();
        }
        markup.end();
    }
}
