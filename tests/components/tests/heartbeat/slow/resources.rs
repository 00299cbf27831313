//! Groups in mixed pairs. `PAIRS=rr,ro,or,oo` runs each mode of `auto_failback` on these pairs. The files `*.calls` have what the
//! agents see under `rr`.

use crate::slow::pair::{CALLS, HOME, ON_N1, ON_N2, Pair, Placement, for_each};
use std::{collections::BTreeSet, fmt::Write, fs};
use testkit::{heartbeat::Origin, waiting::wait_until};

/// Returns the modes and pairs to try.
fn cases(usual: [&str; 3]) -> Vec<(&'static str, String)> {
    let modes = ["on", "off", "legacy"];
    match std::env::var("PAIRS") {
        Ok(pairs) => pairs.split(',').flat_map(|pair| modes.map(|mode| (mode, pair.to_owned()))).collect(),
        Err(_) => modes.into_iter().zip(usual.map(str::to_owned)).collect(),
    }
}

/// The agents' calls, step by step.
#[derive(Default)]
struct Transcript {
    text: String,
    /// How much of each host's file belongs to earlier steps.
    used: [usize; 2],
}

impl Transcript {
    /// Waits for the end of a step and adds its calls. In a takeover, the reference runs several scripts at once that repeat each
    /// other. Each call therefore counts once, and only the order within a group counts.
    #[track_caller]
    fn add(&mut self, pair: &Pair, step: &str, placement: Placement) {
        pair.await_placement(placement);
        for host in 0..2 {
            let (all, mut seen) = (pair.cluster.read(host, CALLS), BTreeSet::new());
            let mut calls: Vec<&str> = all[self.used[host]..].lines().filter(|call| seen.insert(*call)).collect();
            // With `legacy`, a race decides whether the reference asks a starting peer for its groups. Systole always asks.
            calls.retain(|call| step != "start" || *call != ["b1 status", "a1 status"][host]);
            calls.sort_by_key(|call| call.chars().next());
            writeln!(self.text, "{step}, n{}: [{}]", host + 1, calls.join(", ")).unwrap();
            self.used[host] = all.len();
        }
    }
}

/// Starts n1 again, and brings its group home.
fn bring_back(pair: &Pair, mode: &str, calls: &mut Transcript) {
    pair.start(0);
    pair.cluster.await_status(0, 1, "active");
    pair.cluster.await_status(1, 0, "active");
    if mode == "off" {
        calls.add(pair, "return", ON_N2);
        pair.run_script(1, "hb_standby foreign");
    }
    calls.add(pair, "failback", HOME);
}

#[test]
fn agents_see_the_same_calls_as_under_the_reference() {
    for_each(cases(["ro", "or", "ro"]), |(mode, letters)| {
        let settings = format!("bcast e0\nauto_failback {mode}\nstonith_host * external/outlet SHARED/off");
        let Some(mut pair) = Pair::boot(&letters, &settings) else { return };
        let mut calls = Transcript::default();
        pair.start_both();
        calls.add(&pair, "start", HOME);
        pair.run_script(0, "hb_standby");
        if mode != "legacy" {
            calls.add(&pair, "standby", ON_N2);
            pair.run_script(0, "hb_takeover all");
            calls.add(&pair, "takeover", ON_N1);
            pair.run_script(1, "hb_takeover local");
            calls.add(&pair, "takeover of local groups", HOME);
        }
        pair.cluster.stop(0);
        pair.cluster.await_status(1, 0, "dead");
        calls.add(&pair, "clean stop", ON_N2);
        bring_back(&pair, mode, &mut calls);

        pair.cluster.power_off(0);
        wait_until("the reset is repeated", || pair.cluster.read(1, CALLS).matches("reset n1").count() > 1);
        assert!(pair.running(1).starts_with("b1"), "the takeover does not wait for the reset");
        fs::write(pair.cluster.shared().join("off"), "").unwrap();
        calls.add(&pair, "power loss", ON_N2);
        pair.cluster.power_on(0);
        bring_back(&pair, mode, &mut calls);
        let expected = fs::read_to_string(format!("tests/heartbeat/slow/{mode}.calls")).unwrap();
        assert!(calls.text == expected, "other calls than in {mode}.calls:\n{}", calls.text);
    });
}

/// Runs a script on n1, and again after each refusal of Debian's daemon, which can take an old report for its peer's last.
#[track_caller]
fn move_groups(pair: &Pair, script: &str, placement: Placement) {
    let count = |host: usize| pair.cluster.log(host).lines().filter(|line| line.ends_with("in flux.")).count();
    let mut known = None;
    wait_until(&format!("`{script}` leads to {placement:?}"), || {
        let refusals: usize = (0..2).filter(|host| pair.origins[*host] == Origin::Debian).map(count).sum();
        let running = [0, 1].map(|host| pair.running(host));
        // Systole's daemon waits for the reply to the refused request, and takes no other meanwhile
        let is_calm = running != placement && !running.iter().any(|groups| groups.ends_with("transition"));
        if is_calm && known.replace(refusals) != Some(refusals) {
            pair.run_script(0, script);
        }
        running == placement
    });
}

#[test]
fn groups_move_despite_loss_and_run_once_after_a_split() {
    for_each(cases(["or", "ro", "or"]), |(mode, letters)| {
        let Some(pair) = Pair::boot(&letters, &format!("bcast e0\nauto_failback {mode}")) else { return };
        pair.start_both();
        pair.cluster.set_loss(20);
        if mode == "legacy" {
            pair.cluster.stop(0);
            pair.await_placement(ON_N2);
            pair.cluster.await_status(1, 0, "dead");
            pair.start(0);
            pair.await_placement(HOME);
        } else {
            move_groups(&pair, "hb_standby", ON_N2);
            move_groups(&pair, "hb_takeover local", HOME);
        }
        pair.cluster.set_loss(0);

        pair.cluster.lan().split(&[0]);
        pair.await_placement([ON_N1[0]; 2]);
        let count = |host| {
            [
                pair.cluster.read(host, CALLS).matches("b1 stop").count(),
                pair.cluster.log(host).matches("set to: 'active'").count(),
            ]
        };
        let before = [0, 1].map(count);
        pair.cluster.lan().heal_all();
        for (host, before) in before.into_iter().enumerate() {
            wait_until("each node stops its groups and restarts", || {
                count(host).iter().zip(before).all(|(now, old)| *now > old)
            });
        }
        let allowed = if mode == "off" { &[HOME, ON_N1, ON_N2][..] } else { &[HOME] };
        wait_until("each group runs once", || allowed.iter().any(|placement| pair.has_placement(*placement)));
    });
}

#[test]
fn after_a_split_each_group_returns_home_although_one_node_stops_slowly() {
    for_each(["oo", "or"], |letters| {
        let Some(pair) = Pair::boot(letters, "bcast e0\nauto_failback off") else { return };
        pair.start_both();
        pair.cluster.lan().split(&[0]);
        pair.await_placement([ON_N1[0]; 2]);
        pair.cluster.output(1, "sed -i 's/stop) rm/stop) sleep 2; rm/' /etc/ha.d/resource.d/Record");
        let before = pair.cluster.read(0, CALLS).len();
        pair.cluster.lan().heal_all();
        wait_until("each group runs once", || {
            [HOME, ON_N1, ON_N2].into_iter().any(|placement| pair.has_placement(placement))
        });
        let calls = pair.cluster.read(0, CALLS).split_off(before);
        assert!(calls.contains("b1 stop") && !calls.contains("b1 start"), "{calls}");
        pair.await_placement(HOME);
    });
}
