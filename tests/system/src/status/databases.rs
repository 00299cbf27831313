//! Breaks the replication of real databases. With the tests that are installed with `verify`, each node must raise an alarm.

use super::{Lab, TIMEOUT};
use harness::Test;
use testkit::{
    cluster::{SYSTOLE, conf::TWO_NODES},
    lan::address,
};
use xtask::{Result, layout, stage::Stage};

/// The program in its place beside its tests.
const VIEWER: &str = "/run/opt/sbin/cluster-status";

/// Each database with its agent and parameters.
const DATABASES: [(&str, &str); 3] = [
    ("postgresql", "pgsqlms params bindir=/usr/lib/postgresql/15/bin pgdata=/run/db/data"),
    (
        "mariadb",
        "mariadb params config=/run/db/my.cnf datadir=/run/db/data log=/run/db/run/log pid=/run/db/run/pid \
         socket=/run/db/run/socket node_list='n1 n2' replication_user=repl replication_passwd=Tr0ub4dor \
         test_user=repl test_passwd=Tr0ub4dor",
    ),
    ("redis", "redis params config=/run/db/redis.conf"),
];

/// The faults in `databases.sh`, each with a part of the reason that all nodes must give.
const FAULTS: [(&str, &str); 4] = [
    ("DATABASE_STEP_replication", "not connected"),
    ("DATABASE_STEP_lag", "s behind"),
    ("DATABASE_STEP_writes", "blocks"),
    ("STEP_space", "full file system"),
];

fn call(lab: &Lab, host: usize, function: &str) -> Result<()> {
    let script = format!("PRIMARY={}\n{}\n{function}", address(0, 0), include_str!("databases.sh"));
    lab.cluster.run_checked(host, TIMEOUT, &["bash", "-ec", &script]).map(drop)
}

/// Runs `verify` on both nodes. Then both must raise an alarm with this reason, or else none.
fn expect(lab: &Lab, reason: Option<&str>) -> Result<()> {
    for host in [0, 1] {
        lab.shell(host, &format!("{VIEWER} verify || [ $? -le 2 ]"))?;
    }
    for host in [0, 1] {
        let said = lab.shell(host, &format!("{VIEWER} check || true; {VIEWER} --plugin || echo plugin status $?"))?;
        let is_right = match reason {
            Some(reason) => {
                said.contains(reason) && ["plugin status 1", "plugin status 2"].iter().any(|own| said.contains(own))
            }
            None => !said.contains("plugin status") && said.contains("2 no defect found, 0 not tested, 0 broken"),
        };
        if !is_right || said.contains("Tr0ub4dor") {
            return Err(format!("expected {reason:?}, but host {host} says: {said}"));
        }
    }
    Ok(())
}

fn try_faults(name: &str, agent: &str, stage: &Stage) -> Result<()> {
    let fencing = "primitive power POWER pcmk_host_list='n1 n2' pcmk_delay_max=5 op monitor interval=1h";
    let lab = Lab::start(name, (&[SYSTOLE; 2], TWO_NODES), fencing, stage)?;
    let tests = layout::root().join("src/scripts/cluster-status-tests");
    let install = format!(
        "install -D '{}' {VIEWER}; install -Dt /run/opt/libexec/cluster-status '{}'/*
         printf '{} n1\\n{} n2\\n127.0.0.1 localhost\\n' > /run/hosts; mount --bind /run/hosts /etc/hosts",
        lab.viewer,
        tests.display(),
        address(0, 0),
        address(1, 0)
    );
    for host in [0, 1] {
        lab.shell(host, &install)?;
        call(&lab, host, &format!("{name}_create"))?;
    }
    call(&lab, 0, &format!("{name}_hand_over"))?;

    lab.configure(&format!(
        "primitive db ocf:heartbeat:{agent} op start timeout=120 op stop timeout=120 op promote timeout=120 \
         op demote timeout=120 op notify timeout=90 op monitor interval=15 timeout=60 role=Promoted \
         op monitor interval=16 timeout=60 role=Unpromoted
clone dbs db meta promotable=true notify=true
location lead dbs role=Promoted 1000: n1"
    ))?;
    lab.shell(0, "until crm_resource --locate -r dbs | grep -q 'n1 Promoted'; do sleep 1; done")?;
    call(&lab, 1, &format!("{name}_connect"))?;
    lab.settle(0)?;
    expect(&lab, None)?;

    for (fault, reason) in FAULTS {
        let function = |step| fault.replace("DATABASE", name).replace("STEP", step);
        call(&lab, 1, &function("break"))?;
        expect(&lab, Some(reason))?;
        call(&lab, 1, &function("repair"))?;
    }
    Ok(())
}

/// Returns a test for each database.
pub(crate) fn tests() -> Vec<Test> {
    DATABASES
        .map(|(name, agent)| Test::new(format!("verify/{name}"), move |stage| try_faults(name, agent, stage)))
        .into()
}
