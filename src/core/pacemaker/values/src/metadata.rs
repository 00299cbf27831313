//! Descriptions of cluster options, in the format of resource agents' metadata.

use core_types::Release;

/// What users and their tools read about a cluster option.
#[derive(Clone, Copy, Debug)]
pub struct Description<'a> {
    /// Name of the option.
    pub name: &'a str,
    /// Type of its value, such as `boolean`, `integer`, `time` or `select`.
    pub kind: &'a str,
    /// The value if it is not set; `None` if there is none.
    pub default: Option<&'a str>,
    /// What it does, in a few words of XML text.
    pub short: &'a str,
    /// What it does, as XML text.
    pub long: &'a str,
    /// The allowed values of a `select`.
    pub words: &'a [&'a str],
}

/// Returns the metadata of a program's options. `subject` describes them all in a few words, and `purpose` in a sentence.
#[must_use]
pub fn metadata<'a>(
    program: &str,
    subject: &str,
    purpose: &str,
    options: impl IntoIterator<Item = Description<'a>>,
    release: Release,
) -> String {
    let describe = |indent: &str, long: &str, short: &str| {
        format!("{indent}<longdesc lang=\"en\">{long}</longdesc>\n{indent}<shortdesc lang=\"en\">{short}</shortdesc>\n")
    };
    let version = release.version();
    let mut text = format!(
        "<?xml version=\"1.0\"?>\n<resource-agent name=\"{program}\" version=\"{version}\">\n  <version>1.1</version>\n{}  \
         <parameters>\n",
        describe("  ", purpose, subject)
    );
    for Description { name, kind, default, short, long, words } in options {
        let (mut long, mut content) = (long.to_owned(), "/>".to_owned());
        if !words.is_empty() {
            long += &format!("  Allowed values: {}", words.join(", "));
            let words = words.iter().map(|word| format!("        <option value=\"{word}\" />\n"));
            content = format!(">\n{}      </content>", words.collect::<String>());
        }
        let default = default.map(|default| format!(" default=\"{default}\"")).unwrap_or_default();
        text += &format!(
            "    <parameter name=\"{name}\">\n{}      <content type=\"{kind}\"{default}{content}\n    \
             </parameter>\n",
            describe("      ", &long, short)
        );
    }
    text + "  </parameters>\n</resource-agent>\n"
}
