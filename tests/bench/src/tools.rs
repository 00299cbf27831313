//! pacemaker's tools: Debian's, then Systole's. The small cluster is one node with Debian's daemons. The large one is a file,
//! and Systole's CIB manager with that file's content.

use super::{
    compile_program, own_library_path,
    scheduler::inputs::{Kind, Shape, Situation},
    table::{Figure, MEDIAN, Side, Table},
};
use core_types::Release;
use std::{
    fs, io,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::Instant,
};
use testkit::{cluster::CONTROLLER_PATH, node::Node, pacemaker};
use xtask::{
    Result,
    layout::{self, VIEWER},
    run,
    stage::Stage,
};

const SMALL: Shape = Shape { kind: Kind::Primitives, resources: 10, nodes: 3, situation: Situation::Settled };
const LARGE: Shape = Shape { resources: 1000, nodes: 16, ..SMALL };
/// Its CIB has 1.4 MB.
const MEDIUM: Shape = Shape { resources: 650, ..SMALL };

/// Numbers of calls of a command that takes milliseconds, and of one that takes seconds. The table has the medians.
const MANY: usize = 101;
const FEW: usize = 5;

const OF_AGENTS: [&str; 8] = [
    "crm_attribute -N n1 -l reboot -n a -v 1",
    "crm_attribute -N n1 -l reboot -n a -Gq",
    "crm_attribute -p r -N n1 -v 1",
    "attrd_updater -n a -U 1",
    "crm_node -n",
    "crm_master -r r -N n1 -l reboot -v 1",
    "crm_standby -G",
    "crm_failcount -G -r r",
];
const ON_NODE: [&str; 4] = ["crm_mon -1", "crm_resource -W -r r", "cibadmin -Q", "stonith_admin -I"];
const WAITING: [&str; 2] = ["crm_resource --wait", "crm_resource --restart -r r"];
const ON_FILE: [&str; 5] =
    ["crm_mon -1", "crm_mon --output-as=xml", "crm_resource -W -r rsc1", "crm_verify -L", "cibadmin -Q"];
/// The calls of `pcs -f`. `new.xml` has a configuration with one more resource.
const OF_PCS: [&str; 3] =
    ["cibadmin -l -Q", "cibadmin -R -o configuration -x new.xml", "crm_attribute -t nodes -N node1 -n a -v 1"];
const ON_MANAGER: [&str; 3] = ["crm_resource -W -r rsc1", "crm_resource -r rsc1 --meta -g priority", "cibadmin -Q"];

/// Prints the costs of cluster-status (`$0`): for a check, and for open pages while the configuration changes.
const VIEWER_COSTS: &str = include_str!("scripts/tools-viewer.sh");

/// What is measured of a call.
#[derive(Clone, Copy)]
enum Cost {
    Processor,
    Memory,
    Elapsed,
}

/// The figures of both implementations.
struct Comparison<'a> {
    stage: &'a Stage,
    /// The program that runs a tool and prints its costs.
    meter: PathBuf,
    /// The program that makes sbd's calls.
    sbd: PathBuf,
    table: Table,
}

