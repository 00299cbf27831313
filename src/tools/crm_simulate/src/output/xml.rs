//! Writes the output as XML, by the schemas in the folder `api` of pacemaker's schemas.

use super::{Item, Phase, status_options};
use crate::Sections;
use core_scheduler::Tense;
use core_status::Markup;
use core_types::Release;

#[derive(Clone, Debug)]
pub(super) struct XmlWriter {
    sections: Sections,
    release: Release,
    markup: Markup,
    errors: Vec<String>,
    has_timings: bool,
}

impl XmlWriter {
    /// Opens the root element `pacemaker-result`. `request` is the command line.
    pub(super) fn new(sections: Sections, release: Release, request: &str) -> XmlWriter {
        let markup = Markup::for_result(release, request);
        XmlWriter { sections, release, markup, errors: Vec::new(), has_timings: false }
    }

    /// Adds an item. What only helps people to read the text is left out. Nothing is left out for `--quiet`.
    pub(super) fn add(&mut self, item: Item<'_>) {
        let markup = &mut self.markup;
        match item {
            Item::Time(_) => return,
            Item::Status(phase, status) => {
                markup.begin(if phase == Phase::Current { "cluster_status" } else { "revised_cluster_status" });
                status.write(status_options(self.sections, phase), markup);
            }
            Item::Events(steps) => {
                markup.begin("modifications");
                steps.iter().for_each(|step| step.write(markup));
            }
            Item::Placement(plan) => {
                markup.begin(match (self.sections.scores, self.sections.utilization) {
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
                if !self.has_timings {
                    markup.begin("timings");
                    self.has_timings = true;
                }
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
            Item::Version => {
                markup.begin_version(self.release);
            }
        }
        markup.end();
    }

    /// Stores an error for the element `status`, which [`XmlWriter::finish`] writes.
    pub(super) fn add_error(&mut self, error: &str) {
        self.errors.push(error.to_owned());
    }

    /// Appends the element `status` with the exit code and the errors, and returns the whole document.
    pub(super) fn finish(self, code: u8) -> String {
        let XmlWriter { mut markup, errors, has_timings, .. } = self;
        if has_timings {
            markup.end();
        }
        markup.into_result(code, &errors)
    }
}
