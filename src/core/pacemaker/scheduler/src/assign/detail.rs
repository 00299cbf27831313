//! Records the numbers behind the choice of nodes, for users: scores of resources, and capacity.

use crate::Plan;
use core_status::{Markup, NodeId, Outline, RscFlags, RscId, in_hash_order};
use core_values::format_score;
use std::collections::BTreeMap;

/// The step in which a resource gets its node, as the reference names it.
const FINAL_STEP: &str = "pcmk__finalize_assignment";

/// A number, or a group of numbers, that was used to choose nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PlacementDetail {
    /// The score of a resource on a node.
    Score {
        /// The step in which the score was used.
        step: &'static str,
        /// The resource.
        rsc: RscId,
        /// The node.
        node: NodeId,
        /// The score.
        score: i32,
    },
    /// The score that decides whether an instance is promoted.
    PromotionScore {
        /// The instance.
        rsc: RscId,
        /// The node on which the instance can be promoted.
        node: Option<NodeId>,
        /// The score.
        score: i32,
    },
    /// The free capacity of a node.
    Capacity {
        /// When the node has this capacity: `Original` or `Remaining`.
        time: &'static str,
        /// The node.
        node: NodeId,
        /// The free capacity of each kind.
        values: BTreeMap<String, i32>,
    },
    /// The capacity that a resource uses on its node.
    Utilization {
        /// The resource.
        rsc: RscId,
        /// The node.
        node: NodeId,
    },
    /// Something that users should know about the configuration.
    Remark(String),
}

impl Plan {
    /// Records a remark among the placement details. `text` only runs if scores or utilization are shown.
    pub(crate) fn add_remark(&mut self, text: impl FnOnce(&Plan) -> String) {
        if self.settings.show_scores || self.settings.show_utilization {
            let text = text(self);
            self.placement_details.push(PlacementDetail::Remark(text));
        }
    }

    /// Records the scores of a resource and of everything inside it for users (`pe__show_node_weights()`).
    pub(super) fn record_scores(&mut self, step: &'static str, rsc: RscId) {
        self.snapshot_scores(rsc);
        if !self.settings.show_scores {
            return;
        }
        let mut left = vec![rsc];
        while let Some(rsc) = left.pop() {
            let resource = &self.status[rsc];
            if resource.is(RscFlags::ORPHAN) {
                continue;
            }
            let score_on = |node| {
                let score = resource.allowed.score(node)?;
                Some(PlacementDetail::Score { step, rsc, node, score })
            };
            self.placement_details.extend(self.status.nodes().filter_map(score_on));
            left.extend(resource.children.iter().rev());
        }
    }

    /// Records an instance's promotion score and node among the placement details, if scores are shown.
    pub(super) fn record_promotion_score(&mut self, rsc: RscId) {
        if self.settings.show_scores {
            let (node, score) = (self.assigned_node(rsc), self.rsc(rsc).sort_index);
            self.placement_details.push(PlacementDetail::PromotionScore { rsc, node, score });
        }
    }

    /// Records the free capacity of all nodes for users (`pcmk__show_node_capacities()`). `time` is `Original` or `Remaining`.
    pub(crate) fn record_capacities(&mut self, time: &'static str) {
        if self.settings.show_utilization {
            let capacity =
                |node| PlacementDetail::Capacity { time, node, values: self.status[node].utilization.clone() };
            self.placement_details.extend(self.status.nodes().map(capacity));
        }
    }

    /// Records among the placement details that a resource uses a node's capacity, if utilization is shown.
    pub(super) fn record_utilization(&mut self, rsc: RscId, node: NodeId) {
        if self.settings.show_utilization {
            self.placement_details.push(PlacementDetail::Utilization { rsc, node });
        }
    }

    /// Adds the numbers behind the choice of nodes to a text, if they were recorded. A quiet text has no remarks.
    pub fn print_placement_details(&self, is_quiet: bool, outline: &mut Outline) {
        let (rsc_id, node_name) = (|rsc: RscId| &self.status[rsc].id, |node: NodeId| &self.status[node].name);
        let join = |values: &BTreeMap<String, i32>| -> String {
            in_hash_order(values).into_iter().map(|(name, value)| format!(" {name}={value}")).collect()
        };
        for detail in &self.placement_details {
            outline.item(match detail {
                PlacementDetail::Remark(_) if is_quiet => continue,
                PlacementDetail::Remark(text) => text.clone(),
                PlacementDetail::Score { step, rsc, node, score } => {
                    let (id, node, score) = (rsc_id(*rsc), node_name(*node), format_score(*score));
                    format!("{step}: {id} allocation score on {node}: {score}")
                }
                PlacementDetail::PromotionScore { rsc, node, score } => {
                    let node = node.map_or("none", |node| node_name(node));
                    format!("{} promotion score on {node}: {}", rsc_id(*rsc), format_score(*score))
                }
                PlacementDetail::Capacity { time, node, values } => {
                    format!("{time}: {} capacity:{}", node_name(*node), join(values))
                }
                PlacementDetail::Utilization { rsc, node } => {
                    let used = join(&self.status.definition(*rsc).utilization);
                    format!("{FINAL_STEP}: {} utilization on {}:{used}", rsc_id(*rsc), node_name(*node))
                }
            });
        }
    }

    /// Adds the numbers behind the choice of nodes to a document, if they were recorded.
    pub fn write_placement_details(&self, markup: &mut Markup) {
        let (rsc_id, node_name) = (|rsc: RscId| &self.status[rsc].id, |node: NodeId| &self.status[node].name);
        let write_all = |markup: &mut Markup, values: &BTreeMap<String, i32>| {
            in_hash_order(values).into_iter().for_each(|(name, value)| markup.text_element(name, value));
        };
        for detail in &self.placement_details {
            match detail {
                PlacementDetail::Remark(_) => continue,
                PlacementDetail::Score { step, rsc, node, score } => {
                    markup.begin("node_weight").attribute("function", step).attribute("node", node_name(*node));
                    markup.attribute("score", format_score(*score)).attribute("id", rsc_id(*rsc));
                }
                PlacementDetail::PromotionScore { rsc, node, score } => {
                    markup.begin("promotion_score").attribute("id", rsc_id(*rsc));
                    markup.attribute("score", format_score(*score)).optional("node", node.map(node_name));
                }
                PlacementDetail::Capacity { time, node, values } => {
                    markup.begin("capacity").attribute("node", node_name(*node)).attribute("comment", time);
                    write_all(markup, values);
                }
                PlacementDetail::Utilization { rsc, node } => {
                    markup.begin("utilization").attribute("resource", rsc_id(*rsc));
                    markup.attribute("node", node_name(*node)).attribute("function", FINAL_STEP);
                    write_all(markup, &self.status.definition(*rsc).utilization);
                }
            }
            markup.end();
        }
    }
}
