//! Compares Systole's votequorum with the reference's: splits and joins the same clusters here and in `corosync-vqsim`.
//! Reports that it skips scenarios if that program cannot run.
//!
//! Quorum devices are left to `capi-tests/votequorum`: the simulator's device polls without a ring id, so its node never finishes
//! another sync after the first ring change.

#[allow(dead_code, reason = "shared by several tests")]
#[path = "../../../src/core/corosync/engine/tests/votequorum/fake/mod.rs"]
mod fake;

use fake::{Cluster, Config};
use std::io::{Read, Write};
use std::path::Path;
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// The pause after each command for the simulator's processes.
const SETTLE: Duration = Duration::from_millis(250);
const TIMEOUT: Duration = Duration::from_secs(10);
const PROMPT: &str = "vqsim> ";
/// The number of simulators that run at the same time.
const AT_ONCE: usize = 3;
/// Maximum number of simulator runs for a scenario.
const TRIES: u32 = 15;
/// The timer of last_man_standing_window.
const TIMER_LAST_MAN: u32 = 1;

/// The shell script that starts the simulator in its own mount namespace.
const RUN: &str = "mount -t tmpfs t /etc/corosync && mount -t tmpfs t /var/lib/corosync \
                   && cp \"$0\" /etc/corosync/corosync.conf && exec corosync-vqsim";

#[derive(Clone, Copy, Debug)]
enum Step {
    Split(u32, &'static [u32]),
    Join(u32, u32),
    Down(u32),
    Up(u32, u32),
}

impl Step {
    fn command(self) -> String {
        match self {
            Step::Split(partition, nodes) => {
                let nodes: Vec<String> = nodes.iter().map(u32::to_string).collect();
                format!("split {partition}:{}", nodes.join(","))
            }
            Step::Join(into, from) => format!("join {into} {from}"),
            Step::Down(node) => format!("down {node}"),
            Step::Up(node, partition) => format!("up {partition}:{node}"),
        }
    }

