//! Runs whole clusters with faults (`make sim` runs many more), and checks that the judge notices bugs.

use pacemaker_sim::{
    FIRST_WITH_CLIENTS, Kind, Mutation, Outcome, Rule, UPGRADE_WITH_FAULTS, Violation, moments::Selection, run,
    run_twice,
};
use scenario::{FIRST_WIDE_SEED, Story};
use std::{
    sync::atomic::{AtomicUsize, Ordering},
    thread,
};

/// Number of seeds.
const SEEDS: u64 = 20;
/// Number of seeds with an administrator, which take longer.
const SCENARIOS: u64 = 6;
/// Number of seeds with different releases.
const UPGRADES: u64 = 8;
/// Number of seeds with a story and two disturbances.
const STORY_SEEDS: usize = 20;
/// One in this many cases of each story is played.
const MOMENT_SAMPLE: usize = 400;
/// The cases of `make moments` that have failed in the past.
const FAILED_MOMENTS: &str = include_str!("failed-moments.txt");
/// Number of seeds within which each bug must be noticed, without users and with them.
const BUG_SEEDS: u64 = 40;

/// Stories with two disturbances that violated a guarantee in the past, with the cause.
const FIXED_STORIES: [u64; 2] = [
    601_021, // a node was fenced because the stop of its fence device had queued behind a hanging fencing
    603_398, // the same, when the DC gave up on that stop
];

/// Scenarios in which a node without the safeguards saves a stop, because it shuts down and leaves a VM running.
const SKIPPED_STOPS: [u64; 2] = [2238, 2325];

/// Seeds that violated a guarantee in the past on the real corosync, with the cause.
const FIXED_ON_REAL: [u64; 26] = [
    326_363, // a late request to stop was applied to the successor of a controller that had crashed
    93379,   // a node that had started again and joined another partition stopped when it heard of its fencing
    82511,   // a new DC asked for ever for a CIB that its own CIB manager refused as older
    70090,   // a member from another partition replaced a value of an attribute daemon's backup with an older one
    55451,   // a fencer waited for the answer of another one that had been replaced without a change of the group
    50780,   // a restarted attribute daemon took a value from the CIB that was from before the node's start
    33004,   // a node that was alone lost its attributes because the CIB manager and the attribute daemon died together
    21547,   // a request to stop arrived after the node had started again, and stopped its next controller
    15334,   // the history from a node's join replaced a newer failure, so the resource was not recovered
    15256,   // a node lost its attributes because its daemon crashed right after a merge
    56,      // a DC counted an old failure again that came with the CIB of another partition
    74459,   // the DC stopped a node because the CIB still had the request of its former controller
    55533,   // a restarted controller did not wait for one that crashed before corosync had reported its members
    6226,    // the DC waited for an order that a node had ignored during an election
    20059,   // a node that was back before the result of its fencing did not join
    22435,   // the judge blamed a request for fencing that was older than the node's stop
    20488,   // a node whose controller died before it had joined counted as stopped
    12365,   // a node that was lost before it had answered the offer to join counted as stopped
    15899,   // a DC that had missed a node's request to stop ordered starts there for ever
    16664,   // the same
    6875,    // the DC waited for results of a controller that had been replaced without a change of the group
    25,      // a DC waited for the CIB of a node from an earlier join
    296,     // a node that returned during an election never got the vote
    396,     // a restarted controller had a node fenced whose controller had crashed just before
    1928,    // the correction of a restarted attribute daemon's value replaced a newer one
    994,     // the DCs of two partitions both counted a failure when these merged
];

/// The same on the model.
const FIXED_ON_MODEL: [u64; 16] = [
    9586,    // a result of fencing for an earlier transition was looked up in the current one
    3388,    // a new DC did not know that the former one had begun to start a resource
    2497,    // a node that was lost before it joined counted as stopped
    104,     // the DC's CIB was older than another one, which then stayed different
    48,      // a restarted CIB manager refused the CIB of the others
    227,     // a transition started while a node joined, which then waited for ever
    137,     // the DC waited for the CIB of a node that had lost its power
    188,     // old fencing in the history of others made a node end that had returned
    6575,    // a node waited for a DC that no longer led
    120_769, // a partition kept a node's attributes from before its power loss
    121_541, // a restarted CIB manager did not get an attribute before the controller had returned
    125_422, // a lost node counted as stopped, because an attribute daemon had added it to the CIB
    142_981, // the others restored a node's attributes from before its power loss, because its daemon crashed after the boot
    133_705, // a node stopped before it had looked for active resources, and was fenced
    128_166, // a node was fenced because its fencer had died while a fence device stopped
    217_589, // a node's messages overtook those that had waited for the network
];

