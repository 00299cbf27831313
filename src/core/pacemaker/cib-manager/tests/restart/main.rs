//! Simulates every kind of CIB change, nodes that miss some, and disks that fill up and recover. The seed is fixed; set
//! `PROPTEST_RNG_SEED` and `PROPTEST_CASES` for others.
//!
//! Rules:
//! - What was acknowledged survives a clean restart, if one running node has a working disk by then. Any node may become the DC.
//! - A disk that works again gets the CIB soon, without another change. Until then, its manager reports the failure.
//! - Each request gets one reply.

mod cluster;

use cluster::{Cluster, Lenient, NODES, file_of, parse};
use core_cib::{CallOptions, Cib, Operation, Origin, Request, Versioning};
use core_types::Release;
use core_xml::{Document, Form};
use proptest::{collection::vec, prelude::*, sample::select, test_runner::RngSeed};

/// Time within which a disk that works again must have the CIB, in seconds.
const RECOVERY: usize = 10;

/// The operation, options, section and data of a change. `#` stands for the number of the call.
type Template = (Operation, CallOptions, &'static str, &'static str);

const PLAIN: CallOptions = CallOptions::empty();
const CREATE: CallOptions = CallOptions::CAN_CREATE;
const XPATH: CallOptions = CallOptions::XPATH;
const TRANSACTION: &str = "<cib_transaction><cib_command cib_op='cib_modify' cib_callopt='0'>\
    <cib_calldata><cib remote-clear-port='#'/></cib_calldata></cib_command></cib_transaction>";

const TEMPLATES: [Template; 21] = [
    (Operation::Create, PLAIN, "resources", "<primitive id='r#'/>"),
    (Operation::Create, PLAIN, "constraints", "<empty#/>"),
    (Operation::Create, CREATE, "", "<primitive id='r#'/>"),
    (Operation::Modify, PLAIN, "resources", "<resources><primitive id='r' type='#'/></resources>"),
    (Operation::Modify, PLAIN, "resources", "<resources><!-- # --></resources>"),
    (Operation::Modify, PLAIN, "constraints", "<constraints><empty#/></constraints>"),
    (Operation::Modify, CREATE, "resources", "<primitive id='r#'/>"),
    (Operation::Modify, CREATE, "alerts", "<alert id='a#'/>"),
    (Operation::Modify, CREATE, "status", "<node_state id='#'/>"),
    (Operation::Modify, PLAIN, "", "<cib remote-tls-port='#'/>"),
    (Operation::Modify, PLAIN, "", "<cib validate-with='schema-#'/>"),
    (Operation::Modify, PLAIN, "", "<cib admin_epoch='#'/>"),
    (Operation::Modify, XPATH, "//primitive", "<primitive id='r' class='#'/>"),
    (Operation::Replace, PLAIN, "constraints", "<constraints><rsc_order id='o#'/></constraints>"),
    (Operation::Replace, XPATH, "//primitive", "<primitive id='r#'/>"),
    (Operation::Delete, PLAIN, "resources", "<primitive/>"),
    (Operation::Delete, XPATH, "//constraints/*", ""),
    (Operation::Bump, PLAIN, "", ""),
    (Operation::Upgrade, PLAIN, "", ""),
    (Operation::Erase, PLAIN, "status", ""),
    (Operation::CommitTransaction, PLAIN, "", TRANSACTION),
];

#[derive(Clone, Debug)]
enum Step {
    Change(Template),
    /// Sends the difference between the node's CIB and an edited copy.
    Patch,
    /// Sends that copy.
    ReplaceAll,
    Deliver,
    EndWrite,
    FillDisk,
    FreeDisk,
    Stop,
    StartOthers,
    Wait,
    /// Frees the node's disk, restarts the cluster at once, and makes this other node the DC.
    Restart(usize),
}

