//! Follows the guides, word for word, on two systems with systemd.
//!
//! The word after `sh` in a block's first line says where its commands run. A `text` block has all that the commands before it
//! print, and they are repeated until they do. The node with the address loses its power before the first block for the `survivor`.
//! Debian's fence agent switches the nodes through simulated IPMI controllers. The `arbiter` is a system on the `client`'s host.

use super::migration::{retry_until_ok, run_on, to_text};
use std::{
    fs,
    path::PathBuf,
    process::Command,
    sync::{
        Mutex, MutexGuard, OnceLock,
        atomic::{AtomicUsize, Ordering},
        mpsc,
    },
    thread,
    time::Duration,
};
use testkit::{
    lan::{self, Lan},
    machine::Machine,
};
use xtask::deb::{Audience, pack, repository, run_script};
use xtask::{Result, generation::OLDER, layout, packages, stage::Stage};

/// Prepares a system, with stand-ins for what virtual hosts lack.
const SET_UP: &str = include_str!("guide-setup.sh");

/// Interval between checks whether a controller wants to switch its node.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Names of days and months, which differ between two runs.
const CALENDAR: &str = "Mon Tue Wed Thu Fri Sat Sun Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec";

/// The number of nodes. The next host is the client, which also has the IPMI controllers.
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
    /// Where commands run.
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

/// Moves the set-up by hand before step 2, which destroys that cluster again. One run then tests both ways.
fn with_alternative_first(page: &str) -> Option<String> {
    let (steps, alternative) = page.split_once("\n## Setting up without pcs")?;
    let (installation, rest) = steps.split_once("\n## 2.")?;
    Some([installation, alternative, rest].concat())
}

fn read_page(name: &str) -> Result<String> {
    fs::read_to_string(layout::root().join("docs/guide").join(name)).map_err(to_text)
}

/// Returns the shell commands of a page in `docs/guide`, block by block.
pub(super) fn read_commands(name: &str) -> Result<Vec<String>> {
    let page = read_page(name)?;
    Ok(blocks(&page).iter().filter(|block| block.language == "sh").map(|block| block.text.to_owned()).collect())
}

/// Returns the lines of an output without what differs between two runs: dates, numbers that are no part of a name, the DC, and
/// the author of the last change.
fn comparable(output: &str) -> Vec<String> {
    let mask = |word: &str| {
        let is_number = |part: &str| part.starts_with(|first: char| first.is_ascii_digit());
        let is_day = |part: &str| CALENDAR.split(' ').any(|name| name == part);
        let parts = word.split(|sign: char| !sign.is_ascii_alphanumeric());
        parts.map(|part| if is_number(part) || is_day(part) { "#" } else { part }).collect::<Vec<_>>().join(" ")
    };
    let lines = output.trim().lines().filter(|line| !line.contains("Current DC:") && !line.contains("Last change:"));
    lines.map(|line| line.split_whitespace().map(mask).collect::<Vec<_>>().join(" ")).collect()
}

/// Follows the guides to the first cluster and to the libraries.
pub(crate) fn follow_first_steps(stage: &Stage) -> Result<()> {
    with_reader("guide", stage, |reader| {
        let first = with_alternative_first(&read_page("first-cluster.md")?);
        reader.follow_page(&first.ok_or("the guide lacks its set-up without pcs")?)?;
        reader.follow_page(&read_page("libraries.md")?)?;

        reader.lost.get().ok_or("no node has lost its power")?;
        if reader.reboots.load(Ordering::Relaxed) != 1 {
            return Err("the test of fencing has not rebooted exactly one node".to_owned());
        }
        [HAS_ADDRESS, RUNS_SYSTOLE].into_iter().try_for_each(|check| reader.run("survivor", check, &[]).map(drop))
    })
}

/// Sets up the first cluster, and follows the guides to operating and troubleshooting it. They must get no node fenced.
pub(crate) fn follow_operations(stage: &Stage) -> Result<()> {
    with_reader("operations", stage, |reader| {
        let first = read_page("first-cluster.md")?;
        reader.follow_page(first.split_once("\n## 5.").ok_or("the guide lacks its step 5")?.0)?;

        let reboots = reader.reboots.load(Ordering::Relaxed);
        reader.follow_page(&read_page("operate.md")?)?;
        reader.follow_page(&read_page("troubleshoot.md")?)?;
        if reader.reboots.load(Ordering::Relaxed) == reboots { Ok(()) } else { Err("a node was fenced".to_owned()) }
    })
}

