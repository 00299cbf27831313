//! Compares patterns with those of the C library, which bash passes its own to, and exceeds their limits.

use core_cib_model::values::{Pattern, PatternError};
use std::process::Command;

const TEXTS: [&str; 15] =
    ["", "a", "b", "aa", "ab", "abab", "aab", "a-b", "a b_1", "]", "a)", "\\", "web1", "webd", "webweb"];

/// Prints a line for each pattern: for each text the first `$0` groups, `-` for no match, or `invalid`.
const ORACLE: &str = r#"mapfile -t texts <<< "$TEXTS"
for pattern; do
  for text in "${texts[@]}"; do
    [[ $text =~ $pattern ]]
    case $? in
      0) for ((group = 0; group < $0; group++)); do printf '<%s>' "${BASH_REMATCH[group]}"; done ;;
      1) printf - ;;
      *) printf invalid; break ;;
    esac
  done
  echo
done"#;

fn describe(pattern: &str, texts: &[&str], groups: usize) -> String {
    let Ok(pattern) = pattern.parse::<Pattern>() else { return "invalid".to_owned() };
    let describe_one = |text: &&str| match pattern.matcher().captures(text).expect("few steps") {
        Some(parts) => parts[..groups].iter().map(|part| format!("<{}>", part.unwrap_or_default())).collect(),
        None => "-".to_owned(),
    };
    texts.iter().map(describe_one).collect()
}

fn compare(patterns: &[&str], texts: &[&str], groups: usize) {
    let mut bash = Command::new("timeout");
    bash.args(["300", "bash", "-c", ORACLE, &groups.to_string()])
        .args(patterns)
        .env("LC_ALL", "C")
        .env("TEXTS", texts.join("\n"));
    let printed = String::from_utf8_lossy(&bash.output().expect("bash runs").stdout).into_owned();
    assert_eq!(printed.lines().count(), patterns.len());
    for (pattern, expected) in patterns.iter().zip(printed.lines()) {
        assert_eq!(describe(pattern, texts, groups), expected, "{pattern}");
    }
}

#[test]
fn syntax_and_groups_are_those_of_the_c_library() {
    let patterns = r"web\d web[\w] ^(web)\1$ web[[:digit:]] (?i)web web1+? \bb \Bb \<b a\> \`a b\' \w+ \W \s \S+
        (a|ab)(b?) (a|ab|aba)+ (web|webweb) (.*)(b) (a)|(b) (a)|\1 (a\1) \1(a) ((a)|b)\2 (a*)b\1 (a)(b)\2?\1 () (|a) a| a) (a a\
        *a a** ^* (*a) a|+ a{2} a{,1} a{1,} a{,} a{} a{2,1} a{x} a{1 {1} a} a{0}b a{1}{2} a{32768} (a){1,2}(b)?
        []] [^]a-z]+ [] [^] [a-] [-a] [--a] [b-a] [a-b-c] [a-b-] [[:alpha:]-z] [[:alpha:]-] [[:word:]] [[:alpha:] [[.a.]-b]+
        [[=a=]] [[=a=]-b] [[.ab.]] [[] [\] [[:space:][:punct:]] \. \\ \n a^ $a (^a|b$) (((((((((((a)))))))))))\9";
    compare(&patterns.split_whitespace().collect::<Vec<_>>(), &TEXTS, 4);
    compare(&["^K.ln$", "^K..ln$"], &["Köln"], 1);
    assert_eq!(describe(r"web\d", &["web1", "webd"], 1), "-<webd>");
}

#[test]
fn all_short_patterns_match_what_the_c_library_matches() {
    let signs = ["", "a", "b", ".", "(", ")", "|", "*", "?", "{2}", "^", "$", "[", "]", "-"];
    let mut patterns = vec![String::new()];
    for _ in 0..3 {
        patterns = patterns.iter().flat_map(|start| signs.map(|sign| format!("{start}{sign}"))).collect();
    }
    // glibc never ends for some anchors in a repetition, such as `(^-|)+b`
    let groups = patterns.iter().filter(|inside| !inside.contains(['^', '$'])).map(|inside| format!("({inside})+b"));
    let all: Vec<String> = groups.chain(patterns.iter().cloned()).collect();
    compare(&all.iter().map(String::as_str).collect::<Vec<_>>(), &TEXTS[..8], 1);
}

#[test]
fn large_patterns_are_refused() {
    let deep = format!("{}a{}", "(".repeat(101), ")".repeat(101));
    for text in ["((a{1000}){1000}){1000}", &deep, &"a".repeat(100_001), &format!("a{}", "{1}".repeat(100_000))] {
        assert_eq!(text.parse::<Pattern>().err(), Some(PatternError::TooLarge));
    }
}

#[test]
fn nested_repetitions_are_cheap_and_back_references_have_a_limit() {
    let text = "a".repeat(200);
    let nested: Pattern = "((a*)*|a+)*b".parse().unwrap();
    let mut matcher = nested.matcher();
    assert_eq!(matcher.is_match(&text), Ok(false));
    assert!(matcher.steps() < 100 * text.len(), "{}", matcher.steps());
    let costly: Pattern = r"(a*)(a*)(a*)(a*)\1\2\3\4b".parse().unwrap();
    assert_eq!(costly.matcher().is_match(&text), Err(PatternError::TooCostly));
}
