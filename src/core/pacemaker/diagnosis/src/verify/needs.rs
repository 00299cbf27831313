//! Tests what a start needs, but the validation of common agents leaves out: devices, drivers, users and free ports.
//!
//! Each error is the result of a test that has not passed.

use super::{
    Site,
    storage::{Absent, local_instance},
    warning,
};
use crate::{
    NodeReport,
    readiness::{report::Tested, subjects::agent_name},
};
use core_status::RscId;
use std::path::Path;

/// The exit status of `blkid` for a device without a known signature.
const NO_SIGNATURE: i32 = 2;
/// The state of a listening socket in `/proc/net/tcp`.
const LISTENING: &str = "0A";
const PORT_IN_USE: &str = "another process listens on its port";

/// Tests the needs of a primitive, if its agent is a known one.
pub(super) fn test(site: Site<'_>, rsc: RscId, absent: &Absent<'_>, report: &mut NodeReport) -> Result<(), Tested> {
    let id = &site.status.resources.definition(rsc).id;
    let parameters = site.status.parameters(rsc, Some(site.node));
    let get = |name: &str, default: &'static str| parameters.get(name).map_or(default, String::as_str);
    let is_active = local_instance(site, rsc).is_some();

    match agent_name(site.status, rsc) {
        "Filesystem" => {
            if is_mounted_at_boot(&site.read_text("/etc/fstab"), get("directory", "")) {
                let text =
                    format!("/etc/fstab mounts the directory of {id} at boot, even if another node has it mounted");
                report.warnings.push(warning(id, text, "Remove the entry, or add the option noauto"));
            }
            if is_active {
                return Ok(());
            }
            test_driver(site, get("fstype", ""))?;
            let device = get("device", "");
            test_device(site, device, get("fstype", "")).map_err(|failure| absent.judge(rsc, failure, device, device))
        }
        "pgsql" => {
            test_owner(site, rsc, get("pgdba", "postgres"), report)?;
            if is_active {
                return Ok(());
            }

            // The instance that a package starts listens only on loopback, but holds the lock of the default socket.
            let port = get("pgport", "5432");
            let socket = format!("/run/postgresql/.s.PGSQL.{port}\n");
            if get("socketdir", "").is_empty() && site.read_text("/proc/net/unix").contains(&socket) {
                return Err(Tested::broken(PORT_IN_USE));
            }
            test_ports(site, &[port])
        }
        "mysql" | "mariadb" => test_owner(site, rsc, get("user", "mysql"), report),
        "nginx" if !is_active => {
            // This prints the configuration with all included files.
            let dump = site.run_tool("nginx", &["-T", "-c", get("configfile", "/etc/nginx/nginx.conf")]);
            test_web_server(site, &dump.unwrap_or_default().stdout)
        }
        "apache" if !is_active => {
            test_web_server(site, &read_apache(site, get("configfile", "/etc/apache2/apache2.conf")))
        }
        _ => Ok(()),
    }
}

fn is_mounted_at_boot(fstab: &str, directory: &str) -> bool {
    fstab.lines().any(|line| match line.split_whitespace().collect::<Vec<_>>()[..] {
        [device, place, _, options, ..] => {
            !device.starts_with('#') && Path::new(place) == Path::new(directory) && !options.contains("noauto")
        }
        _ => false,
    })
}

/// Tests that the node can mount a type of file system. No module is loaded.
fn test_driver(site: Site<'_>, kind: &str) -> Result<(), Tested> {
    if ["", "none", "auto"].contains(&kind) || !site.fails("test", &["-x", &format!("/sbin/mount.{kind}")]) {
        return Ok(());
    }
    if ["nfs", "nfs4", "glusterfs"].contains(&kind) {
        return Err(Tested::broken("the mount helper for its fstype is not installed"));
    }

    let driver = kind.split('.').next().unwrap_or(kind);
    let is_loaded = site.read_text("/proc/filesystems").split_whitespace().any(|known| known == driver);
    if !is_loaded && site.fails("modprobe", &["--dry-run", "--", driver]) {
        return Err(Tested::broken("the kernel does not support its fstype"));
    }
    Ok(())
}

