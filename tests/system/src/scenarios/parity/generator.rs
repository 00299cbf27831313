//! Generates the name of a scenario from a seed.
//!
//! Most combinations of words would test nothing: `on-fail` matters only if something fails. So a scenario starts from one word and
//! those that put it to the test. The rest is random.

use super::words::{self, Kind, WORDS, Word};
use testkit::random::Random;

/// Every seed that this divides runs on Debian 13.
const DEBIAN_13_EVERY: u64 = 5;

/// The words so far, each with its text.
struct Draft<'a> {
    words: Vec<(&'static Word, String)>,
    random: &'a mut Random,
}

impl Draft<'_> {
    /// Returns whether the draft has a word, given with or without its value.
    fn has(&self, wanted: &str) -> bool {
        self.words.iter().any(|(word, text)| word.name == wanted || text == wanted)
    }

    fn count(&self, kind: Kind) -> usize {
        self.words.iter().filter(|(word, _)| word.kind == kind).count()
    }

    /// Adds a word and what it needs. A missing value is chosen at random.
    fn add(&mut self, text: &str) {
        let (word, value) = words::look_up(text).expect("the table names only its own words");
        if self.has(word.name) {
            return;
        }

        let value = value.unwrap_or_else(|| self.random.choose(word.values));
        let text = if value.is_empty() { word.name.to_owned() } else { format!("{}={value}", word.name) };
        self.words.push((word, text));
        self.add_list(word.needs);
    }

    fn add_list(&mut self, list: &str) {
        for choice in list.split_whitespace() {
            let alternatives: Vec<&str> = choice.split('|').collect();
            if !alternatives.iter().any(|text| self.has(text)) {
                let text = self.random.choose(&alternatives);
                self.add(text);
            }
        }
    }

    fn add_any(&mut self, kind: Kind) {
        let word = choose_word(self.random, |word| word.kind == kind);
        self.add(word.name);
    }

    /// Completes the draft, and returns its name unless its words contradict each other.
    fn finish(mut self) -> Option<String> {
        for (kind, permille) in [(Kind::Event, 1000), (Kind::History, 700), (Kind::Meanwhile, 300)] {
            if self.count(kind) == 0 && self.random.permille(permille) {
                self.add_any(kind);
            }
        }
        self.add_any(Kind::Setting);
        self.add_list("pair|pair|trio");
        if [Kind::Service, Kind::Meanwhile, Kind::Event].into_iter().any(|kind| self.count(kind) > 1) {
            return None;
        }

        // The subject, or a second service beside it.
        self.add_any(Kind::Service);
        let mut excluded = self.words.iter().flat_map(|(word, _)| word.excludes.split_whitespace());
        if excluded.any(|text| self.has(text)) {
            return None;
        }

        // Services keep their order, because the first one is the subject.
        let place = |word: &Word| WORDS.iter().position(|other| other.name == word.name);
        self.words.sort_by_key(|(word, _)| (word.kind, if word.kind == Kind::Service { None } else { place(word) }));
        let name = self.words.into_iter().map(|(_, text)| text).collect::<Vec<_>>().join(",");
        words::parse(&name).is_ok().then_some(name)
    }
}

fn choose_word(random: &mut Random, is_wanted: impl Fn(&Word) -> bool) -> &'static Word {
    let words: Vec<&Word> = WORDS.iter().filter(|word| !word.is_special && is_wanted(word)).collect();
    random.choose(&words)
}

/// Returns the name of a seed's scenario.
pub(super) fn generate(seed: u64) -> String {
    let mut random = Random::new(seed);
    let theme = choose_word(&mut random, |word| word.kind >= Kind::Setting && word.kind != Kind::Event);
    loop {
        let mut draft = Draft { words: Vec::new(), random: &mut random };
        if seed.is_multiple_of(DEBIAN_13_EVERY) {
            draft.add("debian13");
        }
        draft.add(theme.name);
        draft.add_list(theme.tested_by);
        if let Some(name) = draft.finish() {
            return name;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_scenarios_use_every_ordinary_word() {
        let names: Vec<String> = (0..2000).map(generate).collect();
        for name in &names[..300] {
            assert_eq!(words::parse(name).unwrap().finish().err(), None);
        }
        for word in WORDS.iter().filter(|word| !word.is_special) {
            let mut used = names.iter().flat_map(|name| name.split([',', '=']));
            assert!(used.any(|name| name == word.name), "{}", word.name);
        }
    }
}
