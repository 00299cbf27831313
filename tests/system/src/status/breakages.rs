//! Breaks the failover of healthy three-node clusters, runs `verify` and `check`, and then cuts
//! the power of n1. The check must have named the cause, and the failover must really fail.
//! It also shows that the dates of a failover are kept, and that validations are harmless.

use super::{Lab, TIMEOUT, items};
use harness::Test;
use serde_json::Value;
use std::{collections::BTreeSet, thread, time::Duration};
use testkit::cluster::{DEBIAN, Member, SYSTOLE};
use xtask::{Result, stage::Stage};

/// Time for which a service must stay down after the first failure.
const HOLD: Duration = Duration::from_secs(15);
/// The secret that `breakages-prepare.sh` stores.
const SECRET: &str = "86421357";

const COMMON: &str = "op_defaults timeout=120\nprimitive power POWER pcmk_host_list='n1 n2 n3' op monitor interval=1h
location power-home power 10: n1";
const CREATE_DATABASE: &str = "cd /; mount -o loop /run/disk /run/data; install -d -o postgres /run/data/db
runuser -u postgres -- /usr/lib/postgresql/15/bin/initdb --no-sync -D /run/data/db; umount /run/data";
/// Shell functions that change only the host's own view of the system's files.
const FUNCTIONS: &str = r#"disable() { mount --bind /dev/null "$1"; }
uninstall() { mkdir /run/gone; mknod "/run/gone/$2" c 0 0; mount -t overlay overlay -o "lowerdir=/run/gone:$1" "$1"; }
remove_user() { grep -v "^$1:" /etc/passwd > /run/passwd; mount --bind /run/passwd /etc/passwd; }
set_power() { crm_resource --resource power --set-parameter "$1" --parameter-value "$2"; }"#;
/// Prints what any transition, operation or fencing would change.
const TRACES: &str = "cibadmin --query; ls /var/lib/pacemaker/pengine; stonith_admin --history '*'
grep -c 'Calculated transition' /var/log/pacemaker/pacemaker.log || true";

/// A primitive with one of Debian's agents.
#[derive(Clone, Copy, PartialEq)]
struct Service {
    id: &'static str,
    definition: &'static str,
    /// A command that succeeds on the host where it works.
    probe: &'static str,
}

const SHOP: Service =
    Service { id: "shop", definition: "anything params binfile=/run/shopd cmdline_options=9999", probe: "pidof shopd" };
const SECRET_SHOP: Service =
    Service { definition: "anything params binfile=/run/shopd cmdline_options='lrm://'", ..SHOP };
const SITE: Service =
    Service { id: "site", definition: "nginx params configfile=/run/site/nginx.conf", probe: "test -s /run/nginx.pid" };
const ADDRESS: Service = Service {
    id: "vip",
    definition: "IPaddr2 params ip=10.88.0.100 nic=front cidr_netmask=24",
    probe: "ip address | grep 10.88.0.100",
};
const FILES: Service = Service {
    id: "fs",
    definition: "Filesystem params device=/run/disk directory=/run/data fstype=ext4 options=loop",
    probe: "mountpoint /run/data",
};
const DATABASE: Service = Service {
    id: "db",
    definition: "pgsql params pgctl=/usr/lib/postgresql/15/bin/pg_ctl psql=/usr/lib/postgresql/15/bin/psql pgdata=/run/data/db",
    probe: "/usr/lib/postgresql/15/bin/pg_isready",
};

struct Breakage {
    name: &'static str,
    /// The members of the group that must move.
    services: &'static [Service],
    /// The hosts on which the script runs.
    hosts: &'static [usize],
    script: &'static str,
    /// A part of the reason that the check must give.
    cause: &'static str,
}

const fn on_standbys(
    name: &'static str,
    services: &'static [Service],
    script: &'static str,
    cause: &'static str,
) -> Breakage {
    Breakage { name, services, hosts: &[1, 2], script, cause }
}

const fn of_fencing(name: &'static str, script: &'static str, cause: &'static str) -> Breakage {
    Breakage { name, services: &[SHOP], hosts: &[1], script, cause }
}

