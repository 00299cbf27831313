//! `make drill`: runs the scenarios of the crate `scenario` on real daemons, through Debian's tools.
//!
//! | file | part |
//! |---|---|
//! | `script` | a seed's steps as a shell script |
//! | `run` | carries them out |
//! | `watch` | passes what happens to the judge |
//! | `hosts`, `agents`, `status` | the virtual hosts, the scripts on them, and the output of the tools |

mod agents;
mod hosts;
mod run;
mod script;
mod status;
mod watch;

use agents::Events;
use hosts::{Hosts, NETWORK, Programs};
use run::Drill;
use scenario::{Host, Judge, Scenario};
use script::Script;
use std::{
    fs,
    path::{Path, PathBuf},
    time::Instant,
};
use testkit::{
    cluster::{Member, Members, describe},
    lan,
};
use watch::{Watch, describe_error};
use xtask::{Result, layout, packages, pool, stage::Stage};

/// Name of the script in the folder of the logs.
const SCRIPT: &str = "steps.sh";

/// The seeds and the cluster.
#[derive(clap::Parser)]
pub struct Choice {
    /// The first seed.
    #[arg(long, default_value_t = 0)]
    from: u64,
    /// The number of seeds.
    #[arg(long, default_value_t = 12)]
    seeds: u64,
    /// Run this script instead of seeds, and keep the logs. A seed that fails leaves its script.
    #[arg(long)]
    script: Option<PathBuf>,
    /// The three members, such as `systole,debian,systole13`.
    #[arg(long, default_value = "systole,systole,systole")]
    members: Members,
    /// The number of clusters that run at the same time.
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u8).range(1..))]
    at_once: u8,
}

/// Runs the chosen seeds or script. Fails if one of them fails, or if this machine can't run them.
pub fn drill(choice: &Choice) -> Result<()> {
    let members = &choice.members[..];
    if members.len() != Host::MEMBERS.len() {
        return Err(format!("the drill needs three members, not {}", members.len()));
    }
    let script = choice.script.as_deref().map(Script::read).transpose()?;
    packages::for_drill()?;
    lan::skip_reason().map_or(Ok(()), Err)?;
    let stage = harness::stage().cloned()?;
    if let Some(script) = script {
        let folder = folder_of(members, &format!("{}-script", script.seed))?;
        println!("logs in {}", folder.display());
        return run_script(&script, members, &stage, &folder).map(|()| println!("ok"));
    }
    let seeds: Vec<u64> = (choice.from..).take(choice.seeds.try_into().unwrap_or(usize::MAX)).collect();
    let mut failed = Vec::new();
    let run = |seed| (seed, run_seed(seed, members, &stage));
    pool::run(seeds, choice.at_once.into(), run, |(seed, outcome)| match outcome {
        Ok(summary) => println!("ok: {summary}"),
        Err(report) => {
            println!("FAILED: {report}");
            failed.push(seed);
        }
    });
    println!("{} passed, {} failed", choice.seeds - failed.len() as u64, failed.len());
    if failed.is_empty() { Ok(()) } else { Err(format!("these seeds failed: {failed:?}")) }
}

/// Returns the folder for the logs of a run.
fn folder_of(members: &[Member], run: &str) -> Result<PathBuf> {
    Ok(layout::target()?.join(format!("drill/{}-{run}", describe(members).replace(',', "_"))))
}

/// Runs a seed, and returns its name with its duration. If it fails, its logs stay, and the error has its script.
pub fn run_seed(seed: u64, members: &[Member], stage: &Stage) -> Result<String> {
    let folder = folder_of(members, &seed.to_string())?;
    let (script, begin) = (Script::of_seed(seed), Instant::now());
    let outcome = run_script(&script, members, stage, &folder);
    let name = format!("seed {seed} on {} ({} s)", describe(members), begin.elapsed().as_secs());
    if let Err(violation) = outcome {
        return Err(format!("{name}: {violation}\nlogs and {SCRIPT} in {}\n{}", folder.display(), script.text));
    }
    fs::remove_dir_all(&folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    Ok(name)
}

/// Runs a script on a new cluster, with logs in `folder`.
fn run_script(script: &Script, members: &[Member], stage: &Stage, folder: &Path) -> Result<()> {
    let configuration = Scenario::new(script.seed).configuration;
    let mut judge = Judge::new(&configuration);
    if !members.iter().all(|member| member.is_systole()) {
        judge.accept_kills();
    }
    let cluster = harness::hosts::start(folder, members, NETWORK, "", stage)?;
    let programs = Programs {
        corosync: cluster.builds().iter().map(|build| build.daemon.clone()).collect(),
        remoted: cluster.remote_daemon()?,
    };
    fs::write(folder.join(SCRIPT), &script.text).map_err(describe_error)?;
    let events = Events::install(&cluster, folder).map_err(describe_error)?;
    let hosts = Hosts::new(cluster, programs, folder, script);
    let mut drill = Drill::new(Watch::new(hosts, judge, events, folder).map_err(describe_error)?, folder);
    let outcome = drill.start(&configuration).and_then(|()| drill.run(&folder.join(SCRIPT)));
    drill.save_disks();
    outcome
}
