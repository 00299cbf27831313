//! The words that put a cluster under load. `words` gives them their names.

use super::{
    configuration::quiet,
    script::{Script, Value},
};

/// The number of additional resources. On three nodes, their CIB has about 400 KB, which is several IPC buffers.
const CROWD: usize = 200;
/// The number of changes that each node makes in a burst.
const BURST: usize = 100;

/// Adds many resources that prefer the first nodes, and demands that no daemon exits.
pub(super) fn add_crowd(scenario: &mut Script, _: Value) -> &mut Script {
    for number in 1..=CROWD {
        scenario.with_resource(&quiet(&format!("crowd{number}")));
    }
    for (node, score) in scenario.configuration.member_names().iter().zip([300, 200, 100]) {
        scenario.with_constraint(&format!(
            "<rsc_location id='crowd-{node}' rsc-pattern='^crowd' node='{node}' score='{score}'/>"
        ));
        scenario.preparation += &format!("run-on {node} remember_daemons\n");
        scenario.closing += &format!("run-on {node} check_daemons\n");
    }

    scenario.settings += "await-timeout 120s\nsettle-timeout 900s\n";
    scenario
}

/// Makes all members change an attribute as fast as they can, and returns when they have finished.
pub(super) fn change_attributes(scenario: &mut Script, _: Value) -> &mut Script {
    for node in scenario.configuration.member_names() {
        scenario.then(
            "spawn",
            &format!("{node} for value in $(seq {BURST}); do attrd_updater --name load --update $value; done"),
        );
    }
    scenario.then("await-commands", "")
}
