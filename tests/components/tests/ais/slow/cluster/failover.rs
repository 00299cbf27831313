//! A component on three nodes under Debian's pacemaker.

use crate::slow::cluster::faults::GRANTED;
use crate::slow::cluster::session::{Session, compile};
use ais_sim::SECOND;
use ais_sim::requests::{EXCLUSIVE, HANDLE, lock, name, open_resource};
use core_ais_messages::amf::{self, ClusterRequest, HaState};
use core_ais_messages::{Error, Mode, Reply, Request};
use std::fs;
use testkit::{
    ais::{Ais, Build},
    pacemaker::{prepare, shell},
    waiting::wait_until,
};

pub(crate) const PACEMAKER: &str = "/usr/sbin/pacemakerd";
const CALLBACKS: &str = "/run/callbacks";

const OPTIONS: &str = r#"<crm_config><cluster_property_set id="options">
  <nvpair id="fencing" name="stonith-enabled" value="false"/>
  <nvpair id="deadtime" name="dc-deadtime" value="2s"/>
</cluster_property_set></crm_config>"#;

fn primitive(command: &str) -> String {
    format!(
        r#"<primitive id="app" class="ocf" provider="systole" type="amf">
  <instance_attributes id="values"><nvpair id="command" name="command" value="{command} >>{CALLBACKS}"/></instance_attributes>
  <operations><op id="active" name="monitor" interval="1s" timeout="60s" role="Promoted"/></operations>
</primitive>"#
    )
}

fn promotable(primitive: &str) -> String {
    let meta =
        r#"<meta_attributes id="meta"><nvpair id="promotable" name="promotable" value="true"/></meta_attributes>"#;
    format!(r#"<clone id="apps">{meta}{primitive}</clone>"#)
}

/// Runs cibadmin with these options and this XML.
fn change(cluster: &Ais, options: &str, xml: &str) {
    cluster.host(0).write("/run/cib.xml", xml).unwrap();
    let command = format!("cibadmin {options} --xml-file /run/cib.xml");
    wait_until("the CIB is changed", || shell(&cluster.host(0), &command).success());
}

fn callbacks(cluster: &Ais, host: usize) -> String {
    fs::read_to_string(cluster.host(host).path(CALLBACKS)).unwrap_or_default()
}

fn component(host: usize) -> String {
    format!("safComp=app,safSu={}", testkit::lan::host_name(host))
}

fn ask(request: ClusterRequest) -> Request {
    Request::Amf(amf::Request::Cluster(request))
}

/// Waits until one of the hosts is active and the others are standby. Returns the active one, and removes it from the list.
fn take_active(cluster: &Ais, hosts: &mut Vec<usize>) -> usize {
    let mut session = Session::open(cluster, hosts[0], &[]);
    let mut has_state = |host, state| {
        session.call(ask(ClusterRequest::HaState { component: name(&component(host)), csi: name("safCsi=app") }))
            == Ok(Reply::HaState(state))
    };
    wait_until(&format!("one of the hosts {hosts:?} is active"), || {
        hosts.rotate_left(1);
        has_state(hosts[0], HaState::Active) && hosts[1..].iter().all(|host| has_state(*host, HaState::Standby))
    });
    hosts.remove(0)
}

/// Fencing is on, but has no device, so it waits for the administrator.
pub(crate) fn a_lost_holder_keeps_its_lock_until_it_is_fenced(cluster: &mut Ais) {
    for host in 0..3 {
        cluster.spawn(host, "env".as_ref(), &["PCMK_stderr=yes", PACEMAKER]);
    }
    let all_joined = r#"[ $(cibadmin -Q -o status | grep -c 'expected="member"') = 3 ]"#;
    for host in [1, 2] {
        wait_until("all nodes have joined", || shell(&cluster.host(host), all_joined).success());
    }

    let [mut holder, mut waiter] = [0, 1].map(|host| Session::open(cluster, host, &[open_resource(HANDLE, "disk")]));
    assert_eq!(holder.insist(&lock(1, EXCLUSIVE)), GRANTED);
    cluster.hosts.power_off(0);

    // the new ring and the lease take 21 s together
    waiter.begin(Mode::WaitFor(30 * SECOND), lock(1, EXCLUSIVE)).unwrap();
    assert_eq!(waiter.finish(), Err(Error::Timeout));

    wait_until("the fencing is confirmed", || shell(&cluster.host(1), "stonith_admin --confirm n1").success());
    wait_until("the waiter has the lock", || waiter.call(lock(1, EXCLUSIVE)) == GRANTED);
}

pub(crate) fn trial(cluster: &mut Ais, build: &Build) {
    // The agent is slow to report a failure, so that pacemaker first acts on all else that it has changed.
    let program = build.aisd().with_file_name("amf");
    let agent = format!("#!/bin/sh\n'{}' \"$@\"\ncode=$?\n[ $code != 9 ] || sleep 3\nexit $code\n", program.display());
    let install = "cd /usr/lib/ocf && mount -t tmpfs tmpfs resource.d && install -D -t resource.d/systole /run/amf";
    let mut hosts = vec![0, 1, 2];
    for &host in &hosts {
        cluster.host(host).write("/run/amf", &agent).unwrap();
        prepare(&cluster.host(host), install).unwrap();
        cluster.spawn(host, "env".as_ref(), &["PCMK_stderr=yes", PACEMAKER]);
    }
    let app = primitive(compile(build, "component").to_str().unwrap());
    let start = format!("<configuration>{OPTIONS}<resources>{app}</resources></configuration>");
    change(cluster, "--modify", &start);

    // The instance that ran before there was a clone must become a candidate, too.
    wait_until("the component runs", || shell(&cluster.host(0), "crm_resource -QW -r app | grep n").success());
    change(cluster, "--replace -o resources", &format!("<resources>{}</resources>", promotable(&app)));
    let first = take_active(cluster, &mut hosts);
    assert!(callbacks(cluster, first).contains("standby\nactive\n"));
    let count_scores = "[ $(attrd_updater -QAn master-app | grep -cE 'value=\"(5|10)\"') = 3 ]";
    wait_until("each instance has a score", || shell(&cluster.host(0), count_scores).success());

    cluster.hosts.power_off(first);
    let second = take_active(cluster, &mut hosts);
    assert!(callbacks(cluster, second).contains("standby\nactive\n"));

    let restarted = callbacks(cluster, second) + "quiesced\nstandby\nremoved\nterminated\nstandby\n";
    Session::open(cluster, hosts[0], &[ask(ClusterRequest::ReportError(name(&component(second))))]);
    wait_until("the faulty component is restarted", || callbacks(cluster, second).starts_with(&restarted));
    hosts.push(second);
    take_active(cluster, &mut hosts);
}
