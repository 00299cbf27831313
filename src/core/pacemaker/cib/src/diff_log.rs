//! Formats a patchset for the log, where people read it and tools search it (`xml_log_patchset()`).

use core_xml::{Document, Element, Outline, Version, patch_versions};

/// Returns the CIB manager's log lines of a patchset at level info, without credentials.
#[must_use]
pub fn lines(diff: &Document) -> Vec<String> {
    lines_for(&core_secrets::hide_in_xml(diff), "cib_perform_op", true)
}

/// Returns the log lines of a patchset for a function. For format 1, `is_short` leaves out the unchanged parents.
#[must_use]
pub fn lines_for(diff: &Document, function: &str, is_short: bool) -> Vec<String> {
    let (from, to) = patch_versions(diff);
    let mut lines = Vec::new();
    let attribute = |name| diff.attribute(diff.root(), name).unwrap_or("(null)");
    let format = attribute("format");
    if from != to {
        lines.push(format!("Diff: --- {from} {format}"));
        lines.push(format!("Diff: +++ {to} {}", attribute("digest")));
    } else if to != Version::default() {
        lines.push(format!("{function}: Local-only Change: {to}"));
    }
    if format == "2" {
        for change in diff.elements(diff.root()) {
            add_change(diff, change, &mut lines);
        }
    } else {
        for (half, prefix, sign) in [("diff-removed", "- ", '-'), ("diff-added", "+ ", '+')] {
            let tops = diff.child(diff.root(), Some(half)).into_iter().flat_map(|half| diff.elements(half));
            lines.extend(tops.flat_map(|top| Outline::new(prefix).half(diff, top, sign, is_short)));
        }
    }
    lines
}

/// Adds the lines for one `<change>` of a format 2 patchset: a creation, move, deletion or modification.
fn add_change(diff: &Document, change: Element, lines: &mut Vec<String>) {
    let path = diff.attribute(change, "path").unwrap_or_default();
    let position = diff.attribute(change, "position");
    match diff.attribute(change, "operation") {
        Some("create") => {
            let Some(created) = diff.first_child(change) else { return };
            // further lines are indented by the length of the path
            let indent = format!("++{}", " ".repeat(path.len() + 3));
            let mut tree = Outline::new(&indent).tree(diff, created).into_iter();
            let Some(first) = tree.next() else { return };
            let tag = &first[indent.len()..];
            // the reference ends the first line like this even if the element has children
            lines.push(match tag.strip_suffix('>').filter(|_| tree.len() > 0) {
                Some(open) => format!("++ {path}: {open}/>"),
                None => format!("++ {path}: {tag}"),
            });
            lines.extend(tree);
        }
        Some("move") => lines.push(format!("+~ {path} moved to offset {}", position.unwrap_or("(null)"))),
        Some("delete") => lines.push(match position {
            Some(position) => format!("-- {path} ({position})"),
            None => format!("-- {path}"),
        }),
        Some("modify") => add_attributes(diff, change, path, lines),
        _ => {}
    }
}

/// Adds one line for the attributes that a modification sets, and one for those that it removes.
fn add_attributes(diff: &Document, change: Element, path: &str, lines: &mut Vec<String>) {
    let Some(list) = diff.child(change, Some("change-list")) else { return };
    let (mut set, mut unset) = (Vec::new(), Vec::new());
    for attribute in diff.elements(list) {
        let name = diff.attribute(attribute, "name").unwrap_or_default();
        match diff.attribute(attribute, "operation") {
            Some("set") => set.push(format!("@{name}={}", diff.attribute(attribute, "value").unwrap_or_default())),
            Some("unset") => unset.push(format!("@{name}")),
            _ => {}
        }
    }
    for (sign, names) in [("+ ", set), ("--", unset)] {
        if !names.is_empty() {
            lines.push(format!("{sign} {path}:  {}", names.join(", ")));
        }
    }
}