fn send(cluster: &mut Cluster, node: usize, (operation, options, section, data): Template) {
    let section = if section.is_empty() { String::new() } else { format!("cib_section='{section}'") };
    let data = data.replace('#', &(cluster.calls + 1).to_string());
    cluster.request(node, operation, &format!("cib_callopt='{}' {section}", options.bits()), &data);
}

/// Returns a node's CIB with another node entry, and the patch for that.
fn edit_copy(cluster: &Cluster, node: usize) -> [String; 2] {
    let data = parse(&format!("<node id='{}'/>", cluster.calls + 1));
    let request = Request {
        operation: Operation::Create,
        section: Some("nodes"),
        options: PLAIN,
        data: Some((&data, data.root())),
        digest: None,
        origin: Origin::default(),
        access: None,
        newest_schema: None,
    };
    let mut copy = cluster.manager(node).cib().clone();
    let change = copy.change(&request, Versioning::Managed, &Lenient(cluster.release)).expect("a new node");
    [copy.document(), &change.patch.expect("a patch")].map(|xml: &Document| xml.text(xml.root(), Form::Compact))
}

fn file_in_memory(cluster: &Cluster, node: usize) -> String {
    file_of(cluster.manager(node).cib())
}

/// Returns what a node's disk holds, in the form of [`file_in_memory`].
fn file_on_disk(cluster: &Cluster, node: usize) -> String {
    file_of(&Cib::new(parse(&cluster.disks[node].file)).expect("a CIB"))
}

fn wait(cluster: &mut Cluster) {
    for _ in 0..RECOVERY {
        cluster.tick();
        cluster.deliver_all();
        cluster.running().into_iter().for_each(|node| cluster.flush(node));
    }

    for node in cluster.running() {
        let is_reported = cluster.manager(node).write_failure().is_some();
        assert!(cluster.disks[node].is_full || !is_reported, "n{node} reports a failure although its disk works");
        if !is_reported {
            assert_eq!(file_on_disk(cluster, node), file_in_memory(cluster, node), "n{node} has not saved its CIB");
        }
    }
}

fn restart(cluster: &mut Cluster, keeper: usize, dc: usize) {
    cluster.deliver_all();
    let mut answered: Vec<i32> = cluster.answers.iter().map(|(call, ..)| *call).collect();
    answered.sort_unstable();
    assert_eq!(answered, (1..=cluster.calls).collect::<Vec<_>>(), "each request gets one reply");
    let acknowledged = file_in_memory(cluster, keeper);

    cluster.disks[keeper].is_full = false;
    cluster.running().into_iter().for_each(|node| cluster.stop(node));
    (0..NODES).for_each(|node| cluster.start(node));
    cluster.join(dc);

    for node in 0..NODES {
        assert_eq!(file_in_memory(cluster, node), acknowledged, "n{node} has lost an acknowledged change");
    }
}

/// Carries out a step on the running node that `choice` selects.
fn run(cluster: &mut Cluster, choice: usize, step: &Step) {
    let running = cluster.running();
    let node = running[choice % running.len()];
    match step {
        Step::Change(template) => send(cluster, node, *template),
        Step::Patch => cluster.request(node, Operation::ApplyPatch, "", &edit_copy(cluster, node)[1]),
        Step::ReplaceAll => cluster.request(node, Operation::Replace, "", &edit_copy(cluster, node)[0]),
        Step::Deliver => drop(cluster.deliver(node)),
        Step::EndWrite => drop(cluster.end_write(node)),
        Step::FillDisk => cluster.disks[node].is_full = true,
        Step::FreeDisk => cluster.disks[node].is_full = false,
        Step::Stop if running.len() == 1 => {}
        Step::Stop => {
            cluster.deliver_all();
            cluster.stop(node);
            cluster.join(cluster.running()[0]);
        }
        Step::StartOthers => {
            cluster.deliver_all();
            (0..NODES).filter(|other| !running.contains(other)).for_each(|other| cluster.start(other));
            cluster.join(node);
        }
        Step::Wait => wait(cluster),
        Step::Restart(dc) => restart(cluster, node, *dc),
    }
}

