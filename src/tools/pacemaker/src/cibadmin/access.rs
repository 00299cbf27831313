//! `--show-access`: the CIB with marks for what a user may read and write.

use crate::base::{Explain, Failure, Outcome, Output};
use clap::ValueEnum;
use core_cib::{Access, Permission};
use core_messages::{exit, results::Code};
use core_status::Markup;
use core_xml::{Document, Element, Kind, Step};
use std::io::{IsTerminal, stdout};

const NAMESPACE: &str = "http://clusterlabs.org/ns/pacemaker/access";

/// The kind of marks.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum Marking {
    Auto,
    Color,
    Text,
    Namespace,
}

/// Returns a permission's name, its heading, and its colour on a terminal.
fn marks(permission: Permission) -> (&'static str, &'static str, u8) {
    match permission {
        Permission::None => ("denied", "~DENIED~", 31),
        Permission::Read => ("readable", "READABLE", 34),
        Permission::Write => ("writable", "WRITABLE", 32),
    }
}

/// Returns the line for a step through the CIB, if it has one. `extra` follows the attributes.
fn tag(cib: &Document, step: Step, prefix: &str, extra: &str) -> Option<String> {
    let (Step::Enter(node) | Step::Leave(node)) = step;
    let is_empty = cib.first_child(node).is_none();
    match (step, cib.kind(node)) {
        (Step::Enter(_), Kind::Element(name)) => {
            let mut markup = Markup::new();
            markup.begin(&format!("{prefix}{name}")).attributes_of(cib, node);
            Some([markup.into_text().strip_suffix("/>\n")?, extra, if is_empty { "/>" } else { ">" }].concat())
        }
        (Step::Leave(_), Kind::Element(name)) if !is_empty => Some(format!("</{prefix}{name}>")),
        (Step::Enter(_), Kind::Comment(text)) => Some(format!("<!--{text}-->")),
        _ => None,
    }
}

pub(super) fn show(cib: &Document, user: &str, marking: Marking, is_forced: bool, output: &mut Output) -> Outcome {
    if !is_forced
        && sys_os::user_name(sys_os::effective_user()).ok().flatten().is_none_or(|own| Access::is_needed_by(&own))
    {
        return Err(Failure::new(
            exit::UNSAFE,
            "Your own access rules may hide parts of the CIB. Add --force to go on without them.",
        ));
    }
    if !Access::is_needed_by(user) {
        return Err(Failure::new(
            exit::CONFIGURATION,
            format_args!("No access rules apply to {user}, who may change everything"),
        ));
    }
    let permissions = Access::of(cib, user, &|group| sys_os::is_listed_in_group(user, group)).permissions(cib);
    let permissions = permissions.map_err(Code::from).or_fail("Could not evaluate the access rules")?;
    let has_colors = marking == Marking::Color || (marking == Marking::Auto && stdout().is_terminal());
    let mut namespaces = String::new();
    for permission in [Permission::Write, Permission::Read, Permission::None] {
        if marking == Marking::Namespace && permissions.values().any(|used| *used == permission) {
            let (name, ..) = marks(permission);
            namespaces += &format!(" xmlns:pcmk-access-{name}=\"{NAMESPACE}/{name}\"");
        }
    }
    output.line(format_args!("<!-- ACLs as evaluated for user {} -->", core_xml::escaped(user)));
    for step in cib.walk(cib.root()) {
        let (Step::Enter(node) | Step::Leave(node)) = step;
        let (name, heading, color) = marks(permissions[&node]);
        let parents = || std::iter::successors(cib.parent(node), |node: &Element| cib.parent(*node));
        let differs = parents().next().is_none_or(|parent| permissions[&parent] != permissions[&node]);
        let prefix =
            if marking == Marking::Namespace && differs { format!("pcmk-access-{name}:") } else { String::new() };
        let Some(tag) = tag(cib, step, &prefix, &std::mem::take(&mut namespaces)) else { continue };
        let indent = "  ".repeat(parents().count());
        if has_colors {
            let reset = if matches!(step, Step::Enter(_)) && cib.first_child(node).is_some() { "" } else { "\x1b[0m" };
            output.line(format_args!("{indent}\x1b[{color}m{tag}{reset}"));
            continue;
        }
        if marking != Marking::Namespace && differs && matches!(step, Step::Enter(_)) {
            if node != cib.root() {
                output.line(&indent);
            }
            output.line(format_args!("{indent}vvv---[ {heading} ]---vvv"));
        }
        output.line(format_args!("{indent}{tag}"));
    }
    Ok(())
}
