//! Descriptions of cluster options, in the format of resource agents' metadata.

use core_types::{Change, Release};

/// The options that have a new name with [`Change::NewOptionNames`]: the old one, and the new one.
const RENAMED: [(&str, &str); 8] = [
    ("stonith-enabled", "fencing-enabled"),
    ("stonith-action", "fencing-action"),
    ("stonith-timeout", "fencing-timeout"),
    ("stonith-watchdog-timeout", "fencing-watchdog-timeout"),
    ("stonith-max-attempts", "fencing-max-attempts"),
    ("fence-reaction", "fencing-reaction"),
    ("stop-orphan-resources", "stop-removed-resources"),
    ("stop-orphan-actions", "cancel-removed-actions"),
];

/// Returns the old and the new name of each cluster option that a release has renamed.
pub fn renamed_options(release: Release) -> impl Iterator<Item = (&'static str, &'static str)> {
    RENAMED.into_iter().filter(move |_| release.has(Change::NewOptionNames))
}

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

impl<'a> Description<'a> {
    /// Returns the option under each name that it has in a release. An old name comes last, with the name that replaces it.
    pub fn spellings(self, release: Release) -> impl Iterator<Item = (Description<'a>, Option<&'static str>)> {
        let new = renamed_options(release).find(|(old, _)| *old == self.name).map(|(_, new)| new);
        let renamed = new.map(|name| (Description { name, ..self }, None));
        renamed.into_iter().chain([(self, new)])
    }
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
    for (option, successor) in options.into_iter().flat_map(|option| option.spellings(release)) {
        let Description { name, kind, default, short, long, words } = option;
        let remark = successor.map(|new| format!("*** Deprecated *** *** Replaced with {new} ***"));
        let short = remark.as_deref().unwrap_or(short);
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
