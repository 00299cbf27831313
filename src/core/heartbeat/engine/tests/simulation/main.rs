//! Simulated pairs of Heartbeat. `SEEDS=0..10000` selects the random runs, and `TRACE=1` prints their events.

mod cases;
mod limits;
mod processes;
mod world;

use core_heartbeat_engine::{Engine, Input};
use core_heartbeat_messages::{Message, field};
use processes::{CLIENT, COROSYNC, PACEMAKERD};
use world::{Faults, GROUPS, World, seconds, standby};

const MODES: [&str; 3] = ["on", "off", "legacy"];

#[derive(Clone, Copy, Debug)]
enum Step {
    Standby,
    Takeover,
    Reload,
    Stop,
    Start,
    PowerLoss,
    Reboot,
    Crash,
    Freeze,
    Split,
    CutOneWay,
    Heal,
    /// SIGKILL for the program with this index.
    Kill(usize),
}

/// What the hosts of a seed suffer, and what must hold all the time.
#[derive(Clone, Copy, PartialEq)]
enum Kind {
    /// Only administration: no group runs twice, and no node is reset.
    Administered,
    /// All faults, with fence devices: no group runs twice.
    Fenced,
    /// No devices, and no fault that hides a running host: no group runs twice.
    Unfenced,
    /// All faults without devices. The pair need only recover.
    Unprotected,
}

impl Kind {
    fn steps(self) -> &'static [Step] {
        use Step::{Crash, CutOneWay, Freeze, Heal, PowerLoss, Reboot, Reload, Split, Standby, Start, Stop, Takeover};
        const ALL: [Step; 14] = [
            Standby, Takeover, Reload, Stop, Start, Start, PowerLoss, Reboot, Crash, Freeze, Split, CutOneWay, Heal,
            Heal,
        ];
        match self {
            Kind::Administered => &ALL[..6],
            Kind::Unfenced => &ALL[..8],
            Kind::Fenced | Kind::Unprotected => &ALL,
        }
    }
}

fn apply(world: &mut World, step: Step, host: usize) {
    let groups = world.random.choose(&["all", "local", "foreign"]);
    world.trace(host, format_args!("======== {step:?}"));
    match step {
        Step::Standby => world.write_fifo(host, &standby(groups)),
        Step::Takeover => world.write_fifo(host, &Message::new("hb_takeover").with(field::HOLDING, groups)),
        Step::Reload => world.input(host, Input::Reload),
        Step::Stop => world.input(host, Input::Shutdown),
        Step::Start => world.start(host),
        Step::PowerLoss => world.power_off(host),
        Step::Reboot => {
            world.power_off(host);
            world.run(seconds(2));
            world.start(host);
        }
        Step::Crash => world.crash(host),
        Step::Freeze if world.hosts[host].engine.is_some() => {
            world.hosts[host].frozen_until = world.now + world.up_to(20_000);
        }
        Step::Freeze => {}
        Step::Split => world.faults.is_cut = [true; 2],
        Step::CutOneWay => world.faults.is_cut[host] = true,
        Step::Heal => world.faults.is_cut = [false; 2],
        Step::Kill(index) => world.kill(host, index),
    }
}

fn pause(world: &mut World) {
    let longest = world.random.choose(&[20, 2000, 15_000]);
    let pause = world.up_to(longest);
    world.run(pause);
}

