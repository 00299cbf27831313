//! What `--features` and `--version` print. pcs and other programs read it.

use core_messages::launcher::{BUILD, features};
use core_types::Release;
use core_xml::{Document, Form};

/// Returns the list as a text.
pub(crate) fn text(release: Release) -> String {
    let (version, feature_set) = (release.version(), release.feature_set());
    format!("Pacemaker {version} (Build: {BUILD})\n Supporting v{feature_set}: {}\n", features(release).join(" "))
}

/// Returns the list as an XML document. `request` is the command line.
pub(crate) fn xml(request: &str, release: Release) -> String {
    let mut document = Document::new("pacemaker-result");
    let root = document.root();
    document.set_attribute(root, "api-version", release.output_schema());
    document.set_attribute(root, "request", request);
    let program = document.append_element(root, "pacemakerd");
    let (version, feature_set) = (release.version().to_string(), release.feature_set().to_string());
    for (name, value) in [("version", &*version), ("build", BUILD), ("feature_set", &feature_set)] {
        document.set_attribute(program, name, value);
    }
    let list = document.append_element(program, "features");
    for feature in features(release) {
        let element = document.append_element(list, "feature");
        document.append_text(element, feature);
    }
    let status = document.append_element(root, "status");
    document.set_attribute(status, "code", "0");
    document.set_attribute(status, "message", "OK");
    document.text(root, Form::Formatted)
}
