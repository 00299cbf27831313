//! Journals and bulletins of release 0.4.0, which can have secrets. All of those begin with `Zq`.

use super::{Setup, device, with_agent};
use core_diagnosis::journal::{Entry, Journal};
use core_secrets::Quoter;
use core_xml::Document;

const FILE: &str = r#"{"format":1}
{"at":1,"fact":{"end":{"place":{"resource":"db","node":"n1"},"task":"start","took":5,"failure":"admin/Zq0 refused"}}}
{"at":2,"fact":{"end":{"place":{"resource":"gone","node":"n1"},"task":"start","took":5,"failure":"admin/Zq1 refused"}}}
{"at":3,"fact":{"end":{"place":{"resource":"db","node":"n1"},"task":"monitor","took":5,"failure":"not running"}}}
{"at":4,"fact":{"end":{"place":{"resource":"web","node":"n1"},"task":"start","took":5,"failure":"no license in /srv/web"}}}
{"at":5,"fact":{"fall":{"place":{"resource":"web","node":"n1"},"from":"started","to":"down","left":"down","is_presumed":false,"cause":{"origin":"failure","chain":[{"resource":"db","reason":"its start failed on n1: 'it's Zq2'"},{"resource":"web","reason":"location l kept it from n1, where pingd was 0 and token was Zq3"}],"trigger":{"kind":"attribute","change":"attribute token of n1 changed from Zq4 to Zq3","at":5,"is_planned":false}}}}}
{"at":6,"fact":{"rise":{"place":{"resource":"db","node":"n2"},"to":"started","is_found":false,"reason":"its start failed on n1: 'Zq5"}}}
{"at":7,"fact":{"rise":{"place":{"resource":"db","node":"n2"},"to":"started","is_found":false,"reason":"location l preferred n2, where master-keys was 5"}}}
{"at":8,"fact":{"observation":{"at":8,"sign":{"fence_agent":{"target":"n2","device":"power","error":"admin/Zq6 refused"}}}},"format":1}
"#;

/// Returns a CIB in which the password of `db` has been changed since.
fn cib() -> Document {
    let resources =
        with_agent("db", "Db", &[("password", "changed")]) + &with_agent("web", "Web", &[("root", "/srv/web")]);
    Setup { devices: device("power", &[("passwd", "lrm://")]), resources, ..Setup::shop() }.cib()
}

fn text_after_reading(file: &str, cib: &Document) -> String {
    let mut journal = Journal::default();
    assert_eq!(journal.read_masked(file.as_bytes(), &Quoter::new(cib)), None);
    journal.entries().iter().map(Entry::line).collect()
}

#[test]
fn an_old_journal_loses_its_secrets_and_keeps_the_rest() {
    let text = text_after_reading(FILE, &cib());
    assert!(!text.contains("Zq") && text.lines().count() == 8, "{text}");
    for kept in ["not running", "no license in <root>", "failed on n1: '****'", "pingd was 0", "master-keys was 5"] {
        assert!(text.contains(kept), "{kept} is not in {text}");
    }
}

#[test]
fn without_a_cib_only_masked_lines_keep_the_words_of_agents() {
    let none = Document::new("cib");
    let text = text_after_reading(FILE, &none);
    assert!(!text.contains("Zq") && !text.contains("license"), "{text}");

    let masked = text_after_reading(FILE, &cib());
    assert_eq!(text_after_reading(&masked, &none), masked);
}

#[test]
fn an_old_bulletin_loses_a_stored_secret_and_is_copied_once() {
    let bulletin = r#"[[8,{"fence_agent":{"target":"n3","device":"power","error":"admin/Zq6 refused"}}]]"#;
    let mut journal = Journal::default();
    for mut entry in journal.read_bulletin("n1", "n2", bulletin, 9) {
        entry.fact.mask_bulletin_item(&Quoter::new(&cib()));
        journal.add(entry);
    }

    assert_eq!(journal.entries()[0].fact.to_string(), "device power on n1 failed to fence n3: '****'");
    assert_eq!(journal.read_bulletin("n1", "n2", bulletin, 10), []);
}
