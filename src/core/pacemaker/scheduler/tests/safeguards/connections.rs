//! Connections to remote nodes whose moves were interrupted.

use super::{Case, FAR, location, primitive};

#[test]
fn interrupted_migrations_end_cleanly_prevents_the_use_of_a_connection_that_has_never_arrived() {
    let case = Case {
        resources: primitive("web", "") + FAR,
        constraints: location("far", "n3", "100") + &location("web", "n1", "100"),
        history: vec!["n2 far stop 0", "n1 far migrate_to 0", "n1 far stop 0", "far web start 0"],
        ..Case::default()
    };

    let (off, _) = case.run("InterruptedMigrationsEndCleanly");
    assert!(off.contains(&"far_stop n2".to_owned()), "{off:?}");

    let (on, _) = case.run("none");
    assert!(on.contains(&"far_start n3".to_owned()), "{on:?}");
    assert!(!on.contains(&"far_stop n2".to_owned()), "{on:?}");
}