    fn apply(self, cluster: &mut Cluster) {
        match self {
            Step::Split(partition, nodes) => cluster.split(partition, nodes),
            Step::Join(into, from) => cluster.join(into, from),
            Step::Down(node) => cluster.down(node),
            Step::Up(node, partition) => cluster.up(node, partition),
        }
        cluster.expire(TIMER_LAST_MAN);
    }
}

struct Scenario {
    name: &'static str,
    config: Config,
    steps: &'static [Step],
}

const THREE: &[(u32, u32)] = &[(1, 1), (2, 1), (3, 1)];
const FOUR: &[(u32, u32)] = &[(1, 1), (2, 1), (3, 1), (4, 1)];
const FIVE: &[(u32, u32)] = &[(1, 1), (2, 1), (3, 1), (4, 1), (5, 1)];
use Step::{Down, Join, Split, Up};

const HALVES: &[Step] = &[
    Split(1, &[3, 4]),
    Join(0, 1),
    Split(1, &[1, 2]),
    Join(0, 1),
    Split(1, &[1, 3]),
    Split(2, &[2]),
    Join(0, 2),
    Join(0, 1),
    Down(4),
    Down(1),
    Up(1, 0),
];

const SCENARIOS: &[Scenario] = &[
    Scenario { name: "majority", config: Config { nodes: FOUR, quorum: &[] }, steps: HALVES },
    Scenario { name: "lowest", config: Config { nodes: FOUR, quorum: &[("auto_tie_breaker", "1")] }, steps: HALVES },
    Scenario {
        name: "highest",
        config: Config { nodes: FOUR, quorum: &[("auto_tie_breaker", "1"), ("auto_tie_breaker_node", "highest")] },
        steps: HALVES,
    },
    Scenario {
        name: "list",
        config: Config { nodes: FOUR, quorum: &[("auto_tie_breaker", "1"), ("auto_tie_breaker_node", "3 1")] },
        steps: HALVES,
    },
    Scenario {
        name: "two_node",
        config: Config { nodes: &[(1, 1), (2, 1)], quorum: &[("two_node", "1")] },
        steps: &[Split(1, &[2]), Join(0, 1), Down(1), Down(2), Up(2, 0), Up(1, 0)],
    },
    Scenario {
        name: "wait_for_all",
        config: Config { nodes: THREE, quorum: &[("wait_for_all", "1")] },
        steps: &[Down(1), Down(2), Down(3), Up(1, 0), Up(2, 0), Up(3, 0), Down(3), Split(1, &[2]), Up(3, 1)],
    },
    Scenario {
        name: "last_man",
        config: Config {
            nodes: FIVE,
            quorum: &[("last_man_standing", "1"), ("last_man_standing_window", "40"), ("wait_for_all", "1")],
        },
        steps: &[Down(5), Down(4), Down(3), Down(2), Up(2, 0), Up(3, 0)],
    },
    Scenario {
        name: "last_man_by_tie",
        config: Config {
            nodes: FOUR,
            quorum: &[
                ("last_man_standing", "1"),
                ("last_man_standing_window", "40"),
                ("wait_for_all", "1"),
                ("auto_tie_breaker", "1"),
            ],
        },
        steps: &[Down(4), Down(3), Down(2), Up(2, 0), Up(3, 0), Up(4, 0)],
    },
    Scenario {
        name: "weights",
        config: Config { nodes: &[(1, 1), (2, 1), (3, 3), (4, 0)], quorum: &[] },
        steps: &[Split(1, &[3]), Join(0, 1), Split(1, &[1, 2, 4]), Down(3), Up(3, 1)],
    },
    Scenario {
        name: "expected",
        config: Config { nodes: THREE, quorum: &[("expected_votes", "5")] },
        steps: &[Split(1, &[3]), Join(0, 1), Down(1)],
    },
    Scenario {
        name: "odd_tie",
        config: Config { nodes: FIVE, quorum: &[("auto_tie_breaker", "1"), ("wait_for_all", "1")] },
        steps: &[Split(1, &[4, 5]), Join(0, 1), Split(1, &[1, 2]), Split(2, &[3]), Join(0, 1), Join(0, 2)],
    },
    Scenario {
        name: "odd_tie_disabled",
        config: Config { nodes: THREE, quorum: &[("auto_tie_breaker", "1")] },
        steps: &[Split(1, &[1]), Join(0, 1), Down(2), Down(3)],
    },
];

/// The settings that are tested with random steps.
const RANDOM: [(&str, Config); 6] = [
    ("chance_majority", Config { nodes: FIVE, quorum: &[] }),
    ("chance_wait", Config { nodes: FOUR, quorum: &[("wait_for_all", "1")] }),
    ("chance_tie", Config { nodes: FOUR, quorum: &[("auto_tie_breaker", "1"), ("auto_tie_breaker_node", "highest")] }),
    (
        "chance_last_man",
        Config {
            nodes: FIVE,
            quorum: &[("last_man_standing", "1"), ("last_man_standing_window", "40"), ("wait_for_all", "1")],
        },
    ),
    ("chance_downscale", Config { nodes: FIVE, quorum: &[("allow_downscale", "1")] }),
    ("chance_two", Config { nodes: &[(1, 1), (2, 1)], quorum: &[("two_node", "1")] }),
];
const SEEDS: [u64; 2] = [1, 2];
/// A scenario in which the simulator differs from the daemons: a restarted node joins one that lost quorum. The
/// simulator makes both quorate. The reference's daemons and Systole's make neither quorate.
const UNLIKE_DAEMONS: (&str, u64) = ("chance_last_man", 1);
const LENGTH: usize = 6;
const PARTITIONS: u64 = 3;

/// Returns random steps, each of which is possible after the previous ones.
fn random_steps(nodes: &[(u32, u32)], seed: u64) -> &'static [Step] {
    let mut state = seed;
    let mut below = |limit: u64| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) % limit
    };
    let mut places: Vec<Option<u32>> = nodes.iter().map(|_| Some(0)).collect();
    let mut steps = Vec::new();
    while steps.len() < LENGTH {
        let (at, to) = (below(places.len() as u64) as usize, below(PARTITIONS) as u32);
        let node = nodes[at].0;
        let others_up = places.iter().flatten().count() > 1;
        let step = match places[at] {
            None => Up(node, to),
            Some(_) if below(3) == 0 && others_up => Down(node),
            Some(from) if from != to && below(3) == 0 && places.contains(&Some(to)) => Join(to, from),
            Some(from) if from != to => Split(to, vec![node].leak()),
            Some(_) => continue,
        };
        match step {
            Join(into, from) => {
                places.iter_mut().filter(|place| **place == Some(from)).for_each(|place| *place = Some(into));
            }
            Down(_) => places[at] = None,
            Split(..) | Up(..) => places[at] = Some(to),
        }
        steps.push(step);
    }
    steps.leak()
}

