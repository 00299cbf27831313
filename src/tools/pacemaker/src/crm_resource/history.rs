//! Shows recorded operations, and the digests that they are compared with.

use super::Job;
use crate::base::{Failure, Outcome};
use core_admin::digests::Digests;
use core_agents::ExecStatus;
use core_cib_model::status::{NodeState, names};
use core_messages::exit;
use core_status::{Details, History, HistoryEntry, Markup, View};

impl Job<'_> {
    pub(super) fn show_operations(&mut self, wants_all: bool) -> Outcome {
        let (status, input) = (self.status, &self.status.input);
        let mut operations = Vec::new();
        for state in NodeState::all_in(&input.cib) {
            let node = state.name().and_then(|name| status.nodes.find(name));
            let node = node.filter(|node| {
                self.node().is_none_or(|wanted| wanted == *node)
                    && (status[*node].online || status.options.fencing_enabled)
            });
            for (node, id, element) in
                state.resources().filter_map(|history| Some((node?, history.id()?, history.element())))
            {
                let history = History::read(input, element);
                if self.options.resource.as_ref().is_none_or(|wanted| wanted.eq_ignore_ascii_case(id))
                    && (wants_all || !history.is_stopped())
                {
                    let first = history.start.filter(|_| !wants_all).unwrap_or(0);
                    operations
                        .extend(history.entries.into_iter().skip(first).map(|entry| (&status[node].name, id, entry)));
                }
            }
        }
        if !operations.is_empty() {
            self.output.xml(|markup| _ = markup.begin("operations"));
            operations.iter().for_each(|(node, id, entry)| self.show_operation(node, id, entry));
            self.output.xml(Markup::end);
        }
        Ok(())
    }

    fn show_operation(&mut self, node: &str, id: &str, entry: &HistoryEntry) {
        let (resources, view) = (&self.status.resources, View::new(self.status, Details::NO_NODES | Details::PENDING));
        let (HistoryEntry { key, call, code, .. }, state, rsc) =
            (entry, ExecStatus::of(entry.status).name_in(self.status.input.release), resources.find(id));
        let (time, duration) = (
            entry.changed.map(sys_os::text_of_time),
            entry.changed.and(entry.view(&self.status.input.cib).text(names::EXEC_TIME)),
        );
        let resource = rsc.map_or_else(
            || format!("Unknown resource {id}"),
            |rsc| view.describe_primitive(rsc, resources.printable_id(rsc), None),
        );
        let times =
            time.as_ref().map(|time| format!(", last-rc-change='{time}', exec={}ms", duration.unwrap_or("(null)")));
        self.output.line(format_args!(
            "{resource}: {key} (node={node}, call={call}, rc={code}{}): {state}",
            times.unwrap_or_default()
        ));
        self.output.xml(|markup| {
            markup
                .begin("operation")
                .attribute("op", key)
                .attribute("node", node)
                .attribute("call", call)
                .attribute("rc", code)
                .attribute("status", state);
            if let Some(rsc) = rsc {
                let definition = resources.definition(rsc);
                let agent = [&definition.class, &definition.provider, &definition.agent]
                    .map(|part| part.as_deref().unwrap_or_default());
                markup.attribute("rsc", resources.printable_id(rsc)).attribute("agent", agent.join(":"));
            }
            markup.optional(names::LAST_RC_CHANGE, time).optional(names::EXEC_TIME, duration).end();
        });
    }

    pub(super) fn show_digests(&mut self) -> Outcome {
        let digests = Digests::of(self.status, self.rsc()?, self.required_node()?, &self.options.overrides)
            .ok_or(Failure::silent(exit::UNIMPLEMENTED))?;

        digests.lines().for_each(|line| self.output.line(line));
        self.output.xml(|markup| digests.write(markup));
        Ok(())
    }
}
