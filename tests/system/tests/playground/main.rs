//! Types the guide's sessions into a terminal, and rehearses CIBs of real clusters.
//!
//! In a session, a line that begins with a prompt is typed. The lines below it are parts of its output, and the command is repeated
//! until it prints them.

use harness::{Test, hosts};
use nix::{
    pty::openpty,
    sys::signal::{Signal, kill},
    unistd::Pid,
};
use playground::PROMPT;
use std::{
    fs::{self, File},
    io::{self, Read, Write},
    path::Path,
    process::{self, Child, Command},
    sync::mpsc::{self, Receiver},
    thread,
    time::{Duration, Instant},
};
use testkit::{scheduler_cases::DEBIAN, waiting::poll};
use xtask::{Result, layout, packages, run, stage::Stage};

const TIMEOUT: Duration = Duration::from_secs(300);
const PROMPTS: [&str; 2] = [PROMPT, "n2# "];

/// Cases of the scheduler that were saved from real clusters, each with parts of its status once it has settled.
const REAL_CIBS: [(&str, &str); 5] = [
    ("bug-5143-ms-shuffle", "Online: [ hex-1 hex-2 hex-3 ]\nfs-md0 (ocf:heartbeat:Filesystem): Started\nPromoted: ["),
    ("bug-cl-5247", "prmDB2 (ocf:heartbeat:VirtualDomain): Started bl460g8n4\nPromoted: [ pgsr0"),
    ("bundle-order-fencing", "Promoted: [ controller-0 controller-1 controller-2 ]\ncinder-volume): Started"),
    ("promoted-partially-demoted-group", "sd01-0 (stonith:fence_xvm): Started sd01-1\niSCSILogicalUnit): Started"),
    ("remote-reconnect-delay", "remote-rsc (ocf:heartbeat:Dummy): Started remote-rhel7-3\nLSBDummy): Started"),
];

fn main() -> std::process::ExitCode {
    let tests = [Test::new("playground-guide", follow), Test::new("playground-cibs", rehearse)];
    harness::Program { set_up: hosts::set_up, width: 1 }.run(Ok(harness::select(tests)))
}

/// Follows the guide, and leaves with Ctrl-C.
fn follow(stage: &Stage) -> Result<()> {
    let page = fs::read_to_string(layout::root().join("docs/guide/playground.md")).map_err(to_text)?;
    let mut terminal = Terminal::start(stage, None)?;
    for block in page.split("```console\n").skip(1) {
        terminal.play(block.split("```").next().unwrap_or_default())?;
    }

    let nodes = terminal.enter("nodes")?;
    let url = nodes.split_whitespace().find(|word| word.starts_with("http://127.0.0.1:")).ok_or("n1 has no page")?;
    let fetch = || run::output(Command::new("curl").args(["--noproxy", "*", "--max-time", "30", "-sS", url]));
    poll(TIMEOUT, || fetch().ok().filter(|page| page.contains("/resource/vip")))
        .ok_or("n1's page does not show vip")?;

    // Ctrl-C in a shell leaves the playground running. Then a second prompt takes the power from under that shell.
    // A busy bash can miss a Ctrl-C just after its prompt, so it goes to a program that prints one.
    terminal.enter("shell n2")?;
    terminal.enter("sh -c 'printf \"n%s# \" 2; exec sleep infinity'")?;
    terminal.keyboard.write_all(b"\x03").map_err(to_text)?;
    terminal.await_prompt()?;
    Terminal::start(stage, None)?.enter("off n2")?;
    terminal.await_prompt()?;
    terminal.play(include_str!("mistakes.session"))?;
    if Path::new("/etc/playground-was-here").exists() {
        return Err("a node has written to this machine's /etc".to_owned());
    }

    terminal.leave(|terminal| terminal.keyboard.write_all(b"\x03"))
}

/// Rehearses an unusable file, a CIB with every kind of agent, and [`REAL_CIBS`].
fn rehearse(stage: &Stage) -> Result<()> {
    let refusal = Terminal::start(stage, Some(&layout::root().join("Makefile"))).err().unwrap_or_default();
    if !refusal.contains("Makefile: it is not well-formed XML: line 1") {
        return Err(format!("the error for an unusable CIB does not name the cause: {refusal}"));
    }

    let mut terminal = Terminal::start(stage, Some(&layout::root().join("xtask/playground/src/files/every-kind.xml")))?;
    terminal.check_rehearsal()?;
    terminal.play(include_str!("every-kind.session"))?;
    terminal.leave(|terminal| Ok(kill(Pid::from_raw(terminal.console.id().cast_signed()), Signal::SIGKILL)?))?;

    let cases = packages::pacemaker_source_of(DEBIAN[0])?.join("cts/scheduler/xml");
    for (name, status) in REAL_CIBS {
        println!("rehearsing {name}");
        let mut terminal = Terminal::start(stage, Some(&cases.join(format!("{name}.xml"))))?;
        terminal.play(&format!("{PROMPT}status\n{status}"))?;
        terminal.check_rehearsal()?;
        terminal.leave(|terminal| terminal.keyboard.write_all(b"quit\n"))?;
    }
    Ok(())
}

fn to_text(error: impl std::fmt::Display) -> String {
    error.to_string()
}

/// A playground's console on a pseudo-terminal. Dropping it kills the console.
struct Terminal {
    console: Child,
    keyboard: File,
    screen: Receiver<Vec<u8>>,
}

