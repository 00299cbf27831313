//! Generates the manual pages of the C functions from the comments in the public headers.
//!
//! A page is named after the first of the functions that share a comment. The comment's first sentence is the page's title.
//! Lines `CS_ERR_...: text` at its end are the errors; `name` in backquotes is an argument.

use crate::{
    Result,
    declarations::{self, Declaration},
};

/// A header, its library, and the overview that the pages of its functions refer to.
const HEADERS: [(&str, &str, &str); 7] = [
    ("cpg", "cpg", "cpg_overview(3)"),
    ("cfg", "cfg", "corosync_overview(7)"),
    ("cmap", "cmap", "cmap_overview(3)"),
    ("quorum", "quorum", "quorum_overview(3)"),
    ("votequorum", "votequorum", "votequorum_overview(3)"),
    ("sam", "sam", "sam_overview(3)"),
    ("corotypes", "corosync_common", "corosync_overview(7)"),
];

/// A page: its file name and its text.
pub(crate) type Page = (String, String);

/// The services of AIS. `Ckpt` has the header `saCkpt.h` and the library `SaCkpt`.
const AIS_SERVICES: [&str; 7] = ["Amf", "Ckpt", "Clm", "Evt", "Lck", "Msg", "Tmr"];

/// Headers with the same conventions.
struct Family {
    /// Their folder in `include`.
    folder: &'static str,
    /// The header with the types that all of them use.
    common: &'static str,
    /// The result of a successful call.
    success: &'static str,
}

const COROSYNC: Family = Family { folder: "corosync", common: "corotypes.h", success: "CS_OK" };
const AIS: Family = Family { folder: "openais", common: "saAis.h", success: "SA_AIS_OK" };

impl Family {
    /// Returns the pages of one header's functions.
    fn pages(&self, header: &str, library: &str, overview: &str) -> Result<Vec<Page>> {
        let common = declarations::of_header_in(self.folder, self.common)?;
        let own = declarations::of_header_in(self.folder, &format!("{header}.h"))?;
        let writer = Writer { family: self, header, library, overview, own: &own, common: &common };
        let functions = own.iter().filter(|declaration| !declaration.functions().is_empty());
        Ok(functions.map(|declaration| writer.format_page(declaration)).collect())
    }
}

/// Returns the pages of all functions.
pub(crate) fn pages() -> Result<Vec<Page>> {
    let mut pages = Vec::new();
    for (header, library, overview) in HEADERS {
        pages.extend(COROSYNC.pages(header, library, overview)?);
    }
    for service in AIS_SERVICES {
        pages.extend(AIS.pages(&format!("sa{service}"), &format!("Sa{service}"), "ais_overview(3)")?);
    }
    Ok(pages)
}

/// Returns whether a line of a comment begins the description of an error.
fn is_error(line: &str) -> bool {
    (line.starts_with("CS_ERR_") || line.starts_with("SA_AIS_ERR_")) && line.contains(':')
}

/// A comment, split into the parts of a page.
struct CommentParts {
    title: String,
    paragraphs: Vec<String>,
    errors: Vec<(String, String)>,
}

impl CommentParts {
    /// Splits a comment at empty lines and at lines `CS_ERR_...: text`. The first sentence becomes the title. A first
    /// paragraph with only that sentence is dropped if others follow.
    fn parse(comment: &[String]) -> CommentParts {
        let mut blocks: Vec<String> = vec![String::new()];
        for line in comment {
            match blocks.last_mut() {
                _ if line.is_empty() || is_error(line) => blocks.push(line.clone()),
                Some(last) if last.is_empty() => last.push_str(line),
                Some(last) => *last = format!("{last} {line}"),
                None => {}
            }
        }
        blocks.retain(|block| !block.is_empty());
        let (errors, mut paragraphs): (Vec<_>, Vec<_>) = blocks.into_iter().partition(|block| is_error(block));
        let title = paragraphs.first().map(|text| first_sentence(text)).unwrap_or_default();
        if paragraphs.first().is_some_and(|text| text.trim_end_matches('.') == title) && paragraphs.len() > 1 {
            paragraphs.remove(0);
        }
        let split = |error: String| {
            let (name, reason) = error.split_once(':').unwrap_or((&error, ""));
            (name.to_owned(), to_sentence(reason.trim()))
        };
        CommentParts { title, paragraphs, errors: errors.into_iter().map(split).collect() }
    }
}

