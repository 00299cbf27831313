//! Sums the node scores of colocated resources where many chains of colocations lead to the same resource.
//!
//! The sums for each resource are computed once. See `preference` for what "reachable" means.

use super::preference::{Link, MergeInput, Preferences};
use core_cib_model::values::INFINITY;
use core_status::{RscId, Scores};
use core_types::Change;
use std::{
    collections::{HashMap, hash_map::Entry},
    rc::Rc,
};

/// The sum of what resources add to the score of a node, one after the other.
#[derive(Clone, Copy, Debug, Default)]
struct Sum {
    total: i64,
    /// The lowest and the highest sum in between. If neither reaches a limit, the order of the additions does not matter.
    low: i64,
    high: i64,
    /// Whether a resource forbids the node. No preference can undo this.
    is_forbidden: bool,
}

impl Sum {
    /// Returns the sum of a single score. `-INFINITY` bans the node instead of adding to the total.
    fn of(score: i32) -> Sum {
        let total = if score <= -INFINITY { 0 } else { i64::from(score) };
        Sum { total, low: total.min(0), high: total.max(0), is_forbidden: score <= -INFINITY }
    }

    /// Appends the additions in `next`, and updates the lowest and highest intermediate sum.
    fn add(&mut self, next: &Sum) {
        self.low = self.low.min(self.total.saturating_add(next.low));
        self.high = self.high.max(self.total.saturating_add(next.high));
        self.total = self.total.saturating_add(next.total);
        self.is_forbidden |= next.is_forbidden;
    }
}

/// Sums by the index of the node.
type Sums = Vec<Sum>;

/// Appends the additions in `next` to `sums`, node by node.
fn add_all(sums: &mut Sums, next: &[Sum]) {
    sums.iter_mut().zip(next).for_each(|(sum, next)| sum.add(next));
}

/// A resource, and the bits of the factor that it passes on to the resources that are reachable from it.
type Source = (RscId, u32);

/// A resource for which the scores of reachable resources are being summed.
struct PendingSum {
    source: Source,
    /// What the sums consist of, in this order: scores of a resource, and the sums for some sources.
    parts: Vec<(Sums, Vec<Source>)>,
    /// Index of the first source whose sums may be missing.
    next: usize,
}