impl Terminal {
    /// Starts a console, and waits for its prompt.
    fn start(stage: &Stage, cib: Option<&Path>) -> Result<Terminal> {
        let pty = openpty(None, None).map_err(to_text)?;
        // Unlike the originals, these copies are not inherited, so the terminal hangs up when this process exits.
        let keyboard = File::from(pty.master.try_clone().map_err(to_text)?);
        let slave = pty.slave.try_clone().map_err(to_text)?;
        drop(pty);

        // In a background job, the console would inherit an ignored SIGINT.
        let mut command = Command::new("env");
        command
            .args(["--default-signal", "TERM=dumb", "setsid", "--ctty"])
            .arg(testkit::library::program("playground"));
        command.args(["playground", "--name", &format!("test-{}", process::id()), "--stage"]).arg(&stage.root);
        command.arg("--cib").arg(cib.unwrap_or(Path::new("")));
        command.stdin(slave.try_clone().map_err(to_text)?).stdout(slave.try_clone().map_err(to_text)?).stderr(slave);
        let console = command.spawn().map_err(to_text)?;
        drop(command);

        let mut output = keyboard.try_clone().map_err(to_text)?;
        let (sender, screen) = mpsc::sync_channel(1024);
        thread::spawn(move || {
            let mut buffer = [0; 4096];
            while let Ok(length @ 1..) = output.read(&mut buffer)
                && sender.send(buffer[..length].to_vec()).is_ok()
            {}
        });

        let terminal = Terminal { console, keyboard, screen };
        terminal.await_prompt().map(|_| terminal)
    }

    /// Returns all output up to the next prompt.
    fn await_prompt(&self) -> Result<String> {
        let deadline = Instant::now() + TIMEOUT;
        let mut output = String::new();
        while !PROMPTS.iter().any(|prompt| output.ends_with(prompt)) {
            let more = self.screen.recv_timeout(deadline.saturating_duration_since(Instant::now()));
            output += &String::from_utf8_lossy(&more.map_err(|_| format!("no prompt after:\n{output}"))?);
        }
        Ok(output)
    }

    /// Types a command, and returns its output without the echo.
    fn enter(&mut self, command: &str) -> Result<String> {
        writeln!(self.keyboard, "{command}").map_err(to_text)?;
        Ok(self.await_prompt()?.split_once('\n').unwrap_or_default().1.to_owned())
    }

    fn play(&mut self, session: &str) -> Result<()> {
        let squeeze = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
        let typed = |line: &str| PROMPTS.iter().find_map(|prompt| line.strip_prefix(prompt)).map(str::to_owned);

        for step in session.lines().collect::<Vec<_>>().chunk_by(|_, next| typed(next).is_none()) {
            let command = typed(step[0]).ok_or_else(|| format!("`{}` has no prompt", step[0]))?;
            let expected = &step[1..];
            let deadline = Instant::now() + TIMEOUT;

            let mut output = self.enter(&command)?;
            while let Some(missing) = expected.iter().find(|line| !squeeze(&output).contains(&squeeze(line))) {
                if Instant::now() > deadline {
                    return Err(format!("`{command}` does not print `{missing}`:\n{output}"));
                }
                thread::sleep(Duration::from_secs(1));
                output = self.enter(&command)?;
            }
            if expected.is_empty() && output.to_lowercase().contains("error:") {
                return Err(format!("`{command}` failed:\n{output}"));
            }
        }
        Ok(())
    }

    /// Returns the names of the hosts.
    fn hosts(&mut self) -> Result<Vec<String>> {
        let table = self.enter("nodes")?;
        let rows = table.lines().filter(|row| row.contains(" 10.77."));
        Ok(rows.filter_map(|row| row.split(' ').next()).map(str::to_owned).collect())
    }

    /// Checks that the cluster settles without a failure, and that every host has only stubs and no route out.
    fn check_rehearsal(&mut self) -> Result<()> {
        let hosts = self.hosts()?;
        let first = hosts.first().ok_or("there are no hosts")?;
        self.play(&format!("{PROMPT}run {first} crm_resource --wait --timeout 240s"))?;
        let status = self.enter("status")?;
        if ["Failed", "FAILED", "OFFLINE", "UNCLEAN"].iter().any(|word| status.contains(word)) {
            return Err(format!("the rehearsed cluster has failures:\n{status}"));
        }

        let script = "sh /mnt/tests/system/tests/playground/check-isolation.sh";
        hosts.iter().try_for_each(|host| self.play(&format!("{PROMPT}run {host} {script}")))
    }

    /// Ends the console, and checks that none of the playground's processes is left. They alone hold its mounts and networks.
    fn leave(mut self, end: impl FnOnce(&mut Terminal) -> io::Result<()>) -> Result<()> {
        let mut processes = descendants(&self.console.id().to_string());
        if processes.len() < 10 {
            return Err(format!("the daemons are not among the console's descendants: {processes:?}"));
        }

        end(&mut self).map_err(to_text)?;
        let is_running = |pid: &String| fs::read_link(format!("/proc/{pid}/ns/mnt")).is_ok();
        let has_ended = poll(TIMEOUT, || {
            processes.retain(is_running);
            processes.is_empty().then_some(())
        });
        has_ended.ok_or_else(|| format!("processes are left: {processes:?}"))
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        let _ignored = self.console.kill().and_then(|()| self.console.wait()); // it may have exited
    }
}

/// Returns the ids of a process and all its descendants.
fn descendants(pid: &str) -> Vec<String> {
    let threads = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let children: String =
        threads.filter_map(|thread| fs::read_to_string(thread.path().join("children")).ok()).collect();
    children.split_whitespace().flat_map(descendants).chain([pid.to_owned()]).collect()
}
