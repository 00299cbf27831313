//! The program explains itself. Its other tests are in `src/system-tests`.

#[test]
fn help_shows_the_usage() {
    testkit::library::assert_help(env!("CARGO_BIN_EXE_crm_simulate"));
}