impl Comparison<'_> {
    /// Runs each command line with both tools in turn. `start` returns a command for a program in the right place.
    fn add(
        &mut self,
        place: &str,
        lines: &[&str],
        cost: Cost,
        calls: usize,
        start: impl Fn(&Path) -> Command,
    ) -> Result<()> {
        println!("tools, {place}");
        for line in lines.iter().flat_map(|line| std::iter::repeat_n(line, calls)) {
            let words: Vec<&str> = line.split(' ').collect();
            for side in Side::BOTH {
                let tool = side.choose(words[0].into(), self.stage.program(words[0]));
                let begin = Instant::now();
                let printed = run::output(start(&self.meter).arg("0").arg(tool).args(&words[1..]))?;
                let read = |start| printed.lines().find_map(|line| line.strip_prefix(start)?.parse::<f64>().ok());
                let (unit, value) = match cost {
                    Cost::Processor => ("CPU ms", read("CPU_ms 0 ")),
                    Cost::Memory => ("KiB", read("peak_KiB 0 ")),
                    Cost::Elapsed => ("ms until it returns", Some(begin.elapsed().as_secs_f64() * 1e3)),
                };
                let value = value.ok_or_else(|| format!("{line}: no figure in `{printed}`"))?;
                self.table.add(side, [Figure::without_size(format!("`{line}`, {unit}"), value).prefixed(place)]);
            }
        }
        Ok(())
    }

    fn on_node(&mut self) -> Result<()> {
        let node = Node::start("make bench", CONTROLLER_PATH, CONTROLLER_PATH).ok_or("no virtual host")?;
        let start = |program: &Path| node.host.command(program);
        self.add("one node", &[&OF_AGENTS[..], &ON_NODE].concat(), Cost::Processor, MANY, start)?;
        self.add("one node", &WAITING, Cost::Elapsed, FEW, start)
    }

    /// Saves a cluster's CIB in a file, and measures the tools on it.
    fn on_file(&mut self, file: &Path, cluster: Shape, calls: usize) -> Result<()> {
        // a CIB manager takes only a CIB that is newer than its own
        let cib = cluster.cib(Release::default()).replacen(r#"admin_epoch="0""#, r#"admin_epoch="1000""#, 1);
        write(file, &cib)?;
        let start = |program: &Path| {
            let mut command = Command::new(program);
            command.env("CIB_file", file);
            command
        };
        let place = format!("file, {} resources", cluster.resources);
        self.add(&place, &ON_FILE, Cost::Processor, calls, start)?;
        for side in Side::BOTH {
            let figures = Figure::parse_all(&run::output(self.sbd_on(side)?.arg(file).arg(FEW.to_string()))?);
            self.table.add(side, figures.into_iter().map(|figure| figure.prefixed(&place)));
        }
        self.add(&place, &ON_FILE[..1], Cost::Memory, FEW, start)
    }

    /// Measures the calls of pcs, each on an unchanged file in `directory`.
    fn as_pcs(&mut self, directory: &Path) -> Result<()> {
        let cib = MEDIUM.cib(Release::default());
        let section = cib.find("<configuration>").zip(cib.find("<status>")).map(|(start, end)| &cib[start..end]);
        let added = r#"<primitive id="new" class="ocf" provider="pacemaker" type="Dummy"/></resources>"#;
        write(&directory.join("new.xml"), &section.ok_or("no configuration")?.replace("</resources>", added))?;

        let file = directory.join("pcs.xml");
        let start = |program: &Path| {
            write(&file, &cib).expect("new.xml was written to the same directory");
            let mut command = Command::new(program);
            command.env("CIB_file", &file).current_dir(directory);
            command
        };
        self.add(&format!("file, {} resources", MEDIUM.resources), &OF_PCS, Cost::Processor, MANY, start)
    }

    /// Returns the command that makes sbd's calls. Fails if one of pacemaker's libraries would come from the other side.
    fn sbd_on(&self, side: Side) -> Result<Command> {
        let path = own_library_path(self.stage)?;
        let command = || {
            let mut command = Command::new(&self.sbd);
            command.envs(side.choose(None, Some(("LD_LIBRARY_PATH", &path))));
            command
        };
        let (loaded, stage) =
            (run::output(command().env("LD_TRACE_LOADED_OBJECTS", "1"))?, self.stage.root.to_string_lossy());
        let mut libraries =
            loaded.lines().filter(|line| ["libcib", "libcrm", "libpe_"].iter().any(|name| line.contains(name)));
        match libraries.find(|line| line.contains(&*stage) != (side == Side::Systole)) {
            Some(line) => Err(format!("sbd's calls would use a library of the other side: {}", line.trim())),
            None => Ok(command()),
        }
    }

    /// Loads the large file into a CIB manager, and measures the tools on it.
    fn on_manager(&mut self, file: &Path) -> Result<()> {
        let to_text = |error: io::Error| format!("no CIB manager: {error}");
        let host = pacemaker::boot_system(None, &[]).map_err(to_text)?;
        let _corosync = pacemaker::corosync(&host, "/usr/sbin/corosync").map_err(to_text)?;
        let manager = self.stage.program("pacemaker-based");
        let _manager = pacemaker::cib_manager(&host, &manager.to_string_lossy(), Stdio::null()).map_err(to_text)?;
        pacemaker::await_changes(&host).map_err(to_text)?;
        run::output(host.command(self.stage.program("cibadmin")).args(["--replace", "--xml-file"]).arg(file))?;
        let place = format!("live, {} resources", LARGE.resources);
        self.add(&place, &ON_MANAGER, Cost::Processor, FEW, |program| host.command(program))?;
        let costs = run::output(host.command("sh").args(["-c", VIEWER_COSTS]).arg(self.stage.program(VIEWER)))?;
        self.table.add(Side::Systole, Figure::parse_all(&costs).into_iter().map(|figure| figure.prefixed(&place)));
        Ok(())
    }
}

fn write(file: &Path, text: &str) -> Result<()> {
    fs::write(file, text).map_err(|error| format!("{}: {error}", file.display()))
}

pub(super) fn measure(stage: &Stage) -> Result<Table> {
    let table = Table::new(format!("medians of {MANY} short or {FEW} long calls"), "", MEDIAN);
    let mut comparison = Comparison { stage, meter: compile_program("cost")?, sbd: compile_program("sbd")?, table };
    let file = layout::target()?.join("bench-tools.xml");
    comparison.on_node()?;
    comparison.on_file(&file, SMALL, MANY)?;
    comparison.as_pcs(&layout::target()?.join("bench"))?;
    comparison.on_file(&file, LARGE, FEW)?;
    comparison.on_manager(&file)?;
    Ok(comparison.table)
}