fn steps() -> impl Strategy<Value = Step> {
    prop_oneof![
        10 => select(&TEMPLATES[..]).prop_map(Step::Change),
        2 => select(vec![Step::Patch, Step::ReplaceAll]),
        8 => Just(Step::Deliver),
        8 => select(vec![Step::EndWrite, Step::FillDisk, Step::FreeDisk, Step::Stop]),
        2 => select(vec![Step::StartOthers, Step::Wait]),
        3 => (0..NODES).prop_map(Step::Restart),
    ]
}

fn releases() -> Vec<Release> {
    vec![Release::OLDEST, "3.0.0".parse().expect("a release")]
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn what_was_acknowledged_survives_a_clean_restart(release in select(releases()), steps in vec((0..NODES, steps()), 0..60)) {
        let mut cluster = Cluster::new(release);
        for (choice, step) in &steps {
            run(&mut cluster, *choice, step);
        }
        run(&mut cluster, 0, &Step::Restart(0));
    }
}

#[test]
fn each_kind_of_change_survives_if_the_next_dc_has_missed_it() {
    for release in releases() {
        for template in TEMPLATES {
            let mut cluster = Cluster::new(release);
            for data in ["<resources><primitive id='r'/></resources>", "<constraints><rsc_order id='o'/></constraints>"]
            {
                send(&mut cluster, 0, (Operation::Modify, PLAIN, "", data));
            }
            wait(&mut cluster);
            cluster.stop(2);

            send(&mut cluster, 1, template);
            cluster.deliver_all();
            let (call, rc, version) = *cluster.answers.last().expect("an answer");
            assert_eq!((call, rc), (cluster.calls, 0), "{template:?}");
            assert_eq!(version.epoch, cluster.version(0).epoch, "the client sees the final epoch of {template:?}");

            restart(&mut cluster, 0, 2);
        }
    }
}

#[test]
fn an_uncounted_change_raises_the_epoch_once_and_a_status_change_never() {
    let mut cluster = Cluster::new(Release::OLDEST);
    for (section, data, epoch) in [
        ("resources", "<primitive id='r'/>", 2),
        ("resources", "<primitive id='r'/>", 2),
        ("status", "<node_state id='1'/>", 2),
        ("", "<cib have-quorum='1' dc-uuid='1'/>", 2),
    ] {
        send(&mut cluster, 1, (Operation::Modify, CREATE, section, data));
        cluster.deliver_all();
        assert_eq!([0, 1, 2].map(|node| cluster.version(node).epoch), [epoch; NODES], "{data}");
    }
}

#[test]
fn a_joining_node_with_an_old_cib_does_not_get_the_new_epoch() {
    let mut cluster = Cluster::new(Release::OLDEST);
    cluster.stop(2);
    send(&mut cluster, 0, TEMPLATES[0]);
    cluster.deliver_all();

    cluster.start(2);
    send(&mut cluster, 0, (Operation::Modify, CREATE, "resources", "<primitive id='late'/>"));
    cluster.deliver_all();
    assert!(cluster.version(2).epoch < cluster.version(0).epoch);
}

#[test]
fn an_uncounted_change_before_the_join_leaves_the_newest_cib_the_newest() {
    for (stale, client) in (0..NODES).flat_map(|stale| (0..NODES).map(move |client| (stale, client))) {
        let mut cluster = Cluster::new(Release::OLDEST);
        let current = (stale + 1) % NODES;
        cluster.stop(stale);
        send(&mut cluster, current, (Operation::Create, PLAIN, "resources", "<primitive id='missed'/>"));
        cluster.deliver_all();

        cluster.start(stale);
        send(&mut cluster, client, (Operation::Modify, CREATE, "resources", "<primitive id='late'/>"));
        cluster.deliver_all();
        cluster.join(stale);
        assert!(
            file_in_memory(&cluster, current).contains("missed"),
            "n{stale} is stale, and n{client} has the client"
        );
    }
}
