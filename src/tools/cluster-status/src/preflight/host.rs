//! Finds and runs the distribution's programs.

use std::{
    env,
    path::{Path, PathBuf},
    process::{self, Stdio},
    time::Duration,
};
use tokio::{process::Command, time::timeout};

/// Timeout for something that normally answers at once.
pub(super) const QUERY_TIMEOUT: Duration = Duration::from_secs(60);
/// The nice value. It also lowers the priority of reads, but still makes progress on a busy node.
const NICE: i32 = 10;

/// Returns the path of the distribution's program, also after Systole's packages have diverted it.
pub(super) fn find_program(name: &str) -> Option<PathBuf> {
    let search_path = env::var_os("PATH").unwrap_or_default();
    let directories = env::split_paths(&search_path).chain(["/usr/sbin", "/usr/bin"].map(PathBuf::from));
    let mut paths = directories.flat_map(|directory| [directory.join(format!("{name}.debian")), directory.join(name)]);
    paths.find(|path| path.is_absolute() && path.is_file())
}

/// Runs a program, and returns its output. The error does not quote it, because it may print parts of the CIB.
pub(super) async fn run(program: &Path, arguments: &[&str], limit: Duration) -> Result<String, String> {
    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::null()).kill_on_drop(true);

    // Variables such as CIB_shadow would redirect it. It can leave neither log lines nor a core file.
    let kept = ["PATH", "TZ", "PCMK_schema_directory"].into_iter().filter_map(|name| Some((name, env::var_os(name)?)));
    command.env_clear().envs(kept).envs([("PCMK_logfacility", "none"), ("PCMK_logfile", "none")]).current_dir("/proc");

    let name = program.display();
    match timeout(limit, command.output()).await {
        Ok(Ok(output)) if output.status.success() => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
        Ok(Ok(output)) => Err(format!("{name} failed with {}", output.status)),
        Ok(Err(error)) => Err(format!("{name}: {error}")),
        Err(_) => Err(format!("{name} timed out")),
    }
}

/// Lets the node's services come before this process, and before the threads and programs that it starts.
pub(super) async fn lower_priority() -> Result<(), String> {
    let find = |name| find_program(name).ok_or(format!("{name} is missing, so preflight cannot lower its priority"));
    let current = run(&find("nice")?, &[], QUERY_TIMEOUT).await?;
    if current.trim().parse().unwrap_or(0) < NICE {
        run(&find("renice")?, &[&NICE.to_string(), "-p", &process::id().to_string()], QUERY_TIMEOUT).await?;
    }
    Ok(())
}
