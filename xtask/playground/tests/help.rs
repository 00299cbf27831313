//! The program explains itself. Cargo builds a program for the system tests only if its package has a test like this.

#[test]
fn help_shows_the_usage() {
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_playground")).arg("--help").output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert!(format!("{output:?}").to_lowercase().contains("usage"), "{output:?}");
}
