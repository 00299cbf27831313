//! Reads the declarations in a public header with the comments above them. Systole's headers are regular: a declaration begins
//! in the first column, and a comment belongs to what follows it without an empty line.

use crate::Result;
use std::{fs, path::Path};

/// A declaration, or several functions in a row that share a comment.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Declaration {
    /// The comment's lines without comment marks.
    pub(crate) comment: Vec<String>,
    /// The source text.
    pub source: String,
}

impl Declaration {
    /// Returns the functions' names. Empty for types and macros.
    pub fn functions(&self) -> Vec<String> {
        let prototypes = self.prototypes();
        if prototypes.starts_with('#') || prototypes.starts_with("typedef") || prototypes.contains('{') {
            return Vec::new();
        }
        prototypes.split(';').filter_map(|text| text.split_once('(')).map(|(head, _)| last_identifier(head)).collect()
    }

    /// Returns the source text without `extern`, and without the body of an inline function.
    pub(crate) fn prototypes(&self) -> String {
        match self.source.split_once("\n{") {
            Some((head, _)) if head.starts_with("static") => format!("{head};\n"),
            _ => self.source.replace("extern ", ""),
        }
    }

    /// Returns the members of a table of methods, such as `cib_api_operations_t`. Empty for other declarations.
    pub(crate) fn methods(&self) -> Vec<Declaration> {
        if !self.source.lines().next().is_some_and(|head| head.ends_with("_operations_s {")) {
            return Vec::new();
        }

        // Within a structure, a comment needs no empty line before it.
        let members = self.source.lines().filter_map(|line| line.strip_prefix('\t'));
        let apart =
            members.map(|line| if line.starts_with("/*") { format!("\n{line}\n") } else { format!("{line}\n") });
        parse_declarations(&(apart.collect::<String>() + "\n"))
    }

    /// Returns the names of the types or macros that this declares.
    pub fn names(&self) -> Vec<String> {
        let source = self.source.trim_end();
        if source.starts_with("#define") {
            let words = source.lines().filter_map(|line| line.split_whitespace().nth(1));
            return words.map(|word| word.split('(').next().unwrap_or(word).to_owned()).collect();
        }
        if source.starts_with("static") {
            return Vec::new();
        }
        if let Some((_, name)) = source.split_once("(*").filter(|_| !source.contains('{')) {
            return vec![name.split(')').next().unwrap_or_default().to_owned()];
        }
        if let Some((head, tail)) = source.rsplit_once('}') {
            let name = last_identifier(tail.trim_end_matches(';'));
            return vec![if name.is_empty() {
                last_identifier(head.split('{').next().unwrap_or_default())
            } else {
                name
            }];
        }
        source
            .lines()
            .filter(|line| line.starts_with("typedef"))
            .map(|line| last_identifier(line.trim_end_matches(';')))
            .collect()
    }
}

/// Returns the C identifier at the end of a text. It is empty if the text ends with punctuation.
fn last_identifier(text: &str) -> String {
    let name = |c: char| !(c.is_alphanumeric() || c == '_');
    text.trim_end().rsplit(name).next().unwrap_or_default().to_owned()
}

/// What some headers have.
#[derive(Debug, Default)]
pub(crate) struct Headers {
    /// The lines of the comments at their beginnings.
    pub(crate) introduction: Vec<String>,
    pub(crate) declarations: Vec<Declaration>,
}

impl Headers {
    /// Reads headers in a directory.
    pub(crate) fn read(directory: &Path, names: &[impl AsRef<Path>]) -> Result<Headers> {
        let mut headers = Headers::default();
        for path in names.iter().map(|name| directory.join(name)) {
            let text = fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))?;
            headers
                .introduction
                .extend(text.lines().take_while(|line| !line.starts_with('#')).map(strip_comment_marks));
            headers.declarations.extend(parse_declarations(&text));
        }
        Ok(headers)
    }
}

fn strip_comment_marks(line: &str) -> String {
    line.trim().trim_start_matches(['/', '*', ' ']).trim_end_matches("*/").trim().to_owned()
}

/// Returns whether a line declares nothing: conditions, includes, and the braces for C++ around everything.
fn is_boilerplate(line: &str) -> bool {
    let conditions = ["#if", "#else", "#endif", "#include"];
    conditions.iter().any(|word| line.starts_with(word)) || line == "extern \"C\" {"
}

/// Returns the declarations in a header's text. Each must be followed by an empty line.
fn parse_declarations(text: &str) -> Vec<Declaration> {
    let mut found = Vec::new();
    let mut current = Declaration::default();
    let (mut in_comment, mut depth) = (false, 0_i32);
    for line in text.lines().filter(|line| !is_boilerplate(line)) {
        if line == "}" && depth == 0 {
            continue; // the end of extern "C"
        }
        if in_comment || (current.source.is_empty() && line.starts_with("/*")) {
            in_comment = !line.contains("*/");
            current.comment.push(strip_comment_marks(line));
        } else if line.is_empty() && depth == 0 {
            // A comment on its own belongs to the file.
            let done = std::mem::take(&mut current);
            if !done.source.is_empty() {
                found.push(done);
            }
        } else {
            depth += line.matches('{').count() as i32 - line.matches('}').count() as i32;
            current.source.push_str(line);
            current.source.push('\n');
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_belong_to_what_follows_them() {
        let functions = "/*\n * Does it.\n * Twice.\n */\nint a(\n\tint x);\nint b(void);\n\n";
        let types = "typedef void (*call_t)(\n\tint x);\n\n/* S. */\nstruct s {\n\n\tint y;\n};\n\n#define X 1\n#define Y 2\n\n";
        let all = parse_declarations(&format!(
            "/* Head. */\n\n#ifdef __cplusplus\nextern \"C\" {{\n#endif\n\n{functions}{types}"
        ));
        let names: Vec<_> = all.iter().map(Declaration::names).collect();
        assert_eq!(names, [vec![], vec!["call_t"], vec!["s"], vec!["X", "Y"]]);
        assert_eq!(all[0].comment.join("|"), "|Does it.|Twice.|");
        assert_eq!(all[2].comment.join("|"), "S.");
        assert_eq!(all[0].functions(), ["a", "b"]);
    }
}
