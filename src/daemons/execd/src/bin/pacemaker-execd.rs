//! The executor of a cluster node.

fn main() -> std::process::ExitCode {
    pacemaker_execd::run(pacemaker_execd::Kind::Local)
}
