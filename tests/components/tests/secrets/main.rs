//! Looks for secrets in what the real daemons write and share. All of them begin with `Zq`. Skipped without root or Debian's packages.

use std::process::Stdio;
use testkit::{
    host::Host,
    library::path_of,
    pacemaker::{self, Running, shell},
    waiting::wait_until,
};

/// The beginning of a command of a member of the cluster's group, without its user id.
const MEMBER: &str = "setpriv --regid haclient --clear-groups --reuid";

/// Stores a value as `cibsecret` does, for the parameter `login` of the resource `power`.
const STORE: &str = "mkdir -p /var/lib/pacemaker/lrm/secrets/power && cd /var/lib/pacemaker/lrm/secrets/power
    echo Zq-stored > login; printf Zq-stored | md5sum | cut -c -32 > login.sign";

fn host() -> Option<Host> {
    pacemaker::host(
        "secrets",
        &["/usr/sbin/cibadmin", "/usr/sbin/fence_legacy", "/usr/lib/ocf/resource.d/pacemaker/Dummy"],
        &[],
    )
}

/// Starts a CIB manager without a cluster.
fn start_manager(host: &Host) -> Running {
    let mut manager =
        Running::spawn(host, path_of("pacemaker-based"), &["-s", "-w"], Stdio::null()).expect("a process");
    manager.await_socket(host, "cib_shm");
    manager
}

/// Puts an agent in the place of another one.
fn replace_agent(host: &Host, path: &str, script: &str) {
    host.write("/run/agent", script).expect("a file");
    pacemaker::prepare(host, &format!("chmod 755 /run/agent; mount --bind /run/agent {path}; {STORE}"))
        .expect("an agent");
}

#[test]
fn acls_close_the_directories_with_copies_of_the_cib() {
    let Some(host) = host() else { return };
    let open = "chown -R hacluster:haclient /var/lib/pacemaker /var/log/pacemaker; chmod 750 /var/lib/pacemaker/* /var/log/pacemaker";
    pacemaker::prepare(&host, &format!("mkdir -p /var/lib/pacemaker/pengine; {open}")).expect("directories");
    let list = format!(
        "for d in /var/log/pacemaker /var/lib/pacemaker/cib /var/lib/pacemaker/pengine; do {MEMBER} 4001 ls -d $d/.; done"
    );
    let count_open = || shell(&host, &list).stdout.lines().count();

    let manager = start_manager(&host);
    pacemaker::await_changes(&host).expect("a change");
    assert_eq!(count_open(), 3);
    pacemaker::prepare(&host, "crm_attribute -t crm_config -n enable-acl -v true").expect("a change");
    wait_until("closed directories", || count_open() == 0);

    // An upgrade of a package can open them again.
    wait_until("a stored CIB", || shell(&host, "grep -q enable-acl /var/lib/pacemaker/cib/cib.xml").success());
    assert!(manager.terminate(&host, "pacemaker-based").success());
    pacemaker::prepare(&host, open).expect("directories");
    let _manager = start_manager(&host);
    assert_eq!(count_open(), 0);
}

#[test]
fn a_member_cannot_read_the_connections_of_others() {
    let Some(host) = host() else { return };
    let _manager = start_manager(&host);
    pacemaker::prepare(&host, "crm_attribute -t crm_config -n long -v Zq$(printf %0100000d 0)").expect("a change");

    // The CIB does not fit into a pipe, so each client stays connected.
    for user in ["hacluster", "4002"] {
        let search = "grep -rl Zq /dev/shm | wc -l";
        let script = format!(
            "{MEMBER} {user} cibadmin -Q | {{ head -c 1 > /dev/null; {search}; {MEMBER} 4001 {search}; cat > /dev/null; }}"
        );
        assert_eq!(shell(&host, &script).stdout, "1\n0\n", "{user}");
    }
}

#[test]
fn the_fencer_hides_what_an_agent_repeats() {
    let Some(host) = host() else { return };
    let agent = "#!/bin/sh\ninput=$(cat)\ncase $input in *action=metadata*) echo '<resource-agent/>'; exit;; esac\n\
                 for word in $(echo $input | grep -o 'Zq[a-z-]*'); do echo refused $word; echo refused $word >&2; done; exit 1";
    replace_agent(&host, "/usr/sbin/fence_legacy", agent);
    let mut fencer = Running::start(&host, "env", &["PCMK_logfile=/run/log", path_of("pacemaker-fenced"), "-s"]);
    fencer.await_socket(&host, "stonith-ng");

    let register = "stonith_admin -R power -a fence_legacy -o passwd=Zq-plain -o login=lrm:// -o pcmk_host_list=n2";
    assert!(!shell(&host, &format!("{register}; stonith_admin --fence n2 --timeout 5")).success());
    wait_until("the agent's output", || shell(&host, "grep -q 'log_async_result.*refused' /run/log").success());
    let log = shell(&host, "cat /run/log").stdout;
    assert!(log.contains("stderr: [ refused **** ]"), "{log}");
    assert!(!log.contains("Zq"), "{log}");
}

#[test]
fn the_executor_hides_what_an_agent_repeats() {
    let Some(host) = host() else { return };
    let agent = "#!/bin/sh\necho \"ocf-exit-reason:$OCF_RESKEY_login at $OCF_RESKEY_url\" >&2; exit 1";
    replace_agent(&host, "/usr/lib/ocf/resource.d/pacemaker/Dummy", agent);
    host.write("/run/start.c", include_str!("start.c")).expect("a file");
    let compile = "cc -o /run/start /run/start.c $(pkg-config --cflags --libs pacemaker-lrmd glib-2.0 libxml-2.0)";
    pacemaker::prepare(&host, compile).expect("a client");

    let _executor = pacemaker::executor(&host, path_of("pacemaker-execd")).expect("the executor starts");
    assert_eq!(shell(&host, "timeout 60 /run/start").stdout, "**** at db://app:****@db\n");
    assert_eq!(shell(&host, "grep Zq /run/log").stdout, "");
}

#[test]
fn the_status_has_no_secret_from_an_attribute_or_an_exit_reason() {
    let Some(host) = host() else { return };
    host.write("/var/lib/pacemaker/cib/cib.xml", include_str!("cib.xml")).expect("a file");
    pacemaker::prepare(
        &host,
        "chown hacluster:haclient /var/lib/pacemaker/cib/cib.xml; cp /var/lib/pacemaker/cib/cib.xml /run",
    )
    .expect("a CIB");
    let _manager = start_manager(&host);
    pacemaker::prepare(&host, "sed -n '/<status/,/<.status/p' /run/cib.xml | cibadmin --replace -o status -p")
        .expect("a status");

    let json = shell(&host, &format!("{} --json", path_of("cluster-status"))).stdout;
    assert!(json.contains("bmc_password"), "{json}");
    assert!(json.contains("cannot reach <url>"), "{json}");
    assert!(!json.contains("Zq"), "{json}");
}
