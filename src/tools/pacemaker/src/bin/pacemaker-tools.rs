//! The executable that all tools but `crm_simulate` are links to.

fn main() -> std::process::ExitCode {
    pacemaker_tools::run_named().into()
}
