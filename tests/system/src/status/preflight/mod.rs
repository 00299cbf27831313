//! Runs `cluster-status preflight` on upstream's clusters of Debian 12 and 13.

use super::{Lab, items};
use crate::{scenarios::parity, status::exports};
use harness::{Test, trials::find_dc};
use serde_json::Value;
use std::{process::Command, time::Instant};
use testkit::cluster::{DEBIAN, DEBIAN_13, Member, conf::TWO_NODES};
use xtask::{
    Result, debian_13,
    generation::{NEWER, OLDER},
    layout, run,
    stage::Stage,
};

/// Seconds that a preflight may take.
const TIMEOUT: u32 = 900;
const SECRET: &str = "hunter2";

const CONFIGURATION: &str = "primitive power POWER password=hunter2 pcmk_host_list=\"n1 n2\" pcmk_reboot_timeout=90s
primitive db NOTED params port=hunter2 op monitor interval=1 meta failure-timeout=1h
primitive web NOTED op monitor interval=5
primitive disk NOTED op monitor interval=5 role=Promoted op monitor interval=6 role=Unpromoted
group shop db web
clone disks disk meta promotable=true notify=true
order disk-first Mandatory: disks:promote shop:start
colocation on-disk inf: shop disks:Promoted";

/// What has happened on the DC before the other node is lost.
const HISTORY: [&str; 8] = [
    "crm_attribute --node n1 --name master-disk --update 5; crm_attribute --node n2 --name master-disk --update 5",
    "crm_standby --update on",
    "crm_standby --delete; crm_attribute --node $(uname -n) --name master-disk --update 100",
    "touch /run/sick-db; while [ -e /run/sick-db ]; do sleep 0.2; done",
    "crm_resource --resource db --set-parameter motd --parameter-value hello",
    "crm_attribute --name maintenance-mode --update true",
    "crm_attribute --name maintenance-mode --delete",
    "crm_resource --resource web --refresh",
];

/// The severity and a part of the text of each finding for `obstacles.sh`.
const OBSTACLES: [(&str, &str); 14] = [
    ("warning", "section nozzle"),
    ("warning", "logging.fileline"),
    ("warning", "PCMK_dh_max_bits=1024"),
    ("warning", "PCMK_ipc_type=posix"),
    ("warning", "/opt/internal would not run with the standalone packages: Systole does not export pcmk__strcmp"),
    ("warning", "/opt/variable would not run"),
    ("warning", "/run/deleted (running) would not run"),
    ("warning", "election-timeout=0"),
    ("warning", "Everything, which is not a safeguard"),
    ("warning", "FailuresAwaitRecovery"),
    ("ok", "/opt/public finds its symbols"),
    ("ok", "systemd skips API_TOKEN"),
    ("ok", "Skipped pe-input-9001.bz2: it is damaged"),
    ("ok", "Skipped pe-input-9002.bz2: it is damaged"),
];
/// The same for `refusals.sh`.
const REFUSALS: [(&str, &str); 4] = [
    ("critical", "Invalid quorum provider"),
    ("critical", "does not know pacemaker 2.0.5"),
    ("critical", "acl_permission 'typo'"),
    ("critical", "fencing-level 'long'"),
];

/// Prints the CIB, and the files that a careless preflight would change. Directories show files that came and went.
const SNAPSHOT: &str =
    "cibadmin --query; find /var/lib/pacemaker /var/lib/corosync /etc/corosync /opt -printf '%p %s %T@\\n'";

/// The DC of a cluster with a used history.
struct Node {
    lab: Lab,
    host: usize,
    member: Member,
}

fn require(holds: bool, what: &str, answer: &Value) -> Result<()> {
    if holds { Ok(()) } else { Err(format!("expected {what}: {answer:#}")) }
}

fn has_finding(answer: &Value, (severity, part): (&str, &str)) -> bool {
    let mut findings =
        ["start", "decisions", "programs", "safeguards"].iter().flat_map(|key| items(&answer[key]["findings"]));
    findings.any(|finding| finding["severity"] == severity && finding.to_string().contains(part))
}

impl Node {
    fn start(member: Member, stage: &Stage) -> Result<Node> {
        let mut lab = Lab::start(&format!("preflight {member}"), (&[member; 2], TWO_NODES), CONFIGURATION, stage)?;
        let host = find_dc(&lab.cluster)?;
        for step in HISTORY {
            lab.shell(host, step)?;
            lab.settle(host)?;
        }
        lab.cluster.power_off(1 - host);
        lab.cluster.await_online(&[host])?;
        lab.settle(host)?;

        let node = Node { lab, host, member };
        node.compile_programs()?;
        node.shell("for own in /etc/default /opt /usr/local; do mount -t tmpfs tmpfs $own; done; cp public /opt")?;
        Ok(node)
    }

    /// Runs a script in the directory of the logs.
    fn shell(&self, script: &str) -> Result<String> {
        self.lab.shell(self.host, &format!("cd '{}'\n{script}", self.lab.calls.with_file_name("").display()))
    }

