//! The executor of a remote node.

fn main() -> std::process::ExitCode {
    pacemaker_execd::run(pacemaker_execd::Kind::Remote)
}
