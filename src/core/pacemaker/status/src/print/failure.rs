//! Shows the operations that have failed.

use super::{Details, Markup, Outline, TimeFormat, View};
use crate::{Failure, Status, is_probe, split_operation_key};
use core_agents::{ExecStatus, ocf};
use core_cib_model::{
    status::names,
    values::{Notation, format_millis_with},
};
use core_xml::escaped;

impl<'a> View<'a> {
    /// Returns the failed operations that are shown. A probe that cannot succeed on a node is no failure for users.
    pub fn failures(self) -> impl Iterator<Item = &'a Failure> {
        self.status.failures.iter().filter(move |Failure { entry, node, .. }| {
            let is_wanted = split_operation_key(&entry.key).is_some_and(|(id, ..)| self.wants_id(id));
            is_wanted && self.has_node(*node) && !entry.is_impossible_probe()
        })
    }

    /// Shows failed operations.
    pub fn print_failures(self, format: TimeFormat, outline: &mut Outline) {
        let describe = if self.has(Details::TECHNICAL) { as_values } else { as_sentence };
        outline.section("Failed Resource Actions");
        self.failures().for_each(|failure| outline.item(describe(self.status, failure, format)));
        outline.end_or_remove();
    }

    /// Writes `<failures>`, unless there are none.
    pub fn write_failures(self, format: TimeFormat, markup: &mut Markup) {
        let status = self.status;
        markup.list("failures", self.failures(), |markup, Failure { entry, node, .. }| {
            let field = |name| entry.view(&status.input.cib).text(name);
            markup
                .begin("failure")
                .attribute(if field(names::OPERATION_KEY).is_some() { "op_key" } else { "id" }, &entry.key)
                .attribute("node", &status[*node].name)
                .attribute("exitstatus", ocf::describe_in(status.input.release, entry.code))
                // the reference escapes this twice
                .attribute("exitreason", escaped(field(names::EXIT_REASON).unwrap_or("none")))
                .attribute("exitcode", entry.code)
                .optional("call", field(names::CALL_ID))
                .attribute("status", ExecStatus::of(entry.status).name_in(status.input.release));
            if let Some(time) = entry.changed.filter(|time| *time > 0) {
                markup
                    .attribute(names::LAST_RC_CHANGE, (format.local)(time).text(Notation::Calendar))
                    .optional("queued", field(names::QUEUE_TIME))
                    .optional("exec", field(names::EXEC_TIME))
                    .attribute("interval", entry.interval)
                    .attribute("task", entry.task.name());
            }
            markup.end();
        });
    }
}

fn as_values(status: &Status, Failure { entry, node, .. }: &Failure, format: TimeFormat) -> String {
    let field = |name| entry.view(&status.input.cib).text(name).filter(|value| !value.is_empty());
    let mut text = format!(
        "{} on {} '{}' ({}): call={}, status='{}'",
        entry.key,
        status[*node].name,
        ocf::describe_in(status.input.release, entry.code),
        entry.code,
        field(names::CALL_ID).unwrap_or("unknown"),
        ExecStatus::of(entry.status).name_in(status.input.release)
    );
    text.extend(field(names::EXIT_REASON).map(|reason| format!(", exitreason='{reason}'")));
    text.extend(entry.changed.map(|time| format!(", last-rc-change='{}'", (format.readable)(time))));
    for (label, name) in [("queued", names::QUEUE_TIME), ("exec", names::EXEC_TIME)] {
        text.extend(field(name).map(|millis| format!(", {label}={millis}ms")));
    }
    text
}

fn as_sentence(status: &Status, Failure { entry, node, .. }: &Failure, format: TimeFormat) -> String {
    let (id, task, interval) = split_operation_key(&entry.key).unwrap_or_default();
    let format_millis = |millis| format_millis_with(millis, status.has(core_types::Change::TimesHaveSingleUnits));
    let operation = match interval {
        _ if is_probe(task, interval) => "probe",
        0 => task,
        _ => &format!("{}-interval {task}", format_millis(interval.into())),
    };
    let code = ocf::describe_in(status.input.release, entry.code);
    let result = match (ExecStatus::of(entry.status), entry.exit_reason.as_str()) {
        (ExecStatus::Done, "") => format!("returned '{code}'"),
        (ExecStatus::Done, reason) => format!("returned '{code}' ({reason})"),
        (other, "") => format!("could not be executed ({})", other.name_in(status.input.release)),
        (other, reason) => format!("could not be executed ({}: {reason})", other.name_in(status.input.release)),
    };
    let mut text = format!("{id} {operation} on {} {result}", status[*node].name);
    text.extend(entry.changed.map(|time| format!(" at {}", (format.readable)(time))));
    let duration = entry.view(&status.input.cib).duration().and_then(|millis| u64::try_from(millis).ok());
    text.extend(duration.filter(|millis| *millis > 0).map(|millis| format!(" after {}", format_millis(millis))));
    text
}
