//! Only what has really worked is verified, and only while nothing has changed.

use crate::{
    Setup, device, edited, location, transit,
    verify::{Hosts, Rule, fencing, shop_with},
    with_agent, with_result,
};
use core_diagnosis::{
    Certainty::{self, Broken, NoDefect, NotTested},
    Check,
    verify::Memory,
};
use core_messages::fencer::State;

/// Returns the result of a test on n2, and when its subject has last worked.
fn on_n2(check: &Check, subject: &str) -> (Certainty, Option<i64>) {
    let readiness = check.readiness();
    let (_, evidence) = readiness.tests("n2").find(|(own, _)| own.to_string() == subject).expect("a test");
    (evidence.certainty, evidence.worked_at)
}

fn after_fencing(target: &str, delegate: &str) -> Hosts {
    let mut hosts = Hosts::default();
    hosts.fencing.push(fencing(target, State::Done, 950, delegate));
    hosts
}

#[test]
fn a_device_must_have_restarted_the_node_with_today_s_parameters() {
    const POWER: &str = "fencing of n1 with power";
    let cib = shop_with(&[("ip", "board"), ("password", "first")]).running();
    let untried = after_fencing("n1", "a human").check(&cib, &[]);
    assert_eq!(on_n2(&untried, POWER), (NotTested, None));
    assert!(untried.outlooks()[0].assumptions[0].ends_with("run: stonith_admin --reboot n1"));

    // With a wrong plug, the node has booted or joined before the fencing.
    for (booted, joined, expected) in [(500, 960, NotTested), (920, 925, NotTested), (920, 960, NoDefect)] {
        let rules: [Rule<'_>; 2] = [(&["n1: boot time"], booted, ""), (&["corosync.pid"], joined, "")];
        assert_eq!(on_n2(&after_fencing("n1", "n2").check(&cib, &rules), POWER), (expected, Some(950)));
    }

    let mut hosts = after_fencing("n1", "n2");
    hosts.past = Some(cib.clone());
    let liar = format!("<resources>{}", device("liar", &[]));
    for (old, new) in [("board", "other"), ("\"first", "\"second"), ("<resources>", &liar)] {
        assert_eq!(on_n2(&hosts.check(&edited(&cib, old, new), &[]), POWER), (NotTested, None), "{new}");
    }

    // The proof outlasts the history and a later boot, but no failure.
    hosts.fencing.clear();
    let check = hosts.check(&cib, &[(&["boot time"], 90_000, "")]);
    assert_eq!(on_n2(&check, POWER), (NoDefect, Some(950)));
    assert_eq!(on_n2(&check, "fencing of n3 with power"), (NotTested, None));
    hosts.fencing.push(fencing("n1", State::Failed, 990, "n2"));
    hosts.verify(&cib, &[]);
    hosts.fencing.clear();
    assert_eq!(on_n2(&hosts.check(&cib, &[]), POWER), (NotTested, None));
}

#[test]
fn two_nodes_that_were_down_together_prove_no_plug() {
    // With swapped plugs, fencing n1 hits n3. The cluster then fences n3, and hits n1.
    let cib = shop_with(&[]).running();
    for (second, expected) in [(955, NotTested), (965, NoDefect)] {
        let mut hosts = after_fencing("n1", "n2");
        hosts.fencing.push(fencing("n3", State::Done, second, "n2"));
        let check = hosts.check(&cib, &[]);
        assert_eq!(["n1", "n3"].map(|node| on_n2(&check, &format!("fencing of {node} with power")).0), [expected; 2]);
    }
}

#[test]
fn of_two_devices_only_the_one_in_the_log_is_proven() {
    let devices = ["a", "b"].map(|id| device(id, &[("pcmk_host_list", "n1 n2 n3")])).concat();
    let cib = Setup { devices, ..Setup::shop() }.running();
    let line = |id| format!("pacemaker-fenced Operation 'reboot' [4] targeting n1 using {id} returned 0\n");
    for (log, expected) in [(String::new(), [NotTested, NotTested]), (line("a") + &line("b"), [NotTested, NoDefect])] {
        let check = after_fencing("n1", "n2").check(&cib, &[(&["fencer's log"], 0, &log)]);
        assert_eq!(["a", "b"].map(|id| on_n2(&check, &format!("fencing of n1 with {id}")).0), expected);
    }
}

#[test]
fn a_watchdog_must_have_reset_its_node() {
    let options = vec![("stonith-watchdog-timeout", "10"), ("have-watchdog", "true")];
    let cib = Setup { devices: String::new(), options, ..Setup::shop() }.running();
    assert_eq!(on_n2(&Hosts::default().check(&cib, &[]), "sbd"), (NotTested, None));
    assert_eq!(on_n2(&after_fencing("n2", "n1").check(&cib, &[]), "sbd"), (NoDefect, Some(950)));
}

fn application() -> Setup {
    let resources = with_agent("app", "Agent", &[("config", "/etc/app/main")]);
    Setup { resources, constraints: location("home", "app", "n1", "9"), ..shop_with(&[]) }
}

#[test]
fn a_resource_must_have_run_on_the_node_with_today_s_settings() {
    let cib = application().running();
    assert_eq!(on_n2(&Hosts::default().check(&cib, &[]), "app"), (NotTested, None));

    let moved = |cib, from, to| transit(&edited(cib, &format!(" node=\"{from}"), &format!(" node=\"{to}")));
    let there = moved(&cib, "n1", "n2");
    let back = moved(&there, "n2", "n1");
    let mut hosts = Hosts::default();
    hosts.past = Some(cib.clone());
    for (old, new) in [("app/main", "app/other"), ("interval=\"10s\"", "interval='10s' timeout='1s'")] {
        assert_eq!(on_n2(&hosts.check(&edited(&back, old, new), &[]), "app"), (NotTested, Some(1000)), "{new}");
    }
    assert_eq!(on_n2(&hosts.check(&back, &[]), "app"), (NoDefect, Some(1000)));
    assert_eq!(on_n2(&hosts.check(&cib, &[]), "app"), (NoDefect, Some(1000)));

    // Neither the stop after a failed start nor a cleanup restores the proof.
    hosts.verify(&transit(&with_result(&back, "app_start_0@n2=1")), &[]);
    assert_eq!(on_n2(&hosts.check(&cib, &[]), "app"), (NotTested, None));
}

#[test]
fn a_replica_that_was_never_promoted_proves_no_promotion() {
    let cib = transit(&Setup::replicated().running());
    let check = after_fencing("n1", "n2").check(&cib, &[]);
    assert_eq!(on_n2(&check, "db").0, NoDefect);
    assert!(check.outlooks()[0].assumptions[0].starts_with("promotion of db on"));
    assert_eq!(Hosts::drilled(&cib).check(&cib, &[]).certainty(), Some(NoDefect));
}

#[test]
fn a_change_on_the_node_after_the_last_run_ends_the_proof() {
    const MAIN: Rule<'_> = (&["read /etc/app/main"], 0, "include more\nlisten 80\nlog /var/app/app.log");
    const TOUCHED: Rule<'_> = (&["n2: inspect /etc/app/more."], 1001, "");
    let cib = application().running();
    let mut hosts = Hosts::drilled(&cib);
    for rule in [TOUCHED, (&["inspect /var/app."], 0, "full"), (&["/proc/net/tcp"], 0, "0: 00000000:0050 0:0 0A\n")] {
        assert_eq!(on_n2(&hosts.clone().check(&cib, &[MAIN, rule]), "app").0, NotTested, "{rule:?}");
    }

    // Once the content is known, times no longer matter.
    for (rule, expected) in [
        ((&["inspect /var/app/app.log."][..], 1001, ""), NoDefect),
        ((&["read /etc/app/more"], 0, "edited"), NotTested),
        ((&["inspect /etc/app/more."], 0, "missing"), NotTested),
        ((&["n2: nft"], 0, "tcp dport 80 drop"), NotTested),
        ((&["n2: read /var/lib/dpkg/status"], 0, "upgraded"), NotTested),
        ((&["n1: inspect /etc/app/more."], 1001, ""), NotTested),
        (TOUCHED, NoDefect),
    ] {
        assert_eq!(on_n2(&hosts.check(&cib, &[MAIN, rule]), "app").0, expected, "{rule:?}");
    }
}

#[test]
fn a_setting_among_the_data_counts_but_the_data_does_not() {
    let cib = Setup { resources: with_agent("app", "Agent", &[("data", "/srv/db")]), ..application() }.running();
    for (entry, expected) in [("contains /srv/db/auto.conf", NotTested), ("contains /srv/db/table", NoDefect)] {
        let check = Hosts::drilled(&cib)
            .check(&cib, &[(&["inspect /srv/db."], 1001, entry), (&["inspect /srv/db/"], 1001, "")]);
        assert_eq!(on_n2(&check, "app").0, expected, "{entry}");
    }
}

#[test]
fn a_device_behind_its_target_is_broken() {
    let cib = shop_with(&[("ip", "board")]).running();
    let rules: [Rule<'_>; 2] = [
        (&["n2: ip -o route get"], 0, "198.51.100.1 via 192.0.2.1 dev e0"),
        (&["n1: ip -o address"], 0, "2: e0    inet 192.0.2.1/24 scope global e0"),
    ];
    let check = Hosts::drilled(&cib).check(&cib, &rules);
    assert_eq!(["n1", "n3"].map(|node| on_n2(&check, &format!("fencing of {node} with power")).0), [Broken, NoDefect]);
}

#[test]
fn a_damaged_memory_is_empty_and_a_later_one_is_left_alone() {
    assert_eq!(Memory::decode(b"{\"format\":1,"), Some(Memory::default()));
    assert_eq!(Memory::decode(b"{\"format\":2}"), None);
}