/// Returns the text before the first full stop.
fn first_sentence(text: &str) -> String {
    text.split(". ").next().unwrap_or(text).trim_end_matches('.').to_owned()
}

/// Returns the text with a capital first letter and a full stop at its end.
fn to_sentence(text: &str) -> String {
    let mut letters = text.chars();
    let first: String = letters.next().into_iter().flat_map(char::to_uppercase).collect();
    first + letters.as_str() + if text.ends_with('.') { "" } else { "." }
}

/// A formatter for the pages of one header. `own` has that header's declarations, `common` those that its family shares.
struct Writer<'a> {
    family: &'a Family,
    header: &'a str,
    library: &'a str,
    overview: &'a str,
    own: &'a [Declaration],
    common: &'a [Declaration],
}

impl Writer<'_> {
    /// Returns the file name and roff text of the page for the functions of one declaration.
    fn format_page(&self, declaration: &Declaration) -> Page {
        let names = declaration.functions();
        let name = names.first().cloned().unwrap_or_default();
        let parts = CommentParts::parse(&declaration.comment);
        let mut text = format!(
            ".\\\" SPDX-License-Identifier: LGPL-2.1-or-later\n.\\\" Made from {}/{}.h.\n.TH {} 3 \"\" \"Systole\" \
             \"Programming\"\n",
            self.family.folder,
            self.header,
            name.to_uppercase()
        );
        let mut title = parts.title.chars();
        let small: String = title.next().into_iter().flat_map(char::to_lowercase).collect();
        append_section(
            &mut text,
            "NAME",
            &format!("{} \\- {}\n", names.join(", "), escape_roff(&(small + title.as_str()))),
        );
        let linked = format!("lib{0} (\\-l{0}, pkg\\-config lib{0})\n", self.library);
        append_section(&mut text, "LIBRARY", &linked);
        let included = format!(".nf\n.B #include <{}/{}.h>\n.PP\n", self.family.folder, self.header);
        let source = declaration.source.replace("extern ", "");
        let lines: Vec<String> = source.lines().map(|line| format!(".B \"{}\"\n", escape_c_line(line))).collect();
        append_section(&mut text, "SYNOPSIS", &format!("{included}{}.fi\n", lines.concat()));
        let paragraphs: Vec<String> = parts.paragraphs.iter().map(|text| self.format_prose(text)).collect();
        append_section(&mut text, "DESCRIPTION", &paragraphs.join(".PP\n"));
        let types = self.format_types(declaration);
        if !types.is_empty() {
            append_section(&mut text, "TYPES AND CONSTANTS", &types);
        }
        if !parts.errors.is_empty() {
            append_section(&mut text, "RETURN VALUE", &self.format_errors(&parts.errors));
        }
        append_section(&mut text, "SEE ALSO", &self.see_also(declaration, &names));
        (format!("{name}.3"), text)
    }

    /// Returns the body of the section RETURN VALUE for pairs of error name and reason.
    fn format_errors(&self, errors: &[(String, String)]) -> String {
        let mut text = format!(".B {}\non success, else an error, such as:\n", self.family.success);
        for (name, reason) in errors {
            text.push_str(&format!(".TP\n.B {name}\n{}", self.format_prose(reason)));
        }
        text
    }

    /// Converts text to roff, one sentence per line, with arguments, functions and constants highlighted.
    fn format_prose(&self, text: &str) -> String {
        let marked: Vec<String> = text.split(' ').map(highlight_word).collect();
        let sentences = marked.join(" ").replace(". ", ".\n").replace("; ", ";\n");
        sentences.lines().map(|line| format!("{}\n", escape_request(line))).collect()
    }

    /// Returns roff text with the types and constants that a declaration or its comment mentions, directly or through
    /// other types. Leaves out the error type and typedefs of `uint64_t`, such as handles.
    fn format_types(&self, declaration: &Declaration) -> String {
        let known: Vec<&Declaration> = self.own.iter().chain(self.common).collect();
        let mut chosen = vec![false; known.len()];
        let mut unread = vec![format!("{} {}", declaration.source, declaration.comment.join(" "))];
        while let Some(text) = unread.pop() {
            let words: Vec<&str> = text.split(|c: char| !(c.is_alphanumeric() || c == '_')).collect();
            for (one, chosen) in known.iter().zip(&mut chosen).filter(|(_, chosen)| !**chosen) {
                let names = one.names();
                let everywhere = one.source.starts_with("typedef uint64_t")
                    || names.iter().any(|name| name == "cs_error_t" || name == "SaAisErrorT");
                if !everywhere && names.iter().any(|name| words.contains(&name.as_str())) {
                    *chosen = true;
                    unread.push(format!("{} {}", one.source, one.comment.join(" ")));
                }
            }
        }
        let mut text = String::new();
        for (one, _) in known.iter().zip(chosen).filter(|(_, chosen)| *chosen) {
            let comment = one.comment.join(" ");
            let intro = if comment.trim().is_empty() { String::new() } else { self.format_prose(comment.trim()) };
            let lines: Vec<String> = one.source.lines().map(|line| format!("{}\n", escape_c_line(line))).collect();
            text.push_str(&format!(".PP\n{intro}.PP\n.nf\n.RS 4\n{}.RE\n.fi\n", lines.concat()));
        }
        text.strip_prefix(".PP\n").map(str::to_owned).unwrap_or_default()
    }

    /// Returns references to the functions that the comment names, and to the overview.
    fn see_also(&self, declaration: &Declaration, names: &[String]) -> String {
        let comment = declaration.comment.join(" ");
        let mut found: Vec<String> = Vec::new();
        for other in self.own.iter().map(Declaration::functions).filter(|other| !other.is_empty()) {
            let named = other.iter().any(|name| comment.contains(&format!("{name}()")) && !names.contains(name));
            if let (true, Some(page)) = (named, other.first()) {
                found.push(format!(".BR {page} (3)"));
            }
        }
        found.push(format!(".BR {}", self.overview.replace('(', " (")));
        found.join(",\n") + "\n"
    }
}

