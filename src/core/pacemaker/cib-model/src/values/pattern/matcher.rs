//! Searches texts by trying each way through a pattern, but none twice from the same state.
//!
//! Without back references, a state is an instruction and a position, so the cost is at most the product of both lengths. The
//! longest of the leftmost matches counts. Among ways of equal length, groups get the first one, as in glibc.

use super::{Anchor, GROUPS, Instruction, Pattern, PatternError, is_in_word};
use std::collections::BTreeSet;

/// Maximum number of steps of a matcher, which take about a tenth of a second.
const STEPS_MAX: usize = 20_000_000;
/// The steps that a state with groups counts as, for its time and memory.
const STEPS_OF_STATE: usize = 100;

/// The start and the end of each group.
type Marks = [Option<usize>; 2 * GROUPS];

/// Searches for one pattern, with a limit for all texts together.
#[derive(Debug)]
pub struct Matcher<'a> {
    pattern: &'a Pattern,
    steps: usize,
}

/// What is left to do when a way has ended.
enum Job {
    Try { next: usize, position: usize },
    Restore { mark: usize, value: Option<usize> },
}

/// The states in which a search has been at a fork.
struct Visited {
    /// For patterns without back references: a bit for each instruction at each position.
    bits: Vec<u8>,
    /// For the others: the instruction, the position, and the marks of the groups that they name.
    states: BTreeSet<(usize, usize, Vec<Option<usize>>)>,
}

impl Anchor {
    fn holds(self, text: &[u8], position: usize) -> bool {
        let [before, after] =
            [text[..position].last(), text.get(position)].map(|byte| byte.copied().is_some_and(is_in_word));
        match self {
            Anchor::Start => position == 0,
            Anchor::End => position == text.len(),
            Anchor::WordStart => !before && after,
            Anchor::WordEnd => before && !after,
            Anchor::WordEdge => before != after,
            Anchor::NoWordEdge => before == after,
        }
    }
}

impl<'a> Matcher<'a> {
    pub(super) fn new(pattern: &'a Pattern) -> Matcher<'a> {
        Matcher { pattern, steps: 0 }
    }

    /// Returns the number of steps so far.
    #[must_use]
    pub fn steps(&self) -> usize {
        self.steps
    }

    /// Returns whether the pattern matches a part of a text.
    ///
    /// # Errors
    /// [`PatternError::TooCostly`].
    pub fn is_match(&mut self, text: &str) -> Result<bool, PatternError> {
        Ok(self.captures(text)?.is_some())
    }

    /// Returns the matching part of a text, followed by those of the first nine groups. `None` if no part matches.
    ///
    /// # Errors
    /// [`PatternError::TooCostly`].
    pub fn captures<'t>(&mut self, text: &'t str) -> Result<Option<[Option<&'t str>; GROUPS]>, PatternError> {
        let size = self.pattern.program.len().saturating_mul(text.len() + 1).div_ceil(8);
        // clearing memory is fast
        self.count(size / 8)?;
        let mut visited = Visited { bits: vec![0; size], states: BTreeSet::new() };
        for start in 0..=text.len() {
            // all states of an earlier start have failed, so they stay visited
            if let Some(marks) = self.match_at(text.as_bytes(), start, &mut visited)? {
                return Ok(Some(std::array::from_fn(|group| text.get(marks[2 * group]?..marks[2 * group + 1]?))));
            }
        }
        Ok(None)
    }

    fn count(&mut self, steps: usize) -> Result<(), PatternError> {
        self.steps = self.steps.saturating_add(steps);
        if self.steps > STEPS_MAX { Err(PatternError::TooCostly) } else { Ok(()) }
    }

    /// Records a state. Returns whether it is new.
    fn visit(
        &mut self,
        fork: usize,
        position: usize,
        marks: &Marks,
        visited: &mut Visited,
    ) -> Result<bool, PatternError> {
        let Pattern { program, referenced, .. } = self.pattern;
        if referenced.is_empty() {
            // a fork also takes memory
            self.count(4)?;
            let index = position * program.len() + fork;
            let (byte, bit) = (&mut visited.bits[index / 8], 1 << (index % 8));
            return Ok(std::mem::replace(byte, *byte | bit) & bit == 0);
        }
        self.count(STEPS_OF_STATE)?;
        let groups = referenced.iter().flat_map(|group| [marks[2 * group], marks[2 * group + 1]]);
        Ok(visited.states.insert((fork, position, groups.collect())))
    }

    /// Returns the longest match that begins at a position.
    fn match_at(&mut self, text: &[u8], start: usize, visited: &mut Visited) -> Result<Option<Marks>, PatternError> {
        let Pattern { program, sets, .. } = self.pattern;
        let (mut marks, mut best): (Marks, Option<Marks>) = ([None; 2 * GROUPS], None);
        marks[0] = Some(start);
        let (mut first, mut jobs) = (Some(Job::Try { next: 0, position: start }), Vec::new());
        while let Some(job) = first.take().or_else(|| jobs.pop()) {
            let (mut next, mut position) = match job {
                Job::Try { next, position } => (next, position),
                Job::Restore { mark, value } => {
                    marks[mark] = value;
                    continue;
                }
            };
            loop {
                self.count(1)?;
                let Some(instruction) = program.get(next) else {
                    marks[1] = Some(position);
                    best = best.filter(|best| best[1] >= marks[1]).or(Some(marks));
                    break;
                };
                let (here, byte) = (next, text.get(position));
                next += 1;
                let length = match *instruction {
                    Instruction::Byte(wanted) => (byte == Some(&wanted)).then_some(1),
                    Instruction::Any => byte.map(|_| 1),
                    Instruction::Set(set) => byte.filter(|byte| sets[set][usize::from(**byte)]).map(|_| 1),
                    Instruction::Anchor(anchor) => anchor.holds(text, position).then_some(0),
                    Instruction::Mark(mark) => {
                        jobs.push(Job::Restore { mark, value: marks[mark].replace(position) });
                        Some(0)
                    }
                    Instruction::Reference(group) => {
                        let part = marks[2 * group].zip(marks[2 * group + 1]).and_then(|(from, to)| text.get(from..to));
                        self.count(part.map_or(0, <[u8]>::len))?;
                        part.filter(|part| text[position..].starts_with(part)).map(<[u8]>::len)
                    }
                    Instruction::Fork(distance) => self.visit(here, position, &marks, visited)?.then(|| {
                        jobs.push(Job::Try { next: here.wrapping_add_signed(distance), position });
                        0
                    }),
                    Instruction::Jump(distance) => {
                        next = here.wrapping_add_signed(distance);
                        Some(0)
                    }
                };
                let Some(length) = length else { break };
                position += length;
            }
        }
        Ok(best)
    }
}
