//! Sums the node scores of colocated resources where chains of colocations are long, or many lead to the same resource.
//!
//! The sums for each resource are computed once. See `preference` for what "reachable" means.

use super::{
    preference::{Link, MergeInput, Preferences, STEPS_MAX},
    sums::{KnownSums, Source, Sums},
};
use core_cib_model::values::INFINITY;
use core_status::{RscId, Scores};
use core_types::Change;
use rustc_hash::FxHashSet;

/// Average number of sums that are kept for a resource. It has one for each factor with which it is reached.
const KEPT_PER_RESOURCE: usize = 8;

/// A resource for which the scores of reachable resources are being summed.
struct PendingSum {
    source: Source,
    /// What the sums consist of, in this order: scores of a resource, and the sums for some sources.
    parts: Vec<(Sums, Vec<Source>)>,
    /// Index of the first source whose sums may be missing.
    next: usize,
}

impl PendingSum {
    fn sources(&self) -> impl Iterator<Item = Source> {
        self.parts.iter().flat_map(|(_, sources)| sources).copied()
    }
}

impl Preferences<'_> {
    /// Computes the result of [`Preferences::merge_colocated_scores`] from sums that are cached for each resource. Returns
    /// `None` if the result could differ, for example in a cycle of colocations or if the order of additions matters.
    pub(super) fn merge_by_sums(&self, request: &MergeInput, known: &mut KnownSums) -> Option<Scores> {
        let scores = request.scores.as_ref()?;
        known.limit_to(KEPT_PER_RESOURCE * self.status().resources.ids().len());
        let (mut sums, sources) = self.addends_of(request.rsc, request.link)?;
        for source in sources {
            self.sum_reachable(source, request, known)?;
            sums.add(known.get(source)?);
        }

        // Each visit takes two steps and copies the table, which can change its order. Larger numbers of copies are not
        // tracked, because they can grow exponentially.
        let mut scores =
            if sums.visits <= STEPS_MAX / 2 { scores.copy_repeatedly(sums.visits) } else { scores.clone() };

        // with such a node, no part is left out
        let is_always_usable = scores.iter().any(|(node, entry)| {
            let sum = &sums.by_node[node.index()];
            entry.score >= 0
                && !sum.is_forbidden
                && i64::from(entry.score) + sum.low >= 0
                && self.status()[node].is_usable()
        });
        let bound = i64::from(INFINITY);
        for (node, entry) in scores.iter_mut() {
            let (sum, own) = (&sums.by_node[node.index()], i64::from(entry.score));
            let is_forbidden = sum.is_forbidden || own <= -bound;
            let is_low = own.saturating_add(sum.low) <= -bound;
            let is_high = sum.is_required || own.saturating_add(sum.high) >= bound;
            let may_be_spared = request.select.nonnegative
                && own > -bound
                && (sum.is_forbidden || (own.saturating_add(sum.low) < 0 && own.saturating_add(sum.high) >= 0));
            if may_be_spared || (is_low && is_high && !is_forbidden) {
                return None;
            }
            entry.score = match (is_low || is_forbidden, is_high) {
                (true, _) => -INFINITY,
                (_, true) => INFINITY,
                _ => i32::try_from(own + sum.total).ok()?,
            };
        }
        is_always_usable.then_some(scores)
    }

    /// Returns a resource's own weighted scores as sums, and the resources whose colocations must be summed as well.
    /// The first member stands for a group. Returns `None` for an empty group, which adds nothing.
    fn addends_of(&self, rsc: RscId, link: Link) -> Option<(Sums, Vec<Source>)> {
        let factor = self.passed_on(link.factor).to_bits();
        let mut sources = vec![(rsc, factor)];
        let mut member = rsc;
        let mut visits = 1;
        while self.status()[member].is_group() {
            member = *self.status()[member].children.first()?;
            if self.status().has(Change::InheritedColocations) {
                sources.clear();
            }
            sources.insert(0, (member, factor));
            visits += 1;
        }
        Some((Sums::of(self.weighted_scores(member, link), visits), sources))
    }

    /// Stores in `known` the summed scores of all resources that are reachable from `source`. Returns `None` for a
    /// cycle of colocations, or if planning exceeded its limit of steps.
    fn sum_reachable(&self, source: Source, request: &MergeInput, known: &mut KnownSums) -> Option<()> {
        if known.get(source).is_some() {
            return Some(());
        }

        let mut open = vec![self.begin_sum(source, request)?];
        let mut being_summed = FxHashSet::from_iter([source.0]);
        while let Some(mut current) = open.pop() {
            let missing = current.sources().enumerate().skip(current.next).find(|(_, next)| known.get(*next).is_none());
            if let Some((index, next)) = missing {
                if !being_summed.insert(next.0) {
                    // its colocations form a cycle
                    return None;
                }
                current.next = index + 1;
                open.push(current);
                open.push(self.begin_sum(next, request)?);
                continue;
            }

            let mut sums = Sums::of(vec![0; self.status().nodes.count()], 0);
            for (own, sources) in &current.parts {
                sums.add(own);
                for source in sources {
                    sums.add(known.get(*source)?);
                }
            }
            known.insert(current.source, sums, current.sources().map(|(rsc, _)| rsc));
            being_summed.remove(&current.source.0);
        }
        Some(())
    }

    /// Lists the addends for each colocation of a resource. Returns `None` if the resource's scores are being merged
    /// already, or if planning exceeded its limit of steps.
    fn begin_sum(&self, (rsc, factor): Source, request: &MergeInput) -> Option<PendingSum> {
        let (link, select) = (Link { factor: f32::from_bits(factor), ..request.link }, request.select);
        let colocations = self.colocations_to_merge(rsc, select);
        let work = (1 + colocations.len()) * (50 + 10 * self.status().nodes.count());
        if self.is_on_chain(rsc) || !self.status().count_steps(rsc, work) {
            return None;
        }
        let parts = colocations.into_iter().filter_map(|id| {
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
                let Some(sums) = preferences.merge_by_sums(&request, &mut KnownSums::default()) else { continue };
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
    fn a_required_node_stays_required_after_a_negative_score() {
        // a2 requires node3, which a0 dislikes
        let (mut status, colocations) = layers_of(3, &[INFINITY], Release::OLDEST);
        let first = status.resources.find("a0").unwrap();
        status[first].allowed.iter_mut().for_each(|(_, entry)| entry.score = -5);
        status[first].allowed.iter_mut().take(1).for_each(|(_, entry)| entry.score = 0);
        let locations = Locations::default();
        let mut preferences = Preferences::new(&status, &colocations, &locations);
        let mut request = request(&status, &colocations);
        request.rsc = status.resources.find("a2").unwrap();
        request.link.factor = 1.0;

        let sums = preferences.merge_by_sums(&request, &mut KnownSums::default()).expect("sums");
        assert!(sums.iter().any(|(_, entry)| entry.score == INFINITY), "{sums:?}");
        assert_eq!(preferences.merge_along_paths(request, usize::MAX), Some(Some(sums)));
    }

    #[test]
    fn kept_sums_follow_a_change_of_scores() {
        let (mut status, colocations) = layers_of(6, &[10, 700, 300, 40], Release::OLDEST);
        let locations = Locations::default();
        let mut known = KnownSums::default();
        let mut results = Vec::new();
        for name in ["b5", "a3", "b2"] {
            let rsc = status.resources.find(name).unwrap();
            status.add_location(rsc, None, 100_000);
            known.forget(rsc);

            let mut preferences = Preferences::new(&status, &colocations, &locations);
            let request = request(&status, &colocations);
            let sums = preferences.merge_by_sums(&request, &mut known).expect("sums");
            assert!(!results.contains(&sums), "{name} counts");
            results.push(sums.clone());
            assert_eq!(preferences.merge_along_paths(request, usize::MAX), Some(Some(sums)), "{name}");
        }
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
