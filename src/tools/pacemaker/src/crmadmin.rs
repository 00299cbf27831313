//! `crmadmin`: shows the states of controllers and of pacemakerd, and lists the configured nodes.

use crate::{
    base::{Explain, Failure, Outcome, Output, Tool, duration},
    cluster::{cib, nodes},
};
use clap::Args;
use core_admin::nodes::{Configured, find_configured, write_configured, write_controller, write_dc};
use core_messages::{exit::NO_DC, launcher::Health, nodes::Pong};
use core_types::{Change::MissingDcIsAnError, Release};
use pacemaker_admin::nodes::{Asked, DEFAULT_TIMEOUT};
use std::time::Duration;

/// Shows the states of the cluster's controllers, and its nodes
#[derive(Args)]
pub(crate) struct Arguments {
    /// Show the state of this node's controller
    #[arg(short = 'S', long, value_name = "NODE")]
    status: Option<String>,
    /// Show the state of the local pacemakerd
    #[arg(short = 'P', long)]
    pacemakerd: bool,
    /// Show which node is the DC
    #[arg(short = 'D', long = "dc_lookup")]
    dc_lookup: bool,
    /// Show the configured nodes: all, or a list of cluster, guest and remote
    #[arg(short = 'N', long, value_name = "KINDS", num_args = 0..=1, default_missing_value = "all")]
    nodes: Option<String>,
    /// Wait this long for an answer, instead of 30 s
    #[arg(short, long, value_name = "TIME", value_parser = duration)]
    timeout: Option<Duration>,
    /// Show nodes as commands for a shell
    #[arg(short = 'B', long)]
    bash_export: bool,
    /// The client's name for pacemakerd
    #[arg(short, long, value_name = "NAME", default_value = Self::NAME)]
    ipc_name: String,
    /// Show only the value
    #[arg(short, long)]
    quiet: bool,
    #[arg(short = 'H', long, hide = true)]
    health: bool,
}

impl Tool for Arguments {
    const NAME: &str = "crmadmin";
    const COMMANDS: &[&str] = &["status", "pacemakerd", "dc_lookup", "nodes"];

    fn error_prefix(_: Release) -> &'static str {
        "error"
    }

    fn run(self, output: &mut Output, release: Release) -> Outcome {
        if self.health {
            return Err(output.refuse(core_messages::exit::USAGE, "Cluster-wide health option not supported"));
        }
        output.is_quiet = self.quiet;
        let timeout = self.timeout.filter(|time| !time.is_zero()).unwrap_or(DEFAULT_TIMEOUT);
        let (daemon, outcome) = if let Some(kinds) = &self.nodes {
            return self.show_nodes(kinds, output, release);
        } else if self.pacemakerd {
            (Asked::Launcher, nodes::health(&self.ipc_name, timeout).map(|health| show_launcher(&health, output)))
        } else if self.dc_lookup || self.status.is_some() {
            let asked = Asked::Controller(self.status.as_deref().unwrap_or("DC"));
            match nodes::ping(self.status.as_deref(), timeout) {
                Ok(pong) if self.dc_lookup && pong.host.is_empty() => return show_missing_dc(output, release),
                answer => (asked, answer.map(|pong| self.show_controller(&pong, output))),
            }
        } else {
            return Err(Failure::no_command("--dc_lookup or --nodes"));
        };
        let outcome = outcome.map_err(|error| {
            let (error, message) = daemon.explain(error, timeout, release);
            message.iter().for_each(|message| output.error(message));
            error
        });
        outcome.or_fail("Command failed")
    }
}

fn show_missing_dc(output: &mut Output, release: Release) -> Outcome {
    output.remark("Designated Controller is: not yet elected");
    output.xml(|markup| markup.begin("dc").attribute("node_name", "").end());
    if release.has(MissingDcIsAnError) {
        return Err(Failure::new(NO_DC, "Command failed: DC is not yet elected"));
    }
    Ok(())
}

/// Returns the shell command that sets a variable. Scripts evaluate it, and a node's name can be any text.
fn export(name: &str, id: &str) -> String {
    let word = format!("{name}={id}");
    if word.chars().all(|character| character.is_alphanumeric() || "=-_.".contains(character)) {
        return format!("export {word}");
    }
    format!("export '{}'", word.replace('\'', r"'\''"))
}

fn show_launcher(health: &Health, output: &mut Output) {
    output.answer(&health.state, nodes::health_line(health));
    output.xml(|markup| nodes::write_health(health, markup));
}

impl Arguments {
    fn show_controller(&self, pong: &Pong, output: &mut Output) {
        let Pong { host, state, result } = pong;
        if self.dc_lookup {
            output.answer(host, format_args!("Designated Controller is: {host}"));
            output.xml(|markup| write_dc(pong, markup));
        } else {
            output.answer(state, format_args!("Controller on {host} in state {state}: {result}"));
            output.xml(|markup| write_controller(pong, false, markup));
        }
    }

    fn show_nodes(&self, kinds: &str, output: &mut Output, release: Release) -> Outcome {
        let cib = cib::read(Self::NAME, "Command failed", output, release)?;
        let nodes = find_configured(&cib, kinds, release)
            .map_err(|error| Failure::new(core_messages::exit::SOFTWARE, error))?;

        for Configured { kind, name, id } in &nodes {
            let line = if self.bash_export { export(name, id) } else { format!("{kind} node: {name} ({id})") };
            output.answer(name, line);
        }
        output.xml(|markup| write_configured(&nodes, markup));
        if nodes.is_empty() {
            output.remark("No nodes configured");
        }
        Ok(())
    }
}
