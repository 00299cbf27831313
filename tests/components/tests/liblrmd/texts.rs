//! Sends random texts as parameters and exit reasons through Systole's library and Debian's, with Systole's executor and
//! Debian's. Each request gets a reply, each failure is reported, and agents receive the configured parameters. Debian's library
//! with Debian's executor is left out: it loses messages with quotation marks after a non-ASCII character.

use crate::common;
use common::{REFERENCE, compile, host, run};
use core_types::text::{from_bytes, resolve_stand_ins, to_bytes};
use std::{fs, path::PathBuf};
use testkit::{
    library::{self, Folder, folder_with_library},
    pacemaker,
    random::Random,
    texts::{sent_by_reference, sent_by_systole, text},
};

const COUNT: usize = 60;
const AGENTS: &str = "/usr/lib/ocf/resource.d/test";
/// Prints its exit reason and fails. Writes the parameter that it received to a file.
const AGENT: &str = include_str!("scripts/texts-agent.sh");

/// Returns the bytes in a field of the program's line, with stand-ins resolved.
fn field(line: &str, name: &str) -> Vec<u8> {
    let digits = line.split(' ').find_map(|field| field.strip_prefix(name)).unwrap_or_else(|| panic!("{line}"));
    let bytes: Vec<u8> =
        (0..digits.len()).step_by(2).map(|at| u8::from_str_radix(&digits[at..at + 2], 16).expect("hex")).collect();
    to_bytes(&resolve_stand_ins(from_bytes(&bytes))).into_owned()
}

/// Runs an agent with each pair of a parameter and an exit reason, in each combination.
fn check(texts: &[(Vec<u8>, Vec<u8>)]) {
    let folder = Folder::new("lrmd-texts");
    if host("texts").is_none() {
        return;
    }
    let program = compile(&folder, "texts", include_str!("texts.c"));
    let (library, systole, reference) =
        (folder_with_library("lrmd", 28), library::program("pacemaker-execd"), PathBuf::from(REFERENCE));
    for (executor, library) in [(&systole, Some(&library)), (&systole, None), (&reference, Some(&library))] {
        let name = format!("{}, Systole's library: {}", executor.display(), library.is_some());
        let host = host("texts").expect("a host, as before");
        host.write(&format!("{AGENTS}/Texts"), AGENT).expect("an agent");
        assert!(pacemaker::shell(&host, &format!("chmod 755 {AGENTS}/Texts")).success());
        for (number, (parameter, reason)) in texts.iter().enumerate() {
            fs::write(host.path(&format!("{AGENTS}/param-{number}")), parameter).expect("a file");
            fs::write(host.path(&format!("{AGENTS}/reason-{number}")), reason).expect("a file");
        }
        let mut running = pacemaker::executor(&host, &executor.display().to_string()).expect("an executor");
        let output = run(&host, library, &program, &[AGENTS, &texts.len().to_string()]);
        assert!(running.is_running(), "the executor has ended");
        assert_eq!(output.lines().count(), texts.len(), "{name}\n{output}");
        for (line, (parameter, reason)) in output.lines().zip(texts) {
            assert!(line.starts_with("rc=1 status=0 "), "{name}: {line}");
            let expected = if library.is_some() { parameter.clone() } else { sent_by_reference(parameter) };
            let escaped = |bytes: &[u8]| bytes.escape_ascii().to_string();
            assert_eq!(escaped(&field(line, "got=")), escaped(&expected), "{name}: parameter");
            let expected = if executor == &systole { sent_by_systole(reason) } else { sent_by_reference(reason) };
            assert_eq!(escaped(&field(line, "reason=")), escaped(&expected), "{name}: reason");
        }
    }
}

#[test]
fn texts_of_all_kinds_arrive_in_each_combination() {
    let mut random = Random::new(1);
    // the exit reason ends at a line end
    let mut draw = || (text(&mut random), text(&mut random).into_iter().filter(|byte| *byte != b'\n').collect());
    check(&(0..COUNT).map(|_| draw()).collect::<Vec<_>>());
}

#[test]
fn latin_1_arrives_in_each_combination() {
    check(&[(b"f\xfcr alle".to_vec(), b"zu gro\xdf".to_vec())]);
}