/// Appends a roff heading (`.SH`) and the body, which must be roff already.
fn append_section(text: &mut String, title: &str, body: &str) {
    text.push_str(&format!(".SH {title}\n{body}"));
}

/// Converts a word to roff: a name in backquotes becomes italic, a function or constant bold.
fn highlight_word(word: &str) -> String {
    let is_name = |c: char| c.is_alphanumeric() || c == '_';
    if let Some((before, rest)) = word.split_once('`')
        && let Some((name, after)) = rest.split_once('`')
    {
        return format!("{before}\\fI{}\\fP{after}", escape_roff(name));
    }
    let start = word.find(is_name).unwrap_or(0);
    let (before, rest) = word.split_at(start);
    let (name, after) = rest.split_at(rest.find(|c| !is_name(c)).unwrap_or(rest.len()));
    let constant = name.len() > 2 && name.contains('_') && !name.contains(char::is_lowercase);
    if constant || (after.starts_with("()") && !name.is_empty()) {
        return format!("{}\\fB{}\\fP{}", escape_roff(before), escape_roff(name), escape_roff(after));
    }
    escape_roff(word)
}

/// Escapes backslashes and hyphens for roff, and removes backquotes.
fn escape_roff(text: &str) -> String {
    text.replace('\\', "\\e").replace('-', "\\-").replace('`', "")
}

/// Escapes a line of C for roff, including its double quotes. Tabs become four spaces.
fn escape_c_line(line: &str) -> String {
    let line = escape_roff(&line.replace('\t', "    ")).replace('"', "\\(dq");
    escape_request(&line)
}

/// Escapes a line that roff would read as a request.
fn escape_request(line: &str) -> String {
    if line.starts_with(['.', '\'']) { format!("\\&{line}") } else { line.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_are_split_into_title_paragraphs_and_errors() {
        let comment = ["Sends one. It may wait.", "", "See a_b() and `x`.", "CS_ERR_BUSY: somebody", "else."];
        let parts = CommentParts::parse(&comment.map(str::to_owned));
        assert_eq!(parts.title, "Sends one");
        assert_eq!(parts.paragraphs, ["Sends one. It may wait.", "See a_b() and `x`."]);
        assert_eq!(parts.errors, [("CS_ERR_BUSY".to_owned(), "Somebody else.".to_owned())]);
        assert_eq!(highlight_word("`x`,"), "\\fIx\\fP,");
        assert_eq!(highlight_word("(a_b())."), "(\\fBa_b\\fP()).");
    }
}
