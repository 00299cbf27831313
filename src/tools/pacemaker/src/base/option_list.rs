//! The output of `--list-options`, which has the form of an agent's metadata.

use super::Output;
use core_status::Markup;
use core_types::Release;
use core_values::Description;

/// An option in a list.
pub(crate) struct Entry<'a> {
    pub(crate) option: Description<'a>,
    /// Whether few clusters should change it.
    pub(crate) is_advanced: bool,
    /// Whether the cluster sets it.
    pub(crate) is_generated: bool,
    pub(crate) is_deprecated: bool,
    /// The new name of a deprecated option.
    pub(crate) successor: Option<&'a str>,
}

/// The options of one kind.
pub(crate) struct OptionList<'a> {
    pub(crate) name: &'a str,
    pub(crate) title: &'a str,
    pub(crate) purpose: &'a str,
    pub(crate) entries: Vec<Entry<'a>>,
}

impl OptionList<'_> {
    /// Shows the options. A text has the advanced and deprecated ones only with `wants_all`.
    pub(crate) fn show(self, wants_all: bool, output: &mut Output, release: Release) {
        let OptionList { name, title, purpose, entries } = self;
        output.line(format_args!("{title}\n\n{purpose}"));
        for entry in &entries {
            let remark = entry.is_deprecated.then_some(" (deprecated)").or(entry.is_advanced.then_some(" (advanced)"));
            if wants_all || remark.is_none() {
                write_text(&entry.option, remark.unwrap_or_default(), output);
            }
        }
        output.xml(|markup| {
            markup.begin("resource-agent").attribute("name", name).attribute("version", release.version());
            markup.text_element("version", "1.1");
            write_descriptions(purpose, title, markup);
            markup.list("parameters", &entries, |markup, entry| write_xml(entry, markup));
            markup.end();
        });
    }
}

fn write_text(option: &Description<'_>, remark: &str, output: &mut Output) {
    let Description { name, kind, default, short, long, words } = *option;
    output.line(format_args!("\n  * {name}{remark}: {short}"));
    if long != short {
        output.line(format_args!("    * {long}"));
    }
    let values = if words.is_empty() { kind } else { &words.join(", ") };
    let default = default.map_or_else(|| "no default".to_owned(), |value| format!("default: \"{value}\""));
    output.line(format_args!("    * Possible values: {values} ({default})"));
}

fn write_xml(entry: &Entry<'_>, markup: &mut Markup) {
    let Description { name, kind, default, short, long, words } = entry.option;
    markup.begin("parameter").attribute("name", name).attribute("advanced", u8::from(entry.is_advanced));
    markup.attribute("generated", u8::from(entry.is_generated));
    if entry.is_deprecated {
        markup.begin("deprecated");
        if let Some(name) = entry.successor {
            markup.begin("replaced-with").attribute("name", name).end();
        }
        markup.end();
    }
    write_descriptions(long, short, markup);
    markup.begin("content").attribute("type", kind).optional("default", default);
    words.iter().for_each(|word| markup.begin("option").attribute("value", word).end());
    markup.end();
    markup.end();
}

fn write_descriptions(long: &str, short: &str, markup: &mut Markup) {
    markup.begin("longdesc").attribute("lang", "en").end_with_text(long);
    markup.begin("shortdesc").attribute("lang", "en").end_with_text(short);
}
