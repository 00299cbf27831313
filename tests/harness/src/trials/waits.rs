//! Steps with the tools that wait for the cluster.

use super::{Cluster, PACEMAKER, Step, configure, run_script};

/// Systole's tools on the first of three members.
pub(super) const WAITS: [Step; 3] = [
    PACEMAKER[0],
    Step { name: "a resource runs after --cleanup and --wait, 100 times", act: clean_up_and_wait },
    Step {
        name: "--move --temporary leaves no constraint, and refuses a move that would not last",
        act: move_temporarily,
    },
];

/// Makes a resource fail on the only node that may run it, and lets it return.
const CLEAN_UP: &str = include_str!("scripts/waits-clean-up.sh");

const MOVE: &str = include_str!("scripts/waits-move.sh");

fn clean_up_and_wait(cluster: &mut Cluster) -> Result<(), String> {
    for node in 1..=cluster.size() {
        let primitive = format!("primitive on{node} ocf:pacemaker:Dummy meta migration-threshold=1");
        configure(cluster, &format!("{primitive}\nlocation only{node} on{node} rule -inf: #uname ne n{node}\n"))?;
    }
    run_script(cluster, 0, "crm_resource --wait")?;
    let mut nodes = (1..=cluster.size()).cycle().take(100);
    nodes.try_for_each(|node| run_script(cluster, 0, &format!("resource=on{node} node=n{node}\n{CLEAN_UP}")))
}

fn move_temporarily(cluster: &mut Cluster) -> Result<(), String> {
    run_script(cluster, 0, MOVE)
}
