//! Tests what a start needs, but the validation of common agents leaves out: devices, drivers, users, links and free ports.
//!
//! Each error is the result of a test that has not passed.

use super::{
    Query, Site,
    messages::{CONFINED, explain},
    mounts::is_mounted_at_boot,
    storage::{Absent, is_due_to_sandbox, local_instance},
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
/// The types of file systems whose names are the same for `mount` and for `blkid`.
const PLAIN_TYPES: [&str; 7] = ["btrfs", "ext2", "ext3", "ext4", "gfs2", "ocfs2", "xfs"];
/// The state of a listening socket in `/proc/net/tcp`.
const LISTENING: &str = "0A";
const PORT_IN_USE: &str = "another process listens on its port";

/// Tests the needs of a primitive, if its agent is a known one.
pub(super) fn test(site: Site<'_>, rsc: RscId, absent: &Absent<'_>, report: &mut NodeReport) -> Result<(), Tested> {
    let id = &site.status.resources.definition(rsc).id;
    let parameters = site.status.parameters(rsc, Some(site.node));
    let get = |name: &str, default: &'static str| parameters.get(name).map_or(default, String::as_str);
    let is_active = local_instance(site, rsc).is_some();
    let agent = agent_name(site.status, rsc);
    let configuration = get("configfile", default_configuration(agent).unwrap_or_default());

    match agent {
        "IPaddr" | "IPaddr2" => {
            // Without it, the address starts, but answers only its own network.
            if let Some(routes) = site.run_tool("ip", &["-4", "route", "list", "table", "all", "default"]) {
                let fact = if routes.stdout.trim().is_empty() { "missing" } else { "present" };
                report.facts.insert("default route".to_owned(), fact.to_owned());
            }
            test_carrier(site, get("ip", ""), get("nic", ""))
        }
        "IPv6addr" => test_carrier(site, get("ipv6addr", ""), get("nic", "")),
        "symlink" if !is_active && get("backup_suffix", "").is_empty() => match site.host.inspect(get("link", "")) {
            Some(_) if site.fails("test", &["-L", get("link", "")]) => {
                Err(Tested::broken("a file exists where its link belongs"))
            }
            Some(_) => Err(Tested::untested("its link already exists")),
            None => Ok(()),
        },
        "Filesystem" => {
            if is_mounted_at_boot(&site.read_text("/etc/fstab"), get("directory", "")) {
                let text =
                    format!("/etc/fstab mounts the directory of {id} at boot, even if another node has it mounted");
                report.warnings.push(warning(id, text, "Remove the entry, or add the option noauto"));
            }
            if is_active {
                return Ok(());
            }
            let directory = get("directory", "");
            if site.fails("test", &["-d", directory]) && !site.fails("stat", &["--", directory]) {
                return Err(Tested::untested("its mount point is not a directory"));
            }
            test_driver(site, get("fstype", ""))?;
            let device = get("device", "");
            let is_written = !get("options", "").split(',').any(|option| option == "ro");
            test_device(site, device, get("fstype", ""), is_written)
                .map_err(|failure| absent.judge(rsc, failure, device, device))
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
            let dump = site.host.run(&site.confine("nginx", &["-T", "-c", configuration]));
            test_web_server(site, &dump.map_err(|_| Tested::skipped("nginx could not print its configuration"))?.stdout)
        }
        "apache" if !is_active => {
            let ports = test_web_server(site, &read_apache(site, configuration));
            [ports, test_apache(site, rsc, absent, configuration)].into_iter().max().unwrap_or(Ok(()))
        }
        _ => Ok(()),
    }
}

/// Returns the default of a web server's `configfile`, which its agent computes.
pub(super) fn default_configuration(agent: &str) -> Option<&'static str> {
    match agent {
        "nginx" => Some("/etc/nginx/nginx.conf"),
        "apache" => Some("/etc/apache2/apache2.conf"),
        _ => None,
    }
}

/// Tests that the interface of an IP address is connected. The agent starts without a carrier, and its monitor passes.
fn test_carrier(site: Site<'_>, address: &str, interface: &str) -> Result<(), Tested> {
    let family = if address.contains(':') { "-6" } else { "-4" };
    let routes = site.output_of("ip", &["-o", family, "route", "list", "match", address]);
    let direct = routes.lines().filter(|route| !route.contains(" via "));
    let routed = direct.filter_map(|route| route.split_once(" dev ")?.1.split(' ').next());

    // A label can follow the name.
    let names: Vec<&str> = if interface.is_empty() { routed.collect() } else { interface.split(':').take(1).collect() };
    let links: Vec<String> =
        names.iter().map(|name| site.output_of("ip", &["-o", "link", "show", "dev", name])).collect();

    if !links.is_empty() && links.iter().all(|link| link.contains("NO-CARRIER")) {
        // Nothing fails, so the cluster tries no other node.
        Err(Tested { is_fatal: true, ..Tested::broken("its network interface has no carrier") })
    } else if links.is_empty() || !links.iter().all(|link| link.contains("LOWER_UP")) {
        Err(Tested::untested("its network interface is not known to be connected"))
    } else {
        Ok(())
    }
}

