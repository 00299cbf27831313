//! Tests whether Systole's headers have the facts of a release.

use super::{Fact, Facts, Kind, compiler::Compiler, pacemaker_version};
use crate::public_api::include_all;
use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    path::{Path, PathBuf},
};
use xtask::Result;

/// Helpers of the generated statements.
const HELPERS: &str = "\
#define ASSERT(condition) _Static_assert(condition, \"differs\")
#define ANY(...) (*(__typeof__(__VA_ARGS__) *) 0)
#define HAS_TYPE(value, ...) __builtin_types_compatible_p(__typeof__(value), __VA_ARGS__)
#define QUOTE(...) #__VA_ARGS__
#define EXPAND(...) QUOTE(__VA_ARGS__)
";

/// Checks facts against the headers in one directory.
pub struct Checker {
    include: PathBuf,
    compiler: Compiler,
    /// For each header, the identifiers and file names that a program gets if it includes only this one.
    visible: BTreeMap<String, HashSet<String>>,
}

impl Checker {
    /// Creates a checker for the headers below `include`.
    pub fn new(include: &Path) -> Result<Checker> {
        Ok(Checker { include: include.to_owned(), compiler: Compiler::new(include)?, visible: BTreeMap::new() })
    }

    /// Returns a line for each fact of a header that does not hold. Exports are left to the caller.
    pub fn find_gaps(&mut self, facts: &Facts) -> Result<Vec<String>> {
        let all = facts.iter().filter(|fact| fact.kind == Kind::Header).map(|fact| fact.name.as_str());
        let (headers, absent): (Vec<&str>, Vec<&str>) = all.partition(|name| self.include.join(name).exists());
        let mut gaps: Vec<String> = absent.iter().map(|name| format!("{name}: header")).collect();

        let names: Vec<PathBuf> = headers.iter().map(PathBuf::from).collect();
        let prelude = format!("{}{}{HELPERS}", select_release(facts), include_all(&names));
        let listed: Vec<&Fact> = facts.iter().collect();
        let uses: Vec<String> = facts.iter().map(use_of).collect();
        let mut errors = self.compiler.find_errors(&prelude, &uses)?;

        // Later releases add `const` to parameters, which the calls above have allowed. All else in a signature must be equal.
        let signatures: Vec<String> = facts.iter().map(signature_of).collect();
        errors.extend(self.compiler.find_errors(&format!("#define const\n{prelude}"), &signatures)?);
        gaps.extend(errors.keys().map(|index| format!("{}: {}", listed[*index].place, listed[*index])));

        // What is missing everywhere would be named again for each header that leads to it.
        let broken: BTreeSet<&Fact> = errors.keys().map(|index| listed[*index]).collect();
        let mut words: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for fact in facts.iter().filter(|fact| !broken.contains(fact)) {
            words.entry(&fact.place).or_default().extend(word_of(fact, facts));
        }

        let includes: Vec<&Fact> = facts.iter().filter(|fact| fact.kind == Kind::Include).collect();
        for header in headers {
            let visible = self.visible_in(header)?;
            let expected = reached_from(header, &includes).into_iter().filter_map(|place| words.get(place)).flatten();
            let hidden: BTreeSet<&str> = expected.copied().filter(|word| !visible.contains(*word)).collect();
            if !hidden.is_empty() {
                gaps.push(format!("{header}: alone, it lacks {}", Vec::from_iter(hidden).join(" ")));
            }
        }
        Ok(gaps)
    }

    fn visible_in(&mut self, header: &str) -> Result<&HashSet<String>> {
        if !self.visible.contains_key(header) {
            let source = self.compiler.preprocess(&format!("#include <{header}>\n"))?;
            let mut words = HashSet::new();
            for line in source.lines().filter(|line| !line.starts_with("# ")) {
                if line.starts_with("#include") {
                    words.extend(line.split(['<', '>', '"']).nth(1));
                } else if let Some(definition) = line.strip_prefix("#define ") {
                    words.extend(definition.split([' ', '(']).next());
                } else {
                    words.extend(line.split(|letter: char| !letter.is_alphanumeric() && letter != '_'));
                }
            }
            self.visible.insert(header.to_owned(), words.into_iter().map(str::to_owned).collect());
        }
        Ok(&self.visible[header])
    }
}

