//! Follows the guides to the first cluster and to the libraries, word for word, on two systems with systemd.
//!
//! The word after `sh` in a block's first line says where its commands run. A `text` block has parts of what the commands before
//! it print. Those are repeated until they do. The node with the address loses its power before the first block for the `survivor`.

use super::{
    QUICK,
    migration::{retry_until_ok, run_on, to_text},
    pack, run_script,
};
use crate::{Result, layout, packages, stage::Stage};
use std::{fs, io, path::PathBuf};
use testkit::{
    lan::{self, Lan},
    machine::Machine,
};

/// The pages in `docs/guide`, in the order in which a user follows them.
const PAGES: [&str; 2] = ["first-cluster.md", "libraries.md"];

/// Prepares a system, with stand-ins for what virtual hosts lack.
const SET_UP: &str = include_str!("guide-setup.sh");

/// The number of nodes. The next host is the client.
const NODES: usize = 2;

/// Succeeds on the node that has the cluster's address.
const HAS_ADDRESS: &str = "ip -brief address | grep -F 10.77.0.100/";

/// Succeeds if Systole's controller runs. Debian's links libcrmcommon.
const RUNS_SYSTOLE: &str = "pid=$(pidof pacemaker-controld); ! grep libcrmcommon /proc/$pid/maps";

/// Prints the target, the mode and the content of a file that `scp` was asked to copy, if any.
const TAKE_COPY: &str = "[ -e /run/scp-target ] || exit 0; cat /run/scp-target; stat -c %a /run/scp-file; base64 -w 0 /run/scp-file; rm /run/scp-*";

/// A fenced block of a page.
#[derive(Debug, PartialEq, Eq)]
struct Block<'a> {
    language: &'a str,
    /// Where commands run, or the name of a file.
    label: &'a str,
    text: &'a str,
}

fn blocks(page: &str) -> Vec<Block<'_>> {
    let fenced = page.split("```").skip(1).step_by(2).filter_map(|block| block.split_once('\n'));
    fenced
        .map(|(header, text)| {
            let (language, label) = header.split_once(' ').unwrap_or((header, ""));
            Block { language, label, text }
        })
        .collect()
}

/// Runs all blocks of the pages with packages of the staged files. The error names the block that fails.
pub(crate) fn follow(stage: &Stage) -> Result<()> {
    packages::for_check()?;
    let folder = layout::target()?.join("guide");
    let packages = pack(stage, &folder.join("packages"), QUICK)?;
    let lan = Lan::start(NODES + 1, 1, 0, &folder.join("disks")).map_err(to_text)?;
    let boot = |node| Ok((node, Machine::boot(lan.host(node)?)?));
    let mut reader = Reader { lan: &lan, nodes: (0..NODES).map(boot).collect::<io::Result<_>>().map_err(to_text)? };
    reader.nodes.iter().try_for_each(|(_, machine)| run_on(machine, SET_UP, &packages).map(drop))?;
    for name in PAGES {
        let page = fs::read_to_string(layout::root().join("docs/guide").join(name)).map_err(to_text)?;
        let blocks = blocks(&page);
        for (index, block) in blocks.iter().enumerate() {
            let expected = blocks.get(index + 1).filter(|next| next.language == "text").map(|next| next.text);
            reader.follow(block, expected).map_err(|reason| format!("{name}: {reason}\nin:\n{}", block.text))?;
        }
    }
    match &reader.nodes[..] {
        [(_, survivor)] => {
            [HAS_ADDRESS, RUNS_SYSTOLE].into_iter().try_for_each(|check| run_on(survivor, check, &[]).map(drop))
        }
        _ => Err("no node has lost its power".to_owned()),
    }
}

/// Someone who follows the guide.
struct Reader<'a> {
    lan: &'a Lan,
    /// The nodes that have power, with the numbers of their hosts.
    nodes: Vec<(usize, Machine<'a>)>,
}

impl Reader<'_> {
    /// Saves a file on all nodes, or runs commands until they print the `expected` lines.
    fn follow(&mut self, block: &Block<'_>, expected: Option<&str>) -> Result<()> {
        if block.label == "survivor" && self.nodes.len() == NODES {
            self.cut_power()?;
        }
        match (block.language, expected) {
            ("text", _) => Ok(()),
            ("c", _) => {
                self.run("both", "printf %s \"$1\" > \"$0\"", &[block.label.into(), block.text.into()]).map(drop)
            }
            ("sh", None) => self.run(block.label, block.text, &[]).and_then(|_| self.deliver_copies()),
            ("sh", Some(expected)) => retry_until_ok(|| {
                let words = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
                let output = self.run(block.label, block.text, &[])?;
                let missing = expected.lines().find(|line| !words(&output).contains(&words(line)));
                missing.map_or(Ok(()), |line| Err(format!("`{line}` is not in:\n{output}")))
            }),
            (other, _) => Err(format!("a block of the unknown kind `{other}`")),
        }
    }

    /// Runs a script in root's home folder at a place. Returns what it prints.
    fn run(&self, place: &str, script: &str, arguments: &[PathBuf]) -> Result<String> {
        if place == "client" {
            return run_script(self.lan.host(NODES).map_err(to_text)?.command("sh"), script, arguments);
        }
        let is_meant = |node: usize| ["both", "survivor", &lan::host_name(node)].contains(&place);
        let script = format!("cd /root\n{script}");
        let meant = self.nodes.iter().filter(|(node, _)| is_meant(*node));
        let outputs: Vec<String> =
            meant.map(|(_, machine)| run_on(machine, &script, arguments)).collect::<Result<_>>()?;
        if outputs.is_empty() { Err(format!("there is no place `{place}`")) } else { Ok(outputs.concat()) }
    }

    /// Completes what the stand-in for `scp` has begun.
    fn deliver_copies(&self) -> Result<()> {
        for (_, machine) in &self.nodes {
            let copy = run_on(machine, TAKE_COPY, &[])?;
            let [target, mode, content] = copy.lines().collect::<Vec<_>>()[..] else { continue };
            let (address, path) = target.split_once(':').ok_or("scp has no host")?;
            let receiver = self.nodes.iter().find(|(node, _)| lan::address(*node, 0).to_string() == address);
            let (_, receiver) = receiver.ok_or_else(|| format!("no node has the address {address}"))?;
            run_on(receiver, "echo $2 | base64 -d > $0; chmod $1 $0", &[path.into(), mode.into(), content.into()])?;
        }
        Ok(())
    }

    /// Takes the node with the address off the network, and ends all its processes at once.
    fn cut_power(&mut self) -> Result<()> {
        let holder = self.nodes.iter().position(|(_, machine)| run_on(machine, HAS_ADDRESS, &[]).is_ok());
        let (node, machine) = self.nodes.remove(holder.ok_or("no node has the address")?);
        self.lan.cut(0, node);
        drop(machine);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocks_have_a_language_a_label_and_their_lines() {
        let page = "Run:\n```sh n1\ncrm status\n```\n```text\nOnline\n```\nDone.\n";
        let block = |language, label, text| Block { language, label, text };
        assert_eq!(blocks(page), [block("sh", "n1", "crm status\n"), block("text", "", "Online\n")]);
    }
}
