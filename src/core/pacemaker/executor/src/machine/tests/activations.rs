//! What the executor remembers about the starts of resources.

use super::{ONE, Simulation};

/// Runs an operation of `r` with a port, and returns the ports that the daemon must store because of it.
fn run(sim: &mut Simulation, action: &str, port: u16, code: i32) -> Vec<Option<String>> {
    let resource = format!(
        "lrmd_rsc_id='r' lrmd_rsc_action='{action}' lrmd_rsc_userdata_str='key'>\
         <attributes port='{port}' CRM_meta_timeout='9'/></lrmd_rsc>"
    );
    sim.request(ONE, "lrmd_rsc_exec", "", &resource);
    sim.exit(action, code);

    let changes = sim.executor.take_changed_activations().into_iter();
    changes.map(|(_, activation)| Some(activation?.parameters.into_values().collect())).collect()
}

#[test]
fn the_stored_parameters_are_those_with_which_the_resource_runs() {
    let stored = |port: &str| [Some(port.to_owned())];
    let mut sim = Simulation::ready();

    assert_eq!(run(&mut sim, "monitor", 1, 7), []);
    assert_eq!(run(&mut sim, "start", 1, 0), stored("1"));
    assert_eq!(run(&mut sim, "promote", 2, 1), stored("1"));
    assert_eq!(run(&mut sim, "promote", 2, 0), stored("2"));
    assert_eq!(run(&mut sim, "reload-agent", 3, 1), []);
    assert_eq!(run(&mut sim, "reload-agent", 3, 0), stored("3"));
    assert_eq!(run(&mut sim, "monitor", 4, 0), stored("4"));
    assert_eq!(run(&mut sim, "stop", 4, 1), []);
    assert_eq!(run(&mut sim, "stop", 4, 0), [None]);
}

#[test]
fn a_start_is_forgotten_with_a_refresh_or_a_probe_that_finds_nothing() {
    let mut sim = Simulation::ready();
    run(&mut sim, "start", 1, 0);
    assert_eq!(run(&mut sim, "monitor", 1, 7), [None]);

    run(&mut sim, "start", 1, 0);
    sim.unregister("r");
    assert_eq!(sim.executor.take_changed_activations(), [("r".to_owned(), None)]);
}