/// Tests that a device exists and has the right file system. It only reads the signature.
fn test_device(site: Site<'_>, device: &str, kind: &str) -> Result<(), Tested> {
    const TAGS: [(&str, &str); 6] = [
        ("UUID=", "UUID"),
        ("LABEL=", "LABEL"),
        ("--uuid", "UUID"),
        ("--label", "LABEL"),
        ("-U", "UUID"),
        ("-L", "LABEL"),
    ];
    let missing = || Tested::broken("its device does not exist");
    let ask = |program, arguments: &[&str]| {
        site.run_tool(program, arguments).ok_or_else(|| Tested::assumed("its device could not be read"))
    };

    if let Some((tag, name)) = TAGS.iter().find_map(|(prefix, tag)| Some((tag, device.strip_prefix(prefix)?))) {
        let found = ask("findfs", &[&format!("{tag}={}", name.trim_start_matches(['=', ' ']))])?;
        return if found.code == 0 { Ok(()) } else { Err(missing()) };
    }
    if kind == "tmpfs" {
        return Ok(());
    }
    if !device.starts_with('/') || device.starts_with("//") {
        return Err(Tested::assumed("only a mount would show that its source is available"));
    }
    if ask("test", &["-e", device])?.code != 0 {
        return Err(missing());
    }
    // While a secondary is open, DRBD refuses to promote its peer.
    if ask("realpath", &[device])?.stdout.starts_with("/dev/drbd") {
        return Err(Tested::assumed("it cannot be verified while DRBD is not promoted on that node"));
    }
    if kind == "none" || ask("test", &["-d", device])?.code == 0 {
        return Ok(());
    }

    let signature = ask("blkid", &["--probe", "--output", "value", "--match-tag", "TYPE", device])?;
    let found = signature.stdout.trim();
    match signature.code {
        0 if ["", "auto", found].contains(&kind) || (kind == "ext4" && found.starts_with("ext")) => Ok(()),
        0 | NO_SIGNATURE => Err(Tested::broken("its device has no readable file system of its fstype")),
        _ => Err(Tested::assumed("its device could not be read")),
    }
}

/// Tests that a database's user exists. Unless each node has its own copy of the data, the user's ID must be equal on all.
fn test_owner(site: Site<'_>, rsc: RscId, user: &str, report: &mut NodeReport) -> Result<(), Tested> {
    let Some(reply) = site.run_tool("id", &["-u", "--", user]) else { return Ok(()) };
    if reply.code != 0 {
        return Err(Tested::broken("its system user does not exist"));
    }

    let resources = &site.status.resources;
    if !site.status[resources.top_level(rsc)].is_clone() {
        report.facts.insert(format!("user ID for {}", resources.definition(rsc).id), reply.stdout.trim().to_owned());
    }
    Ok(())
}

/// Returns Apache's main configuration file, and the one in which Debian keeps its ports.
fn read_apache(site: Site<'_>, path: &str) -> String {
    let main = site.read_text(path);
    if !main.lines().any(|line| line.trim() == "Include ports.conf") {
        return main;
    }

    // The indented ports depend on modules.
    let ports = site.read_text(&Path::new(path).with_file_name("ports.conf").to_string_lossy());
    ports.lines().filter(|line| line.starts_with("Listen")).fold(main, |text, line| text + "\n" + line)
}

/// Tests the ports in a configuration of nginx or Apache.
fn test_web_server(site: Site<'_>, text: &str) -> Result<(), Tested> {
    let statements =
        text.lines().filter_map(|line| line.split('#').next()).flat_map(|line| line.split([';', '{', '}']));
    let ports = statements.filter_map(|statement| match statement.split_whitespace().collect::<Vec<_>>()[..] {
        [keyword, address, ref options @ ..] if keyword.eq_ignore_ascii_case("listen") && !options.contains(&"udp") => {
            address.rsplit(':').next()
        }
        _ => None,
    });
    test_ports(site, &ports.collect::<Vec<_>>())
}

/// Tests that no process listens on some TCP ports. It binds none, which could disturb a real start.
fn test_ports(site: Site<'_>, ports: &[&str]) -> Result<(), Tested> {
    let sockets = site.read_text("/proc/net/tcp") + &site.read_text("/proc/net/tcp6");
    let mut result = Ok(());
    for line in sockets.lines() {
        let [_, local, _, LISTENING, ..] = line.split_whitespace().collect::<Vec<_>>()[..] else { continue };
        let Some((address, port)) = local.split_once(':') else { continue };
        if !u16::from_str_radix(port, 16).is_ok_and(|port| ports.contains(&port.to_string().as_str())) {
            continue;
        }
        if address.bytes().all(|digit| digit == b'0') {
            return Err(Tested::broken(PORT_IN_USE));
        }
        result = Err(Tested::assumed(format!("{PORT_IN_USE}, but perhaps on another address")));
    }
    result
}
