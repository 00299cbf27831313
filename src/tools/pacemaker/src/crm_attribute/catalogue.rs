//! `--list-options`: the cluster options of all daemons in one list. pcs and crmsh check users' values against it.

use crate::base::Output;
use core_status::Markup;
use core_types::{Change, Release};
use core_values::Description;
use std::collections::BTreeMap;

const TITLE: &str = "Options of the cluster";
const PURPOSE: &str = "They apply to all nodes, and are stored in the section crm_config of the CIB.";

/// Options that few clusters should change.
const ADVANCED: [&str; 9] = [
    "election-timeout",
    "fence-remote-without-quorum",
    "join-finalization-timeout",
    "join-integration-timeout",
    "remove-after-stop",
    "shutdown-escalation",
    "startup-fencing",
    "stonith-enabled",
    "transition-delay",
];
/// Options that the cluster sets itself.
const GENERATED: [&str; 3] = ["cluster-infrastructure", "dc-version", "have-watchdog"];

/// Returns an option with its exact type. The daemons' own metadata has only the few types that older tools know.
fn refine(option: Description<'static>, release: Release) -> Description<'static> {
    match (option.name, option.kind) {
        ("dc-version", _) => Description { kind: "version", default: None, ..option },
        ("cluster-infrastructure", _) => Description { default: None, ..option },
        ("cluster-ipc-limit", _) => Description { kind: "nonnegative_integer", ..option },
        ("fence-reaction", _) => Description { kind: "select", words: &["stop", "panic"], ..option },
        ("stonith-action", _) if release.has(Change::OldOptionsAreUnlisted) => {
            Description { words: &["reboot", "off"], ..option }
        }
        ("stonith-watchdog-timeout", _) => Description { kind: "timeout", ..option },
        ("stonith-max-attempts", _) => Description { kind: "score", ..option },
        (name, "integer") if name.starts_with("node-health-") => Description { kind: "score", ..option },
        (_, "time") => Description { kind: "duration", ..option },
        _ => option,
    }
}

fn is_deprecated(name: &str, release: Release) -> bool {
    name == "remove-after-stop" || (name == "concurrent-fencing" && release.has(Change::ConcurrentFencing))
}

/// Shows the options by name. A text has the advanced and deprecated ones only with `wants_all`.
pub(super) fn show(wants_all: bool, output: &mut Output, release: Release) {
    let options: BTreeMap<&str, Description<'_>> = core_cib::cluster_options::option_descriptions()
        .chain(core_controller::option_descriptions(release))
        .chain(core_status::option_descriptions(release))
        .filter(|option| option.name != "remove-after-stop" || !release.has(Change::OldOptionsAreUnlisted))
        .map(|option| (option.name, refine(option, release)))
        .collect();
    output.line(format_args!("{TITLE}\n\n{PURPOSE}"));
    for (name, option) in &options {
        let remarks = [(is_deprecated(name, release), " (deprecated)"), (ADVANCED.contains(name), " (advanced)")];
        let remark = remarks.into_iter().find_map(|(applies, remark)| applies.then_some(remark));
        if wants_all || remark.is_none() {
            write_text(option, remark.unwrap_or_default(), output);
        }
    }
    output.xml(|markup| {
        markup.begin("resource-agent").attribute("name", "cluster-options").attribute("version", release.version());
        markup.text_element("version", "1.1");
        write_descriptions(PURPOSE, TITLE, markup);
        markup.begin("parameters");
        options.values().for_each(|option| write_xml(option, markup, release));
        markup.end();
        markup.end();
    });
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

fn write_xml(option: &Description<'_>, markup: &mut Markup, release: Release) {
    let Description { name, kind, default, short, long, words } = *option;
    markup.begin("parameter").attribute("name", name).attribute("advanced", u8::from(ADVANCED.contains(&name)));
    markup.attribute("generated", u8::from(GENERATED.contains(&name)));
    if is_deprecated(name, release) {
        markup.begin("deprecated").end();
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
