//! Takes one node with systemd through each way to install Systole: a private prefix, the packages, the standalone packages, and
//! `/usr`. In each, the C examples must build with make, CMake and meson, load Systole's libraries, and work.
//!
//! The commands that change the packages are read from systole-migration(7). They run without pauses, as if they were pasted.

use super::{
    guide,
    migration::{retry_until_ok, run_on, to_text},
};
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};
use testkit::{cluster::conf::NetworkSettings, lan::Lan, machine::Machine};
use xtask::deb::{Audience, pack, pack_standalone, repository, run_script};
use xtask::{
    Result,
    generation::OLDER,
    install,
    layout::{self, Layout},
    packages,
    stage::Stage,
};

/// The shell functions that the steps call.
const FUNCTIONS: &str = include_str!("scripts/layouts-steps.sh");

const PRIVATE_PREFIX: &str = "/opt/systole";

/// Runs all steps. The error names the one that failed.
pub(crate) fn run(stage: &Stage) -> Result<()> {
    packages::for_examples()?;
    let folder = layout::target()?.join("layouts");
    prepare_files(stage, &folder)?;

    let lan = Lan::start(1, 1, 0, &folder.join("disks")).map_err(to_text)?;
    let host = lan.host(0).map_err(to_text)?;
    NetworkSettings::KNET.install(host, &NetworkSettings::KNET.configuration_with(1, "")).map_err(to_text)?;
    let node = Node { machine: Machine::boot(host).map_err(to_text)?, folder };
    node.call("set_up")?;
    node.await_success("is_idle")?;
    node.paste(include_str!("scripts/layouts-configure.sh"))?;

    node.call("make_install private")?;
    node.test_examples("private", PRIVATE_PREFIX)?;
    follow_manual(&node)?;

    node.call("swap_remote_package")?;
    node.call("replace_packages_by_usr")?;
    node.await_success("runs Systole")?;
    node.test_examples("usr", "/usr")
}

/// Writes the repositories of Debian and Systole, and the trees of `make install`.
fn prepare_files(stage: &Stage, folder: &Path) -> Result<()> {
    run_script(Command::new("sh"), include_str!("scripts/layouts-archive.sh"), &[folder.to_owned()])?;

    let packages = folder.join("packages");
    let packed =
        [pack(stage, &packages, Audience::Tests)?, pack_standalone(stage, &packages, Audience::Tests)?].concat();
    repository::write(&packages, &OLDER, &packed, Audience::Tests)?;

    install::install_from(&Layout::below(&folder.join("private")).with_prefix(PRIVATE_PREFIX), &stage.built)?;
    let usr = Layout::below(&folder.join("usr"));
    install::install_from(&usr, &stage.built)?;

    // This is the RPM's `%check`.
    let mut check = Command::new(layout::root().join("packaging/check-tree.sh"));
    xtask::run::output(check.args([&usr.destdir, &usr.libdir(), &usr.pacemaker_daemons()])).map(drop)
}

/// Runs every example of the manual page. The node has only Debian's packages before and after.
fn follow_manual(node: &Node) -> Result<()> {
    let page = fs::read_to_string(layout::root().join("man/systole-migration.7")).map_err(to_text)?;
    let [install, standby, restart, online, maintenance, back, to_standalone, from_standalone] = &examples(&page)[..]
    else {
        return Err("systole-migration(7) has other examples than this test knows".to_owned());
    };
    let resume = |implementation: &str| {
        node.await_success("is_idle; crm_mon --one-shot | grep standby")?;
        node.paste(online)?;
        node.await_success(&format!("runs {implementation}"))
    };

    node.paste(&format!("{install}{standby}{restart}"))?;
    resume("Systole")?;
    node.test_examples("packages", "/usr")?;
    node.paste(back)?;
    resume("upstream")?;

    node.call("mark_service")?;
    node.paste(&format!("{install}{maintenance}"))?;
    node.call("has_ended_maintenance")?;
    node.await_success("runs Systole")?;

    node.paste(&format!("{standby}{to_standalone}"))?;
    resume("Systole")?;
    node.call("is_standalone; start_optional_services")?;
    node.await_success("optional_services_report")?;
    node.paste(&guide::read_commands("libraries.md")?.concat())?;
    node.test_examples("standalone", "/usr")?;
    node.call("report_has_incident; systemctl stop crm_mon")?;

    node.paste(from_standalone)?;
    node.await_success("runs upstream")?;
    node.call("has_only_debians_packages")
}

/// Returns the examples in a manual page as a reader sees them.
fn examples(page: &str) -> Vec<String> {
    let blocks = page.split(".EX\n").skip(1).filter_map(|rest| rest.split(".EE\n").next());
    blocks.map(|block| block.replace("\\-", "-").replace("\\(aq", "'").replace("\\e", "\\")).collect()
}

/// The node, and the directory of [`prepare_files`].
struct Node {
    machine: Machine,
    folder: PathBuf,
}

impl Node {
    /// Runs commands in root's home directory. They may loop, so they get a timeout.
    fn paste(&self, commands: &str) -> Result<()> {
        self.run_after("", commands)
    }

    /// Does the same with [`FUNCTIONS`].
    fn call(&self, commands: &str) -> Result<()> {
        self.run_after(FUNCTIONS, commands)
    }

    fn run_after(&self, preamble: &str, commands: &str) -> Result<()> {
        let script =
            "cd /root; timeout 900 sh -exc \"$0\" \"$1\" > /run/step 2>&1 || { tail -n 40 /run/step >&2; exit 1; }";
        let outcome = run_on(&self.machine, script, &[format!("{preamble}{commands}").into(), self.folder.clone()]);
        outcome.map(drop).map_err(|reason| format!("{commands}\n{reason}"))
    }

    fn await_success(&self, commands: &str) -> Result<()> {
        retry_until_ok(|| self.call(commands))
    }

    fn test_examples(&self, layout: &str, prefix: &str) -> Result<()> {
        self.call(&format!("build_examples {layout} {prefix}"))?;
        for build in ["make", "cmake", "meson", "plain"] {
            self.paste(&format!("cd {layout}/{build}\n{}", include_str!("scripts/layouts-run-examples.sh")))?;
        }
        println!("the examples work in the layout `{layout}`");
        Ok(())
    }
}
