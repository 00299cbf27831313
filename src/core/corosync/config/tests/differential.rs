//! Compares this crate with `corosync -t`: both must accept or refuse each case with the same messages.

use core_corosync_config::log::Logging;
use core_corosync_config::map::{Map, Value};
use core_corosync_config::{Files, IpVersion, KeyError, ProcessOptions, SystemInfo, TotemConfig, Warning, parse};
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::Path;

/// The path of the configuration file, as the reference's messages contain it.
const FILE: &str = "/etc/corosync/corosync.conf";

/// The system that tests/reference sets up.
struct Machine;

impl SystemInfo for Machine {
    fn user_id(&self, name: &str) -> Result<Option<u32>, String> {
        Ok((name == "root").then_some(0))
    }
    fn group_id(&self, name: &str) -> Result<Option<u32>, String> {
        Ok((name == "root").then_some(0))
    }
    fn crypto_models(&self) -> Vec<String> {
        ["nss", "openssl"].map(str::to_owned).to_vec()
    }
    fn compression_models(&self) -> Vec<String> {
        ["zlib", "lz4", "lz4hc", "lzo2", "lzma", "bzip2", "zstd"].map(str::to_owned).to_vec()
    }
    fn node_name(&self) -> Option<String> {
        Some("n1".to_owned())
    }
    fn local_addresses(&self) -> Option<Vec<IpAddr>> {
        Some(vec!["127.0.0.1".parse().unwrap(), "::1".parse().unwrap()])
    }
    fn name_of(&self, _address: IpAddr) -> Option<String> {
        Some("localhost".to_owned())
    }
    fn resolve(&self, name: &str, _version: IpVersion) -> Vec<IpAddr> {
        name.parse().into_iter().collect()
    }
    fn read_key(&self, path: &str, _max: usize) -> Result<Vec<u8>, KeyError> {
        match path {
            "/etc" => Err(KeyError::Read("Is a directory".to_owned())),
            "/etc/corosync/short" => Ok(b"short".to_vec()),
            _ => Err(KeyError::Open("No such file or directory".to_owned())),
        }
    }
}

/// The exit code of `corosync -t` and its messages.
type Outcome = (i32, Vec<String>);

fn check_with_systole(contents: &[u8]) -> Outcome {
    let mut map = Map::new();
    let files = Files { main: (FILE.to_owned(), contents.to_vec()), uidgid: Vec::new() };
    let sources = match parse(&files, &Machine, &mut map) {
        Ok(sources) => sources,
        Err(error) => return (8, vec![error.to_string()]),
    };
    if let Err(error) = Logging::new().configure(&map) {
        return (7, vec![error.to_string()]);
    }
    // The daemon itself checks the state directory at this point.
    if let Ok(Some(dir)) = ProcessOptions::read(&map).map(|options| options.state_dir)
        && !Path::new(&dir).is_dir()
    {
        return (16, vec![format!("Cannot chdir to state directory {dir}. No such file or directory")]);
    }
    let (mut config, warnings) = match TotemConfig::read(&mut map, &Machine) {
        Ok(read) => read,
        Err(error) => return (8, vec![sources.locate(error).to_string()]),
    };
    let mut messages: Vec<String> = warnings.iter().map(|warning| warning.text().to_owned()).collect();
    if !messages.is_empty() {
        messages.push(Warning::MIGRATE.to_owned());
    }
    match config.validate(&map, &Machine) {
        Ok(()) => (0, messages),
        Err(error) => {
            messages.push(sources.locate(error).to_string());
            (8, messages)
        }
    }
}

fn test_folder() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests"))
}

fn expected() -> BTreeMap<String, Outcome> {
    let bytes = std::fs::read(test_folder().join("expected.txt")).unwrap();
    let text = String::from_utf8_lossy(&bytes).into_owned();
    let mut outcomes = BTreeMap::new();
    let mut name = String::new();
    for line in text.lines() {
        if let Some(head) = line.strip_prefix("== ") {
            let (case, code) = head.rsplit_once(' ').unwrap();
            name = case.to_owned();
            outcomes.insert(name.clone(), (code.parse().unwrap(), Vec::new()));
        } else if !line.is_empty() {
            outcomes.get_mut(&name).unwrap().1.push(line.to_owned());
        }
    }
    outcomes
}

