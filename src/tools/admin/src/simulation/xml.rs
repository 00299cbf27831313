//! Writes the output as XML, by the schemas in the folder `api` of pacemaker's schemas.

use super::{Item, Sections, item::status_options};
use core_scheduler::Tense;
use core_status::Markup;

/// Adds an item. What only helps people to read the text is left out. Nothing is left out for `--quiet`.
pub fn write_item(item: Item<'_>, sections: Sections, markup: &mut Markup) {
    match item {
        Item::Time(_) => return,
        Item::Status(phase, status) => {
            markup.begin(phase.element());
            status.write(status_options(sections, phase), markup);
        }
        Item::Events(steps) => {
            markup.begin("modifications");
            steps.iter().for_each(|step| step.write(markup));
        }
        Item::Placement(plan) => {
            markup.begin(match (sections.scores, sections.utilization) {
                (true, true) => "allocations_utilizations",
                (true, false) => "allocations",
                _ => "utilizations",
            });
            plan.write_placement_details(markup);
        }
        Item::Summary(plan) => {
            markup.begin("actions");
            plan.write_summary(markup);
        }
        Item::Transition(steps) => {
            markup.begin("transition");
            steps.iter().for_each(|step| step.write(markup));
        }
        Item::Timing(file, plan, seconds) => {
            if let Some(plan) = plan {
                plan.write_placement_details(markup);
            }
            markup.begin("timing").attribute("file", file.display());
            markup.attribute("duration", format_args!("{seconds:.6}"));
        }
        Item::Explanation(plan, rsc, advice) => {
            markup.begin("explanation").attribute("resource", &plan.status()[rsc].id);
            markup.attribute("summary", plan.story(rsc).tell(Tense::Present, None));
            plan.explain(rsc).iter().for_each(|explained| explained.write(markup));
            match advice {
                Some(Ok(advice)) => advice.write(markup),
                Some(Err(obstacle)) => {
                    markup.begin("placement").attribute("possible", false).attribute("reason", obstacle).end();
                }
                None => {}
            }
        }
    }
    markup.end();
}