impl Scenario {
    fn corosync_conf(&self) -> String {
        let mut text = String::from("totem {\n version: 2\n cluster_name: v\n transport: udpu\n}\nnodelist {\n");
        for (id, votes) in self.config.nodes {
            text += &format!(" node {{\n ring0_addr: 127.0.0.{id}\n nodeid: {id}\n quorum_votes: {votes}\n }}\n");
        }
        text += "}\nquorum {\n provider: corosync_votequorum\n";
        for (key, value) in self.config.quorum {
            text += &format!(" {key}: {value}\n");
        }
        text + "}\nlogging {\n to_syslog: no\n}\n"
    }

    /// Returns the simulator's state at the start and after each step, or `None` if it cannot run.
    fn reference(&self) -> Vec<Vec<String>> {
        let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("vqsim-{}.conf", self.name));
        std::fs::write(&path, self.corosync_conf()).unwrap();
        let mut simulator = Simulator::start(&path).expect("unshare runs");
        assert!(simulator.wait_for_prompts(1), "{}: the simulator does not start", self.name);
        simulator.run_command("timeout 1");
        simulator.run_command("show");
        for step in self.steps {
            simulator.run_command(&step.command());
            simulator.run_command("show");
        }
        parse_states(&simulator.end())
    }

    /// Compares the simulator's states with Systole's. Returns the differences.
    ///
    /// The simulator's nodes use a new ring without waiting for each other's messages, so its state after a step may
    /// differ from run to run. It runs again until every step has matched once.
    fn differences(&self) -> Vec<String> {
        let systole = self.systole();
        let mut differing: Vec<(usize, Vec<String>)> = systole.iter().map(|_| Vec::new()).enumerate().collect();
        for _ in 0..TRIES {
            let mut reference = self.reference();
            assert_eq!(reference.len(), systole.len(), "{}: a show for each step", self.name);
            differing.retain(|(at, _)| reference[*at] != systole[*at]);
            differing.iter_mut().for_each(|(at, last)| *last = std::mem::take(&mut reference[*at]));
            if differing.is_empty() {
                break;
            }
        }
        let describe = |(at, reference): (usize, Vec<String>)| {
            let step = at.checked_sub(1).map(|at| self.steps[at]);
            format!("{} after {step:?}:\n  Systole {:#?}\n  reference {reference:#?}", self.name, systole[at])
        };
        differing.into_iter().map(describe).collect()
    }

    fn systole(&self) -> Vec<Vec<String>> {
        let mut cluster = Cluster::new(self.config, false);
        let mut shown = vec![cluster.show()];
        for step in self.steps {
            step.apply(&mut cluster);
            shown.push(cluster.show());
        }
        shown
    }
}

/// A running simulator.
struct Simulator {
    process: Child,
    input: ChildStdin,
    output: Arc<Mutex<String>>,
    reader: JoinHandle<()>,
}

impl Simulator {
    fn start(conf: &Path) -> std::io::Result<Simulator> {
        let mut process = Command::new("unshare")
            .args(["-n", "-m", "-p", "-f", "-i", "--mount-proc", "sh", "-c", RUN])
            .arg(conf)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()?;
        let (input, mut pipe) = (process.stdin.take().unwrap(), process.stdout.take().unwrap());
        let output = Arc::new(Mutex::new(String::new()));
        let seen = output.clone();
        let reader = std::thread::spawn(move || {
            let mut bytes = [0; 4096];
            while let Ok(count @ 1..) = pipe.read(&mut bytes) {
                seen.lock().unwrap().push_str(&String::from_utf8_lossy(&bytes[..count]));
            }
        });
        Ok(Simulator { process, input, output, reader })
    }

