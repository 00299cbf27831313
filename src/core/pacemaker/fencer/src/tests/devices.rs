//! Adding and removing devices, and what their agents support.

use super::*;
use core_agents::ExecStatus;

#[test]
fn requests_wait_for_the_first_answer_of_an_agent() {
    let mut sim = Simulation::new();
    sim.metadata = None;
    let all = [("pcmk_host_check", "none")];
    assert!(sim.add("a", &all).is_success() && sim.add("b", &all).is_success());
    assert_eq!(sim.asked.len(), 1, "one question for each agent");
    let (call, devices) = (sim.fence(ONE, "n1", "off"), sim.query("n1"));
    assert!(sim.running().is_empty() && devices(&sim).is_none());
    sim.advance(10);
    let run = *sim.asked.keys().next().unwrap();
    assert_eq!(sim.killed, [run]);
    let exit = ProcessExit { signal: Some((9, "Killed".to_owned())), ..ProcessExit::default() };
    sim.fencer.handle_agent_exit(run, AgentExit { pid: 1, exit: Ok(exit) }, sim.now());
    sim.run_actions();
    assert_eq!(sim.running(), [("a", "off")]);
    assert_eq!(devices(&sim), Some(vec!["a".to_owned(), "b".to_owned()]));
    assert!(sim.result(call).is_none());
}

#[test]
fn agents_that_do_not_answer_are_asked_less_and_less_often() {
    let mut sim = Simulation::new();
    sim.metadata = Some("not XML");
    sim.add("a", &[]);
    let count =
        |sim: &Simulation| sim.log.iter().filter(|line| line.starts_with("Could not retrieve metadata")).count();
    assert_eq!(count(&sim), 1);
    for (seconds, expected) in [(9, 1), (1, 2), (19, 2), (1, 3), (40 + 80 + 160, 6), (159, 6), (1, 7)] {
        sim.advance(seconds);
        assert_eq!(count(&sim), expected, "{seconds}");
    }
    sim.metadata = Some("<a><action name='status'/></a>");
    sim.advance(160);
    sim.advance(1000);
    assert_eq!(count(&sim), 7);
    assert_eq!(sim.query("n1")(&sim), None);
    assert_eq!(sim.running(), [("a", "status")], "its answer counts");
}

#[test]
fn new_parameters_replace_a_device() {
    let mut sim = Simulation::new();
    sim.add("a", &[("ip", "1")]);
    let (running, queued) = (sim.fence(ONE, "n1", "off"), sim.fence(ONE, "n2", "off"));
    sim.add("a", &[("ip", "1")]);
    assert_eq!(sim.result(queued), None, "nothing has changed");
    sim.add("a", &[("ip", "2")]);
    assert_eq!(sim.result(queued).unwrap().outcome.status, ExecStatus::NoFenceDevice);
    sim.end("a", 0);
    assert!(sim.result(running).unwrap().is_success());
}

#[test]
fn running_agents_survive_their_device() {
    let mut sim = Simulation::new();
    sim.add("a", &[]);
    let (running, queued) = (sim.fence(ONE, "n1", "off"), sim.fence(ONE, "n2", "off"));
    sim.send(ONE, Request::RemoveDevice("a".to_owned()), Options::SYNCHRONOUS, 0);
    assert!(!sim.result(queued).unwrap().is_success());
    assert!(sim.killed.is_empty());
    sim.end("a", 0);
    assert!(sim.result(running).unwrap().is_success());
    let again = sim.send(ONE, Request::RemoveDevice("a".to_owned()), Options::SYNCHRONOUS, 0);
    assert!(sim.result(again).unwrap().is_success(), "there is nothing to remove");
    let monitor = sim.monitor("a");
    assert_eq!(sim.result(monitor).unwrap().outcome.status, ExecStatus::NoFenceDevice);
}

#[test]
fn plugins_are_run_by_their_agent() {
    let mut sim = Simulation::new();
    let device = Device { id: "a".into(), agent: "external/ssh".into(), ..Device::default() };
    sim.send(ONE, Request::AddDevice(device), Options::SYNCHRONOUS, 0);
    sim.fence(ONE, "n1", "off");
    let agent = sim.agents.values().next().unwrap();
    assert_eq!(agent.path, "/usr/sbin/fence_legacy");
    let parameters: Vec<String> = agent.parameters.iter().map(|(name, value)| format!("{name}={value}")).collect();
    assert_eq!(parameters, ["nodename=n1", "plugin=external/ssh", "action=off"]);
}

#[test]
fn clients_cannot_add_devices_without_limit() {
    let mut sim = Simulation::new();
    (0..1000).for_each(|number| assert!(sim.add(&format!("d{number}"), &[]).is_success()));
    assert!(!sim.add("d1000", &[]).is_success());
    assert!(sim.add("d999", &[("ip", "1")]).is_success());
}

#[test]
fn the_new_name_of_a_parameter_counts_and_the_log_says_so() {
    let mut sim = Simulation::new();
    sim.metadata = Some("<a><parameter name='ip' obsoletes='ipaddr'/></a>");
    for (id, old) in [("a", "1"), ("b", "1"), ("same", "2")] {
        sim.add(id, &[("ip", "2"), ("ipaddr", old)]);
    }
    assert_eq!(sim.log.iter().filter(|line| line.starts_with("Ignoring parameter 'ipaddr'")).count(), 2);
    sim.monitor("a");
    let input = sim.agents.values().next().unwrap().input(|_| None).unwrap();
    assert_eq!(input, b"ipaddr=1\nip=2\naction=monitor\n");
}