const BREAKAGES: [Breakage; 22] = [
    on_standbys("missing program", &[SHOP], "rm /run/shopd", "binfile <binfile> does not exist"),
    on_standbys("missing library", &[SHOP], "uninstall /usr/lib/ocf/lib/heartbeat ocf-shellfuncs", "ocf-shellfuncs"),
    on_standbys(
        "missing agent",
        &[SHOP],
        "uninstall /usr/lib/ocf/resource.d/heartbeat anything",
        "anything is not installed",
    ),
    on_standbys(
        "missing secret",
        &[SECRET_SHOP],
        "rm /var/lib/pacemaker/lrm/secrets/shop/*",
        "secret of cibsecret is missing",
    ),
    on_standbys("missing nginx", &[SITE], "disable /usr/sbin/nginx", "nginx binary not found"),
    on_standbys(
        "typo in configuration",
        &[FILES, SITE],
        "echo 'typo;' >> /run/site/nginx.conf",
        "reported a configuration error",
    ),
    on_standbys("missing log directory", &[SITE], "rm -r /run/site/logs", "reported a configuration error"),
    Breakage {
        hosts: &[1],
        ..on_standbys("fatal on one standby", &[SITE], "rm /run/site/nginx.conf", "tries no other node")
    },
    on_standbys(
        "port in use",
        &[SITE],
        "sed s/nginx.pid/other.pid/ /run/site/nginx.conf > /run/other.conf; nginx -c /run/other.conf",
        "another process listens on its port",
    ),
    on_standbys("missing interface", &[FILES, ADDRESS], "ip link delete front", "vip cannot start on n2"),
    on_standbys("missing disk", &[FILES], "rm /run/disk", "its device does not exist"),
    on_standbys("wrong disk", &[FILES], "rm /run/disk; truncate -s 8M /run/disk", "no readable file system"),
    on_standbys("missing tool", &[FILES], "disable /usr/bin/fuser", "couldn't find command: fuser"),
    on_standbys(
        "missing PostgreSQL",
        &[FILES, DATABASE],
        "uninstall /usr/lib/postgresql 15",
        "couldn't find command: <pgctl>",
    ),
    on_standbys("missing user", &[FILES, DATABASE], "remove_user postgres", "its system user does not exist"),
    on_standbys(
        "unreachable device",
        &[SHOP],
        "ip route add unreachable $(crm_resource -r power -g ip)",
        "the device's monitor fails",
    ),
    on_standbys("damaged fence agent", &[SHOP], "disable /usr/sbin/fence_outlet", "fence_outlet cannot be executed"),
    of_fencing("wrong plug", "set_power pcmk_host_map n1:n9", "cannot report the status of n1"),
    of_fencing("wrong action", "set_power pcmk_off_action halt", "lacks the action"),
    of_fencing(
        "failed fencing",
        "set_power broken 1; crm_resource --wait; ! stonith_admin --fence n1",
        "its last fencing failed",
    ),
    of_fencing("forgotten node", "set_power pcmk_host_list 'n2 n3'", "has a device that can fence n1"),
    of_fencing(
        "banned device",
        "crm_resource -r power --ban -N n2; crm_resource -r power --ban -N n3",
        "power is banned",
    ),
];

/// Runs `verify` on all nodes, which must leave no trace in the cluster. Returns the check of n1, which needs the others' results.
fn verify_and_check(lab: &Lab) -> Result<Value> {
    let traces = || (0..3).map(|host| lab.shell(host, TRACES)).collect::<Result<Vec<_>>>();
    let before = traces()?;
    let cuts = lab.cluster.power.power_cuts().len();
    let mut shown = String::new();
    for host in [2, 1, 0] {
        shown += &lab.ask(host, "verify")?.to_string();
    }
    let check = lab.ask(0, "check")?;

    let after = traces()?;
    if after != before || lab.cluster.power.power_cuts().len() != cuts {
        let [before, after] =
            [&before, &after].map(|texts| BTreeSet::from_iter(texts.iter().flat_map(|text| text.lines())));
        return Err(format!("verify has changed the cluster in these lines: {:?}", Vec::from_iter(&before ^ &after)));
    }
    shown += &lab.shell(0, "attrd_updater --query --all --name cluster-status-verify")?;
    if shown.contains(SECRET) {
        return Err(format!("verify shows a secret: {shown}"));
    }
    Ok(check)
}

fn loss_of_n1(check: &Value) -> &Value {
    let is_wanted = |fault: &&Value| fault["kind"] == "node-loss" && fault["node"] == "n1";
    items(&check["faults"]).iter().find(is_wanted).unwrap_or(&Value::Null)
}

fn works_on(lab: &Lab, host: usize, services: &[Service]) -> bool {
    services.iter().all(|service| lab.shell(host, service.probe).is_ok())
}

fn prepare(lab: &Lab, host: usize) -> Result<()> {
    let shared = lab.calls.with_file_name("").display().to_string();
    lab.cluster.run_checked(host, TIMEOUT, &["sh", "-c", include_str!("breakages-prepare.sh"), &shared]).map(drop)
}

/// Starts a cluster with a group of services on n1. It must raise no alarm.
fn start_healthy(name: &str, member: Member, services: &[Service], stage: &Stage) -> Result<Lab> {
    let lab = Lab::start(name, (&[member; 3], ""), COMMON, stage)?;
    (0..3).try_for_each(|host| prepare(&lab, host))?;
    if services.contains(&DATABASE) {
        lab.shell(0, CREATE_DATABASE)?;
    }

    let define = |service: &Service| {
        format!("primitive {} ocf:heartbeat:{} op monitor interval=1h\n", service.id, service.definition)
    };
    let primitives: String = services.iter().map(define).collect();
    let ids: Vec<&str> = services.iter().map(|service| service.id).collect();
    lab.configure(&format!(
        "{primitives}group all {}\nlocation home all 20: n1\nlocation next all 10: n2",
        ids.join(" ")
    ))?;
    if !works_on(&lab, 0, services) {
        return Err(format!("the services do not start: {}", lab.shell(0, "crm_mon -1")?));
    }

    expect_no_alarm(&lab, "a new cluster")?;
    Ok(lab)
}

