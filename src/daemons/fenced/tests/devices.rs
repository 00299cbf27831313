//! The same cluster of one node with Systole's fencer and the reference's: both use the same devices of the CIB. Skipped without
//! root or Debian's packages.

use std::process::Stdio;
use testkit::host::Host;
use testkit::pacemaker::{self, IN_CLUSTER, Running, await_changes, cib_manager, corosync, shell};

const SYSTOLE: &str = env!("CARGO_BIN_EXE_pacemaker-fenced");
const REFERENCE: &str = "/usr/lib/pacemaker/pacemaker-fenced";

/// Adds a fence agent that only this host has.
const PREPARE: &str = r#"set -e
mkdir -p /run/agents/new /run/agents/work
mount -t overlay overlay -o lowerdir=/usr/sbin,upperdir=/run/agents/new,workdir=/run/agents/work /usr/sbin
cat > /usr/sbin/fence_test <<'END'
#!/bin/sh
while IFS= read -r line; do
  case $line in action=*) action=${line#action=} ;; esac
  [ "$action" = metadata ] || echo "$line" >> /run/input
done
case $action in
  metadata) echo '<resource-agent name="fence_test"><parameters><parameter name="port"/></parameters><actions>
    <action name="on"/><action name="off"/><action name="reboot"/><action name="monitor"/><action name="status"/>
    </actions></resource-agent>' ;;
esac
exit 0
END
chmod 755 /usr/sbin/fence_test"#;

/// Changes the CIB, and prints what the fencer does then.
const SESSION: &str = r#"
await() { # until the fencer has a device, or no longer has it
  for try in $(seq 100); do
    stonith_admin -L | grep -qw "$1" && found=yes || found=no
    [ $found = $2 ] && break
    sleep 0.1
  done
  echo "$1: $found"
  stonith_admin -L | sort
}
device() {
  echo "<primitive id='$1' class='stonith' type='fence_test'>$2<instance_attributes id='$1-i'>
    <nvpair id='$1-l' name='pcmk_host_list' value='n1 n2'/><nvpair id='$1-n' name='name' value='$1'/>
    </instance_attributes></primitive>"
}
stopped="<meta_attributes id='m'><nvpair id='t' name='target-role' value='Stopped'/></meta_attributes>"
cibadmin --replace --scope resources --xml-text "<resources>$(device a)$(device b)
  <group id='g'>$(device c)</group>$(device d "$stopped")</resources>" || exit 1
await a yes
cibadmin --replace --scope constraints --xml-text "<constraints>
  <rsc_location id='l1' rsc='b' node='n1' score='-INFINITY'/><rsc_location id='l2' rsc='g' node='n1' score='-5'/>
  </constraints>"
await b no
stonith_admin -l n2; echo "list: $?"
stonith_admin -l n3; echo "other: $?"
stonith_admin -Q a; echo "monitor: $?"
stonith_admin -F n2 -t 10; echo "off: $?"
stonith_admin -F n3 -t 2; echo "off other: $?"
sort /run/input
cibadmin --delete --xpath "//rsc_location[@id='l1']"
await b yes
cibadmin --delete --xpath "//primitive[@id='a']"
await a no
"#;

/// Uses plugins of Linux-HA's `stonith`. Some of them can only be asked, because their devices do not exist here.
const PLUGINS: &str = r#"
stonith_admin -I | grep -v "^fence_" | sort | head -n 5
stonith_admin -M -a null; echo "metadata: $?"
stonith_admin -R missing -a external/none; echo "unknown plugin: $?"
stonith_admin -R client -a null -o "hostlist=n3 n4"; echo "add: $?"
cibadmin --replace --scope constraints --xml-text "<constraints/>" || exit 1
cibadmin --replace --scope resources --xml-text "<resources><primitive id='cib' class='stonith' type='null'>
  <instance_attributes id='i'><nvpair id='h' name='hostlist' value='n2 n5'/></instance_attributes></primitive>
  <primitive id='bad' class='stonith' type='null'/></resources>" || exit 1
