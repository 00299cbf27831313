//! Invariants in random sessions: fencers that leave and return, devices that fail, and many requests at once.

use super::*;
use proptest::prelude::*;

#[derive(Clone, Debug)]
enum Step {
    Fence {
        node: usize,
        action: usize,
        target: usize,
    },
    Confirm {
        node: usize,
        target: usize,
    },
    /// Deliver a number of messages. Other steps can happen while more are on their way.
    Deliver(usize),
    Pass(u32),
    Stop(usize),
    Start(usize),
    Change {
        node: usize,
        device: usize,
        behaviour: Behaviour,
    },
    Synchronize(usize),
}

const NODES: [&str; 4] = ["n1", "n2", "n3", "n4"];
/// Nodes without a fencer, and one with.
const TARGETS: [&str; 3] = ["t1", "t2", "n4"];
const ACTIONS: [&str; 3] = ["off", "reboot", "on"];

fn step() -> impl Strategy<Value = Step> {
    use Behaviour::{Fails, Hangs, Succeeds, TimesOut};
    let behaviour = prop_oneof![3 => Just(Succeeds), 2 => Just(Fails), 1 => Just(TimesOut), 1 => Just(Hangs)];
    let node = || 0..NODES.len();
    prop_oneof![
        6 => (node(), 0..ACTIONS.len(), 0..TARGETS.len()).prop_map(|(node, action, target)| Step::Fence { node, action, target }),
        1 => (node(), 0..TARGETS.len()).prop_map(|(node, target)| Step::Confirm { node, target }),
        6 => (1..20usize).prop_map(Step::Deliver),
        6 => (1..200u32).prop_map(Step::Pass),
        2 => node().prop_map(Step::Stop),
        3 => node().prop_map(Step::Start),
        3 => (node(), 0..3usize, behaviour).prop_map(|(node, device, behaviour)| Step::Change { node, device, behaviour }),
        1 => node().prop_map(Step::Synchronize),
    ]
}

/// A client that has sent one request.
struct Client {
    name: String,
    node: &'static str,
    target: &'static str,
    /// Time of the request.
    time: f64,
}

struct Session {
    cluster: Cluster,
    clients: Vec<Client>,
}

fn devices() -> Vec<Device> {
    ["a", "b", "c"].map(working).into()
}

impl Session {
    fn new() -> Session {
        let mut session =
            Session { cluster: Cluster::new([("n1", devices()), ("n2", devices())]), clients: Vec::new() };
        ["n1", "n2"].into_iter().for_each(|node| session.configure(node));
        session
    }

    /// Gives the target `t2` a topology.
    fn configure(&mut self, node: &str) {
        self.cluster.add_level(node, "t2", 1, &["a", "b"]);
        self.cluster.add_level(node, "t2", 2, &["c"]);
    }

    fn request(&mut self, node: usize, target: usize, action: &str, options: Options) {
        let (node, target) = (NODES[node], TARGETS[target]);
        if self.cluster.nodes.contains_key(node) {
            let name = format!("c{}", self.cluster.call);
            let mut call = request(action, target, 5);
            call.options |= options;
            self.clients.push(Client { name: name.clone(), node, target, time: self.cluster.seconds });
            self.cluster.send_call(node, &name, &call);
        }
    }

    fn run(&mut self, step: &Step) {
        let cluster = &mut self.cluster;
        match *step {
            Step::Fence { node, action, target } => self.request(node, target, ACTIONS[action], Options::empty()),
            Step::Confirm { node, target } => self.request(node, target, "off", Options::CONFIRMED),
            Step::Deliver(count) => (0..count).for_each(|_| _ = cluster.deliver_next()),
            Step::Pass(tenths) => cluster.advance(f64::from(tenths) / 10.0),
            Step::Stop(node) if cluster.nodes.len() > 1 && cluster.nodes.contains_key(NODES[node]) => {
                cluster.kill(NODES[node]);
                self.clients.retain(|client| client.node != NODES[node]);
            }
            Step::Start(node) if !cluster.nodes.contains_key(NODES[node]) => {
                cluster.join(NODES[node], devices());
                self.configure(NODES[node]);
            }
            Step::Change { node, device, behaviour } => {
                if let Some(node) = cluster.nodes.get_mut(NODES[node]) {
                    node.devices[device].behaviour = behaviour;
                }
            }
            Step::Synchronize(node) if cluster.nodes.contains_key(NODES[node]) => {
                cluster.synchronize(NODES[node]);
                cluster.replies.remove("sync");
            }
            Step::Stop(_) | Step::Start(_) | Step::Synchronize(_) => {}
        }
    }

    /// Checks that no client has a second result, or a success without a device or person that confirms it.
    fn check(&self) {
        for Client { name, target, time, .. } in &self.clients {
            if self.cluster.is_success(name) == Some(true) {
                let is_confirmed = |(end, fenced): &(f64, String)| end >= time && fenced == target;
                assert!(self.cluster.confirmed.iter().any(is_confirmed), "{name} got an unfounded success");
            }
        }
    }

    /// Checks that after a while each client has a result, and that all fencers have the same history without pending operations.
    fn finish(&mut self) {
        self.cluster.advance(1_000.0);
        self.check();
        for Client { name, .. } in &self.clients {
            assert!(self.cluster.result(name).is_some(), "{name} got no result");
        }
        assert!(self.cluster.nodes.values().all(|node| node.owner.deadline().is_none()), "a timer is left");
        let nodes: Vec<String> = self.cluster.nodes.keys().cloned().collect();
        self.cluster.synchronize(&nodes[0]);
        let mut first = None;
        for node in nodes {
            let mut entries = self.cluster.list(&node);
            entries.sort_by_key(|entry| format!("{entry:?}"));
            assert!(entries.iter().all(|entry| entry.state.has_ended()), "{node} has a pending operation: {entries:?}");
            let first = first.get_or_insert_with(|| entries.clone());
            assert_eq!(*first, entries, "{node} has another history");
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(300) })]

    #[test]
    fn each_request_gets_one_founded_result_and_all_fencers_agree(steps in prop::collection::vec(step(), 1..40)) {
        let mut session = Session::new();
        for step in &steps {
            session.run(step);
            session.check();
        }
        session.finish();
    }
}
