//! Reads a CIB in the forms in which people save one, and validates it.

use core_types::paths::SCHEMAS;
use core_xml::{Document, Form, Limits, compare_versions};
use std::{
    fs::{self, File},
    io::{self, Read, Write},
    path::Path,
    process::{Command, Stdio},
    thread,
};
use xtask::Result;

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

/// Returns the text of a CIB that is valid for one of the installed schemas.
pub fn read(path: &Path) -> Result<String> {
    let mut content = File::open(path).and_then(read_limited).map_err(|error| error.to_string())?;
    for (signature, offset, command) in PACKED {
        if content.get(offset..).is_some_and(|rest| rest.starts_with(signature)) {
            content = filter(command, &content).map_err(|reason| format!("it can't be unpacked: {reason}"))?;
        }
    }

    let mut cib = parse(content)?;
    let schema = choose_schema(cib.attribute(cib.root(), "validate-with"))?;
    cib.set_attribute(cib.root(), "validate-with", &schema);
    let text = cib.text(cib.root(), Form::Formatted);
    validate(&text)?;
    Ok(text)
}

fn read_limited(source: impl Read) -> io::Result<Vec<u8>> {
    let mut content = Vec::new();
    let mut source = source.take((SIZE_MAX << 20) + 1);
    source.read_to_end(&mut content)?;
    if source.limit() == 0 { Err(io::Error::other(format!("it is larger than {SIZE_MAX} MiB"))) } else { Ok(content) }
}

/// Passes `input` through a program. If that fails, the error is its standard error.
fn filter(words: &[&str], input: &[u8]) -> Result<Vec<u8>> {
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
fn parse(content: Vec<u8>) -> Result<Document> {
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

/// Returns the schema that a CIB names if it is installed, or else the newest one.
fn choose_schema(named: Option<&str>) -> Result<String> {
    let files = fs::read_dir(SCHEMAS).map_err(|error| format!("{SCHEMAS}: {error}"))?;
    let version = |name: &str| Some(name.strip_prefix("pacemaker-")?.strip_suffix(".rng")?.to_owned());
    let mut versions: Vec<String> = files.flatten().filter_map(|file| version(file.file_name().to_str()?)).collect();
    versions.retain(|version| version != "next");
    versions.sort_by(|one, other| compare_versions(one, other));

    let mut schemas = versions.iter().map(|version| format!("pacemaker-{version}"));
    if let Some(schema) = schemas.clone().find(|schema| Some(schema.as_str()) == named) {
        return Ok(schema);
    }
    let newest = schemas.next_back().ok_or(format!("{SCHEMAS} has no schemas; install pacemaker-common"))?;
    if let Some(named) = named {
        println!("note: the schema {named:?} is not installed, so the CIB is read as {newest}");
    }
    Ok(newest)
}

/// Validates a CIB. The error quotes the offending elements, because line numbers in `text` are not those of the user's file.
pub(super) fn validate(text: &str) -> Result<()> {
    let cib = Document::parse(text, Limits::default()).map_err(|error| error.to_string())?;
    let schema = cib.attribute(cib.root(), "validate-with").unwrap_or_default();
    let command = ["xmllint", "--nonet", "--noout", "--relaxng", &format!("{SCHEMAS}/{schema}.rng"), "-"];
    let Err(report) = filter(&command, text.as_bytes()) else { return Ok(()) };

    let quote = |error: &str| {
        let (line, message) = error.strip_prefix("-:")?.split_once(':')?;
        let element = text.lines().nth(line.parse::<usize>().ok()?.checked_sub(1)?)?;
        Some(format!("\n  {}: {}", element.trim(), message.rsplit(" error : ").next()?))
    };
    let causes: String = report.lines().filter_map(quote).take(5).collect();
    Err(format!("it is not valid for the schema {schema}: {}", if causes.is_empty() { &report } else { &causes }))
}

#[cfg(test)]
mod tests {
    use super::*;

    const EXAMPLE: &str = include_str!("files/example.xml");

    fn has_tools() -> bool {
        xtask::suites::skips::has_files(
            &[SCHEMAS, "/usr/bin/xmllint", "/bin/bzip2"],
            "pacemaker-common libxml2-utils bzip2",
        )
    }

    /// Reads what a shell command prints. It has the example as `cib.xml`.
    fn read_output_of(script: &str) -> Result<String> {
        let name = format!("xtask-cib-{}-{:?}", std::process::id(), thread::current().id());
        let directory = std::env::temp_dir().join(name);
        fs::create_dir_all(&directory).unwrap();
        fs::write(directory.join("cib.xml"), EXAMPLE).unwrap();
        xtask::run::output(Command::new("sh").args(["-ec", &format!("({script}) >saved")]).current_dir(&directory))
            .unwrap();

        let outcome = read(&directory.join("saved"));
        fs::remove_dir_all(&directory).unwrap();
        outcome
    }

    #[test]
    fn all_saved_forms_have_the_same_configuration() {
        if !has_tools() {
            return;
        }
        let below_root = |script| read_output_of(script).map(|text| text.split_once('\n').unwrap().1.to_owned());
        let plain = below_root("cat cib.xml").unwrap();
        assert!(plain.contains("IPaddr2"));

        for script in [
            r"printf '\357\273\277'; sed 's/$/\r/' cib.xml",
            "iconv -t UTF-16 cib.xml",
            "gzip <cib.xml",
            "bzip2 <cib.xml",
            "tar -cjf - cib.xml",
            "xmllint --xpath //configuration cib.xml",
            "sed s/pacemaker-3.9/pacemaker-9.0/ cib.xml",
        ] {
            assert_eq!(below_root(script).as_ref(), Ok(&plain), "{script}");
        }
    }

    #[test]
    fn the_error_for_an_unusable_file_names_the_cause() {
        if !has_tools() {
            return;
        }
        for (script, cause) in [
            ("echo", "the file is empty"),
            ("echo primitive vip IPaddr2", "not well-formed XML: line 1"),
            ("head -n 20 cib.xml", "not well-formed XML: line 2"),
            ("echo '<pacemaker-result/>'", "root element is <pacemaker-result>"),
            ("echo '<cib/>'", "no <configuration>"),
            ("gzip <cib.xml | head -c 99", "can't be unpacked"),
            ("head -c 65M /dev/zero | gzip -1", "larger than 64 MiB"),
            ("sed s/rsc_order/rsc_ordre/ cib.xml", "<rsc_ordre id="),
        ] {
            let error = read_output_of(script).unwrap_err();
            assert!(error.contains(cause), "{script}: {error}");
        }
    }
}
