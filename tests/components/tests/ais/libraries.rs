//! Runs the programs of `capi-tests/ais` on one node, and checks the libraries' symbols.
//!
//! `SYSTOLE_VALGRIND=1` runs the programs under valgrind.

use std::{collections::BTreeSet, env, fs, path::Path, thread};
use testkit::{
    ais::{Ais, Build, Corosync, LIBRARIES, can_run, project_file},
    memory,
};

/// The programs in their order, with their arguments for the shell, in which `$1` is the resource agent.
const PROGRAMS: [(&str, &str); 10] = [
    ("lifecycle.c", ""),
    ("ckpt.c", ""),
    ("clm.c", ""),
    ("evt.c", ""),
    ("lck.c", ""),
    ("msg.c", ""),
    ("tmr.c", ""),
    ("amf.c", "\"$1\""),
    ("unwind.cc", ""),
    ("daemon_killed.c", "$(cat /run/aisd.pid)"),
];

/// The functions that openais 1.1.4 exports without a version node.
const UNVERSIONED: &str = "saCkptSectionOverwrite saEvtEventAllocate saTmrFinalize saLckResourceClose saLckResourceLock \
    saLckLockPurge saLckOptionCheck saLckLimitGet saMsgMessageSendReceive saMsgMessageDataFree saMsgQueueRetentionTimeSet \
    saMsgQueueGroupNotificationFree saMsgQueueCapacityThresholdsSet saMsgQueueCapacityThresholdsGet saMsgMetadataSizeGet \
    saMsgLimitGet";

/// Returns the functions that a library's header declares.
fn declared_functions(library: &str) -> Vec<String> {
    let header = fs::read_to_string(project_file(&format!("include/openais/sa{}.h", &library[2..]))).expect("a header");
    header.lines().filter_map(|line| Some(line.strip_prefix("SaAisErrorT ")?.split_once('(')?.0.to_owned())).collect()
}

#[test]
fn each_library_exports_its_header_with_the_soname_and_nodes_of_openais() {
    let build = Build::for_tests();
    for (name, major) in LIBRARIES {
        let node = format!("OPENAIS_{}_{}.01.01", name[2..].to_uppercase(), if name == "SaTmr" { 'A' } else { 'B' });
        let with_node = |function: String| {
            if UNVERSIONED.split(' ').any(|known| known == function) { function } else { format!("{function}@@{node}") }
        };
        let exported = build.shell(&format!("nm -Dj --defined-only lib{name}.so"), &[]);
        let exported: BTreeSet<String> = exported.lines().map(str::to_owned).collect();
        assert_eq!(exported, declared_functions(name).into_iter().map(with_node).collect());
        assert!(build.shell(&format!("readelf -d lib{name}.so"), &[]).contains(&format!("[lib{name}.so.{major}]")));
    }
}

#[test]
fn all_121_functions_work_on_both_corosyncs() {
    if !can_run() {
        return;
    }
    let build = Build::for_tests();
    let programs = PROGRAMS.map(|(source, _)| build.compile(&project_file("capi-tests/ais").join(source)));

    let imports = build.shell(r#"nm -Duj --without-symbol-versions "$@""#, &programs.each_ref().map(AsRef::as_ref));
    let used: BTreeSet<String> = imports.lines().filter(|name| name.starts_with("sa")).map(str::to_owned).collect();
    assert_eq!(used, LIBRARIES.iter().flat_map(|(name, _)| declared_functions(name)).collect());
    assert_eq!(used.len(), 121);

    let agent = build.aisd().with_file_name("amf");
    let valgrind = env::var_os("SYSTOLE_VALGRIND").map(|_| memory::checker().join(" "));
    let checker = valgrind.or_else(memory::sanitizer).unwrap_or_default();
    let run_all = |corosync: Corosync| {
        let cluster = Ais::start(1, &corosync.program(), build.aisd());
        for (program, (source, arguments)) in programs.iter().zip(PROGRAMS) {
            // longjmp out of a callback leaks
            let script = format!(r#"exec {} "$0" {arguments}"#, if source == "unwind.cc" { "" } else { &checker });
            let output =
                cluster.run(0, Path::new("sh"), &["-c", &script, &program.to_string_lossy(), &agent.to_string_lossy()]);
            assert!(output.ends_with("end\n"), "{source} on {corosync:?}'s corosync: {output}");
        }
    };
    thread::scope(|scope| {
        scope.spawn(|| run_all(Corosync::Debian));
        run_all(Corosync::Systole);
    });
}
