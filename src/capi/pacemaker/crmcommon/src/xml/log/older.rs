//! The functions of pacemaker 2.1, with their `enum xml_log_options`.

use super::copy_of;
use crate::xml::{
    Text,
    changes::{Changes, changes},
    escapes,
};
use capi_ffi::pacemaker::{Logger, entry};
use core_types::Level;
use core_xml::Outline;
use std::ffi::c_int;
use sys_xml::live::Node;

const FORMATTED: c_int = 0x2;
const DIFF_PLUS: c_int = 0x10;
const DIFF_MINUS: c_int = 0x20;
const DIFF_SHORT: c_int = 0x40;
const DIFF_ALL: c_int = 0x100;
const DIRTY_ADD: c_int = 0x1000;

/// Returns the lines for the changes from a node down, after those for the document's deletions if they are wanted.
fn change_lines(node: Node, outline: Outline<'_>, with_deletions: bool) -> Option<Vec<String>> {
    let root = node.root()?;
    match changes(root) {
        Changes::Unknown => None,
        Changes::New => {
            let (document, top) = copy_of(node)?;
            Some(Outline { prefix: &outline.signed('+'), ..outline }.tree(&document, top))
        }
        Changes::Tracked(document) => {
            let index = root.walk().filter(|node| node.is_element()).position(|element| element == node)?;
            let top = document.walk(document.root()).nodes().filter(|id| document.name(*id).is_some()).nth(index)?;
            let deletions = document.deletions().iter().filter(|_| with_deletions).map(|gone| match gone.position {
                Some(position) => format!("-- {} ({position})", gone.path),
                None => format!("-- {}", gone.path),
            });
            Some(deletions.chain(outline.changes(&document, top)).collect())
        }
    }
}

/// Returns the lines for a tree, or for a half of a format 1 patchset.
fn tree_lines(node: Node, outline: Outline<'_>, options: c_int) -> Option<Vec<String>> {
    let (document, top) = copy_of(node)?;
    let sign = [(DIFF_PLUS, '+'), (DIFF_MINUS, '-')].into_iter().find(|(option, _)| options & option != 0);
    let is_short = options & (DIFF_SHORT | DIFF_ALL) == DIFF_SHORT;
    match sign {
        Some((_, sign)) if options & FORMATTED != 0 => Some(outline.half(&document, top, sign, is_short)),
        _ => (!is_short).then(|| Outline { shows_markers: sign.is_none(), ..outline }.tree(&document, top)),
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
    let prefix = prefix.decoded().unwrap_or_default();
    let level = (options & FORMATTED != 0).then(|| usize::try_from(depth).unwrap_or(0));
    let outline = Outline { level, escapes: escapes(), ..Outline::new(&prefix) };
    let lines = match node {
        None => Some(vec![format!("{prefix}: No data to dump as XML")]),
        Some(node) if options & DIRTY_ADD != 0 => change_lines(node, outline, false),
        Some(node) => tree_lines(node, outline, options),
    };
    lines.iter().flatten().for_each(|line| logger.write(line));
}

/// Logs the tracked changes of a document.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_log_changes(level: u8, function: Text, node: Option<Node>) {
    let Some((logger, node)) = Logger::at(level.into(), function.get().unwrap_or_default()).zip(node) else { return };
    let lines = change_lines(node, Outline { escapes: escapes(), ..Outline::new("+ ") }, true);
    lines.iter().flatten().for_each(|line| logger.write(line));
}

/// Logs a patchset. Below `LOG_DEBUG`, leaves out the unchanged parts of format 1.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn xml_log_patchset(level: u8, function: Text, patchset: Option<Node>) {
    let Some(logger) = Logger::at(level.into(), function.get().unwrap_or_default()) else { return };
    let Some(patchset) = patchset.and_then(Node::read) else { return };
    let is_short = level < Level::Debug as u8 || function.get().is_none();
    let lines = core_cib::patch_lines_for(&patchset, &function.decoded().unwrap_or_default(), is_short);
    lines.iter().for_each(|line| logger.write(line));
}
