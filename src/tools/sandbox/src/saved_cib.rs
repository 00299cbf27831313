//! Reads a CIB in the forms in which people save one.

use crate::Result;
use core_types::paths::SCHEMAS;
use core_xml::{Document, Limits, compare_versions};
use std::{
    fs::{self, File},
    io::{self, Read, Write},
    path::Path,
    process::{Command, Stdio},
    thread,
};

/// Maximum size of a file in MiB, also after unpacking.
const SIZE_MAX: u64 = 64;

const ADVICE: &str = "save the CIB with `cibadmin --query > backup.xml`";

/// Packed formats, outermost first: a signature, its offset, and the command that unpacks it. `pcs config backup` writes a tar file.
const PACKED: [(&[u8], usize, &[&str]); 4] = [
    (b"BZh", 0, &["bzip2", "-dc"]),
    (b"\x1f\x8b", 0, &["gzip", "-dc"]),
    (b"\xfd7zXZ", 0, &["xz", "-dc"]),
    (b"ustar", 257, &["tar", "-xOf", "-", "--no-anchored", "--occurrence", "cib.xml"]),
];

/// Reads a file with a CIB or its `configuration`, which may be packed. Returns a whole CIB.
pub fn read(path: &Path) -> Result<Document> {
    parse(unpack(File::open(path).map_err(|error| error.to_string())?)?)
}

/// Returns the XML in a file that may be packed.
pub(crate) fn unpack(file: impl Read) -> Result<Vec<u8>> {
    let mut content = read_limited(file).map_err(|error| error.to_string())?;
    for (signature, offset, command) in PACKED {
        if content.get(offset..).is_some_and(|rest| rest.starts_with(signature)) {
            content = filter(command, &content).map_err(|reason| format!("it can't be unpacked: {reason}"))?;
        }
    }
    Ok(content)
}

fn read_limited(source: impl Read) -> io::Result<Vec<u8>> {
    let mut content = Vec::new();
    let mut source = source.take((SIZE_MAX << 20) + 1);
    source.read_to_end(&mut content)?;
    if source.limit() == 0 { Err(io::Error::other(format!("it is larger than {SIZE_MAX} MiB"))) } else { Ok(content) }
}

/// Passes `input` through a program. If that fails, the error is its standard error.
pub fn filter(words: &[&str], input: &[u8]) -> Result<Vec<u8>> {
    let describe = |error: io::Error| format!("{}: {error}", words[0]);
    let mut command = Command::new("timeout");
    command.args(["--verbose", "120"]).args(words).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().map_err(describe)?;
    let mut stdin = child.stdin.take().expect("the input is a pipe");
    let stdout = child.stdout.take().expect("the output is a pipe");

    thread::scope(|scope| {
        scope.spawn(move || stdin.write_all(input));
        let reader = scope.spawn(|| read_limited(stdout));
        let end = child.wait_with_output().map_err(describe)?;
        let output = reader.join().expect("the thread does not panic").map_err(describe)?;
        if end.status.success() { Ok(output) } else { Err(String::from_utf8_lossy(&end.stderr).trim().to_owned()) }
    })
}

/// Parses a CIB or its `configuration`. Of the root's attributes only the schema stays: the others describe the cluster that wrote
/// the file, or open ports.
pub(crate) fn parse(content: Vec<u8>) -> Result<Document> {
    if content.trim_ascii().is_empty() {
        return Err(format!("the file is empty; {ADVICE}"));
    }
    let saved = Document::parse_file(content, Limits::default()).map_err(|error| {
        format!("it is not well-formed XML: line {}, column {}: {}; {ADVICE}", error.line, error.column, error.reason)
    })?;

    let top = saved.root();
    let configuration = match saved.name(top).unwrap_or_default() {
        "cib" => saved.child(top, Some("configuration")).ok_or(format!("it has no <configuration>; {ADVICE}"))?,
        "configuration" => top,
        other => return Err(format!("its root element is <{other}>, not <cib>; {ADVICE}")),
    };

    let mut cib = Document::new("cib");
    let root = cib.root();
    let schema = saved.attribute(top, "validate-with").map(|schema| ("validate-with", schema));
    for (name, value) in [("admin_epoch", "0"), ("epoch", "1"), ("num_updates", "0")].into_iter().chain(schema) {
        cib.set_attribute(root, name, value);
    }
    cib.insert_copy(root, None, &saved, configuration);
    match saved.child(top, Some("status")) {
        Some(status) => cib.insert_copy(root, None, &saved, status),
        None => cib.append_element(root, "status"),
    };
    cib.strip_text(root);
    Ok(cib)
}

/// Returns the names of the installed schemas, oldest first.
pub fn installed_schemas() -> Result<Vec<String>> {
    let files = fs::read_dir(SCHEMAS).map_err(|error| format!("{SCHEMAS}: {error}"))?;
    let version = |name: &str| Some(name.strip_prefix("pacemaker-")?.strip_suffix(".rng")?.to_owned());
    let mut versions: Vec<String> = files.flatten().filter_map(|file| version(file.file_name().to_str()?)).collect();
    versions.retain(|version| version != "next");
    versions.sort_by(|one, other| compare_versions(one, other));

    Ok(versions.iter().map(|version| format!("pacemaker-{version}")).collect())
}
