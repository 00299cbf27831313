//! Looks in the LGPL crates for texts that Pacemaker has only in its GPL files. Such a text shows that the code around it is the
//! counterpart of a daemon or tool, and belongs in a GPL crate.
//!
//! The conventions' test of manifests checks the labels: that no LGPL crate links a GPL one.

use crate::workspace::{packages, read_text, source_files};
use proc_macro2::{TokenStream, TokenTree};
use std::{
    collections::{HashMap, HashSet},
    path::{Path, PathBuf},
};
use syn::Lit;
use xtask::{
    Result,
    generation::{NEWER, OLDER},
    packages::pacemaker_source_of,
};

/// Number of words in a row that two texts must share. Three are often equal by chance, as in "there is no".
const RUN: usize = 4;

/// Stands for a value in a format.
const VALUE: &str = "%";

/// Returns each text in an LGPL crate that upstream has only under the GPL, with both places.
pub fn find_gpl_texts() -> Result<Vec<String>> {
    let only_gpl = read_gpl_phrases()?;

    let mut found = Vec::new();
    let mut count = 0;
    for package in packages()?.iter().filter(|package| package.license.starts_with("LGPL")) {
        for file in source_files(&package.directory, &["rs", "c"])? {
            for text in read_texts(&file)? {
                count += 1;
                if let Some(origin) = phrases(&text).iter().find_map(|phrase| only_gpl.get(phrase)) {
                    found.push(format!("{}: {text:?} is like a text in {}", file.display(), origin.display()));
                }
            }
        }
    }

    if count < 1000 || only_gpl.len() < 1000 {
        return Err(format!("only {count} of our texts and {} of upstream's phrases were found", only_gpl.len()));
    }
    Ok(found)
}

/// Returns the phrases that both generations of Pacemaker have only in GPL files, each with one such file.
fn read_gpl_phrases() -> Result<HashMap<String, PathBuf>> {
    let mut gpl = HashMap::new();
    let mut others = HashSet::new();
    for generation in [OLDER, NEWER] {
        let sources = pacemaker_source_of((generation.pacemaker, generation.debian.1))?;
        for file in source_files(&sources, &["c", "h"])? {
            let source = read_text(&file)?;
            let found = c_texts(&source).into_iter().flat_map(|text| phrases(&text));
            if is_gpl(&source) {
                gpl.extend(found.map(|phrase| (phrase, file.clone())));
            } else {
                others.extend(found);
            }
        }
    }
    gpl.retain(|phrase, _| !others.contains(phrase));
    Ok(gpl)
}

/// Returns whether the first comment of a C file names the GPL.
fn is_gpl(source: &str) -> bool {
    let notice = source.split("*/").next().unwrap_or_default();
    notice.contains("General Public") && !notice.contains("Lesser")
}

/// Returns each run of [`RUN`] words in a text, or the whole text if it has one word less. Ignores case and punctuation.
fn phrases(text: &str) -> Vec<String> {
    let text = text.to_lowercase().replace(VALUE, &format!(" {VALUE} "));
    let parts = text.split_whitespace().map(|part| match part {
        VALUE => VALUE,
        _ => part.trim_matches(|letter: char| !letter.is_alphanumeric()),
    });
    let parts: Vec<&str> = parts.filter(|part| *part == VALUE || part.contains(char::is_alphabetic)).collect();

    let words: Vec<usize> = (0..parts.len()).filter(|index| parts[*index] != VALUE).collect();
    if words.len() == RUN - 1 {
        return vec![parts.join(" ")];
    }
    words.windows(RUN).map(|run| parts[run[0]..=run[RUN - 1]].join(" ")).collect()
}

/// Returns the string literals of a source file, with [`VALUE`] for each value in a format.
fn read_texts(file: &Path) -> Result<Vec<String>> {
    let source = read_text(file)?;
    if file.extension().is_some_and(|extension| extension == "c") {
        return Ok(c_texts(&source));
    }
    Ok(rust_texts(source.parse().map_err(|error| format!("{}: {error}", file.display()))?))
}

fn rust_texts(tokens: TokenStream) -> Vec<String> {
    let mut texts = Vec::new();
    for token in tokens {
        match token {
            // The rest is a comment.
            TokenTree::Ident(word) if word == "doc" => break,
            TokenTree::Group(group) => texts.extend(rust_texts(group.stream())),
            TokenTree::Literal(literal) => match Lit::new(literal) {
                Lit::Str(text) => texts.push(mark_values(&text.value())),
                Lit::CStr(text) => texts.push(mark_values(&text.value().to_string_lossy())),
                Lit::ByteStr(text) => texts.push(mark_values(&String::from_utf8_lossy(&text.value()))),
                _ => {}
            },
            _ => {}
        }
    }
    texts
}

fn c_texts(source: &str) -> Vec<String> {
    let mut texts: Vec<String> = Vec::new();
    // Literals are joined if only space and macros are between them.
    let mut is_continued = false;
    let mut rest = source;
    while let Some(letter) = rest.chars().next() {
        let skip_to = |end: &str| rest.split_once(end).map_or("", |(_, after)| after);
        rest = match letter {
            '/' if rest.starts_with("/*") => skip_to("*/"),
            '/' if rest.starts_with("//") => skip_to("\n"),
            '\'' => read_quoted(rest).1,
            '"' => {
                let (text, after) = read_quoted(rest);
                match texts.last_mut() {
                    Some(last) if is_continued => last.push_str(&text),
                    _ => texts.push(text),
                }
                is_continued = true;
                after
            }
            _ => {
                is_continued &= letter.is_whitespace() || letter.is_ascii_uppercase() || letter == '_';
                if let Some(last) =
                    texts.last_mut().filter(|last| is_continued && !letter.is_whitespace() && !last.ends_with("{}"))
                {
                    last.push_str("{}");
                }
                &rest[letter.len_utf8()..]
            }
        };
    }
    texts.iter().map(|text| mark_values(text)).collect()
}

/// Returns the content of the C literal with which `source` starts, with a space for each escape, and what follows it.
fn read_quoted(source: &str) -> (String, &str) {
    let mut letters = source.chars();
    let quote = letters.next();
    let mut text = String::new();
    while let Some(letter) = letters.next().filter(|letter| Some(*letter) != quote && *letter != '\n') {
        if letter == '\\' {
            letters.next();
            text.push(' ');
        } else {
            text.push(letter);
        }
    }
    (text, letters.as_str())
}

/// Replaces the likes of `%-3ld` and `{name:?}` with [`VALUE`].
fn mark_values(format: &str) -> String {
    let mut text = String::new();
    let mut letters = format.chars();
    while let Some(letter) = letters.next() {
        let last = match letter {
            '%' => letters.find(|letter| !"-#.*0123456789hlz".contains(*letter)),
            '{' => letters.find(|letter| *letter == '}'),
            _ => None,
        };
        match last {
            Some(_) => text.push_str(VALUE),
            None => text.push(letter),
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_has_the_same_phrases_in_c_and_in_rust() {
        let c = c_texts(r#"/* "a comment" */ f('"', "Node %.3s has " "no " XML_ID " in its %lu rows\n", x);"#);
        let rust = rust_texts("/// \"a comment\"\nf!(\"node {name} has no {} in its {:?} rows.\");".parse().unwrap());
        assert_eq!(c.len(), 1);
        assert_eq!(rust.len(), 1);
        assert_eq!(phrases(&c[0]), ["node % has no % in", "has no % in its", "no % in its % rows"]);
        assert_eq!(phrases(&rust[0]), phrases(&c[0]));
    }
}
