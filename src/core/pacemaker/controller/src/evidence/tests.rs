//! Evidence does not depend on the order in which facts arrive.

use super::ledger::Evidence;
use crate::history::Histories;
use core_messages::controller::TransitionKey;
use core_status::Role;
use core_xml::{Document, Form, Limits};
use proptest::{prelude::*, sample::subsequence, test_runner::RngSeed};

const DCS: [&str; 2] = ["00000000-0000-4000-8000-00000000000a", "00000000-0000-4000-8000-00000000000b"];
const TASKS: [&str; 7] = ["monitor", "migrate_to", "demote", "stop", "migrate_from", "start", "promote"];

fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).unwrap()
}

/// Returns a CIB with one operation of `db` on n1. `more` has its other attributes.
fn cib(task: &str, key: &str, more: &str) -> String {
    format!(
        "<cib><status><node_state uname='n1'><lrm_rsc_op operation_key='db_{task}_0' transition-key='{key}' \
         migrate_target='n2' {more}/></node_state></status></cib>"
    )
}

fn result(call: usize, code: i32) -> String {
    format!("op-status='0' call-id='{call}' rc-code='{code}'")
}

/// Returns each state of each operation in some transitions. Two DCs share the last term.
fn all_entries() -> Vec<String> {
    let mut entries = Vec::new();
    for (dc, term, transition) in [(0, 1, 7), (0, 2, 1), (0, 2, 2), (1, 2, 1)] {
        for (action, task) in TASKS.into_iter().enumerate() {
            let key = format!("{action}:{transition}:0:{}", TransitionKey::controller_in_term(DCS[dc], term));
            let ended = [0, 1, 7].map(|code| result(action + 1, code));
            let open = ["op-status='-1' call-id='-1' rc-code='193'", "op-status='2' call-id='-1' rc-code='1'"];
            entries.extend(ended.iter().map(String::as_str).chain(open).map(|state| cib(task, &key, state)));
        }
    }
    entries
}

fn collect(entries: &[String]) -> Evidence {
    let mut evidence = Evidence::default();
    for entry in entries {
        evidence.record_histories(&Histories::of_cib(&parse(entry)));
    }
    evidence
}

fn message_of(evidence: &Evidence) -> String {
    let mut message = Document::new("data");
    evidence.append_to(&mut message);
    message.text(message.root(), Form::Compact)
}

/// Returns some entries, and the same ones twice in any order.
fn arrivals() -> impl Strategy<Value = (Vec<String>, Vec<String>)> {
    subsequence(all_entries(), 2..10).prop_flat_map(|entries| {
        let repeated = [&entries[..], &entries[..]].concat();
        (Just(entries), Just(repeated).prop_shuffle())
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 1000, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn evidence_is_the_same_in_any_order_of_histories((entries, shuffled) in arrivals()) {
        prop_assert_eq!(message_of(&collect(&entries)), message_of(&collect(&shuffled)));
    }

    #[test]
    fn evidence_is_the_same_if_peers_pass_some_of_it_on((entries, shuffled) in arrivals(), split in 0..4usize) {
        let mut evidence = collect(&shuffled[..split]);
        for entry in shuffled[split..].chunks(1) {
            evidence.merge(Evidence::read(&parse(&message_of(&collect(entry)))));
        }
        prop_assert_eq!(message_of(&collect(&entries)), message_of(&evidence));
    }
}

#[test]
fn a_new_result_under_an_upstream_dc_replaces_a_fact_with_a_term() {
    for origin in ["do_update_resource", "controld_update_resource_history"] {
        let key = format!("1:1:0:{}", TransitionKey::controller_in_term(DCS[0], 1));
        let mut evidence = collect(&[cib("start", &key, &result(1, 0))]);

        let stop = cib("stop", &format!("1:1:0:{}", DCS[1]), &format!("{} crm-debug-origin='{origin}'", result(2, 0)));
        evidence.record_change(&Histories::of_cib(&parse(&stop)));
        assert_eq!(evidence.role(&"n1".into(), "db"), Role::Stopped, "{origin}");
    }
}

#[test]
fn a_fencing_settles_a_migrations_target_only_after_the_migration() {
    let key = format!("1:1:0:{}", TransitionKey::controller_in_term(DCS[0], 1));
    let pending = cib("migrate_to", &key, "op-status='-1' call-id='-1' rc-code='193'");
    let ended = cib("migrate_to", &key, &result(1, 0));

    for (before_fencing, role) in [(&pending, Role::Started), (&ended, Role::Stopped)] {
        let mut evidence = collect(std::slice::from_ref(before_fencing));
        evidence.record_fencing(&"n2".into());
        evidence.record_histories(&Histories::of_cib(&parse(&ended)));
        assert_eq!(evidence.role(&"n2".into(), "db"), role);

        let message = message_of(&evidence);
        assert_eq!(message_of(&Evidence::read(&parse(&message))), message);

        evidence.record_fencing(&"n2".into());
        evidence.record_histories(&Histories::of_cib(&parse(&ended)));
        assert_eq!(evidence.role(&"n2".into(), "db"), Role::Stopped);
    }
}

#[test]
fn a_fencing_puts_the_target_of_a_migration_in_doubt_unless_its_agent_has_ended() {
    let dc = TransitionKey::controller_in_term(DCS[0], 1);
    let stop_on_target = cib("stop", &format!("1:2:0:{dc}"), &result(1, 0)).replace("uname='n1'", "uname='n2'");
    let (disconnected, overdue) = ("op-status='8' call-id='1' rc-code='1'", "op-status='2' call-id='-1' rc-code='1'");

    for (failure, role) in [(disconnected, Role::Started), (overdue, Role::Started), (&result(1, 1), Role::Stopped)] {
        let mut evidence = collect(&[cib("migrate_to", &format!("1:1:0:{dc}"), failure), stop_on_target.clone()]);
        assert_eq!(evidence.role(&"n2".into(), "db"), Role::Stopped);

        evidence.record_fencing(&"n1".into());
        assert_eq!(evidence.role(&"n2".into(), "db"), role, "{failure}");
    }
}
