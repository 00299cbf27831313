//! Generates the manual pages of the C functions from the comments in the public headers.
//!
//! Functions that share a comment get the same page under each of their names. The comment's first sentence is the page's title.
//! Lines `CS_ERR_...: text` at its end are the errors; `name` in backquotes is an argument. A table of methods gets one page.

use crate::{
    Result,
    declarations::{Declaration, Headers},
    generation::Generation,
    layout::root,
    libraries::{self, COROSYNC, Library, PACEMAKER},
};
use std::path::PathBuf;

/// The first words of the paragraph with which a header begins to say who owns pointers. Each of its pages repeats it.
const POINTER_RULE: &str = "Unless a comment says otherwise";

/// A generated page of section 3.
pub(crate) struct Page {
    pub(crate) name: String,
    pub(crate) text: String,
}

/// The files in `man` for the functions of libcrmcommon that users of Pacemaker's other libraries need.
pub(crate) const COMMON_PAGES: [&str; 3] = ["crm_xml_init.3", "free_xml.3", "pcmk_strerror.3"];

/// Returns the file in `man` that introduces a library, if there is one.
pub(crate) fn overview(library: &str) -> Option<&'static str> {
    Some(match library {
        "cfg" => "cfg_overview.3",
        "cib" => "cib_overview.3",
        "cmap" => "cmap_overview.3",
        "corosync_common" => "corosync_overview.7",
        "cpg" => "cpg_overview.3",
        "crmservice" => "services_overview.3",
        "hbclient" => "ll_cluster_new.3",
        "lrmd" => "lrmd_overview.3",
        "quorum" => "quorum_overview.3",
        "sam" => "sam_overview.3",
        "stonithd" => "stonith_overview.3",
        "votequorum" => "votequorum_overview.3",
        _ if library.starts_with("Sa") => "ais_overview.3",
        _ => return None,
    })
}

/// The headers from which a library's pages are made.
struct Sources {
    directory: PathBuf,
    /// Programs include the first one.
    own: Vec<String>,
    /// The headers with the types that the whole family uses.
    common: &'static [&'static str],
    /// The result of a successful call.
    success: &'static str,
}

impl Sources {
    /// Returns a library's headers, or `None` if it has no generated pages.
    fn of(library: &Library, generation: &Generation) -> Option<Sources> {
        let single = |header: String, common, success| Sources {
            directory: root().join("include"),
            own: vec![header],
            common,
            success,
        };
        if library.family == COROSYNC {
            let header = library.name.replace("corosync_common", "corotypes");
            return Some(single(format!("corosync/{header}.h"), &["corosync/corotypes.h"], "CS_OK"));
        }
        if library.family != PACEMAKER {
            let service = library.name.strip_prefix("Sa")?;
            return Some(single(format!("openais/sa{service}.h"), &["openais/saAis.h"], "SA_AIS_OK"));
        }

        let names: &[&str] = match library.name {
            "cib" => &["cib", "cib/cib_types", "cib/util", "cib/util_compat"],
            "crmservice" => &["services", "services_compat"],
            "lrmd" => &["lrmd", "lrmd_events"],
            "stonithd" => &["stonith-ng"],
            _ => return None,
        };
        // Some of these belong to one generation.
        let directory = generation.headers();
        let own = names.iter().map(|name| format!("crm/{name}.h")).filter(|name| directory.join(name).exists());
        Some(Sources { own: own.collect(), directory, common: &[], success: "pcmk_ok" })
    }
}

/// Returns the pages of all functions and tables of methods, with one generation of Pacemaker's.
pub(crate) fn pages(generation: &Generation) -> Result<Vec<Page>> {
    pages_for(&libraries::all(generation), generation)
}

