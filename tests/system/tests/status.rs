//! The answers of `cluster-status` agree with what real clusters do.

fn main() -> std::process::ExitCode {
    harness::Program { set_up: harness::hosts::set_up, width: 3 }
        .run(Ok(harness::select(system_tests::status::tests())))
}
