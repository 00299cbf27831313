//! The numbers behind the choice of nodes, as users see them: scores of resources, and capacity.

use core_cib_model::values::format_score;
use core_status::{Kind, Markup, NodeIndex, Outline, RscId, Status, in_hash_order};
use core_types::Change;
use std::collections::BTreeMap;

/// Returns the reference's name for the step in which the scores of a resource are used.
pub(super) fn scoring_step(status: &Status, rsc: RscId) -> &'static str {
    match (&status[rsc].kind, status.has(Change::NewWording)) {
        (Kind::Primitive, _) => "pcmk__primitive_assign",
        (Kind::Group(_), _) => "pcmk__group_assign",
        (Kind::Clone(_), false) => "pcmk__clone_allocate",
        (Kind::Clone(_), true) => "pcmk__clone_assign",
        (Kind::Bundle(_), false) => "pcmk__bundle_allocate",
        (Kind::Bundle(_), true) => "pcmk__bundle_assign",
    }
}

/// Returns the reference's name for the step in which a resource gets its node.
fn final_step(status: &Status) -> &'static str {
    if status.has(Change::NewWording) { "pcmk__assign_resource" } else { "pcmk__finalize_assignment" }
}

/// A number, or a group of numbers, that was used to choose nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PlacementDetail {
    /// The score of a resource on a node.
    Score {
        /// The step in which the score was used.
        step: &'static str,
        /// The resource.
        rsc: RscId,
        /// The node.
        node: NodeIndex,
        /// The score.
        score: i32,
    },
    /// The score that decides whether an instance is promoted.
    PromotionScore {
        /// The instance.
        rsc: RscId,
        /// The node on which the instance can be promoted.
        node: Option<NodeIndex>,
        /// The score.
        score: i32,
    },
    /// The free capacity of a node.
    Capacity {
        /// When the node has this capacity: `Original` or `Remaining`.
        time: &'static str,
        /// The node.
        node: NodeIndex,
        /// The free capacity of each kind.
        values: BTreeMap<String, i32>,
    },
    /// The capacity that a resource uses on its node.
    Utilization {
        /// The resource.
        rsc: RscId,
        /// The node.
        node: NodeIndex,
    },
    /// Something that users should know about the configuration.
    Remark(String),
}

impl PlacementDetail {
    /// Adds the detail to a text. A quiet text has no remarks.
    pub(crate) fn print(&self, status: &Status, is_quiet: bool, outline: &mut Outline) {
        let (rsc_id, node_name) = (|rsc: RscId| &status[rsc].id, |node: NodeIndex| &status[node].name);
        let join = |values: &BTreeMap<String, i32>| -> String {
            in_hash_order(values).into_iter().map(|(name, value)| format!(" {name}={value}")).collect()
        };
        outline.item(match self {
            PlacementDetail::Remark(_) if is_quiet => return,
            PlacementDetail::Remark(text) => return outline.line(text),
            PlacementDetail::Score { step, rsc, node, score } => {
                let (id, node, score) = (rsc_id(*rsc), node_name(*node), format_score(*score));
                format!("{step}: {id} allocation score on {node}: {score}")
            }
            PlacementDetail::PromotionScore { rsc, node, score } => {
                let place = match node {
                    Some(node) => format!("on {}", node_name(*node)),
                    None if status.has(Change::NewWording) => "(inactive)".to_owned(),
                    None => "on none".to_owned(),
                };
                format!("{} promotion score {place}: {}", rsc_id(*rsc), format_score(*score))
            }
            PlacementDetail::Capacity { time, node, values } => {
                format!("{time}: {} capacity:{}", node_name(*node), join(values))
            }
            PlacementDetail::Utilization { rsc, node } => {
                let used = join(&status.resources.definition(*rsc).utilization);
                format!("{}: {} utilization on {}:{used}", final_step(status), rsc_id(*rsc), node_name(*node))
            }
        });
    }

    /// Adds the detail to a document.
    pub(crate) fn write(&self, status: &Status, markup: &mut Markup) {
        let (rsc_id, node_name) = (|rsc: RscId| &status[rsc].id, |node: NodeIndex| &status[node].name);
        let write_all = |markup: &mut Markup, values: &BTreeMap<String, i32>| {
            in_hash_order(values).into_iter().for_each(|(name, value)| markup.text_element(name, value));
        };
        match self {
            PlacementDetail::Remark(_) => return,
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
                markup.attribute("node", node_name(*node)).attribute("function", final_step(status));
                write_all(markup, &status.resources.definition(*rsc).utilization);
            }
        }
        markup.end();
    }
}
