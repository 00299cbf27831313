//! Writes the output as text.

use super::{Item, Phase, Sections};
use core_scheduler::{Step, Tense};
use core_status::{Outline, Status, printable};
use core_types::{Change, Release};
use pacemaker_admin::simulation::status_options;

/// A text that is being made.
#[derive(Clone, Debug)]
pub struct Text {
    sections: Sections,
    release: Release,
    outline: Outline,
    /// Whether an empty line separates the next section from the one before.
    has_section: bool,
}

impl Text {
    /// Creates an empty text. Programs read scores, so that one with scores has no titles and no indentation unless `is_fancy`.
    #[must_use]
    pub fn new(sections: Sections, release: Release, is_fancy: bool) -> Text {
        let is_for_programs = match release.has(Change::NewWording) {
            true => sections.scores && sections.is_quiet,
            false => sections.scores || sections.utilization,
        };
        let outline = if is_for_programs && !is_fancy { Outline::plain() } else { Outline::new() };
        Text { sections, release, outline, has_section: false }
    }

    /// Adds an item. With `--quiet`, leaves out the time, the status, the summary and the steps.
    pub fn add(&mut self, item: Item<'_>) {
        let Sections { is_quiet, scores, utilization, .. } = self.sections;
        match item {
            Item::Time(text) if !is_quiet => self.outline.line(text),
            Item::Status(phase, status) if !is_quiet => self.add_status(phase, status),
            Item::Events(steps) => self.add_steps("Performing Requested Modifications", steps),
            Item::Placement(plan) => {
                self.begin_section();
                let word = if self.release.has(Change::NewWording) { "Assignment" } else { "Allocation" };
                self.outline.begin(match (scores, utilization) {
                    (true, true) => format!("{word} Scores and Utilization Information"),
                    (true, false) => format!("{word} Scores"),
                    _ => "Utilization Information".to_owned(),
                });
                plan.print_placement_details(is_quiet, &mut self.outline);
                self.outline.end();
            }
            Item::Summary(plan) if !is_quiet => {
                self.begin_section();
                self.outline.begin("Transition Summary");
                plan.summary().into_iter().for_each(|line| self.outline.item(line));
                self.outline.end();
            }
            Item::Transition(steps) => self.add_steps("Executing Cluster Transition", steps),
            Item::Timing(file, plan, seconds) => {
                if !self.has_section {
                    self.begin_section();
                    self.outline.begin("Timings");
                }
                if let Some(plan) = plan {
                    plan.print_placement_details(is_quiet, &mut self.outline);
                }
                self.outline.item(format_args!("Testing {} ... {seconds:.2} secs", file.display()));
            }
            Item::Explanation(plan, rsc, advice) => {
                self.begin_section();
                self.outline.line(printable(&plan.story(rsc).tell(Tense::Present, None)));
                plan.explain(rsc).iter().for_each(|explained| explained.print(&mut self.outline));
                match advice {
                    Some(Ok(advice)) => advice.print(&plan.status()[rsc].id, &mut self.outline),
                    Some(Err(obstacle)) => self.outline.line(format_args!("Impossible: {obstacle}")),
                    None => {}
                }
            }
            Item::Time(_) | Item::Status(..) | Item::Summary(_) => {}
        }
    }

    /// Returns the text of all items that were added.
    #[must_use]
    pub fn finish(self) -> String {
        self.outline.into_text()
    }

    /// Separates a section from the one before with an empty line, even if that section is empty.
    fn begin_section(&mut self) {
        if self.has_section {
            self.outline.blank();
        }
        self.has_section = true;
    }

    /// Adds a section with the steps of a simulation. With `--quiet`, the section is empty.
    fn add_steps(&mut self, title: &str, steps: &[Step]) {
        self.begin_section();
        if !self.sections.is_quiet {
            self.outline.begin(title);
            steps.iter().for_each(|step| step.print(&mut self.outline));
            self.outline.end();
        }
    }

    /// Adds the section with the cluster's status. Before the current status, notes maintenance mode and disabled or
    /// blocked resources.
    fn add_status(&mut self, phase: Phase, status: &Status) {
        let title = match phase {
            Phase::Current => {
                self.add_restrictions(status);
                "Current cluster status"
            }
            Phase::Revised => "Revised Cluster Status",
        };
        self.begin_section();
        self.outline.begin(title);
        status.print(status_options(self.sections, phase), &mut self.outline);
        self.outline.end();
    }

    /// Shows what keeps the cluster from managing resources.
    fn add_restrictions(&mut self, status: &Status) {
        if status.options.maintenance_mode {
            self.begin_section();
            self.outline.line("\n              *** Resource management is DISABLED ***");
            self.outline.line("  The cluster will not attempt to start, stop or recover services");
        }
        let counts = status.counts();
        if counts.disabled > 0 || counts.blocked > 0 {
            self.begin_section();
            self.outline.line(format_args!(
                "{} of {} resource instances DISABLED and {} BLOCKED from further action due to failure",
                counts.disabled, counts.all, counts.blocked
            ));
        }
    }
}
