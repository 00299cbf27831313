//! The packages on nodes with their own kernels and systemd.

use system_tests::kernels;

fn main() -> std::process::ExitCode {
    harness::Program { set_up: kernels::set_up, width: 3 }.run(kernels::tests())
}
