//! The Debian and RPM packages.

fn main() -> std::process::ExitCode {
    harness::Program { set_up: || harness::hosts::set_up().and_then(|()| xtask::packages::for_check()), width: 1 }
        .run(Ok(harness::select(system_tests::packages::tests())))
}