    fn prompts(&self) -> usize {
        self.output.lock().unwrap().matches(PROMPT).count()
    }

    /// Runs a command and waits for the next prompt.
    fn run_command(&mut self, command: &str) {
        let before = self.prompts();
        writeln!(self.input, "{command}").unwrap();
        assert!(self.wait_for_prompts(before + 1), "the simulator stopped at '{command}'");
        std::thread::sleep(SETTLE);
    }

    /// Waits until the simulator has printed so many prompts. Returns false if it ends or times out before.
    fn wait_for_prompts(&self, prompts: usize) -> bool {
        let start = Instant::now();
        while self.prompts() < prompts {
            if start.elapsed() > TIMEOUT || self.reader.is_finished() {
                return false;
            }
            std::thread::sleep(Duration::from_millis(5));
        }
        true
    }

    /// Ends the simulator and returns its output.
    fn end(mut self) -> String {
        let _ignored = writeln!(self.input, "exit"); // the simulator may have ended already
        drop(self.input);
        self.process.wait().unwrap();
        self.reader.join().unwrap();
        self.output.lock().unwrap().clone()
    }
}

/// Parses the simulator's output for each `show` into the format of [`Cluster::show`]. The command may not follow the
/// prompt directly, as the simulator may report the end of a node in between.
fn parse_states(output: &str) -> Vec<Vec<String>> {
    let lines: Vec<&str> = output.lines().collect();
    let is_show = |line: &str| line == "show" || line.ends_with("> show");
    let blocks = lines.iter().enumerate().filter(|(_, line)| is_show(line)).map(|(at, _)| &lines[at + 1..]);
    blocks
        .map(|block| {
            block.iter().take_while(|line| !line.starts_with('#')).filter_map(|line| normalize(line)).collect()
        })
        .map(sorted)
        .collect()
}

/// Converts a line like `0:1: q=1 ring=[1.10] nodes=[2 1]`: removes the ring and sorts the members.
fn normalize(line: &str) -> Option<String> {
    let (head, rest) = line.split_once(" ring=")?;
    let nodes = rest.split_once("nodes=[")?.1.strip_suffix(']')?;
    let mut nodes: Vec<u32> = nodes.split_whitespace().map(|node| node.parse().unwrap()).collect();
    nodes.sort_unstable();
    Some(format!("{head} nodes={nodes:?}"))
}

fn sorted(mut lines: Vec<String>) -> Vec<String> {
    lines.sort_by_key(|line| line.split(':').nth(1).map(str::to_owned));
    lines
}

/// Runs scenarios in parallel and panics if any state differs.
fn compare(scenarios: &'static [Scenario]) {
    if !testkit::needs::has_namespaces_and(&["/usr/bin/corosync-vqsim"], "corosync-vqsim") {
        return;
    }
    let mut differences = Vec::new();
    let run = |scenario: &'static Scenario| std::thread::spawn(|| scenario.differences());
    for some in scenarios.chunks(AT_ONCE) {
        let runs: Vec<_> = some.iter().map(run).collect();
        differences.extend(runs.into_iter().flat_map(|run| run.join().unwrap()));
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn quorum_after_splits_and_joins_matches_the_reference() {
    compare(SCENARIOS);
}

#[test]
fn quorum_after_random_steps_matches_the_reference() {
    let scenario = |(name, config): (&str, Config), seed: u64| Scenario {
        name: format!("{name}_{seed}").leak(),
        config,
        steps: random_steps(config.nodes, seed),
    };
    println!("left out {UNLIKE_DAEMONS:?}: the simulator differs from the daemon");
    let all = RANDOM.into_iter().flat_map(|one| SEEDS.map(|seed| (one, seed)));
    let all = all.filter(|((name, _), seed)| (*name, *seed) != UNLIKE_DAEMONS).map(|(one, seed)| scenario(one, seed));
    compare(all.collect::<Vec<_>>().leak());
}
