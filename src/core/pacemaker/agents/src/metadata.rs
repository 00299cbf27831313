//! Creates metadata for agents without their own: init scripts, units and Linux-HA plugins.

use core_types::{Change, Release};
use core_xml::{escape_content, escape_entities, escape_legacy};

/// Version of agents that do not state one.
const VERSION: &str = "0.1";
/// Maximum length of a header line in bytes.
const LINE_MAX: usize = 1023;
/// The document type before pacemaker 3.0.
const DOCTYPE: &str = "<!DOCTYPE resource-agent SYSTEM \"ra-api-1.dtd\">\n";

/// An action's name, its timeout in seconds, and its interval if it recurs.
type Action = (&'static str, u32, Option<u32>);

const UNIT_ACTIONS: [Action; 5] = [
    ("start", 100, None),
    ("stop", 100, None),
    ("status", 100, None),
    ("monitor", 100, Some(60)),
    ("meta-data", 5, None),
];
const PLUGIN_ACTIONS: [Action; 5] = [
    ("start", 20, None),
    ("stop", 15, None),
    ("status", 20, None),
    ("monitor", 20, Some(3600)),
    ("meta-data", 15, None),
];
/// The same actions, with the spacing before pacemaker 3.0.
const OLD_UNIT_ACTIONS: &str = "    <action name=\"start\"     timeout=\"100\" />\n    \
    <action name=\"stop\"      timeout=\"100\" />\n    \
    <action name=\"status\"    timeout=\"100\" />\n    \
    <action name=\"monitor\"   timeout=\"100\" interval=\"60\"/>\n    \
    <action name=\"meta-data\" timeout=\"5\"   />\n";
const OLD_PLUGIN_ACTIONS: &str = "    <action name=\"start\"   timeout=\"20\" />\n    \
    <action name=\"stop\"    timeout=\"15\" />\n    \
    <action name=\"status\"  timeout=\"20\" />\n    \
    <action name=\"monitor\" timeout=\"20\" interval=\"3600\"/>\n    \
    <action name=\"meta-data\"  timeout=\"15\" />\n";
const SCRIPT_ACTIONS: [Action; 7] = [
    ("meta-data", 5, None),
    ("start", 15, None),
    ("stop", 15, None),
    ("status", 15, None),
    ("restart", 15, None),
    ("force-reload", 15, None),
    ("monitor", 15, Some(15)),
];
/// Lines of an init script's header, with their tags in the metadata.
const HEADER: [(&str, &str); 7] = [
    ("# Provides:", "Provides"),
    ("# Required-Start:", "Required-Start"),
    ("# Required-Stop:", "Required-Stop"),
    ("# Should-Start:", "Should-Start"),
    ("# Should-Stop:", "Should-Stop"),
    ("# Default-Start:", "Default-Start"),
    ("# Default-Stop:", "Default-Stop"),
];
const SHORT: &str = "# Short-Description:";
const LONG: &str = "# Description:";

/// An init script's LSB header ("INIT INFO"). Only the first line of each kind is used.
#[derive(Debug, Default)]
struct Header {
    /// Values in the order of [`HEADER`], including line ends.
    values: [Option<String>; HEADER.len()],
    short: Option<String>,
    long: Option<String>,
}

impl Header {
    /// Parses the header after `### BEGIN INIT INFO`, up to its end marker or the first line that is not a comment. A
    /// script without a header gives no values.
    fn read(script: &str) -> Header {
        let mut header = Header::default();
        let mut lines = script.split_inclusive('\n').map(truncate_line).peekable();
        let is_begin = |line: &str| line.starts_with("### BEGIN INIT INFO");
        while lines.next_if(|line| !is_begin(line)).is_some() {}
        while let Some(line) = lines.next() {
            if is_begin(line) || header.store(line) {
                continue;
            }
            if let Some(first) = line.strip_prefix(LONG).filter(|_| header.long.is_none()) {
                let mut text = first.to_owned();
                while let Some(more) = lines.next_if(|line| line.starts_with("#  ") || line.starts_with("#\t")) {
                    text += &more[1..];
                }
                header.long = Some(text);
            } else if line.starts_with("### END INIT INFO") || !line.starts_with('#') {
                break;
            }
        }
        header
    }

    /// Stores a line of [`HEADER`] or the short description. Returns false for other lines and for repeated ones.
    fn store(&mut self, line: &str) -> bool {
        let fields = self.values.iter_mut().zip(HEADER.map(|(prefix, _)| prefix));
        for (field, prefix) in fields.chain([(&mut self.short, SHORT)]) {
            if let Some(value) = line.strip_prefix(prefix).filter(|_| field.is_none()) {
                *field = Some(value.to_owned());
                return true;
            }
        }
        false
    }
}

/// Cuts a line to [`LINE_MAX`] bytes.
fn truncate_line(line: &str) -> &str {
    let end = (0..=LINE_MAX.min(line.len())).rev().find(|end| line.is_char_boundary(*end));
    &line[..end.unwrap_or(0)]
}

/// Returns a line for each action. Since pacemaker 3.0, times have a unit. Before, the timeouts form a column.
fn action_lines(actions: &[Action], quote: char, is_new: bool) -> String {
    let (unit, width) = if is_new { ("s", 0) } else { ("", 14) };
    let line = |(name, timeout, interval): &Action| {
        let name = format!("{quote}{name}{quote}");
        let interval = interval.map_or_default(|interval| format!(" interval={quote}{interval}{unit}{quote}"));
        format!("    <action name={name:<width$} timeout={quote}{timeout}{unit}{quote}{interval} />\n")
    };
    actions.iter().map(line).collect()
}

/// Returns the metadata of an init script (`services__get_lsb_metadata()`).
#[must_use]
pub fn script_metadata(name: &str, script: &str, release: Release) -> String {
    let Header { values, short, long } = Header::read(script);
    let is_new = release.has(Change::MadeMetadataHasUnits);
    let escape = if is_new { escape_content } else { escape_entities };
    let [long, short] = [long, short].map(|text| text.map_or_else(|| name.to_owned(), |text| escaped(&text, escape)));
    let (doctype, version, parameters) = if is_new {
        ("", "1.1", "<parameters/>")
    } else {
        ("<!DOCTYPE resource-agent SYSTEM 'ra-api-1.dtd'>\n", "1.0", "<parameters>\n  </parameters>")
    };
    let mut text = format!(
        "<?xml version='1.0'?>\n{doctype}\
         <resource-agent name='{name}' version='{VERSION}'>\n  \
         <version>{version}</version>\n  \
         <longdesc lang='en'>\n{long}  </longdesc>\n  \
         <shortdesc lang='en'>{short}</shortdesc>\n  \
         {parameters}\n  <actions>\n"
    );
    text += &action_lines(&SCRIPT_ACTIONS, '\'', is_new);
    text += "  </actions>\n  <special tag='LSB'>\n";
    for ((_, tag), value) in HEADER.into_iter().zip(values) {
        text += &format!("    <{tag}>{}</{tag}>\n", escaped(&value.unwrap_or_default(), escape));
    }
    text + "  </special>\n</resource-agent>\n"
}

/// Returns the metadata of a unit with this description (`systemd_unit_metadata()`).
#[must_use]
pub fn unit_metadata(name: &str, description: &str, release: Release) -> String {
    let (doctype, description, actions) = if release.has(Change::MadeMetadataHasUnits) {
        ("", escaped(description, escape_content), action_lines(&UNIT_ACTIONS, '"', true))
    } else {
        (DOCTYPE, escaped(description, escape_legacy), OLD_UNIT_ACTIONS.to_owned())
    };
    format!(
        "<?xml version=\"1.0\"?>\n{doctype}\
         <resource-agent name=\"{name}\" version=\"{VERSION}\">\n  \
         <version>1.1</version>\n  \
         <longdesc lang=\"en\">\n    {description}\n  </longdesc>\n  \
         <shortdesc lang=\"en\">systemd unit file for {name}</shortdesc>\n  \
         <parameters/>\n  <actions>\n{actions}  \
         </actions>\n  <special tag=\"systemd\"/>\n</resource-agent>\n"
    )
}

/// Placeholder for texts that a plugin does not have.
const NO_VALUE: &str = "<!-- no value -->";

/// Returns the metadata of a Linux-HA plugin (`stonith__lha_metadata()`). `parameters` is XML.
#[must_use]
pub fn plugin_metadata(
    name: &str,
    long_description: Option<&str>,
    short_description: Option<&str>,
    parameters: Option<&str>,
    release: Release,
) -> String {
    let is_new = release.has(Change::MadeMetadataHasUnits);
    let escape = if is_new { escape_content } else { escape_entities };
    let (doctype, version, actions) = if is_new {
        ("", "1.1", action_lines(&PLUGIN_ACTIONS, '"', true))
    } else {
        (DOCTYPE, "1.0", OLD_PLUGIN_ACTIONS.to_owned())
    };
    let [long, short] = [long_description, short_description].map(|text| escaped(text.unwrap_or(NO_VALUE), escape));
    let parameters = parameters.unwrap_or(NO_VALUE);
    format!(
        "<?xml version=\"1.0\"?>\n{doctype}\
         <resource-agent name=\"{name}\">\n  \
         <version>{version}</version>\n  \
         <longdesc lang=\"en\">\n{long}\n  </longdesc>\n  \
         <shortdesc lang=\"en\">{short}</shortdesc>\n\
         {parameters}\n  <actions>\n{actions}  \
         </actions>\n  <special tag=\"heartbeat\">\n    <version>2.0</version>\n  </special>\n</resource-agent>\n"
    )
}

/// Returns a text as an escape function of `core_xml` writes it.
fn escaped(value: &str, escape: fn(&str, &mut String)) -> String {
    let mut text = String::with_capacity(value.len());
    escape(value, &mut text);
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    const SCRIPT: &str = "#!/bin/sh\n# Provides: too early\n### BEGIN INIT INFO\n# Provides:          a <b> & \"c\"\n\
        # Required-Start:    $all\n# Provides: twice\n# Default-Stop:\t0 6\n# Short-Description: short\n\
        # Description:       long,\n#  in two lines\n#\tand a third\n### END INIT INFO\n# Should-Stop: too late\n";

    #[test]
    fn script_metadata_contains_the_lsb_header() {
        let text = script_metadata("name", SCRIPT, Release::OLDEST);
        for line in [
            "<resource-agent name='name' version='0.1'>",
            "<longdesc lang='en'>\n       long,\n  in two lines\n\tand a third\n  </longdesc>",
            "<shortdesc lang='en'> short\n</shortdesc>",
            "    <action name='meta-data'    timeout='5' />\n",
            "    <action name='monitor'      timeout='15' interval='15' />\n",
            "<Provides>          a &lt;b&gt; &amp; \"c\"\n</Provides>",
            "<Required-Start>    $all\n</Required-Start>",
            "<Should-Stop></Should-Stop>",
            "<Default-Stop>\t0 6\n</Default-Stop>",
        ] {
            assert!(text.contains(line), "{line} in {text}");
        }
        let bare = script_metadata("bare", "exit 0\n", Release::OLDEST);
        assert!(bare.contains("<longdesc lang='en'>\nbare  </longdesc>\n  <shortdesc lang='en'>bare<"), "{bare}");
    }

    #[test]
    fn plugin_metadata_contains_the_plugin_s_texts() {
        let text = plugin_metadata("external/x", Some("a & b"), None, Some("<parameters/>"), Release::OLDEST);
        assert!(text.contains("\na &amp; b\n  </longdesc>"), "{text}");
        assert!(text.contains(">&lt;!-- no value --&gt;</shortdesc>\n<parameters/>\n"), "{text}");
    }

    #[test]
    fn unit_metadata_contains_the_description() {
        let text = unit_metadata("x", "it's <a>\tunit\n\u{1}", Release::OLDEST);
        assert!(text.contains("    it&apos;s &lt;a&gt;    unit\\n\\001\n  </longdesc>"), "{text}");
    }
}