/// Boots the systems with packages of the staged files, and supplies their power while `read` runs. `name` is that of a directory.
fn with_reader(name: &str, stage: &Stage, read: impl FnOnce(&Reader<'_>) -> Result<()>) -> Result<()> {
    packages::for_check()?;
    let folder = layout::target()?.join(name);
    let archive = [folder.join("archive")];
    run_script(Command::new("sh"), include_str!("guide-archive.sh"), &archive)?;
    let packages = folder.join("packages");
    let arguments = [
        archive[0].clone(),
        repository::write(&packages, &OLDER, &pack(stage, &packages, Audience::Tests)?, Audience::Tests)?,
    ];
    let lan = Lan::start(NODES + 1, 1, 0, &folder.join("disks")).map_err(to_text)?;
    let boot = |host| -> Result<Machine> {
        let machine = lan.host(host).and_then(Machine::boot).map_err(to_text)?;
        run_on(&machine, SET_UP, &arguments)?;
        Ok(machine)
    };
    let nodes = (0..NODES).map(|node| Ok(Mutex::new(Some(boot(node)?)))).collect::<Result<_>>()?;
    let reader =
        Reader { lan: &lan, nodes, arbiter: boot(NODES)?, lost: OnceLock::new(), reboots: AtomicUsize::new(0) };
    reader.run("both", "systemctl start corosync pacemaker # as Debian's packages do", &[])?;
    reader.run("client", include_str!("guide-ipmi.sh"), &archive)?;
    let (reader, (reading, end)) = (&reader, mpsc::channel::<()>());
    thread::scope(|scope| {
        let power = scope.spawn(move || {
            while end.recv_timeout(POLL_INTERVAL) == Err(mpsc::RecvTimeoutError::Timeout) {
                (0..NODES).try_for_each(|node| reader.obey_controller(node))?;
            }
            Ok(())
        });
        let followed = read(reader);
        drop(reading);
        power.join().unwrap_or_else(|_| Err("the power supply has crashed".to_owned())).and(followed)
    })
}

/// Someone who follows the guide.
struct Reader<'a> {
    lan: &'a Lan,
    /// The system of each node, while it has power.
    nodes: Vec<Mutex<Option<Machine>>>,
    arbiter: Machine,
    /// The node that the reader has turned off. It needs longer to boot than the rest of the guide.
    lost: OnceLock<usize>,
    reboots: AtomicUsize,
}