/// Runs random steps, ends all faults, and returns the rule that was violated.
fn run_seed(seed: u64, devices_lie: bool) -> Result<(), String> {
    let kind = [Kind::Administered, Kind::Fenced, Kind::Fenced, Kind::Unfenced, Kind::Unprotected][seed as usize % 5];
    let device = if matches!(kind, Kind::Administered | Kind::Fenced) { "stonith_host * null n1" } else { "" };
    let mut world = World::new(seed, &format!("auto_failback {}\n{device}", MODES[seed as usize % 3]));
    let (loss, jitter, failures) =
        (world.random.choose(&[0, 450]), world.random.choose(&[0, 5, 300]), world.random.choose(&[0, 300]));
    world.faults = Faults { loss, jitter, failures, devices_lie, ..Faults::default() };
    (0..2).for_each(|host| world.start(host));
    if kind == Kind::Administered {
        world.run(seconds(5));
    }
    for _ in 0..20 {
        let (step, host) = (world.random.choose(kind.steps()), world.random.choose(&[0, 1]));
        // a node that starts alone is right to fence, so one of an administered pair stays up
        let stays = kind == Kind::Administered && matches!(step, Step::Stop | Step::Reload);
        apply(&mut world, step, if stays { 0 } else { host });
        pause(&mut world);
    }
    world.faults = Faults::default();
    for _ in 0..3 {
        (0..2).for_each(|host| world.start(host));
        world.run(seconds(35));
    }
    let is_settled = world.hosts.iter().all(|host| host.engine.as_ref().and_then(Engine::settled_holding).is_some());
    let runs_once = |key: &&str| world.hosts[0].groups.contains(*key) != world.hosts[1].groups.contains(*key);
    match world.ran_twice {
        Some(at) if kind != Kind::Unprotected => Err(format!("a group ran twice at {at:?}")),
        _ if kind == Kind::Administered && world.resets > 0 => Err("a node was reset without a fault".to_owned()),
        _ if !GROUPS.iter().all(runs_once) => Err(format!("the groups end up as {:?}", world.placement())),
        _ if !is_settled => Err("the pair does not settle".to_owned()),
        _ => Ok(()),
    }
}

/// Runs random steps with `pacemaker on`, stops both nodes, and returns the rule that was violated.
fn run_pacemaker_seed(seed: u64, daemons_forget: bool) -> Result<(), String> {
    use Step::{Crash, Kill, PowerLoss, Reload, Start, Stop};
    let steps = [Reload, Stop, Start, Start, Start, PowerLoss, Crash, Kill(COROSYNC), Kill(PACEMAKERD), Kill(CLIENT)];
    let mut world = World::new(seed, "pacemaker on");
    world.faults.daemons_forget = daemons_forget;
    (0..2).for_each(|host| world.start(host));
    for _ in 0..20 {
        let (step, host) = (world.random.choose(&steps), world.random.choose(&[0, 1]));
        apply(&mut world, step, host);
        pause(&mut world);
    }
    for host in 0..2 {
        world.start(host);
        world.input(host, Input::Shutdown);
    }
    world.run(seconds(100));
    let is_running = world.hosts.iter().any(|host| host.engine.is_some());
    world.stray.or(is_running.then(|| "a daemon does not stop".to_owned())).map_or(Ok(()), Err)
}

fn assert_seeds_pass(run: fn(u64, bool) -> Result<(), String>) {
    let failed = virtual_hosts::random::seeds(0..150)
        .filter_map(|seed| Some(format!("seed {seed}: {}", run(seed, false).err()?)));
    let failed: Vec<String> = failed.take(12).collect();
    assert!(failed.is_empty(), "{failed:#?}");
}

#[test]
fn random_pairs_keep_the_rules() {
    assert_seeds_pass(run_seed);
}

#[test]
fn with_pacemaker_a_clean_stop_leaves_nothing_running() {
    assert_seeds_pass(run_pacemaker_seed);
}

#[test]
fn the_judge_notices_a_daemon_that_forgets_its_programs() {
    for rule in ["has left the service", "ran twice"] {
        assert!(
            (0..50).any(|seed| run_pacemaker_seed(seed, true).is_err_and(|broken| broken.contains(rule))),
            "{rule}"
        );
    }
}

#[test]
fn the_judge_notices_a_device_that_lies() {
    assert!((0..50).any(|seed| run_seed(seed, true).is_err_and(|rule| rule.contains("ran twice"))));
}
