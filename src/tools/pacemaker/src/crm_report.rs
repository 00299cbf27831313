//! Filters for the script `crm_report`, so that it needs no rules of its own for settings and secrets.
//!
//! No link has that name: the script passes it as the first word of the command line.

use core_corosync_config::read_sections;
use core_diagnosis::{Redactor, Variables};
use core_messages::exit;
use std::io::{self, BufRead, BufWriter, Read, Write};

/// Runs a filter if the script has started this process, and returns the exit code.
pub(crate) fn run_if_requested(words: &[String]) -> Option<u8> {
    let [name, filter, patterns @ ..] = words else { return None };
    let result = match (name.as_str(), filter.as_str()) {
        ("crm_report", "--hide-secrets") => hide_secrets(patterns),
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

fn hide_secrets(patterns: &[String]) -> io::Result<()> {
    let redactor = Redactor::new(patterns).map_err(io::Error::other)?;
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

fn print_pacemaker_log() -> io::Result<()> {
    let mut content = Vec::new();
    io::stdin().read_to_end(&mut content)?;
    Variables::parse([content]).option("logfile").map_or(Ok(()), |path| writeln!(io::stdout(), "{path}"))
}

fn print_corosync_logs() -> io::Result<()> {
    // Each line is parsed alone, because a mistake elsewhere in the file may be the reason for the report.
    for line in io::stdin().lock().split(b'\n') {
        let settings = read_sections("", &line?).unwrap_or_default().concat();
        for (_, path) in settings.iter().filter(|(key, _)| key.rsplit('.').next() == Some("logfile")) {
            writeln!(io::stdout(), "{path}")?;
        }
    }
    Ok(())
}
