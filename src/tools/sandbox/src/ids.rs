//! The users and groups of a sandbox.
//!
//! Root's sandbox has the machine's ids. In a user's, the user is root, and all other ids are the user's subordinate ones, if there
//! are any. An assistant that stays outside the user namespace sets this up. It then tells the server who owns the machine's files,
//! which the namespace shows as nobody's.

use crate::{Result, nodes::ENVIRONMENT, protocol};
use nix::{
    sched::{CloneFlags, unshare},
    unistd::{User, getegid, geteuid, getppid},
};
use std::{
    env,
    ffi::OsString,
    fs::{self, Metadata},
    io,
    net::Shutdown,
    os::{
        fd::{AsFd, OwnedFd},
        unix::{fs::MetadataExt, net::UnixStream},
    },
    path::Path,
    process::{Child, Command, Stdio},
};

/// The first argument of the assistant.
pub const ROLE: &str = "--assistant";

/// The number of ids beside root's that a sandbox can use, and the number that it needs to have `nobody`.
const IDS_MAX: u64 = 65535;
const NOBODY: u32 = 65534;

/// Why a sandbox has only one user, or `None` if it has several.
type Shortage = Option<String>;

/// The process outside the user namespace.
#[derive(Debug)]
pub(crate) struct Assistant {
    pub(crate) process: Child,
    /// The socket for [`Owners`]. The assistant exits when it is closed.
    pub(crate) socket: UnixStream,
    /// What to tell a user whose sandbox has only one user.
    pub(crate) warning: Option<String>,
}

/// Makes this process root of a new user namespace, and its next child the first process of a PID namespace.
pub(crate) fn enter_namespaces() -> io::Result<Assistant> {
    let name = user_name();
    let (socket, assistants_end) = UnixStream::pair()?;
    let process = Command::new(env::current_exe()?)
        .arg(ROLE)
        .env_clear()
        .envs(ENVIRONMENT)
        .stdin(OwnedFd::from(assistants_end))
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()?;

    unshare(CloneFlags::CLONE_NEWUSER | CloneFlags::CLONE_NEWPID)?;
    protocol::write(&socket, &())?;
    let shortage = protocol::read::<Result<Shortage>>(&socket)?.map_err(io::Error::other)?;

    let advise = |cause| {
        format!(
            "the nodes have only one user, so su, runuser and agents such as pgsql will fail: {cause}.\n  \
             An administrator can install uidmap (Debian) or shadow-utils (Red Hat), and give you an unused range:\n  \
             usermod --add-subuids 200000-265535 --add-subgids 200000-265535 {name}"
        )
    };
    Ok(Assistant { process, socket, warning: shortage.map(advise) })
}

/// Is the assistant: maps the ids of its parent's namespace, and then answers questions about owners.
pub fn assist() -> Result<u8> {
    let serve = || -> io::Result<()> {
        let socket = UnixStream::from(io::stdin().as_fd().try_clone_to_owned()?);
        protocol::read::<()>(&socket)?;
        protocol::write(&socket, &map_ids().map_err(|error| error.to_string()))?;

        // The user's own files are root's in the sandbox.
        let translate = |id: u32, own: u32| if id == own { 0 } else { id };
        while let Ok(path) = protocol::read::<OsString>(&socket) {
            let file = fs::symlink_metadata(path).ok();
            let ids =
                file.map(|file| (translate(file.uid(), geteuid().into()), translate(file.gid(), getegid().into())));
            protocol::write(&socket, &ids)?;
        }
        Ok(())
    };
    serve().map(|()| 0).map_err(|_| format!("{ROLE} is only for the sandbox's own use"))
}

