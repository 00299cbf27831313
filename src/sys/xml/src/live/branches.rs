//! Finds the children of an element that the paths of a patchset may reach.

use super::Node;
use crate::node;
use core_xml::{PathStep, Reach};

/// The part of a change's path that lies below an element.
#[derive(Clone, Copy)]
pub(super) struct Rest<'a> {
    pub(super) steps: &'a [PathStep<'a>],
    pub(super) reach: Reach,
}

impl Rest<'_> {
    /// Returns whether the change depends on the positions of the element's children.
    pub(super) fn needs_positions(self) -> bool {
        matches!((self.reach, self.steps), (Reach::Children, []) | (Reach::Siblings, [_]))
    }
}

/// The paths that go on with the same step below an element.
struct Branch<'a> {
    step: PathStep<'a>,
    rests: Vec<Rest<'a>>,
    /// How many more of the children that match the step may be reached.
    wanted: usize,
}

/// The branches below an element, sorted by their steps.
pub(super) struct Branches<'a> {
    all: Vec<Branch<'a>>,
    /// The sum of what the branches want.
    wanted: usize,
    /// The `id` of the only branch, if it has the same bytes in every tree.
    only_id: Option<&'a str>,
}

impl<'a> Branches<'a> {
    pub(super) fn of(mut paths: Vec<Rest<'a>>) -> Branches<'a> {
        paths.retain(|path| !path.steps.is_empty());
        paths.sort_by_key(|path| path.steps[0]);

        // A step finds its first match, but each other change of a child may have taken one away.
        let ending = paths.iter().filter(|path| path.steps.len() == 1).count();
        let wanted = paths.len().min(ending + 1);
        let branch = |paths: &[Rest<'a>]| {
            let rests = paths.iter().map(|path| Rest { steps: &path.steps[1..], ..*path }).collect();
            Branch { step: paths[0].steps[0], rests, wanted }
        };
        let all: Vec<Branch<'a>> = paths.chunk_by(|one, other| one.steps[0] == other.steps[0]).map(branch).collect();

        let has_no_stand_in = |byte: u8| byte.is_ascii_graphic() && !b"\"&<".contains(&byte);
        let only_id = match &all[..] {
            [only] => only.step.id.filter(|id| id.bytes().all(has_no_stand_in)),
            _ => None,
        };
        Branches { wanted: all.len() * wanted, only_id, all }
    }

    /// Returns the paths that may reach a child. Call it for the children in their order.
    pub(super) fn follow(&mut self, child: Node) -> Vec<Rest<'a>> {
        let mut rests = Vec::new();
        if self.is_done() || !child.is_element() || self.excludes(child) {
            return rests;
        }

        // SAFETY: a living element
        let (name, id) = unsafe { (node::name(child.as_ptr()), node::attribute(child.as_ptr(), "id")) };
        for id in [Some(None), id.as_deref().map(Some)].into_iter().flatten() {
            let found = self.all.binary_search_by(|branch| (branch.step.name, branch.step.id).cmp(&(&name, id)));
            if let Some(branch) = found.ok().map(|index| &mut self.all[index]).filter(|branch| branch.wanted > 0) {
                branch.wanted -= 1;
                self.wanted -= 1;
                rests.extend(&branch.rests);
            }
        }
        rests
    }

    /// Returns whether no path can reach a later child.
    pub(super) fn is_done(&self) -> bool {
        self.wanted == 0
    }

    /// Returns whether the only branch names another `id` than a child has. This is much faster than decoding it.
    fn excludes(&self, child: Node) -> bool {
        self.only_id.is_some_and(|id| !child.has_id(id))
    }
}