/// Returns whether the exit codes are equal and each of Systole's lines starts with the reference's.
fn is_match(reference: &Outcome, systole: &Outcome) -> bool {
    let lines = reference.1.len() == systole.1.len();
    let starts_equal =
        |(reference, systole): (&String, &String)| systole.replace('\n', " ").starts_with(reference.trim_end());
    reference.0 == systole.0 && lines && reference.1.iter().zip(&systole.1).all(starts_equal)
}

#[test]
fn each_configuration_is_judged_like_by_the_reference() {
    let expected = expected();
    let mut wrong = Vec::new();
    for (case, reference) in &expected {
        let systole = check_with_systole(&std::fs::read(test_folder().join("cases").join(case)).unwrap());
        // If a failed assertion ends the reference, Systole must refuse the configuration.
        let agreed = if reference.0 > 128 { systole.0 == 8 } else { is_match(reference, &systole) };
        if !agreed {
            wrong.push(format!("{case}\n  reference: {reference:?}\n  Systole:   {systole:?}"));
        }
    }
    assert!(expected.len() > 300, "only {} cases", expected.len());
    assert!(wrong.is_empty(), "{} cases differ:\n{}", wrong.len(), wrong.join("\n"));
}

/// Formats a key like corosync-cmapctl.
fn format_key(key: &str, value: &Value) -> String {
    match value {
        Value::U8(number) => format!("{key} (u8) = {number}"),
        Value::U16(number) => format!("{key} (u16) = {number}"),
        Value::U32(number) => format!("{key} (u32) = {number}"),
        Value::U64(number) => format!("{key} (u64) = {number}"),
        Value::I32(number) => format!("{key} (i32) = {number}"),
        Value::String(text) => format!("{key} (str) = {}", String::from_utf8_lossy(text)),
        other => panic!("{key} has the type {:?}", other.kind()),
    }
}

fn systole_map(contents: &str) -> Vec<String> {
    let system = "system {\nallow_knet_handle_fallback: yes\n}\nquorum {";
    let contents = contents.replacen("quorum {", system, 1);
    let mut map = Map::new();
    let files = Files { main: (FILE.to_owned(), contents.into_bytes()), uidgid: Vec::new() };
    parse(&files, &Machine, &mut map).unwrap();
    let (mut config, _) = TotemConfig::read(&mut map, &Machine).unwrap();
    config.validate(&map, &Machine).unwrap();
    map.iter("").map(|(key, value)| format_key(key, value)).collect()
}

#[test]
fn the_map_matches_the_reference() {
    let text = std::fs::read_to_string(test_folder().join("expected-maps.txt")).unwrap();
    let mut cases = 0;
    for part in text.split("== ").skip(1) {
        let (case, reference) = part.split_once('\n').unwrap();
        let contents = std::fs::read_to_string(test_folder().join("cases").join(case)).unwrap();
        let systole = systole_map(&contents);
        // Services of the running reference add keys under `resources.`.
        let reference: Vec<&str> = reference.lines().filter(|line| !line.starts_with("resources.")).collect();
        // corosync publishes the links' ports since 3.1.10.
        let is_newer = |line: &str| line.starts_with("runtime.config.") && line.contains(".mcastport ");
        let systole = systole.iter().map(String::as_str);
        let systole: Vec<&str> = systole.filter(|line| !line.starts_with("resources.") && !is_newer(line)).collect();
        let only_reference: Vec<_> = reference.iter().filter(|line| !systole.contains(line)).collect();
        let only_systole: Vec<_> = systole.iter().filter(|line| !reference.contains(line)).collect();
        assert!(!reference.is_empty(), "{case} has no map");
        assert!(
            only_reference.is_empty() && only_systole.is_empty(),
            "{case}: only reference {only_reference:#?}, only Systole {only_systole:#?}"
        );
        cases += 1;
    }
    assert!(cases > 15);
}

#[test]
fn a_node_beyond_the_limit_is_refused() {
    let node =
        |id: usize| format!("node {{\nname: n{id}\nnodeid: {id}\nring0_addr: 127.0.{}.{}\n}}\n", id / 256, id % 256);
    let check = |count| {
        let nodes: String = (1..=count).map(node).collect();
        check_with_systole(format!("totem {{\nversion: 2\ncluster_name: c\n}}\nnodelist {{\n{nodes}}}\n").as_bytes())
    };
    assert_eq!(check(384).0, 0);

    let (code, messages) = check(385);
    assert_eq!(code, 8);
    assert!(messages.concat().contains("more than 384 nodes on link 0"), "{messages:?}");
}
