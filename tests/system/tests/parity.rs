//! `make parity`.

use system_tests::scenarios::{parity, set_up};

fn main() -> std::process::ExitCode {
    match parity::at_once() {
        Ok(width) => harness::Program { set_up, width }.run(parity::tests()),
        Err(reason) => xtask::exit_code(Err(reason)),
    }
}
