//! The playground's prompt. It passes commands to the server, and runs those for a node on the user's terminal.

use super::server;
use nix::sys::termios::{SetArg, tcgetattr, tcsetattr};
use sandbox::{nodes::ENVIRONMENT, orders::HELP};
use std::{
    io::{self, BufRead, IsTerminal, Write},
    os::unix::net::UnixStream,
    process::{Command, Stdio},
    time::Duration,
};
use xtask::Result;

/// What the console prints when it waits for a command.
pub const PROMPT: &str = "playground> ";

/// Timeout for a reply. It covers the start of a large cluster.
const REPLY_TIMEOUT: Duration = Duration::from_secs(600);

/// The commands that the console adds to the orders.
const OWN_HELP: &str = "\
shell NODE                    open a root shell
quit                          leave; so do Ctrl-C and Ctrl-D";

/// A prompt for the playground with a name.
pub(super) struct Console<'a> {
    name: &'a str,
}

/// What the server has answered.
struct Reply {
    text: String,
    server_pid: i32,
}

impl Console<'_> {
    pub(super) fn new(name: &str) -> Console<'_> {
        Console { name }
    }

    pub(super) fn has_server(&self) -> bool {
        self.connect().is_ok()
    }

    /// Carries out commands until `quit` or the end of the input. In a script, the first failed command is an error.
    pub(super) fn run(&self) -> Result<()> {
        println!("\n{}\n\n{HELP}\n{OWN_HELP}\n", self.ask("nodes")?.text);
        loop {
            let _ignored = write!(io::stdout(), "{PROMPT}").and_then(|()| io::stdout().flush()); // closed pipe
            let mut line = Vec::new();
            if io::stdin().lock().read_until(b'\n', &mut line).unwrap_or(0) == 0 {
                println!();
                return Ok(());
            }

            let line = String::from_utf8_lossy(&line);
            if matches!(line.trim(), "quit" | "exit") {
                return Ok(());
            }
            match self.execute(line.trim()) {
                Err(reason) if io::stdin().is_terminal() && self.has_server() => println!("error: {reason}"),
                outcome => outcome?,
            }
        }
    }

    fn execute(&self, line: &str) -> Result<()> {
        let (verb, arguments) = split_word(line);
        match (verb, split_word(arguments)) {
            ("", _) => {}
            ("help", _) => println!("{HELP}\n{OWN_HELP}"),
            ("shell", (node, "")) if !node.is_empty() => self.enter(node, "bash; true")?,
            ("run", (node, script)) if !script.is_empty() => self.enter(node, script)?,
            _ => println!("{}", self.ask(line)?.text),
        }
        Ok(())
    }

    /// Runs a shell script on a node.
    fn enter(&self, node: &str, script: &str) -> Result<()> {
        // The node's process id is only valid in the server's namespaces.
        let entrance = self.ask(&format!("entrance {node}"))?;
        let mut command = Command::new("nsenter");
        command.args(["--mount", "--pid", "--target", &entrance.server_pid.to_string()]).args(entrance.text.split(' '));
        command.env_clear().envs(ENVIRONMENT).envs(std::env::var_os("TERM").map(|term| ("TERM", term)));

        // With a terminal of its own, the command gets Ctrl-C and job control, and the playground survives both.
        let terminal = tcgetattr(io::stdin()).ok();
        if terminal.is_some() {
            command.args(["script", "--quiet", "--return", "--command", script, "/dev/null"]);
        } else {
            command.args(["bash", "-c", script]).stdin(Stdio::null());
        }
        let status = command.status().map_err(|error| format!("nsenter: {error}"))?;

        // If the node has lost its power, `script` has left the terminal in raw mode.
        if let Some(settings) = terminal {
            tcsetattr(io::stdin(), SetArg::TCSANOW, &settings).map_err(|error| format!("the terminal: {error}"))?;
        }
        match status.code() {
            Some(0) => Ok(()),
            Some(code) => Err(format!("the command on {node} exited with status {code}")),
            None => Err(format!("the command was killed, or {node} has lost its power")),
        }
    }

    fn connect(&self) -> io::Result<UnixStream> {
        UnixStream::connect_addr(&server::address(self.name)?)
    }

    fn ask(&self, request: &str) -> Result<Reply> {
        let exchange = || -> io::Result<Reply> {
            let mut stream = self.connect()?;
            let server_pid = server::require_root(&stream)?;
            stream.set_read_timeout(Some(REPLY_TIMEOUT))?;
            writeln!(stream, "{request}")?;
            Ok(Reply { text: io::read_to_string(stream)?, server_pid })
        };
        let reply = exchange().map_err(|error| format!("the playground does not answer: {error}"))?;

        match reply.text.split_once('\n') {
            Some((server::DONE, text)) => Ok(Reply { text: text.trim_end().to_owned(), ..reply }),
            Some((_, reason)) => Err(reason.to_owned()),
            None => Err("the playground has exited".to_owned()),
        }
    }
}

/// Returns the first word of a text, and the rest.
fn split_word(text: &str) -> (&str, &str) {
    text.split_once(char::is_whitespace).map_or((text, ""), |(word, rest)| (word, rest.trim_start()))
}
