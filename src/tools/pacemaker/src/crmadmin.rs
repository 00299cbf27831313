//! `crmadmin`: shows the states of controllers and of pacemakerd, and lists the configured nodes.

use crate::{
    base::{Explain, Failure, Outcome, Output, Tool, duration},
    cluster::{cib, nodes},
};
use clap::Args;
use core_messages::{launcher::Health, nodes::Pong};
use core_status::Markup;
use core_types::{
    Change::{ConnectionErrorsAreShort, MissingDcIsAnError},
    Release,
};
use core_xml::XPath;
use nix::errno::Errno;
use std::time::Duration;

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);
/// `CRM_EX_NO_DC`.
const NO_DC: u8 = 114;

/// The kinds of nodes, with the elements that configure them and the attribute that has the id.
const KINDS: [(&str, &str, &str); 3] = [
    ("cluster", "/cib/configuration/nodes/node[not(@type) or @type='member']", "id"),
    ("guest", "/cib/configuration//primitive/meta_attributes/nvpair[@name='remote-node']", "value"),
    ("remote", "/cib/configuration//primitive[@type='remote'][@provider='pacemaker']", "id"),
];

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
            ("launcher", nodes::health(&self.ipc_name, timeout, release).map(|health| show_launcher(&health, output)))
        } else if self.dc_lookup || self.status.is_some() {
            match nodes::ping(self.status.as_deref(), timeout, release) {
                Ok(pong) if self.dc_lookup && pong.host.is_empty() => return show_missing_dc(output, release),
                answer => ("controller", answer.map(|pong| self.show_controller(pong, output))),
            }
        } else {
            return Err(Failure::no_command("--dc_lookup or --nodes"));
        };
        let is_short = release.has(ConnectionErrorsAreShort);
        match &outcome {
            Err(error) if *error == Errno::ETIMEDOUT.into() && is_short && !self.pacemakerd => {
                let (time, node) = (timeout.as_millis(), self.status.as_deref().unwrap_or("DC"));
                output.error(format_args!(
                    "error: Timed out after {time}ms waiting for reply from controller API on {node}"
                ));
                return Err(Errno::EAGAIN).or_fail("Command failed");
            }
            Err(error) if *error == Errno::ETIMEDOUT.into() => {
                output.error(format_args!(
                    "error: No reply received from {daemon} before timeout ({}ms)",
                    timeout.as_millis()
                ));
            }
            Err(error) if !is_short => output.error(format_args!("error: Could not connect to {daemon}: {error}")),
            _ => {}
        }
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
    fn show_controller(&self, Pong { host, state, result }: Pong, output: &mut Output) {
        if self.dc_lookup {
            output.answer(&host, format_args!("Designated Controller is: {host}"));
            output.xml(|markup| markup.begin("dc").attribute("node_name", host).end());
        } else {
            output.answer(&state, format_args!("Controller on {host} in state {state}: {result}"));
            output.xml(|markup| {
                markup
                    .begin("crmd")
                    .attribute("node_name", host)
                    .attribute("state", state)
                    .attribute("result", result)
                    .end();
            });
        }
    }

    fn show_nodes(&self, kinds: &str, output: &mut Output, release: Release) -> Outcome {
        let cib = cib::read(Self::NAME, "Command failed", output, release)?;
        let mut is_empty = true;
        output.xml(|markup| _ = markup.begin("nodes"));
        for (kind, path, field) in
            KINDS.into_iter().filter(|(kind, ..)| kinds.is_empty() || kinds.contains("all") || kinds.contains(kind))
        {
            for node in XPath::parse(path)
                .and_then(|path| path.elements(&cib))
                .map_err(|error| Failure::new(core_messages::exit::SOFTWARE, error))?
            {
                let id = cib.attribute(node, field).unwrap_or_default();
                let name = cib.attribute(node, "uname").unwrap_or(id);
                output.answer(
                    name,
                    if self.bash_export { export(name, id) } else { format!("{kind} node: {name} ({id})") },
                );
                output.xml(|markup| {
                    markup.begin("node").attribute("type", kind).attribute("name", name).attribute("id", id).end();
                });
                is_empty = false;
            }
        }
        output.xml(Markup::end);
        if is_empty {
            output.remark("No nodes configured");
        }
        Ok(())
    }
}