/// Returns the pages of some of a generation's libraries.
pub(crate) fn pages_for(libraries: &[Library], generation: &Generation) -> Result<Vec<Page>> {
    let mut pages = Vec::new();
    for library in libraries {
        let Some(sources) = &Sources::of(library, generation) else { continue };
        let Headers { introduction, declarations } = Headers::read(&sources.directory, &sources.own)?;
        let common = Headers::read(&sources.directory, sources.common)?.declarations;
        let pointer_rule = CommentParts::parse(&introduction).paragraphs;
        let pointer_rule = pointer_rule.iter().find(|text| text.starts_with(POINTER_RULE));

        let writer = Writer { library, sources, pointer_rule, own: &declarations, common: &common };
        for declaration in &declarations {
            let names = if declaration.methods().is_empty() { declaration.functions() } else { declaration.names() };
            for name in &names {
                let text = writer.format_page(declaration, name, &names);
                pages.push(Page { name: name.clone(), text });
            }
        }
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
        let title = paragraphs.first().map_or_default(|text| first_sentence(text));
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

/// A formatter for the pages of one library. `own` has its declarations, `common` those that its family shares.
struct Writer<'a> {
    library: &'a Library,
    sources: &'a Sources,
    pointer_rule: Option<&'a String>,
    own: &'a [Declaration],
    common: &'a [Declaration],
}

impl Writer<'_> {
    /// Returns the roff text of the page for `name`, which is one of the `names` of a declaration.
    fn format_page(&self, declaration: &Declaration, name: &str, names: &[String]) -> String {
        let header = &self.sources.own[0];
        let parts = CommentParts::parse(&declaration.comment);
        let mut text = format!(
            ".\\\" SPDX-License-Identifier: LGPL-2.1-or-later\n.\\\" Made from {header}.\n.TH {} 3 \"\" \"Systole\" \
             \"Programming\"\n",
            name.to_uppercase()
        );
        let mut title = parts.title.chars();
        let small: String = title.next().into_iter().flat_map(char::to_lowercase).collect();
        append_section(
            &mut text,
            "NAME",
            &format!("{} \\- {}\n", names.join(", "), escape_roff(&(small + title.as_str()))),
        );
        let Library { name: library, module, .. } = self.library;
        append_section(
            &mut text,
            "LIBRARY",
            &escape_roff(&format!("lib{library} (-l{library}, pkg-config {module})\n")),
        );

        let methods = declaration.methods();
        let prototypes = if methods.is_empty() { format!(".PP\n{}", bold_lines(declaration)) } else { String::new() };
        append_section(
            &mut text,
            "SYNOPSIS",
            &format!(".nf\n.B #include <{}>\n{prototypes}.fi\n", escape_roff(header)),
        );
        append_section(&mut text, "DESCRIPTION", &self.format_paragraphs(&parts));
        if !methods.is_empty() {
            append_section(&mut text, "METHODS", &self.format_methods(&methods));
        }
        if let Some(rule) = self.pointer_rule {
            let rule = rule.replace("a comment", "this page");
            append_section(&mut text, "POINTERS", &self.format_prose(&rule));
        }

        let types = self.format_types(declaration);
        if !types.is_empty() {
            append_section(&mut text, "TYPES AND CONSTANTS", &types);
        }
        if !parts.errors.is_empty() {
            append_section(&mut text, "RETURN VALUE", &self.format_errors(&parts.errors));
        }
        append_section(&mut text, "SEE ALSO", &self.see_also(declaration, names));
        text
    }

    fn format_paragraphs(&self, parts: &CommentParts) -> String {
        let paragraphs: Vec<String> = parts.paragraphs.iter().map(|text| self.format_prose(text)).collect();
        paragraphs.join(".PP\n")
    }

    /// Returns each method's prototype with its comment.
    fn format_methods(&self, methods: &[Declaration]) -> String {
        let format = |method: &Declaration| {
            let comment = self.format_prose(method.comment.join(" ").trim());
            format!(".nf\n{}.fi\n.RS 4\n{comment}.RE\n", bold_lines(method))
        };
        methods.iter().map(format).collect::<Vec<_>>().join(".PP\n")
    }

    /// Returns the body of the section RETURN VALUE for pairs of error name and reason.
    fn format_errors(&self, errors: &[(String, String)]) -> String {
        let mut text = format!(".B {}\non success, else an error, such as:\n", self.sources.success);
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
    /// other types. Leaves out the error type, typedefs of `uint64_t` such as handles, and the tables of methods.
    fn format_types(&self, declaration: &Declaration) -> String {
        let known: Vec<&Declaration> = self.own.iter().chain(self.common).collect();
        let mut chosen = vec![false; known.len()];
        let mut unread = vec![format!("{} {}", declaration.source, declaration.comment.join(" "))];
        while let Some(text) = unread.pop() {
            let words: Vec<&str> = text.split(|c: char| !(c.is_alphanumeric() || c == '_')).collect();
            for (one, chosen) in known.iter().zip(&mut chosen).filter(|(_, chosen)| !**chosen) {
                let names = one.names();
                let everywhere = one.source.starts_with("typedef uint64_t")
                    || !one.methods().is_empty()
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
        text.strip_prefix(".PP\n").map_or_default(str::to_owned)
    }

    /// Returns references to the functions that the comment names, and to the overview.
    fn see_also(&self, declaration: &Declaration, names: &[String]) -> String {
        // The comments of methods are in the source.
        let comment = format!("{} {}", declaration.comment.join(" "), declaration.source);
        let mut found: Vec<String> = Vec::new();
        for other in self.own.iter().map(Declaration::functions).filter(|other| !other.is_empty()) {
            let named = other.iter().any(|name| comment.contains(&format!("{name}()")) && !names.contains(name));
            if let (true, Some(page)) = (named, other.first()) {
                found.push(format!(".BR {page} (3)"));
            }
        }
        let tables = self.own.iter().filter(|other| *other != declaration && !other.methods().is_empty());
        found.extend(tables.flat_map(Declaration::names).map(|table| format!(".BR {table} (3)")));
        if let Some((page, section)) = overview(self.library.name).and_then(|file| file.split_once('.')) {
            found.push(format!(".BR {page} ({section})"));
        }
        found.join(",\n") + "\n"
    }
}

/// Returns a declaration's prototypes as bold lines of roff.
fn bold_lines(declaration: &Declaration) -> String {
    declaration.prototypes().lines().map(|line| format!(".B \"{}\"\n", escape_c_line(line))).collect()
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
    use crate::generation::{NEWER, OLDER};

    #[test]
    fn each_function_and_method_of_both_generations_has_a_page_with_its_comment() {
        for generation in [&OLDER, &NEWER] {
            let pages = pages(generation).unwrap();
            let text = |name: &str| &pages.iter().find(|page| page.name == name).expect(name).text;

            assert!(text("read_attr_delegate").contains("a success frees it before it stores the new string"));
            assert!(text("stonith_api_time").contains("pkg\\-config pacemaker\\-fencing"));
            assert!(text("lrmd_free_event").contains(".SH POINTERS"));
            assert!(text("corosync_cfg_kill_node").contains(".SH POINTERS"));
            assert_eq!(text("lrmd_new_rsc_info").lines().last(), Some(".BR lrmd_overview (3)"));
            assert!(text("lrmd_free_rsc_info").contains("lrmd_new_rsc_info, lrmd_copy_rsc_info"));
            assert!(!text("stonith_api_kick_helper").contains("dlsym"));
            assert!(text("lrmd_api_operations_t").contains("(*exec)"));

            for Page { name, text } in &pages {
                assert!(!name.is_empty(), "{text}");
                assert!(!text.contains(".SH DESCRIPTION\n.SH"), "{name} has no comment");
                assert!(!text.contains(".RS 4\n.RE"), "a method of {name} has no comment");
                assert_eq!(pages.iter().filter(|page| page.name == *name).count(), 1, "{name}");
            }
        }
    }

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
