//! Steps with the tools that wait for the cluster.

use super::{PACEMAKER, Stack, Step, configure, run_script};

/// Systole's tools on the first of three members.
pub const WAITS: [Step; 3] = [
    PACEMAKER[0],
    Step { name: "a resource runs after --cleanup and --wait, 100 times", act: clean_up_and_wait },
    Step {
        name: "--move --temporary leaves no constraint, and refuses a move that would not last",
        act: move_temporarily,
    },
];

/// Makes a resource fail on the only node that may run it, and lets it return.
const CLEAN_UP: &str = r#"
crm_resource -Q -r $resource --fail -N $node
until crm_resource -r $resource -W 2>&1 | grep -q NOT; do sleep 0.05; done
crm_resource -Q -r $resource --cleanup
crm_resource --wait
crm_mon -1 | grep "$resource.*Started $node" || { crm_mon -1rf >&2; exit 1; }
"#;

const MOVE: &str = r#"
crm_resource -r vip --meta -p resource-stickiness -v 100
for node in n1 n2 n3 n1; do
  [ "$(crm_resource -QW -r vip)" = $node ] || crm_resource -r vip --move --temporary -N $node
  crm_resource --wait
  [ "$(crm_resource -QW -r vip)" = $node ]
  [ "$(cibadmin -Q | grep -c 'id="cli-')" = 0 ]
done
crm configure location home vip 500: n1
crm_resource --wait
if crm_resource -r vip --move --temporary -N n2; then exit 1; fi
[ "$(crm_resource -QW -r vip)" = n1 ]
"#;

fn clean_up_and_wait(stack: &mut Stack) -> Result<(), String> {
    for node in 1..=stack.size() {
        let primitive = format!("primitive on{node} ocf:pacemaker:Dummy meta migration-threshold=1");
        configure(stack, &format!("{primitive}\nlocation only{node} on{node} rule -inf: #uname ne n{node}\n"))?;
    }
    run_script(stack, 0, "crm_resource --wait")?;
    let mut nodes = (1..=stack.size()).cycle().take(100);
    nodes.try_for_each(|node| run_script(stack, 0, &format!("resource=on{node} node=n{node}{CLEAN_UP}")))
}

fn move_temporarily(stack: &mut Stack) -> Result<(), String> {
    run_script(stack, 0, MOVE)
}
