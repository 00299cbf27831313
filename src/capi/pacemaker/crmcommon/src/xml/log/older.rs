//! The functions of pacemaker 2.1, with their `enum xml_log_options`.

use crate::xml::{Text, escapes};
use capi_ffi::pacemaker::{Logger, entry};
use core_types::Level;
use core_xml::Outline;
use std::ffi::c_int;
use sys_xml::live::{Changes, Node};

const FORMATTED: c_int = 0x2;
const DIFF_PLUS: c_int = 0x10;
const DIFF_MINUS: c_int = 0x20;
const DIFF_SHORT: c_int = 0x40;
const DIFF_ALL: c_int = 0x100;
const DIRTY_ADD: c_int = 0x1000;

/// Returns a logger in the name of the caller's function, if any log wants its lines.
fn enabled_logger(level: u8, function: Text<'_>) -> Option<Logger<'_>> {
    Logger::at(level.into(), function.get().unwrap_or_default()).filter(|logger| logger.is_enabled())
}

/// Returns the lines for the changes from a node down, after those for the document's deletions if they are wanted.
fn change_lines(node: Node, outline: Outline<'_>, with_deletions: bool) -> Vec<String> {
    let tracking = match node.changes() {
        Changes::Accepted => return Vec::new(),
        Changes::New => return node.outline(Outline { prefix: &outline.signed('+'), ..outline }),
        Changes::Tracked(tracking) => tracking,
    };

    let deletions = if with_deletions { tracking.deletions() } else { Vec::new() };
    let deletions = deletions.into_iter().map(|gone| match gone.position {
        Some(position) => format!("-- {} ({position})", gone.path),
        None => format!("-- {}", gone.path),
    });
    deletions.chain(tracking.outline(node, outline)).collect()
}

/// Returns the lines for a tree, or for a half of a format 1 patchset.
fn tree_lines(node: Node, outline: Outline<'_>, options: c_int) -> Vec<String> {
    let sign = [(DIFF_PLUS, '+'), (DIFF_MINUS, '-')].into_iter().find(|(option, _)| options & option != 0);
    let is_short = options & (DIFF_SHORT | DIFF_ALL) == DIFF_SHORT;

    match sign {
        Some((_, sign)) if options & FORMATTED != 0 => node.outline_half(outline, sign, is_short),
        _ if is_short => Vec::new(),
        _ => node.outline(Outline { shows_markers: sign.is_none(), ..outline }),
    }
}

/// Logs a tree, its tracked changes, or a half of a format 1 patchset.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn log_data_element(
    level: c_int,
    file: Text,
    function: Text,
    line: c_int,
    prefix: Text,
    node: Option<Node>,
    depth: c_int,
    options: c_int,
) {
    let Some(logger) = Logger::at(level, function.get().unwrap_or_default()) else { return };
    let logger = logger.called_from(file.get(), line.cast_unsigned(), 0);
    if !logger.is_enabled() {
        return;
    }

    let prefix = prefix.decoded().unwrap_or_default();
    let level = (options & FORMATTED != 0).then(|| usize::try_from(depth).unwrap_or(0));
    let outline = Outline { level, escapes: escapes(), ..Outline::new(&prefix) };
    let lines = match node {
        None => vec![format!("{prefix}: No data to dump as XML")],
        Some(node) if options & DIRTY_ADD != 0 => change_lines(node, outline, false),
        Some(node) => tree_lines(node, outline, options),
    };
    lines.iter().for_each(|line| logger.write(line));
}

/// Logs the tracked changes of a document.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_log_changes(level: u8, function: Text, node: Option<Node>) {
    let Some((logger, node)) = enabled_logger(level, function).zip(node) else { return };
    let lines = change_lines(node, Outline { escapes: escapes(), ..Outline::new("+ ") }, true);
    lines.iter().for_each(|line| logger.write(line));
}

/// Logs a patchset. Below `LOG_DEBUG`, leaves out the unchanged parts of format 1.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_log_patchset(level: u8, function: Text, patchset: Option<Node>) {
    let Some(logger) = enabled_logger(level, function) else { return };
    let Some(patchset) = patchset.and_then(Node::read) else { return };
    let is_short = level < Level::Debug as u8 || function.get().is_none();
    let lines = core_cib::patch_lines_for(&patchset, &function.decoded().unwrap_or_default(), is_short);
    lines.iter().for_each(|line| logger.write(line));
}