/// Requires that the check raises no alarm, and returns it.
fn expect_no_alarm(lab: &Lab, situation: &str) -> Result<Value> {
    let check = verify_and_check(lab)?;
    if check["verdict"] != "ok" || loss_of_n1(&check)["certainty"] == "broken" {
        return Err(format!("{situation} raises an alarm: {} {}", loss_of_n1(&check), check["findings"]));
    }
    Ok(check)
}

/// Shows that the dates of a failover outlast Pacemaker's history.
fn drill(member: Member, stage: &Stage) -> Result<()> {
    let mut lab = start_healthy(&format!("drill {member}"), member, &[FILES, ADDRESS, SITE, SHOP], stage)?;
    lab.shell(1, "stonith_admin --reboot n1")?;
    lab.settle(1)?;

    lab.cluster.restore_power(0)?;
    prepare(&lab, 0)?;
    lab.cluster.start_corosync(0)?;
    lab.cluster.start_pacemaker(0)?;
    lab.cluster.await_online(&[0, 1, 2])?;
    lab.settle(1)?;
    // The fencers share their history five seconds after a node has joined.
    lab.shell(0, "until stonith_admin --history n1 | grep successful; do sleep 0.5; done")?;
    expect_no_alarm(&lab, "a tested failover")?;

    lab.shell(1, "stonith_admin --cleanup --history '*'; crm_resource --refresh --node n2")?;
    lab.settle(1)?;
    let check = expect_no_alarm(&lab, "a failover that Pacemaker has forgotten")?;
    let dated = items(&check["readiness"][1]["tests"]).iter().filter(|test| test["last_worked"].is_i64());
    // These are the four services, and the fencing of n1.
    if dated.count() == 5 { Ok(()) } else { Err(format!("n2 has lost dates: {}", check["readiness"][1])) }
}

/// Shows that the validations of Debian's agents change nothing on a node.
fn validate_agents(member: Member, stage: &Stage) -> Result<()> {
    let lab = Lab::start(&format!("agents {member}"), (&[member], ""), "property stonith-enabled=false", stage)?;
    let command = ["unshare", "--mount", "sh", "-c", include_str!("validations.sh"), &lab.viewer];
    lab.cluster.run_checked(0, 4 * TIMEOUT, &command).map(drop)
}

/// Shows that the same services do fail over if nothing is broken.
fn fail_over(member: Member, stage: &Stage) -> Result<()> {
    let services = [FILES, DATABASE, ADDRESS, SITE, SECRET_SHOP];
    let mut lab = start_healthy(&format!("healthy {member}"), member, &services, stage)?;
    lab.cluster.power_off(0);
    lab.cluster.wait_until(TIMEOUT.into(), "all services work on n2", |_| works_on(&lab, 1, &services))
}

impl Breakage {
    fn compare(&self, member: Member, stage: &Stage) -> Result<()> {
        let mut lab = start_healthy(self.name, member, self.services, stage)?;
        for host in self.hosts {
            lab.shell(*host, &format!("{FUNCTIONS}\n{}", self.script))?;
        }
        lab.settle(0)?;

        let check = verify_and_check(&lab)?;
        let loss = loss_of_n1(&check);
        if check["certainty"] != "broken" || !loss["down"].to_string().contains(self.cause) {
            return Err(format!("the cause is `{}`, but the check predicts {loss}", self.cause));
        }

        for host in 0..3 {
            lab.shell(host, &format!("'{}' --plugin && exit 1; [ $? -le 2 ]", lab.viewer))?;
        }

        // Only a failure after the loss counts.
        lab.shell(1, "stonith_admin --cleanup --history '*'")?;
        lab.cluster.power_off(0);
        let has_failed = || (1..3).any(|host| lab.shell(host, "crm_mon -1 | grep '^Failed .* Actions'").is_ok());
        lab.cluster.wait_until((2 * TIMEOUT).into(), "a start or the fencing fails", |_| {
            thread::sleep(Duration::from_secs(2));
            has_failed()
        })?;
        thread::sleep(HOLD);
        if (1..3).any(|host| works_on(&lab, host, self.services)) {
            return Err(format!("the failover works, but the check predicts {loss}"));
        }
        Ok(())
    }
}

/// Tries all breakages, in turn on Debian's daemons and on Systole's.
pub(crate) fn tests() -> Vec<Test> {
    type Trial = Box<dyn Fn(Member, &Stage) -> Result<()> + Send>;
    let mut cases: Vec<(&str, Trial)> = Vec::new();
    for (name, trial) in [("healthy", fail_over as fn(_, &_) -> _), ("drill", drill), ("agents", validate_agents)] {
        cases.extend([(name, Box::new(trial) as Trial), (name, Box::new(trial))]);
    }
    for case in BREAKAGES {
        cases.push((case.name, Box::new(move |member, stage| case.compare(member, stage))));
    }

    let test = |((name, trial), member): ((&str, Trial), Member)| {
        Test::new(format!("verify/{name}-{member}"), move |stage| trial(member, stage))
    };
    cases.into_iter().zip([DEBIAN, SYSTOLE].into_iter().cycle()).map(test).collect()
}
