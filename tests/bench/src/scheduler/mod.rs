//! Planning transitions: the reference's `crm_simulate`, then Systole's, on the same generated CIBs.

pub(super) mod inputs;

use super::table::{Figure, LOWEST, Side, Table};
use core_types::Release;
use inputs::{Kind, Shape, Situation};
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};
use testkit::scheduler_cases::{DEBIAN, Sources};
use xtask::{Result, debian_13, layout, packages, run, stage::Stage};

/// The reference's program.
const REFERENCE: &str = "/usr/sbin/crm_simulate";

/// Number of rounds. The table has the lowest figures: the programs do the same work each time, and other load only adds to it.
const ROUNDS: usize = 5;

const fn cluster(kind: Kind, resources: usize, nodes: usize, situation: Situation) -> Shape {
    Shape { kind, resources, nodes, situation }
}

/// What is measured. The sizes of the first two pairs show how the cost grows.
const CASES: [(&str, Shape); 11] = [
    ("32 nodes, cold start", cluster(Kind::Primitives, 200, 32, Situation::Cold)),
    ("32 nodes, settled", cluster(Kind::Primitives, 200, 32, Situation::Settled)),
    ("32 nodes, settled", cluster(Kind::Primitives, 2000, 32, Situation::Settled)),
    ("32 nodes, one lost", cluster(Kind::Primitives, 2000, 32, Situation::LostNode)),
    ("16 nodes, cold start", cluster(Kind::Primitives, 1000, 16, Situation::Cold)),
    ("32 nodes, idle clones", cluster(Kind::Clones, 200, 32, Situation::Settled)),
    ("3 nodes, settled", cluster(Kind::Primitives, 10, 3, Situation::Settled)),
    ("3 nodes, one lost", cluster(Kind::Primitives, 10, 3, Situation::LostNode)),
    ("3 nodes, 16 layers of colocations", cluster(Kind::Layers, 32, 3, Situation::Cold)),
    ("3 nodes, one group, settled", cluster(Kind::Group, 2000, 3, Situation::Settled)),
    ("3 nodes, one chain, settled", cluster(Kind::Chain, 2000, 3, Situation::Settled)),
];

/// Cases for which the reference needs minutes. They are only measured on request, once.
const SLOW_CASES: [(&str, Shape); 4] = [
    ("3 nodes, 24 layers of colocations", cluster(Kind::Layers, 48, 3, Situation::Cold)),
    ("32 nodes, cold start", cluster(Kind::Primitives, 2000, 32, Situation::Cold)),
    ("3 nodes, one group, cold start", cluster(Kind::Group, 2000, 3, Situation::Cold)),
    ("3 nodes, one chain, cold start", cluster(Kind::Chain, 2000, 3, Situation::Cold)),
];

/// Returns the release to compare with, and the command lines of its program and of Systole's. That is Debian 13's if `figure` is
/// its version.
fn programs(figure: &str, systole: PathBuf) -> Result<(Release, [Vec<PathBuf>; 2])> {
    let [_, newer] = DEBIAN;
    if figure != newer.0 {
        return Ok((Release::OLDEST, [vec![REFERENCE.into()], vec![systole]]));
    }
    debian_13::root()?;
    let release = figure.parse::<Release>().map_err(|error| error.to_string())?;
    let sources = Sources { release, folder: packages::pacemaker_source_of(newer)? };
    let reference = sources.simulator().ok_or_else(|| format!("there is no crm_simulate of pacemaker {figure}"))?;
    let schemas = format!("PCMK_schema_directory={}", sources.schemas().display());
    Ok((release, [reference, vec!["env".into(), schemas.into(), systole]]))
}

/// Measures both schedulers. The figure `slow` stands for [`SLOW_CASES`].
pub(super) fn measure(figure: &str, stage: &Stage) -> Result<Table> {
    let (cases, rounds) = if figure == "slow" { (&SLOW_CASES[..], 1) } else { (&CASES[..], ROUNDS) };
    let meter = super::compile_program("cost")?;
    let (release, programs) = programs(figure, stage.program("crm_simulate"))?;
    let input = layout::target()?.join("bench/cib.xml");
    let method = if rounds == 1 { "one round".to_owned() } else { format!("lowest of {rounds} rounds") };
    let mut table = Table::new(format!("{method}, pacemaker {}", release.version()), "resource", LOWEST);
    // a machine can be slow for a minute, which must not hit all rounds of a case
    for round in 1..=rounds {
        for (name, cluster) in cases {
            println!("scheduler: round {round} of {rounds}, {} resources, {name}", cluster.resources);
            fs::write(&input, cluster.cib(release)).map_err(|error| format!("{}: {error}", input.display()))?;
            for (side, program) in Side::BOTH.into_iter().zip(&programs) {
                table.add(side, measure_one(&meter, program, &input, name, cluster.resources)?);
            }
        }
    }
    Ok(table)
}

/// Runs the `crm_simulate` in `program` on the CIB `input`. Returns the costs that the program `meter` reports, with
/// `name` before each figure's name.
fn measure_one(meter: &Path, program: &[PathBuf], input: &Path, name: &str, resources: usize) -> Result<Vec<Figure>> {
    let mut command = Command::new(meter);
    command.arg(resources.to_string()).args(program).args(["--run", "--quiet", "--xml-file"]).arg(input);
    command.arg("--save-graph").arg(input.with_file_name("graph.xml"));
    Ok(Figure::parse_all(&run::output(&mut command)?).into_iter().map(|figure| figure.prefixed(name)).collect())
}