/// The same with an administrator.
const FIXED_ADMINISTERED: [u64; 50] = [
    101_345,    // a join removed the entry of an interrupted migration before the stop on its target
    200_268,    // a machine restarted for ever after a migration between two DCs, with a wrong clock
    210_065,    // a failure during a long join did not count
    220_053,    // a failure without a fail count expired before its recovery
    220_330,    // a machine ran twice because a user had fenced the source of its migration
    241_182,    // a machine ran twice because the source of its migration was fenced with the connection to the target
    241_537,    // a stop waited for a probe, which waited for the unfencing after that stop
    245_002,    // a failed stop expired before its node was fenced
    245_253,    // a remote node was fenced because a join had removed the arrival of its connection
    245_273,    // a node that had been there under a new id for seconds was fenced again and again
    245_541,    // a failed reload was cleared before its recovery, and its resource lost its monitor
    245_663,    // the same with a lost connection, whose remote node was then fenced again and again
    245_732,    // a failed start expired before its stop, and the resource started elsewhere
    248_116,    // without quorum, a remote node was not probed, and its group stopped in the wrong order
    248_948,    // the list of nodes raised the epoch of a joining node's old CIB, which then refused the DC's
    250_678,    // the simulation delivered the requests of a host that had lost its power
    251_079,    // a resource ran twice: a restored CIB had an old history of a remote node, whose connection was lost
    251_268,    // an expired failure without a fail count stayed, and its monitor was started again and again
    252_631,    // the scenario ended maintenance on a node that had just been fenced
    254_010,    // a backup of the attributes said that a remote node was unfenced, although it had rebooted since
    256_115,    // a machine ran twice because the source of its migration rebooted with the connection to the target
    257_021,    // a failure on a remote node expired after its connection had moved, and the resource stayed down
    257_094, // an attribute daemon that died before its first membership got the values from before its node's reboot
    257_267, // a machine restarted for ever after a failed migration, with a new DC and a wrong clock
    259_021, // a machine that had half migrated had no stickiness, and restarted on a third node
    259_059, // a node joined before the result of its fencing, which its fencer missed, and stayed down
    259_065, // as 259,021, with a remote node
    265_949, // a new connection deleted what ran on a remote node from the history, and was lost before the probes
    268_273, // the judge did not expect a locked resource to start on its node before it moves
    268_354, // a machine restarted after a refresh, because the source of its last migration was offline
    268_891, // the scenario ended maintenance without the node that had begun it
    275_157, // a restored CIB said that a remote node was unfenced, although it had rebooted since
    280_710, // a join during a migration dropped the recovery from an old failure, and the machine restarted
    291_189, // a change overtook the CIB that a join sent to all nodes, and only its sender kept the change
    292_917, // a replaced list of nodes discarded the history of a remote node, whose loss then restarted an unrelated resource
    295_239, // a restored CIB said that a node had stopped, just as it was lost, so that it was not fenced
    298_574, // without quorum, a machine that had half migrated only stopped on its source, and a join then hid the migration
    301_884, // a connection restarted for ever after a failed migration to a node whose clock was ahead
    307_316, // probes of a dead remote node took a node's only job, one after another, before the connection's monitor
    310_533, // a machine restarted for ever after a probe had replaced the stop behind a failed migration
    311_174, // the source of a connection's migration announced a remote node as down that had rebooted
    311_915, // a connection that was lost just after a refresh counted as stopped
    313_670, // an address ran twice because the host of a connection lost the entries of its start on the remote node
    315_406, // an old failed start made a cancelled monitor seem to run
    317_971, // only a node that had just joined took a pushed CIB, and kept it for ever
    322_439, // a restarted controller's late removal of `shutdown` undid its request to stop
    323_594, // no transition followed the expiry of a failure that no DC had counted
    325_820, // a start on the target of a failed migration seemed older than that, with a wrong clock
    10_011_924, // a start was forgotten because its controller had crashed before the CIB had the result
    10_031_914, // stops went through the target of an abandoned connection move
];

/// The same with a prediction of `cluster-status check`.
const FIXED_FORECASTS: [u64; 2] = [
    998,  // the check overlooked that a node without quorum fences itself
    1148, // without quorum, an instance stayed promoted: a notification for an unreachable node aborted each transition
];

/// Calls `job` for each number below `count`, on all processors. Returns the results in no particular order.
fn run_in_parallel<T: Send>(count: usize, job: impl Fn(usize) -> T + Sync) -> Vec<T> {
    let next = AtomicUsize::new(0);
    let work = || {
        let mut results = Vec::new();
        loop {
            let number = next.fetch_add(1, Ordering::Relaxed);
            if number >= count {
                return results;
            }
            results.push(job(number));
        }
    };
    thread::scope(|scope| {
        let workers: Vec<_> =
            (0..thread::available_parallelism().map_or(1, usize::from)).map(|_| scope.spawn(work)).collect();
        workers.into_iter().flat_map(|worker| worker.join().expect("no panic")).collect()
    })
}

#[test]
fn every_guarantee_holds_in_whole_clusters() {
    assert_guarantees(&FIXED_ON_REAL.into_iter().chain(0..SEEDS).collect::<Vec<u64>>(), Kind::Faults);
}

#[test]
fn every_guarantee_holds_on_the_model_of_corosync() {
    let seeds = FIXED_ON_MODEL.into_iter().chain(0..SEEDS).chain(FIRST_WITH_CLIENTS..FIRST_WITH_CLIENTS + SEEDS);
    assert_guarantees(&seeds.collect::<Vec<u64>>(), Kind::Model);
}