impl Reader<'_> {
    fn machine(&self, node: usize) -> MutexGuard<'_, Option<Machine>> {
        self.nodes[node].lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    /// Runs all blocks of a page. The error names the block that fails.
    fn follow_page(&self, page: &str) -> Result<()> {
        let blocks = blocks(page);
        for (index, block) in blocks.iter().enumerate() {
            let expected = blocks.get(index + 1).filter(|next| next.language == "text").map(|next| next.text);
            self.follow(block, expected).map_err(|reason| format!("{reason}\nin:\n{}", block.text))?;
        }
        Ok(())
    }

    /// Runs commands until they print what is `expected`.
    fn follow(&self, block: &Block<'_>, expected: Option<&str>) -> Result<()> {
        if block.label == "survivor" && self.lost.get().is_none() {
            self.cut_power()?;
        }
        match (block.language, expected) {
            ("text", _) => Ok(()),
            ("sh", None) => self.run(block.label, block.text, &[]).and_then(|_| self.deliver_copies()),
            ("sh", Some(expected)) => retry_until_ok(|| {
                let output = self.run(block.label, &format!("exec 2>&1\n{}", block.text), &[])?;
                if comparable(&output) == comparable(expected) {
                    Ok(())
                } else {
                    Err(format!("the output is:\n{output}"))
                }
            }),
            (other, _) => Err(format!("a block of the unknown kind `{other}`")),
        }
    }

    /// Runs a script in root's home folder at a place. Returns what it prints.
    fn run(&self, place: &str, script: &str, arguments: &[PathBuf]) -> Result<String> {
        if place == "client" {
            return run_script(self.lan.host(NODES).map_err(to_text)?.command("sh"), script, arguments);
        }
        if place == "arbiter" {
            return run_on(&self.arbiter, script, arguments);
        }
        let is_meant = |node: &usize| ["both", "survivor", &lan::host_name(*node)].contains(&place);
        let script = format!("cd /root\n{script}");
        let run = |node| self.machine(node).as_ref().map(|machine| run_on(machine, &script, arguments));
        let outputs: Vec<String> = (0..NODES).filter(is_meant).filter_map(run).collect::<Result<_>>()?;
        if outputs.is_empty() { Err(format!("`{place}` is no place with power")) } else { Ok(outputs.concat()) }
    }

    /// Completes what the stand-in for `scp` has begun.
    fn deliver_copies(&self) -> Result<()> {
        let copy = self.run("both", TAKE_COPY, &[])?;
        let [target, mode, content] = copy.lines().collect::<Vec<_>>()[..] else { return Ok(()) };
        let (address, path) = target.split_once(':').ok_or("scp has no host")?;
        let receiver = (0..NODES).find(|node| lan::address(*node, 0).to_string() == address);
        let receiver = lan::host_name(receiver.ok_or_else(|| format!("no node has the address {address}"))?);
        self.run(&receiver, "echo $2 | base64 -d > $0; chmod $1 $0", &[path.into(), mode.into(), content.into()])
            .map(drop)
    }

    /// Returns a file of a node's IPMI controller.
    fn controller_file(&self, node: usize, name: &str) -> Result<PathBuf> {
        Ok(self.lan.host(NODES).map_err(to_text)?.path(&format!("/run/ipmi/{}/{name}", lan::host_name(node))))
    }

    /// Switches a node if its controller has been told to.
    fn obey_controller(&self, node: usize) -> Result<()> {
        let file = self.controller_file(node, "request")?;
        let Ok(request) = fs::read_to_string(&file) else { return Ok(()) };
        fs::remove_file(file).map_err(to_text)?;
        self.switch(node, request.trim() == "1")
    }

    /// Starts a node's system, or ends all its processes at once.
    fn switch(&self, node: usize, is_on: bool) -> Result<()> {
        let mut machine = self.machine(node);
        machine.take_if(|_| !is_on);
        let (new, power) = (self.controller_file(node, "power.new")?, self.controller_file(node, "power")?);
        fs::write(&new, u8::from(is_on).to_string()).and_then(|()| fs::rename(&new, power)).map_err(to_text)?;
        if is_on && machine.is_none() && self.lost.get() != Some(&node) {
            *machine = Some(self.lan.host(node).and_then(Machine::boot_again).map_err(to_text)?);
            self.reboots.fetch_add(1, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Turns off the node with the address. Its host keeps the address, and so leaves the network.
    fn cut_power(&self) -> Result<()> {
        let holder = (0..NODES).find(|node| self.run(&lan::host_name(*node), HAS_ADDRESS, &[]).is_ok());
        let holder = holder.ok_or("no node has the address")?;
        self.lan.cut(0, *self.lost.get_or_init(|| holder));
        self.switch(holder, false)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outputs_may_differ_only_in_dates_and_numbers() {
        let output = comparable("Tue Dec  9 10:00:01\n  * Online: [ n1 n2 ]\ntime=0.1 ms");
        assert_eq!(output, comparable("Wed Jan 10 09:59:59\n  * Online: [ n1 n2 ]\ntime=12.5 ms\n"));
        assert_ne!(output, comparable("Tue Dec  9 10:00:01\n  * Online: [ n1 n3 ]\ntime=0.1 ms"));
        assert_ne!(output, comparable("  * Online: [ n1 n2 ]"));
    }

    #[test]
    fn blocks_have_a_language_a_label_and_their_lines() {
        let page = "Run:\n```sh n1\ncrm status\n```\n```text\nOnline\n```\nDone.\n";
        let block = |language, label, text| Block { language, label, text };
        assert_eq!(blocks(page), [block("sh", "n1", "crm status\n"), block("text", "", "Online\n")]);
    }
}