for try in $(seq 100); do stonith_admin -L | grep -qw bad && break; sleep 0.1; done
stonith_admin -L | sort
for device in client cib bad; do stonith_admin -Q $device; echo "$device: $?"; done
for node in n2 n3 n6; do
  stonith_admin -l $node; echo "devices for $node: $?"
  for action in F U B; do stonith_admin -$action $node -t 10; echo "$action $node: $?"; done
done
stonith_admin -H n3 | sed "s/ successful:.*//"
"#;

fn start(program: &str) -> Option<(Host, [Running; 3])> {
    let needed = [REFERENCE, "/usr/sbin/stonith_admin", "/etc/corosync", "/usr/lib/stonith/plugins/stonith2/null.so"];
    let host = pacemaker::host("devices", &needed, &[])?;
    pacemaker::prepare(&host, PREPARE).expect("an agent");
    let corosync = corosync(&host, "corosync").expect("a cluster");
    let manager = cib_manager(&host, "/usr/lib/pacemaker/pacemaker-based", Stdio::null()).expect("a CIB manager");
    await_changes(&host).expect("the CIB can be changed");
    let arguments = [&IN_CLUSTER[1..], &["PCMK_stderr=no", "PCMK_logfile=/run/log", program]].concat();
    let mut fencer = Running::spawn(&host, IN_CLUSTER[0], &arguments, Stdio::null()).expect("nsenter runs");
    fencer.try_await_socket(&host, "stonith-ng").expect("a fencer");
    Some((host, [corosync, manager, fencer]))
}

#[test]
fn both_fencers_use_the_same_devices_of_the_cib() {
    let Some((one, _daemons)) = start(SYSTOLE) else { return };
    let Some((other, _others)) = start(REFERENCE) else { return };
    let (systole, reference) = (shell(&one, SESSION), shell(&other, SESSION));
    let log = std::fs::read_to_string(one.path("/run/log")).unwrap_or_default();
    assert!(reference.stdout.contains("off: 0"), "{reference:?}");
    assert_eq!(systole.stdout, reference.stdout, "{log}");
    let (systole, reference) = (shell(&one, PLUGINS), shell(&other, PLUGINS));
    println!("{}", reference.stdout);
    let log = std::fs::read_to_string(one.path("/run/log")).unwrap_or_default();
    assert_eq!(systole.stdout, reference.stdout, "{log}");
}

/// Adds a device to the CIB. Fails unless the fencer lists it within 20 s.
const ADD_DEVICE: &str = r#"
cibadmin --create --scope resources --xml-text "<primitive id='late' class='stonith' type='fence_test'/>" || exit 1
for try in $(seq 100); do timeout 5 stonith_admin -L | grep -qw late && exit 0; sleep 0.2; done
exit 1
"#;

#[test]
fn the_fencer_waits_for_a_late_cib_manager_and_ignores_other_cibs() {
    let Some(host) = pacemaker::host("late CIB", &[REFERENCE, "/usr/sbin/stonith_admin"], &[]) else { return };
    pacemaker::prepare(&host, PREPARE).expect("an agent");
    pacemaker::prepare(&host, "cibadmin --empty > /run/other.xml").expect("another CIB");
    let _corosync = corosync(&host, "corosync").expect("a cluster");
    let settings = ["PCMK_stderr=no", "PCMK_logfile=/run/log", "CIB_file=/run/other.xml", "CIB_shadow=other", SYSTOLE];
    let arguments = [&IN_CLUSTER[1..], &settings].concat();
    let mut fencer = Running::spawn(&host, IN_CLUSTER[0], &arguments, Stdio::null()).expect("nsenter runs");
    fencer.try_await_socket(&host, "stonith-ng").expect("a fencer");
    // the reference stops trying after 10 s
    std::thread::sleep(std::time::Duration::from_secs(12));
    let _manager = cib_manager(&host, "/usr/lib/pacemaker/pacemaker-based", Stdio::null()).expect("a CIB manager");
    await_changes(&host).expect("the CIB can be changed");
    let outcome = shell(&host, ADD_DEVICE);
    let log = std::fs::read_to_string(host.path("/run/log")).unwrap_or_default();
    assert!(outcome.success(), "{outcome:?}\n{log}");
}
