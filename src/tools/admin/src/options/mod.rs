//! The output of `--list-options`, which has the form of an agent's metadata.

mod cluster;
mod resource;

use core_cib_model::options::Description;
use core_status::Markup;
use core_types::Release;

/// An option in a list.
struct Entry<'a> {
    option: Description<'a>,
    /// Whether few clusters should change it.
    is_advanced: bool,
    /// Whether the cluster sets it.
    is_generated: bool,
    is_deprecated: bool,
    /// The new name of a deprecated option.
    successor: Option<&'a str>,
}

/// The options of one kind.
struct OptionList<'a> {
    name: &'a str,
    title: &'a str,
    purpose: &'a str,
    entries: Vec<Entry<'a>>,
}

/// Something that has options.
#[derive(Clone, Copy)]
pub enum Owner {
    /// The whole cluster.
    Cluster,
    /// Each fence device.
    FenceDevice,
    /// Each primitive.
    Primitive,
}

impl Owner {
    fn with_list(self, release: Release, read: impl FnOnce(OptionList<'_>)) {
        match self {
            Owner::Cluster => read(cluster::list(release)),
            Owner::FenceDevice => resource::with_fencing_list(read),
            Owner::Primitive => read(resource::primitive_list()),
        }
    }

    /// Returns the options as text. It has the advanced and deprecated ones only with `wants_all`.
    pub fn describe(self, wants_all: bool, release: Release) -> String {
        let mut lines = Vec::new();
        self.with_list(release, |OptionList { title, purpose, entries, .. }| {
            lines.push(format!("{title}\n\n{purpose}"));
            for entry in &entries {
                let remark =
                    entry.is_deprecated.then_some(" (deprecated)").or(entry.is_advanced.then_some(" (advanced)"));
                if wants_all || remark.is_none() {
                    write_text(&entry.option, remark.unwrap_or_default(), &mut lines);
                }
            }
        });
        lines.join("\n")
    }

    /// Adds all options to a document.
    pub fn write(self, release: Release, markup: &mut Markup) {
        self.with_list(release, |OptionList { name, title, purpose, entries }| {
            markup.begin("resource-agent").attribute("name", name).attribute("version", release.version());
            markup.text_element("version", "1.1");
            write_descriptions(purpose, title, markup);
            markup.list("parameters", &entries, |markup, entry| write_xml(entry, markup));
            markup.end();
        });
    }
}

fn write_text(option: &Description<'_>, remark: &str, lines: &mut Vec<String>) {
    let Description { name, kind, default, short, long, words } = *option;
    lines.push(format!("\n  * {name}{remark}: {short}"));
    if long != short {
        lines.push(format!("    * {long}"));
    }
    let values = if words.is_empty() { kind } else { &words.join(", ") };
    let default = default.map_or_else(|| "no default".to_owned(), |value| format!("default: \"{value}\""));
    lines.push(format!("    * Possible values: {values} ({default})"));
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
