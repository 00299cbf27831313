//! CIB files in other encodings than UTF-8, and text that Debian's tools send or print without escapes: they escape nothing after
//! the first non-ASCII character.

use super::{START, host, put, start_systole};
use testkit::pacemaker::shell;

/// Returns a CIB with a resource, whose description is "für alle".
fn cib() -> String {
    let resource =
        "<primitive id=\"web\" class=\"ocf\" provider=\"heartbeat\" type=\"apache\" description=\"für alle\"/>";
    START.replace("<resources/>", &format!("<resources>{resource}</resources>"))
}

fn latin_1(text: &str) -> Vec<u8> {
    text.chars().map(|character| u8::try_from(character).expect("a character of Latin-1")).collect()
}

#[test]
fn cib_files_in_other_encodings_are_loaded() {
    let utf_16 = format!("\u{feff}<?xml version=\"1.0\" encoding=\"UTF-16\"?>\n{}", cib());
    let mut lost = Vec::new();
    for (name, content) in [
        ("Latin-1", latin_1(&format!("<?xml version=\"1.0\" encoding=\"ISO-8859-1\"?>\n{}", cib()))),
        ("undeclared Latin-1", latin_1(&cib())),
        ("UTF-16", utf_16.encode_utf16().flat_map(u16::to_le_bytes).collect()),
        ("a document type", format!("<!DOCTYPE cib SYSTEM \"crm-1.0.dtd\">\n{}", cib()).into_bytes()),
    ] {
        let Some(host) = host("the encodings", &[]) else { return };
        put(&host, "cib.xml", content);
        let daemon = start_systole(&host);
        let resource = shell(&host, "cibadmin --query --xpath \"//primitive[@id='web']\"");
        let end = daemon.terminate(&host, "pacemaker-based");
        if !resource.stdout.contains(" alle\"") || end.stderr.contains("Archiving unusable file") {
            lost.push((name, resource, end.stderr));
        }
    }
    assert!(lost.is_empty(), "{lost:#?}");
}

#[test]
fn requests_with_unescaped_text_are_carried_out_completely() {
    let Some(host) = host("unescaped text", &[]) else { return };
    put(&host, "cib.xml", START);
    let _daemon = start_systole(&host);
    let mut lost = Vec::new();
    // the last one is "größe" in Latin-1
    for (id, text) in [(1, "größe &quot;a&quot; fehlt"), (2, "größe &lt;b> &amp; c"), (3, r"gr\366\337e")] {
        let node = format!(
            "<node id=\"{id}\" description=\"{text}\" uname=\"n\"><instance_attributes id=\"set-{id}\"/></node>"
        );
        let created = shell(&host, &format!("printf '{node}' | timeout 20 cibadmin --create --scope nodes --xml-pipe"));
        let found = format!("//node[@id='{id}' and @uname='n']/instance_attributes[@id='set-{id}']");
        let found = shell(&host, &format!("cibadmin --query --xpath \"{found}\""));
        if !created.success() || !found.success() {
            lost.push((text, created, found));
        }
    }
    assert!(lost.is_empty(), "{lost:#?}");
}

/// Debian's controller passes the CIB on to the scheduler like this. If the scheduler cannot read it, no node can be stopped.
#[test]
fn debian_s_programs_can_read_the_cib_that_others_passed_on() {
    let Some(host) = host("the text that is passed on", &[]) else { return };
    let resources = "<resources><primitive id=\"a\" description=\"Größe &quot;a&quot; fehlt &amp; &lt;b>\" class=\"ocf\" \
                     provider=\"heartbeat\" type=\"Dummy\"/><primitive id=\"b\" class=\"ocf\" provider=\"heartbeat\" \
                     type=\"Dummy\"/></resources>";
    put(&host, "cib.xml", START.replace("<resources/>", resources));
    let _daemon = start_systole(&host);
    let copied = shell(&host, "cibadmin --query >/run/copy.xml");
    assert!(copied.success(), "{copied:?}");
    for found in ["//primitive[@id='a' and @type='Dummy']", "//primitive[@id='b']"] {
        let found = shell(&host, &format!("CIB_file=/run/copy.xml cibadmin --query --xpath \"{found}\""));
        assert!(found.success(), "{found:?}\n{}", shell(&host, "cat /run/copy.xml").stdout);
    }
}