/// Returns the line that selects the values of a Pacemaker release, where releases disagree. See `crm_config.h`.
fn select_release(facts: &Facts) -> String {
    let Some(version) = pacemaker_version(facts) else { return String::new() };
    let parts = version.split(['.', '-']).take(3).filter_map(|part| part.parse::<u32>().ok());
    format!("#define SYSTOLE_PACEMAKER_API {}\n", parts.fold(0, |number, part| number * 100 + part))
}

/// Returns the headers that a program gets with one of them.
fn reached_from<'a>(header: &'a str, includes: &[&'a Fact]) -> BTreeSet<&'a str> {
    let mut reached = BTreeSet::new();
    let mut waiting = vec![header];
    while let Some(next) = waiting.pop() {
        if reached.insert(next) {
            waiting.extend(includes.iter().filter(|fact| fact.place == next).map(|fact| fact.name.as_str()));
        }
    }
    reached
}

/// Returns the word that preprocessed source has if a fact is visible in it, or `None` if other facts cover this one.
fn word_of<'a>(fact: &'a Fact, facts: &Facts) -> Option<&'a str> {
    match fact.kind {
        Kind::Header | Kind::Export => None,
        // Ours may declare things in other headers than upstream's do. Only those of other projects must be included.
        Kind::Include if facts.contains(&Fact::new(&fact.name, Kind::Header, &fact.name, "")) => None,
        Kind::Include => Some(&fact.name),
        _ => fact.name.rsplit([' ', '.']).next(),
    }
}

/// Returns statements that only compile if a program can use something as the fact says.
fn use_of(Fact { kind, name, value, .. }: &Fact) -> String {
    match kind {
        Kind::Header | Kind::Include | Kind::Export => String::new(),
        Kind::Constant if value.starts_with('"') => format!("ASSERT(__builtin_strcmp({name}, {value}) == 0);"),
        Kind::Constant => format!("ASSERT((long long) ({name}) == {value}LL);"),
        Kind::Macro => {
            let count = value.trim_matches(['(', ')']).parse().ok();
            let call = count.map(|count| format!("EXPAND({name}({}));", vec!["0"; count].join(", ")));
            // A function or a constant may take a macro's place.
            format!("#ifdef {name}\n{}\n#else\n(void) {name};\n#endif", call.unwrap_or_default())
        }
        Kind::Type if value.is_empty() => format!("(void) sizeof({name});"),
        Kind::Type => format!("ASSERT(__builtin_types_compatible_p({name}, {value}));"),
        // Later releases append fields.
        Kind::Record => format!("ASSERT(sizeof({name}) >= {value});"),
        Kind::Field => {
            let (record, path) = name.split_once('.').unwrap_or_default();
            let (offset, spelled) = value.split_once(' ').unwrap_or((value, ""));
            let place = format!("ASSERT(__builtin_offsetof({record}, {path}) == {offset});");
            if spelled.is_empty() {
                place
            } else {
                format!("{place} ASSERT(HAS_TYPE(ANY({record}).{path}, {spelled}));")
            }
        }
        Kind::Variable => format!("ASSERT(HAS_TYPE({name}, {value}));"),
        Kind::Function | Kind::Inline => {
            let (result, parameters) = split_signature(value);
            let arguments: Vec<String> = parameters.iter().map(|parameter| format!("ANY({parameter})")).collect();
            let target = if result == "void" { String::new() } else { format!("__typeof__({result}) result = ") };
            format!("{target}{name}({});", arguments.join(", "))
        }
    }
}

/// Returns statements that compare a function's whole type. A macro with its name accepts the signatures of several releases.
fn signature_of(Fact { kind, name, value, .. }: &Fact) -> String {
    match kind {
        Kind::Function | Kind::Inline => format!("#ifndef {name}\nASSERT(HAS_TYPE({name}, {value}));\n#endif"),
        _ => String::new(),
    }
}

/// Splits a function's type into those of its result and of its fixed parameters.
fn split_signature(signature: &str) -> (&str, Vec<&str>) {
    let (result, list) = signature.split_once('(').unwrap_or_default();
    let mut depth = 0;
    let ends_parameter = |letter| {
        depth += i32::from(letter == '(') - i32::from(letter == ')');
        depth == 0 && letter == ','
    };
    let parameters = list.strip_suffix(')').unwrap_or(list).split(ends_parameter).map(str::trim);
    (result.trim(), parameters.filter(|parameter| !["", "void", "..."].contains(parameter)).collect())
}
