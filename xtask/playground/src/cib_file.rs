//! Reads a saved CIB, and validates it.

use core_types::paths::SCHEMAS;
use core_xml::{Document, Form, Limits};
use sandbox::saved_cib::{self, filter};
use std::path::Path;
use xtask::Result;

/// Returns the text of a CIB that is valid for one of the installed schemas.
pub fn read(path: &Path) -> Result<String> {
    let mut cib = saved_cib::read(path)?;
    let schema = choose_schema(cib.attribute(cib.root(), "validate-with"))?;
    cib.set_attribute(cib.root(), "validate-with", &schema);
    let text = cib.text(cib.root(), Form::Formatted);
    validate(&text)?;
    Ok(text)
}

/// Returns the schema that a CIB names if it is installed, or else the newest one.
fn choose_schema(named: Option<&str>) -> Result<String> {
    let mut schemas = saved_cib::installed_schemas()?.into_iter();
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
    use std::{fs, process::Command, thread};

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