    fn compile_programs(&self) -> Result<()> {
        let (root, generation) =
            if self.member.is_debian_13 { (debian_13::system()?.root, NEWER) } else { ("/".into(), OLDER) };
        let common = generation.libraries.into_iter().filter(|(name, _)| *name == "crmcommon");
        let directory = xtask::layout::debian_libraries(&root);
        let library = common.map(|library| directory.join(&layout::library_files(library)[1]));

        for (name, options) in [
            ("public", "-DSYMBOL=pcmk_rc_str"),
            ("internal", "-DSYMBOL=pcmk__strcmp"),
            ("variable", "-DSYMBOL=pcmk__is_daemon -DVARIABLE"),
        ] {
            let mut compiler = Command::new("cc");
            compiler
                .args(options.split(' '))
                .arg(layout::root().join(file!()).with_file_name("user.c"))
                .args(library.clone());
            run::output(compiler.args(["-Wl,--allow-shlib-undefined", "-o"]).arg(self.lab.calls.with_file_name(name)))?;
        }
        Ok(())
    }

    /// Returns a preflight's output. Fails if it has another exit status, shows the secret, or runs a user's program.
    fn run(&self, options: &str, status: u8) -> Result<String> {
        let command = format!("\"$0\" preflight --time-limit {TIMEOUT} {options} 2>&1");
        let script = format!("{command}; [ $? = {status} ] && [ ! -e /run/was-run ]");
        let text = self.lab.cluster.run_checked(self.host, TIMEOUT, &["sh", "-c", &script, &self.lab.viewer])?;
        if text.contains(SECRET) { Err(format!("it shows a secret: {text}")) } else { Ok(text) }
    }

    fn ask(&self, options: &str, status: u8) -> Result<Value> {
        let text = self.run(&format!("--json {options}"), status)?;
        serde_json::from_str(&text).map_err(|error| format!("{error}: {text}"))
    }

    fn check_healthy(&self) -> Result<()> {
        let before = self.shell(SNAPSHOT)?;
        let answer = self.ask("", 0)?;
        require(self.shell(SNAPSHOT)? == before, "no change on the node", &answer)?;

        let decisions = &answer["decisions"];
        require(decisions["saved"].as_u64() > Some(HISTORY.len() as u64), "a used history", &answer)?;
        require(decisions["replayed"] == decisions["saved"], "a replay of all inputs", &answer)?;
        require(has_finding(&answer, ("ok", "ReloadKeepsPromotion")), "the safeguard for promotions", &answer)?;
        require(!has_finding(&answer, ("ok", "RemoteNodes")), "no safeguard for remote nodes", &answer)
    }

    fn check_many_inputs(&self) -> Result<()> {
        self.shell(
            "mkdir /run/many; n=0; while :; do for input in /var/lib/pacemaker/pengine/*.bz2; do
             cp $input /run/many/pe-input-$n.bz2; n=$((n + 1)); [ $n != 1000 ] || exit 0; done; done",
        )?;
        let begin = Instant::now();
        let answer = self.ask("--inputs /run/many", 0)?;
        println!("1,000 inputs on {}: {} s", self.member, begin.elapsed().as_secs());
        require(answer["decisions"]["replayed"] == 1000, "a replay of all inputs", &answer)
    }

    fn check_obstacles(&self) -> Result<()> {
        self.shell(include_str!("obstacles.sh"))?;
        let answer = self.ask("", 1)?;
        OBSTACLES.into_iter().try_for_each(|finding| require(has_finding(&answer, finding), finding.1, &answer))?;
        require(has_finding(&answer, ("warning", "delays n2 by 3 s")), "the changed delay", &answer)?;
        for setting in ["pcmk_off_timeout", "PCMK_panic_action=off"] {
            let is_found = has_finding(&answer, ("warning", setting));
            require(is_found != self.member.is_debian_13, &format!("{setting} only for 2.1.5"), &answer)?;
        }

        self.shell(include_str!("refusals.sh"))?;
        let answer = self.ask("", 2)?;
        REFUSALS.into_iter().try_for_each(|finding| require(has_finding(&answer, finding), finding.1, &answer))?;

        let text = self.run("", 2)?;
        std::fs::write(self.lab.calls.with_file_name("preflight.txt"), &text).map_err(|error| error.to_string())?;
        require(text.contains("A replay tests only the scheduler"), "the limits of a replay", &text.as_str().into())
    }
}

pub(crate) fn tests() -> Vec<Test> {
    let on_upstream = |member| {
        Test::new(format!("preflight/{member}"), move |stage| {
            let node = Node::start(member, stage)?;
            node.check_healthy()?;
            node.check_many_inputs()?;
            node.check_obstacles()
        })
    };
    let backup = layout::root().join("xtask/playground/src/files/every-kind.xml");
    let own_cib = move |stage: &Stage| parity::compare_file(&backup, "power-loss=n2", || Ok(stage.clone()));
    vec![
        Test::new("preflight/symbols", exports::check).quick(),
        on_upstream(DEBIAN),
        on_upstream(DEBIAN_13),
        Test::new("preflight/parity", own_cib),
    ]
}
