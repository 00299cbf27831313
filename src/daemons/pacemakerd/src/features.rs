//! What `--features` and `--version` print. pcs and other programs read it.

use core_messages::cib::FEATURE_SET;
use core_types::PACEMAKER_VERSION;
use core_xml::{Document, Form};

/// Stands for the commit of a build of pacemaker.
const BUILD: &str = concat!("systole-", env!("CARGO_PKG_VERSION"));
/// What Debian's pacemaker and Systole's parts of it support together.
const FEATURES: [&str; 10] = [
    "agent-manpages",
    "cibsecrets",
    "corosync-ge-2",
    "generated-manpages",
    "lha",
    "monotonic",
    "nagios",
    "ncurses",
    "remote",
    "systemd",
];

/// Returns the list as a text.
pub(crate) fn text() -> String {
    format!("Pacemaker {PACEMAKER_VERSION} (Build: {BUILD})\n Supporting v{FEATURE_SET}: {}\n", FEATURES.join(" "))
}

/// Returns the list as an XML document. `request` is the command line.
pub(crate) fn xml(request: &str) -> String {
    let mut document = Document::new("pacemaker-result");
    let root = document.root();
    document.set_attribute(root, "api-version", "2.25");
    document.set_attribute(root, "request", request);
    let program = document.append_element(root, "pacemakerd");
    for (name, value) in [("version", PACEMAKER_VERSION), ("build", BUILD), ("feature_set", FEATURE_SET)] {
        document.set_attribute(program, name, value);
    }
    let list = document.append_element(program, "features");
    for feature in FEATURES {
        let element = document.append_element(list, "feature");
        document.append_text(element, feature);
    }
    let status = document.append_element(root, "status");
    document.set_attribute(status, "code", "0");
    document.set_attribute(status, "message", "OK");
    document.text(root, Form::Formatted)
}
