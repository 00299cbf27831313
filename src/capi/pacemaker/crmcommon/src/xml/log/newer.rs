//! The functions since pacemaker 2.1.6.

use crate::xml::{Text, escapes};
use capi_ffi::pacemaker::{Logger, entry};
use core_xml::Outline;
use sys_xml::live::Node;

fn log_tree(logger: &Logger, text: Text, node: Option<Node>) {
    if !logger.is_enabled() {
        return;
    }

    let prefix = text.decoded().filter(|text| !text.is_empty()).map_or_default(|text| format!("{text} "));
    let Some(node) = node else { return logger.write(&format!("{prefix}No data to dump as XML")) };
    let outline = Outline { level: Some(1), escapes: escapes(), ..Outline::new("") };
    for line in node.outline(outline) {
        let (line, is_comment) = (&line[1..], line.trim_start().starts_with("<!--"));
        logger.write(&format!("{}{line}", if is_comment { "" } else { &prefix }));
    }
}

/// Logs a tree with a text before each tag.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_log_xml_as(
    file: Text,
    function: Text,
    line: u32,
    tags: u32,
    level: u8,
    text: Text,
    node: Option<Node>,
) {
    let Some(logger) = Logger::at(level.into(), function.get().unwrap_or_default()) else { return };
    log_tree(&logger.called_from(file.get(), line, tags), text, node);
}

/// Does the same in its own name.
#[cfg(not(pacemaker_3))]
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_log_xml_impl(level: u8, text: Text, node: Option<Node>) {
    if let Some(logger) = Logger::at(level.into(), c"pcmk_log_xml_impl") {
        log_tree(&logger, text, node);
    }
}
