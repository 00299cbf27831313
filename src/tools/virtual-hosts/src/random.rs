//! Reproducible random numbers: xoshiro256++ seeded by splitmix64.

use rand_xoshiro::{
    Xoshiro256PlusPlus,
    rand_core::{Rng, SeedableRng},
};

/// A generator. The same seed gives the same numbers on every machine.
#[derive(Clone, Debug)]
pub struct Random(Xoshiro256PlusPlus);

impl Random {
    /// Creates a generator from a seed.
    pub fn new(seed: u64) -> Self {
        Random(Xoshiro256PlusPlus::seed_from_u64(seed))
    }

    /// Returns the next number.
    pub fn draw(&mut self) -> u64 {
        self.0.next_u64()
    }

    /// Returns a number below `bound`, which must not be 0.
    pub fn below(&mut self, bound: u64) -> u64 {
        self.draw() % bound
    }

    /// Returns one of the items, of which there must be at least one.
    pub fn choose<T: Copy>(&mut self, items: &[T]) -> T {
        items[usize::try_from(self.below(items.len() as u64)).expect("an index")]
    }

    /// Returns a list to [choose](Random::choose) from, in which each item has a random weight. A third of them are missing, but
    /// never all: one kind of fault can hide what another would find.
    pub fn weigh<T: Copy>(&mut self, items: &[T]) -> Vec<T> {
        let mut weighted = vec![self.choose(items)];
        for item in items {
            weighted.extend(std::iter::repeat_n(*item, self.choose(&[0, 0, 1, 1, 2, 4])));
        }
        weighted
    }

    /// Returns true with a probability of `chance` per mille.
    pub fn permille(&mut self, chance: u32) -> bool {
        self.below(1000) < u64::from(chance)
    }
}

/// Returns the seeds that the variable `SEEDS` names, as in `0..10000`, or else the `usual` ones.
pub fn seeds(usual: std::ops::Range<u64>) -> std::ops::Range<u64> {
    let Ok(given) = std::env::var("SEEDS") else { return usual };
    let range = given.split_once("..").and_then(|(from, to)| Some(from.parse().ok()?..to.parse().ok()?));
    range.expect("SEEDS is a range, such as 0..10000")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Stored seeds and the mutation tests depend on these numbers.
    #[test]
    fn a_seed_keeps_its_numbers() {
        for (seed, expected) in [
            (0, [0x5317_5d61_490b_23df, 0x61da_6f3d_c380_d507, 0x5c0f_df91_ec9a_7bfc]),
            (u64::MAX, [0x56cc_f8ce_948e_27b2, 0xe685_8843_2e5a_5b90, 0xe3e9_b5a4_8119_ca8b]),
        ] {
            let mut random = Random::new(seed);
            assert_eq!(expected.map(|_| random.draw()), expected);
        }
    }
}
