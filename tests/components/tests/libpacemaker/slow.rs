//! Calls libpacemaker on virtual hosts with Debian 12 and 13, with upstream's libraries and with Systole's.

use crate::common;
use common::{assert_has, compile};
use std::{fs, path::Path, process::Command};
use testkit::{
    generation::{Generation, Program},
    host::{Host, System},
    library::{Folder, assert_same_lines},
    needs,
    node::Node,
    pacemaker::{self, prepare, shell},
};

const TEMPORARY: &str = env!("CARGO_TARGET_TMPDIR");
/// Has a script that adds fence agents to a host.
const AGENTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../capi-tests/stonithd");
/// The host's directory with the program and the links to Systole's libraries.
const COPY: &str = "/run/libpacemaker";
/// Adds a fence device, and waits until the cluster has settled.
const PREPARE: &str = "stonith_admin -R d1 -a fence_test -o 'pcmk_host_list=t1 t2' && crm_resource --wait && \
    for try in $(seq 200); do crmadmin -S n1 | grep -q S_IDLE && exit; sleep 0.2; done; false";

/// Starts a host with the program and the agents.
fn boot(generation: &Generation, program: &Program) -> Host {
    let shared = Path::new(TEMPORARY).with_file_name("");
    let system = (generation.root != Path::new("/")).then(|| System { root: generation.root.clone(), shared });
    let host = pacemaker::boot_system(system.as_ref(), &[]).expect("a host");

    let built = program.words(true).pop().expect("the program's path");
    for source in [Path::new(&built).parent().expect("a directory"), Path::new(AGENTS)] {
        assert!(Command::new("cp").arg("-aT").arg(source).arg(host.path(COPY)).status().expect("cp runs").success());
    }
    prepare(&host, &format!("sh {COPY}/host.sh")).expect("fence agents");
    host
}

fn run(host: &Host, is_systole: bool, mode: &str) -> String {
    let program = format!("{COPY}/program");
    let variable = testkit::compile::reference_variable().filter(|_| !is_systole);
    let words: Vec<_> = variable.into_iter().chain([program.as_ref(), mode.as_ref()]).collect();
    let outcome = host.run(is_systole.then_some(Path::new(COPY)), 300, &words).expect("nsenter runs");

    assert!(outcome.success(), "{outcome:?}");
    outcome.stdout
}

/// Returns what both libraries print, first without daemons and then in a new cluster. Returns `None` if the test is skipped.
fn compare(is_3: bool) -> Option<String> {
    let generation = Generation::all().into_iter().find(|generation| generation.is_3() == is_3)?;
    let version = generation.version;
    let daemon = generation.root.join("usr/sbin/pacemakerd");
    needs::has_namespaces_and(&[&daemon.to_string_lossy()], "pacemaker").then_some(())?;
    let program = compile(&generation);

    let [expected, found] = [false, true].map(|is_systole| {
        let host = boot(&generation, &program);
        let alone = run(&host, is_systole, "alone");
        let node = Node::start_on(host, "pacemaker");
        prepare(&node.host, PREPARE).expect("a settled cluster");

        if is_systole {
            assert_simulation_changes_nothing(&node.host);
        }
        let output = alone + &run(&node.host, is_systole, "cluster");
        let name = if is_systole { "systole" } else { "upstream" };
        fs::write(format!("{TEMPORARY}/libpacemaker-{version}-{name}"), &output).expect("a file");
        output
    });

    assert_same_lines(&expected, &found);
    Some(found)
}

fn assert_simulation_changes_nothing(host: &Host) {
    let read_state = || shell(host, "cibadmin --query --scope status").stdout;
    let before = read_state();

    assert_has(&before, &["r_start_0"]);
    assert_has(&run(host, true, "simulate"), &["= pcmk_rc_ok", "action=Failing node=n1"]);
    assert_eq!(read_state(), before);
}

#[test]
fn daemons_answer_as_with_upstreams_library_2_1() {
    let Some(output) = compare(false) else { return };
    assert_has(&output, &["= ECONNREFUSED", "<dc> node_name=n1", "state=S_IDLE", "<resource> id=r"]);
}

#[test]
fn daemons_and_agents_answer_as_with_upstreams_library_3_0() {
    let Some(output) = compare(true) else { return };
    assert_has(
        &output,
        &["= ENOTCONN", "type 3: Dummy", "node: 1 n1 1 member 1 0", "<last-fenced> target=t1", "colour=red"],
    );
}

#[test]
fn calls_on_files_have_no_memory_errors() {
    let cib = concat!(env!("CARGO_MANIFEST_DIR"), "/../../capi-tests/pacemaker/cluster.xml");
    for generation in Generation::all() {
        let folder = Folder::new("libpacemaker");
        compile(&generation).assert_no_memory_errors(&["file", cib, &folder.0.to_string_lossy()]);
    }
}
