//! The DC's term, which orders the transitions of different DCs and schedulers. Upstream has none, and compares wall clocks.
//!
//! The term is a part of each transition key. A later transition has a higher term, or the same term and a higher number.

/// This controller's latest term as the DC.
#[derive(Clone, Debug, Default)]
pub(crate) struct Term {
    number: u32,
    last_transition: Option<i64>,
}

impl Term {
    /// Returns the term of a new transition. `foreign` is the highest term that another DC is known to have had.
    pub(crate) fn begin_transition(&mut self, transition: i64, foreign: u32) -> u32 {
        // A restarted scheduler counts from the beginning.
        let has_new_scheduler = self.last_transition.is_some_and(|last| transition <= last);
        if has_new_scheduler || foreign >= self.number {
            self.number = self.number.max(foreign).saturating_add(1);
        }

        self.last_transition = Some(transition);
        self.number
    }
}

#[cfg(test)]
mod tests {
    use super::Term;

    #[test]
    fn the_term_rises_with_each_dc_and_each_scheduler() {
        let mut term = Term::default();
        let transitions = [(0, 0), (1, 0), (0, 0), (1, 1), (2, 7), (3, 7), (4, 8)];
        assert_eq!(transitions.map(|(number, foreign)| term.begin_transition(number, foreign)), [1, 1, 2, 2, 8, 8, 9]);
    }
}
