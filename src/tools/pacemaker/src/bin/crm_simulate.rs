//! `crm_simulate`. It has an executable of its own, because it has a package of its own.

fn main() -> std::process::ExitCode {
    pacemaker_tools::run_simulator().into()
}
