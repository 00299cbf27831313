//! Stores random texts as descriptions and attribute values with `cibadmin`, and reads them back, with Debian's or Systole's
//! libcib and CIB manager. Debian's library with Debian's manager is left out: it loses texts with quotation marks after a
//! non-ASCII character.

use crate::common;
use common::{
    Folder,
    cluster::{MANAGER, cluster, shell},
    systole_library,
};
use core_types::text::{from_bytes, to_bytes};
use core_xml::{Document, Limits};
use std::{fs, path::Path};
use testkit::library::skipped;
use testkit::{
    library,
    random::Random,
    texts::{sent_by_both, sent_by_reference, text},
};

const COUNT: usize = 60;
/// Creates each node, then prints all nodes.
const SCRIPT: &str = include_str!("scripts/texts-script.sh");

/// Returns a node whose description and attribute contain a text.
fn node(number: usize, text: &[u8]) -> Vec<u8> {
    let mut node = Document::new("node");
    let root = node.root();
    let text = from_bytes(text);
    for (name, value) in
        [("id", format!("1{number:03}")), ("uname", format!("n{number}")), ("description", text.to_string())]
    {
        node.set_attribute(root, name, &value);
    }
    let set = node.append_element(root, "instance_attributes");
    node.set_attribute(set, "id", &format!("set-{number}"));
    let pair = node.append_element(set, "nvpair");
    for (name, value) in [("id", format!("pair-{number}")), ("name", "text".to_owned()), ("value", text.to_string())] {
        node.set_attribute(pair, name, &value);
    }
    node.direct_text()
}

#[test]
fn texts_of_all_kinds_are_stored_in_each_combination() {
    if !nix::unistd::geteuid().is_root() || !Path::new(MANAGER).exists() || !Path::new("/usr/sbin/cibadmin").exists() {
        return skipped("needs root, and Debian's pacemaker and pacemaker-cli-utils");
    }
    let (library, manager, folder) = (systole_library(), library::program("pacemaker-based"), Folder::new("cib-texts"));
    let mut random = Random::new(1);
    // XML does not allow the escape character
    let mut draw = || text(&mut random).into_iter().filter(|byte| *byte != 0x1b).collect();
    let texts: Vec<Vec<u8>> = (0..COUNT).map(|_| draw()).collect();
    for (number, text) in texts.iter().enumerate() {
        fs::write(folder.0.join(format!("{number:03}.xml")), node(number, text)).expect("a temporary file");
    }
    let combinations =
        [(None, Some(manager.as_path())), (Some(&library), None), (Some(&library), Some(manager.as_path()))];
    for (library, manager) in combinations {
        let name = format!("Systole's library: {}, Systole's manager: {}", library.is_some(), manager.is_some());
        let Some(host) = cluster(|_| Ok(()), manager) else { return };
        let mut command = shell(&host, SCRIPT);
        command.arg(&folder.0).env_remove("LD_LIBRARY_PATH");
        if let Some(library) = library {
            command.env("LD_LIBRARY_PATH", &library.0);
        }
        let output = command.output().expect("nsenter runs");
        let nodes = Document::parse_file(output.stdout, Limits::default()).expect("nodes");
        for (number, text) in texts.iter().enumerate() {
            let expected = if library.is_some() { sent_by_both(text) } else { sent_by_reference(text) };
            let id = format!("1{number:03}");
            let node = nodes.elements(nodes.root()).find(|node| nodes.id(*node) == Some(&id));
            let node = node.unwrap_or_else(|| panic!("{name}: {id}: {}", String::from_utf8_lossy(&output.stderr)));
            let pair = nodes.child(node, None).and_then(|set| nodes.child(set, None)).expect("an attribute");
            for value in [nodes.attribute(node, "description"), nodes.attribute(pair, "value")] {
                let value = to_bytes(value.unwrap_or_default());
                assert_eq!(value.escape_ascii().to_string(), expected.escape_ascii().to_string(), "{name}: {id}");
            }
        }
    }
}