fn map_ids() -> io::Result<Shortage> {
    let launcher = Path::new("/proc").join(getppid().to_string());

    // Root would otherwise lose access to other users' files, such as the checkout of someone who runs sudo.
    if geteuid().is_root() {
        for map in ["uid_map", "gid_map"] {
            let own = fs::read_to_string(Path::new("/proc/self").join(map))?;
            let ranges = own.lines().map(|line| line.split_whitespace().collect::<Vec<_>>());
            let same: Vec<String> =
                ranges.filter(|words| words.len() == 3).map(|words| [words[0], words[0], words[2]].join(" ")).collect();
            fs::write(launcher.join(map), same.join("\n"))?;
        }
        return Ok(None);
    }

    let users = map_subordinates("newuidmap", "/etc/subuid", geteuid().into());
    if users.is_err() {
        fs::write(launcher.join("uid_map"), format!("0 {} 1", geteuid()))?;
    }
    let groups = users.and_then(|()| map_subordinates("newgidmap", "/etc/subgid", getegid().into()));
    if groups.is_err() {
        fs::write(launcher.join("setgroups"), "deny")?;
        fs::write(launcher.join("gid_map"), format!("0 {} 1", getegid()))?;
    }
    Ok(groups.err())
}

/// Has a privileged program map id 0 to the user's `own` one, and the others to the range that a file grants.
fn map_subordinates(program: &str, file: &str, own: u32) -> Result<()> {
    let name = user_name();
    let grants = fs::read_to_string(file).unwrap_or_default();
    let (first, count) = find_range(&grants, &[&name, &geteuid().to_string()])
        .ok_or_else(|| format!("{file} has no range of {NOBODY} ids for {name}"))?;

    let mut command = Command::new(program);
    command
        .arg(getppid().to_string())
        .args([0, own.into(), 1, 1, first, count.min(IDS_MAX)].map(|id: u64| id.to_string()));
    let outcome = command.output().map_err(|error| format!("{program}: {error}"))?;
    if outcome.status.success() { Ok(()) } else { Err(String::from_utf8_lossy(&outcome.stderr).trim().to_owned()) }
}

/// Returns the first id and the size of a range in subuid(5) that is large enough, and belongs to one of these names.
fn find_range(grants: &str, names: &[&str]) -> Option<(u64, u64)> {
    let parse = |line: &str| match line.trim().split(':').collect::<Vec<_>>()[..] {
        [name, first, count] if names.contains(&name) => Some((first.parse().ok()?, count.parse().ok()?)),
        _ => None,
    };
    grants.lines().filter_map(parse).find(|(_, count)| *count >= u64::from(NOBODY))
}

fn user_name() -> String {
    User::from_uid(geteuid()).ok().flatten().map_or_else(|| geteuid().to_string(), |user| user.name)
}

/// The server's way to ask the assistant. Dropping it ends that one.
#[derive(Debug)]
pub(crate) struct Owners {
    socket: UnixStream,
    has_several_users: bool,
}

impl Owners {
    pub(crate) fn new(socket: UnixStream) -> Owners {
        let ranges = fs::read_to_string("/proc/self/gid_map").map_or(0, |map| map.lines().count());
        Owners { socket, has_several_users: ranges > 1 }
    }

    /// Returns the user and the group that a file of the machine should have in the sandbox.
    pub(crate) fn find(&self, path: &Path, seen: &Metadata) -> io::Result<(u32, u32)> {
        let ids = (seen.uid(), seen.gid());
        if !self.has_several_users || (seen.uid() != NOBODY && seen.gid() != NOBODY) {
            return Ok(ids);
        }

        protocol::write(&self.socket, &path.as_os_str())?;
        Ok(protocol::read::<Option<(u32, u32)>>(&self.socket)?.unwrap_or(ids))
    }
}

impl Drop for Owners {
    fn drop(&mut self) {
        let _ignored = self.socket.shutdown(Shutdown::Both); // the assistant may be gone
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_large_range_of_the_user_is_taken() {
        let grants = "ann:100000:65536\nbob:200000:1000\nbob:x:y\n1001:300000:65536\n";
        assert_eq!(find_range(grants, &["bob", "1001"]), Some((300_000, 65536)));
        assert_eq!(find_range(grants, &["bob", "1002"]), None);
    }
}
