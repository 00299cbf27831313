//! A power switch for virtual hosts, like the one in a rack. It listens on one of their networks. A fence agent
//! (`fence_outlet`) sends it UDP datagrams to cut a host's power.
//!
//! A datagram holds one line: `off HOST`, `status HOST` or `list`. The switch answers `off` when no process of the host is
//! left. It does not answer if it cannot tell.

use super::locked;
use crate::lan::{Lan, host_name};
use std::{
    fs::{self, File},
    io::{self, Write},
    net::{SocketAddr, UdpSocket},
    os::unix::fs::PermissionsExt,
    path::Path,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    thread::{self, JoinHandle},
    time::{Duration, SystemTime},
};

/// The agent's name, as in `stonith:fence_outlet`.
pub const AGENT: &str = "fence_outlet";

/// The agent's script.
const SCRIPT: &str = include_str!("fence_outlet");

/// Maximum length of a request in bytes.
const REQUEST_MAX: usize = 256;

/// Maximum time until the switch notices that it must end.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A power cut that the switch confirmed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PowerCut {
    /// When the switch answered.
    pub at: SystemTime,
    /// The host's name.
    pub host: String,
    /// Whether the host had power when the request came.
    pub was_on: bool,
}

/// A running power switch. Dropping it ends its thread.
#[derive(Debug)]
pub struct PowerSwitch {
    /// The address on which it listens.
    pub address: SocketAddr,
    shared: Arc<Shared>,
    thread: Option<JoinHandle<()>>,
}

#[derive(Debug, Default)]
struct Shared {
    cuts: Mutex<Vec<PowerCut>>,
    /// A file that gets a line for each power cut.
    journal: Mutex<Option<File>>,
    broken: AtomicBool,
    ended: AtomicBool,
}

/// Writes an executable script to a folder, which is created if necessary.
pub fn install_script(folder: &Path, name: &str, script: &str) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    let path = folder.join(name);
    fs::write(&path, script)?;
    fs::set_permissions(path, fs::Permissions::from_mode(0o755))
}

impl PowerSwitch {
    /// Starts a switch for the first `outlets` hosts of a LAN. It listens on the first network of host `at`.
    pub fn start(lan: &Arc<Mutex<Lan>>, outlets: usize, at: usize) -> io::Result<PowerSwitch> {
        let socket = locked(lan).socket(at, 0)?;
        socket.set_read_timeout(Some(POLL_INTERVAL))?;
        let address = socket.local_addr()?;
        let shared = Arc::new(Shared::default());
        let (lan, mine) = (lan.clone(), shared.clone());
        let thread = thread::spawn(move || serve(&socket, &mine, &lan, outlets));
        Ok(PowerSwitch { address, shared, thread: Some(thread) })
    }

    /// Writes the agent to a folder.
    pub fn install_agent(folder: &Path) -> io::Result<()> {
        install_script(folder, AGENT, SCRIPT)
    }

    /// Breaks or repairs the switch. A broken switch receives requests but does nothing.
    pub fn set_broken(&self, broken: bool) {
        self.shared.broken.store(broken, Ordering::Relaxed);
    }

    /// Writes `cut HOST` to a file for each power cut, when the host's processes have ended and before the switch answers.
    pub fn report_to(&self, journal: File) {
        *locked(&self.shared.journal) = Some(journal);
    }

    /// Returns all power cuts that the switch has confirmed, oldest first.
    #[must_use]
    pub fn power_cuts(&self) -> Vec<PowerCut> {
        locked(&self.shared.cuts).clone()
    }
}

impl Drop for PowerSwitch {
    fn drop(&mut self) {
        self.shared.ended.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            // A panic of the thread has already been printed.
            let _ignored = thread.join();
        }
    }
}

/// Answers requests for the first `outlets` hosts until the switch is dropped. Ignores them while it is broken.
fn serve(socket: &UdpSocket, shared: &Shared, lan: &Mutex<Lan>, outlets: usize) {
    let mut request = [0; REQUEST_MAX];
    while !shared.ended.load(Ordering::Relaxed) {
        let Ok((length, from)) = socket.recv_from(&mut request) else { continue };
        if shared.broken.load(Ordering::Relaxed) {
            continue;
        }
        let text = String::from_utf8_lossy(&request[..length]).into_owned();
        if let Some(answer) = handle_request(text.trim(), shared, lan, outlets) {
            // A client without an answer repeats its request.
            let _ignored = socket.send_to(format!("{answer}\n").as_bytes(), from);
        }
    }
}

/// Carries out `list`, `status HOST` or `off HOST` and returns the reply. `None` for an unknown request or host.
fn handle_request(request: &str, shared: &Shared, lan: &Mutex<Lan>, outlets: usize) -> Option<String> {
    let names: Vec<String> = (0..outlets).map(host_name).collect();
    if request == "list" {
        return Some(names.join(" "));
    }
    let (verb, name) = request.split_once(' ')?;
    let host = names.iter().position(|known| known == name)?;
    let mut lan = locked(lan);
    let was_on = lan.host(host).is_ok();
    match verb {
        "status" => Some(if was_on { "on" } else { "off" }.to_owned()),
        "off" => {
            // This returns when the last of the host's processes has ended.
            lan.power_off(host);
            locked(&shared.cuts).push(PowerCut { at: SystemTime::now(), host: names[host].clone(), was_on });
            if let Some(journal) = &mut *locked(&shared.journal) {
                journal.write_all(format!("cut {name}\n").as_bytes()).ok()?;
            }
            Some("off".to_owned())
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::Command;

    #[test]
    fn the_agent_can_be_started_and_prints_its_metadata() {
        let temporary = tempfile::tempdir().expect("a temporary directory");
        let folder = temporary.path().join("power");
        PowerSwitch::install_agent(&folder).expect("an agent");
        let options = folder.join("options");
        fs::write(&options, "action=metadata\n").expect("a file");
        let output = Command::new(folder.join(AGENT)).stdin(fs::File::open(options).expect("a file")).output();
        let text = String::from_utf8(output.expect("a program").stdout).expect("text");
        assert!(text.contains("<resource-agent name=\"fence_outlet\""), "{text}");
    }
}