impl Preferences<'_> {
    /// Computes the result of [`Preferences::merge_colocated_scores`] from sums that are cached for each resource. Returns
    /// `None` if the result could differ, for example in a cycle of colocations or if the order of additions matters.
    pub(super) fn merge_by_sums(&self, request: &MergeInput) -> Option<Scores> {
        let mut scores = request.scores.clone()?;
        let (own, sources) = self.addends_of(request.rsc, request.link);
        let mut known: HashMap<Source, Option<Rc<Sums>>> = HashMap::new();
        let mut sums = own;
        for source in sources {
            self.sum_reachable(source, request, &mut known)?;
            add_all(&mut sums, known.get(&source)?.as_ref()?);
        }
        // with such a node, no part is left out
        let is_always_usable = scores.iter().any(|(node, entry)| {
            let sum = &sums[node.index()];
            entry.score >= 0
                && !sum.is_forbidden
                && i64::from(entry.score) + sum.low >= 0
                && self.status()[node].is_usable()
        });
        let bound = i64::from(INFINITY);
        for (node, entry) in scores.iter_mut() {
            let (sum, own) = (&sums[node.index()], i64::from(entry.score));
            let (is_low, is_high) = (own + sum.low <= -bound, own + sum.high >= bound);
            let may_be_spared = request.select.nonnegative
                && own > -bound
                && (sum.is_forbidden || (own + sum.low < 0 && own + sum.high >= 0));
            if may_be_spared || (is_low && is_high && !sum.is_forbidden) {
                return None;
            }
            entry.score = match (is_low || sum.is_forbidden, is_high) {
                (true, _) => -INFINITY,
                (_, true) => INFINITY,
                _ => i32::try_from(own + sum.total).ok()?,
            };
        }
        is_always_usable.then_some(scores)
    }

    /// Returns a resource's own weighted scores as sums, and the resources whose colocations must be summed as well.
    /// The first member stands for a group.
    fn addends_of(&self, rsc: RscId, link: Link) -> (Sums, Vec<Source>) {
        let factor = self.passed_on(link.factor).to_bits();
        let mut sources = vec![(rsc, factor)];
        let mut member = rsc;
        while self.status()[member].is_group()
            && let Some(first) = self.status()[member].children.first()
        {
            member = *first;
            if self.status().has(Change::InheritedColocations) {
                sources.clear();
            }
            sources.insert(0, (member, factor));
        }
        let own = self.weighted_scores(member, link).into_iter().map(Sum::of).collect();
        (own, sources)
    }

    /// Stores in `known` the summed scores of all resources that are reachable from `source`. Returns `None` for a
    /// cycle of colocations, or if planning exceeded its limit of steps.
    fn sum_reachable(
        &self,
        source: Source,
        request: &MergeInput,
        known: &mut HashMap<Source, Option<Rc<Sums>>>,
    ) -> Option<()> {
        let mut open = Vec::new();
        if let Entry::Vacant(entry) = known.entry(source) {
            entry.insert(None);
            open.push(self.begin_sum(source, request)?);
        }
        while let Some(mut current) = open.pop() {
            let mut needed = current.parts.iter().flat_map(|(_, sources)| sources).skip(current.next);
            let missing = needed.position(|source| !matches!(known.get(source), Some(Some(_))));
            let Some(skipped) = missing else {
                let mut sums = vec![Sum::default(); self.status().nodes.count()];
                for (own, sources) in &current.parts {
                    add_all(&mut sums, own);
                    for source in sources {
                        add_all(&mut sums, known.get(source)?.as_ref()?);
                    }
                }
                known.insert(current.source, Some(Rc::new(sums)));
                continue;
            };
            current.next += skipped;
            let source = *current.parts.iter().flat_map(|(_, sources)| sources).nth(current.next)?;
            if known.insert(source, None).is_some() {
                // the resource is being summed: its colocations form a cycle
                return None;
            }
            open.push(current);
            open.push(self.begin_sum(source, request)?);
        }
        Some(())
    }

    /// Lists the addends for each colocation of a resource. Returns `None` if the resource's scores are being merged
    /// already, or if planning exceeded its limit of steps.
    fn begin_sum(&self, (rsc, factor): Source, request: &MergeInput) -> Option<PendingSum> {
        let (link, select) = (Link { factor: f32::from_bits(factor), ..request.link }, request.select);
        let work = (1 + self.colocations_to_merge(rsc, select).len()) * (50 + 10 * self.status().nodes.count());
        if self.is_on_chain(rsc) || !self.status().count_steps(rsc, work) {
            return None;
        }
        let parts = self.colocations_to_merge(rsc, select).into_iter().map(|id| {
            let (other, link) = self.extend(link, id, select);
            self.addends_of(other, link)
        });
        Some(PendingSum { source: (rsc, factor), parts: parts.collect(), next: 0 })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        Colocations, Draft, Settings, Trace,
        assign::preference::MergeOptions,
        constraint::{self, Side},
    };
    use core_cib_model::values::DateTime;
    use core_scheduler_base::placement::Locations;
    use core_status::{Input, Status};
    use core_types::Release;
    use core_xml::{Document, Limits};
    use std::fmt::Write as _;

    /// Returns the state and the colocations for layers of two resources, each colocated with both of the layer before.
    fn layers_of(layers: usize, scores: &[i32], release: Release) -> (Status, Colocations) {
        let (mut resources, mut constraints) = (String::new(), String::new());
        let mut scores = scores.iter().cycle();
        for layer in 0..layers {
            for name in ["a", "b"] {
                let id = format!("{name}{layer}");
                write!(resources, "<primitive id='{id}' class='ocf' provider='pacemaker' type='Dummy'/>").unwrap();
                let (node, score) = (layer % 3 + 1, scores.next().unwrap());
                write!(constraints, "<rsc_location id='l-{id}' rsc='{id}' node='node{node}' score='{score}'/>")
                    .unwrap();
                for other in ["a", "b"].into_iter().filter(|_| layer > 0) {
                    let (other, score) = (format!("{other}{}", layer - 1), scores.next().unwrap());
                    let ends = format!("rsc='{id}' with-rsc='{other}'");
                    write!(constraints, "<rsc_colocation id='{id}-{other}' {ends} score='{score}'/>").unwrap();
                }
            }
        }
        let nodes = [1, 2, 3].map(|node| format!("<node id='{node}' uname='node{node}'/>")).concat();
        let states = [1, 2, 3].map(|node| {
            format!(
                "<node_state id='{node}' uname='node{node}' in_ccm='1' crmd='online' join='member' expected='member'/>"
            )
        });
        let text = format!(
            "<cib have-quorum='1'><configuration><crm_config/><nodes>{nodes}</nodes><resources>{resources}</resources>\
             <constraints>{constraints}</constraints></configuration><status>{}</status></cib>",
            states.concat()
        );
        let cib = Document::parse(&text, Limits::default()).unwrap();
        let status = Status::read(Input::new(cib, DateTime::from_timestamp(0), release));
        let mut trace = Trace::new(&status, Settings::default());
        let mut draft = Draft::new(status, Settings::default());
        let (_, colocations, _) = constraint::read(&mut draft, &mut trace);
        (draft.status, colocations)
    }

    fn request(status: &Status, colocations: &Colocations) -> MergeInput {
        let rsc = status.resources.find("a1").unwrap();
        let first = status.resources.find("a0").unwrap();
        let scores = Some(status[first].allowed.clone());
        let select = MergeOptions { active: true, ..MergeOptions::default() };
        let link = Link { target: first, colocation: Some(colocations.own(rsc, Side::Dependent)[0]), factor: 0.5 };
        MergeInput { rsc, scores, link, select }
    }

    #[test]
    fn sums_equal_what_all_paths_give() {
        let mut compared = 0;
        for scores in
            [[10, 700, -300, 40].as_slice(), &[5, -5, 999_999, 3, 200], &[1, 1_000_000, 20], &[-7, 100, -1_000_000]]
        {
            for (layers, release) in (2..9).zip(Release::KNOWN.into_iter().step_by(7).cycle()) {
                let (status, colocations) = layers_of(layers, scores, release);
                let locations = Locations::default();
                let mut preferences = Preferences::new(&status, &colocations, &locations);
                let request = request(&status, &colocations);
                let Some(sums) = preferences.merge_by_sums(&request) else { continue };
                assert_eq!(
                    preferences.merge_along_paths(request, usize::MAX),
                    Some(Some(sums)),
                    "{layers} layers with {scores:?}"
                );
                compared += 1;
            }
        }
        assert!(compared > 14, "only {compared} could be summed");
    }

    #[test]
    fn many_paths_take_little_time() {
        let (status, colocations) = layers_of(60, &[10, 700, 300, 40], Release::OLDEST);
        let request = request(&status, &colocations);
        assert!(
            Preferences::new(&status, &colocations, &Locations::default()).merge_colocated_scores(request).is_some()
        );
    }
}
