//! Filters for the script `crm_report`, so that it needs no rules of its own for settings and secrets.
//!
//! No link has that name: the script passes it as the first word of the command line.

use core_corosync_config::Section;
use core_diagnosis::Variables;
use core_messages::exit;
use core_secrets::Redactor;
use core_types::paths;
use std::{
    fs,
    io::{self, BufRead, BufWriter, Read, Write},
};

/// The variable that names a file with the output of [`find_secrets`].
const PAIRS: &str = "CRM_REPORT_PAIRS";

/// Runs a filter if the script has started this process, and returns the exit code.
pub(crate) fn run_if_requested(words: &[String]) -> Option<u8> {
    let [name, filter, patterns @ ..] = words else { return None };
    let result = match (name.as_str(), filter.as_str()) {
        ("crm_report", "--hide-secrets") => hide_secrets(patterns),
        ("crm_report", "--find-secrets") => find_secrets(patterns),
        ("crm_report", "--pacemaker-log") => print_pacemaker_log(),
        ("crm_report", "--corosync-logs") => print_corosync_logs(),
        _ => return None,
    };

    if let Err(error) = result {
        sys_os::print_error(format_args!("{name}: {error}\n"));
        return Some(exit::ERROR);
    }
    Some(exit::OK)
}

/// Returns a redactor that knows the credentials in the report's CIBs, and this node's values of `cibsecret`.
fn informed_redactor(patterns: &[String]) -> io::Result<Redactor> {
    let mut redactor = Redactor::new(patterns).map_err(io::Error::other)?;
    if let Some(path) = std::env::var_os(PAIRS) {
        for line in String::from_utf8_lossy(&fs::read(path)?).lines() {
            redactor.learn(line);
        }
    }

    // Most clusters have no such directory. It has one directory per resource, with a file and a checksum per parameter.
    let resources = fs::read_dir(paths::SECRETS).into_iter().flatten().flatten();
    for file in resources.filter_map(|resource| fs::read_dir(resource.path()).ok()).flatten() {
        redactor.learn_stored(core_agents::secret_in(&fs::read(file?.path())?, pacemaker_client::nearest_release()));
    }
    Ok(redactor)
}

fn hide_secrets(patterns: &[String]) -> io::Result<()> {
    let redactor = informed_redactor(patterns)?;
    let mut output = BufWriter::new(io::stdout().lock());
    for line in io::stdin().lock().split(b'\n') {
        let line = line?;
        let text = String::from_utf8_lossy(&line);
        let redacted = redactor.redact(&text);

        // A line without a secret keeps its encoding.
        output.write_all(if redacted == text { &line } else { redacted.as_bytes() })?;
        output.write_all(b"\n")?;
    }
    output.flush()
}

/// Prints the lines of CIBs that have a credential.
fn find_secrets(patterns: &[String]) -> io::Result<()> {
    let redactor = Redactor::new(patterns).map_err(io::Error::other)?;
    for line in io::stdin().lock().split(b'\n') {
        let line = line?;
        let text = String::from_utf8_lossy(&line);
        if redactor.redact(&text) != text {
            writeln!(io::stdout(), "{text}")?;
        }
    }
    Ok(())
}

fn print_pacemaker_log() -> io::Result<()> {
    let mut content = Vec::new();
    io::stdin().read_to_end(&mut content)?;
    Variables::parse([content]).option("logfile").map_or(Ok(()), |path| writeln!(io::stdout(), "{path}"))
}

fn print_corosync_logs() -> io::Result<()> {
    // Each line is parsed alone, because a mistake elsewhere in the file may be the reason for the report.
    for line in io::stdin().lock().split(b'\n') {
        let settings = Section::parse("", &line?).unwrap_or_default().values;
        for (_, path) in settings.iter().filter(|(key, _)| key.rsplit('.').next() == Some("logfile")) {
            writeln!(io::stdout(), "{path}")?;
        }
    }
    Ok(())
}