#[test]
fn every_guarantee_holds_during_and_after_a_rolling_upgrade() {
    assert_guarantees(&(0..UPGRADES).map(|number| number * UPGRADE_WITH_FAULTS).collect::<Vec<u64>>(), Kind::Upgrade);
}

#[test]
fn every_guarantee_holds_with_an_administrator() {
    assert_guarantees(
        &FIXED_ADMINISTERED.into_iter().chain(FIRST_WIDE_SEED..FIRST_WIDE_SEED + SCENARIOS).collect::<Vec<u64>>(),
        Kind::Administration,
    );
}

#[test]
fn the_check_predicts_what_the_loss_of_a_node_leaves_down() {
    assert_guarantees(&FIXED_FORECASTS.into_iter().chain(0..SCENARIOS).collect::<Vec<u64>>(), Kind::Forecast);
}

#[test]
fn every_guarantee_holds_in_stories_with_two_disturbances() {
    let seeds: Vec<u64> = (0..).take(STORY_SEEDS).chain(FIXED_STORIES).collect();
    let results = run_in_parallel(seeds.len(), |number| run(seeds[number], Kind::Moments, None, false));
    assert_no_violation(&results);
}

#[test]
fn the_safeguards_add_no_harm_with_at_most_one_fault() {
    let seeds: Vec<u64> = (0..).take(STORY_SEEDS).chain(SKIPPED_STOPS).collect();
    let results = run_in_parallel(seeds.len(), |number| run(seeds[number], Kind::Safeguards, None, false));
    assert_no_violation(&results);
}

#[test]
fn every_guarantee_holds_in_a_sample_of_each_story_and_at_moments_that_have_failed() {
    let samples = Story::NAMES.map(|story| Selection::new(&format!("{story}/clean"), MOMENT_SAMPLE));
    let failed = FAILED_MOMENTS.lines().filter_map(|line| line.split_whitespace().next().filter(|name| *name != "#"));
    let selections: Vec<Selection> = samples.into_iter().chain(failed.map(|name| Selection::new(name, 1))).collect();
    let results = run_in_parallel(selections.len(), |number| {
        let selection = &selections[number];
        let results: Vec<_> = selection.plots().into_iter().flat_map(|plot| selection.run(plot, false)).collect();
        assert!(!results.is_empty(), "{selection:?} has no case");
        results
    });
    assert_no_violation(&results.concat());
}

fn assert_no_violation(results: &[Result<Outcome, Violation>]) {
    let violations: Vec<String> =
        results.iter().filter_map(|result| result.as_ref().err().map(Violation::to_string)).collect();
    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

/// Runs seeds. They must violate nothing, and must start resources and fence nodes often enough to prove something.
fn assert_guarantees(seeds: &[u64], kind: Kind) {
    let results = run_in_parallel(seeds.len(), |number| match seeds[number] {
        seed if seed.is_multiple_of(20) => run_twice(seed, kind),
        seed => run(seed, kind, None, false),
    });
    assert_no_violation(&results);
    let starts: usize = results.iter().flatten().map(|outcome| outcome.starts).sum();
    let fencings: usize = results.iter().flatten().map(|outcome| outcome.fencings).sum();
    assert!(starts > 6 * results.len() && fencings > results.len(), "{starts} starts, {fencings} fencings");
}

/// Returns the rule that a bug must be seen to violate.
fn violated_rule(mutation: Mutation) -> Rule {
    match mutation {
        Mutation::LyingDevice | Mutation::LyingAgent => Rule::Once,
        Mutation::AlwaysQuorate => Rule::Fencing,
        Mutation::MissedValues => Rule::Attributes,
        Mutation::RepeatedNotifications => Rule::Failures,
        Mutation::NoRestart => Rule::Running,
        Mutation::MissedChanges
        | Mutation::MissedOrders
        | Mutation::LostAnswers
        | Mutation::LostResults
        | Mutation::LostFencing
        | Mutation::LostNotifications
        | Mutation::LostMetadata
        | Mutation::LostPlans => Rule::Leader,
    }
}

#[test]
fn the_judge_notices_bugs() {
    let missed = run_in_parallel(Mutation::ALL.len(), |number| {
        let mutation = Mutation::ALL[number];
        let mut others = Vec::new();
        for seed in (FIRST_WITH_CLIENTS..FIRST_WITH_CLIENTS + BUG_SEEDS).chain(0..BUG_SEEDS) {
            match run(seed, Kind::Model, Some(mutation), false).map_err(|violation| violation.rule) {
                Err(rule) if rule == violated_rule(mutation) => return None,
                Err(rule) if !others.contains(&rule) => others.push(rule),
                _ => {}
            }
        }
        Some(format!("{mutation:?} violates only {others:?}"))
    });
    let missed: Vec<String> = missed.into_iter().flatten().collect();
    assert!(missed.is_empty(), "{missed:?}");
}