/// Has Apache test its configuration, which the agent's validation does not.
fn test_apache(site: Site<'_>, rsc: RscId, absent: &Absent<'_>, configuration: &str) -> Result<(), Tested> {
    // The values are in the environment, because all users can read arguments.
    const SCRIPT: &str = r#"for file in ${RESKEY_envfiles-/etc/apache2/envvars}; do [ ! -f "$file" ] || . "$file"; done
        [ -z "$APACHE_RUN_DIR" ] || mkdir -p "$APACHE_RUN_DIR" $APACHE_LOCK_DIR
        [ -x "$RESKEY_httpd" ] || RESKEY_httpd=$(command -v apache2 || command -v httpd) || exit 127
        exec "$RESKEY_httpd" -DSTATUS $RESKEY_options -t -f "$0""#;
    let parameters = site.status.parameters(rsc, Some(site.node));
    let variables = parameters.iter().map(|(name, value)| (format!("RESKEY_{name}").into(), value.clone().into()));
    let query = Query { variables: variables.collect(), ..site.confine("sh", &["-c", SCRIPT, configuration]) };

    match site.host.run(&query) {
        Ok(reply) if reply.code == 0 => Ok(()),
        Ok(reply) if is_due_to_sandbox("apache", &reply) => Err(Tested::untested(CONFINED)),
        Ok(reply) if reply.code == 1 && !reply.stderr.contains("Could not open configuration file") => {
            let failure = Tested::broken(explain("Apache rejects its configuration", &reply, &parameters, None));
            Err(absent.judge(rsc, failure, &reply.stderr, &reply.stderr))
        }
        _ => Err(Tested::untested("Apache could not test its configuration")),
    }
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
fn test_device(site: Site<'_>, device: &str, kind: &str, is_written: bool) -> Result<(), Tested> {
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
        site.run_tool(program, arguments).ok_or_else(|| Tested::untested("its device could not be read"))
    };

    if let Some((tag, name)) = TAGS.iter().find_map(|(prefix, tag)| Some((tag, device.strip_prefix(prefix)?))) {
        let found = ask("findfs", &[&format!("{tag}={}", name.trim_start_matches(['=', ' ']))])?;
        let path = found.stdout.trim();
        let is_found = found.code == 0 && path.starts_with('/');
        return if is_found { test_device(site, path, kind, is_written) } else { Err(missing()) };
    }
    if kind == "tmpfs" {
        return Ok(());
    }
    if !device.starts_with('/') || device.starts_with("//") {
        return Err(Tested::untested("only a mount would show that its source is available"));
    }
    if ask("test", &["-e", device])?.code != 0 {
        return Err(missing());
    }
    // While a secondary is open, DRBD refuses to promote its peer.
    if ask("realpath", &[device])?.stdout.starts_with("/dev/drbd") {
        return Err(Tested::untested("it cannot be tested while DRBD is not promoted on that node"));
    }
    if kind == "none" || ask("test", &["-d", device])?.code == 0 {
        return Ok(());
    }

    if is_written && ask("blockdev", &["--getro", device])?.stdout.trim() == "1" {
        return Err(Tested::broken("its device is read-only"));
    }

    let signature = ask("blkid", &["--probe", "--output", "value", "--match-tag", "TYPE", device])?;
    let found = signature.stdout.trim();
    let is_ext = kind.starts_with("ext") && found.starts_with("ext") && (kind == "ext4" || !found.starts_with("ext4"));
    match signature.code {
        0 if ["", "auto", found].contains(&kind) || is_ext => Ok(()),
        0 | NO_SIGNATURE if PLAIN_TYPES.contains(&kind) || ["", "auto"].contains(&kind) => {
            Err(Tested::broken("its device has no readable file system of its fstype"))
        }
        // Other types have several names, such as ntfs3 and ntfs, or are unknown to blkid.
        0 | NO_SIGNATURE => Err(Tested::untested("blkid does not name its fstype for its device")),
        _ => Err(Tested::untested("its device could not be read")),
    }
}

/// Tests that a database's user exists. Unless each node has its own copy of the data, the user's ID must be equal on all.
fn test_owner(site: Site<'_>, rsc: RscId, user: &str, report: &mut NodeReport) -> Result<(), Tested> {
    let reply = site
        .run_tool("id", &["-u", "--", user])
        .ok_or_else(|| Tested::skipped("its system user could not be looked up"))?;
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
        result = Err(Tested::untested(format!("{PORT_IN_USE}, but perhaps on another address")));
    }
    result
}
