//! The target for Heartbeat's three files and their conversion. An input is ha.cf, haresources and authkeys, with `~`
//! between them.

use core_heartbeat_engine::config::{Config, CorosyncLinks, NodeIds, Resources, parse_authkeys};
use core_heartbeat_engine::convert::{Options, Script, System, convert};
use core_xml::{Document, Limits};
use std::{net::IpAddr, path::Path};
use test_doubles::conf::{FakeSystemInfo, files};

/// The node `ash`, which has every script and plugin.
struct Node;

impl System for Node {
    fn host_name(&self) -> String {
        "ash".into()
    }
    fn addresses(&self, _interface: &str) -> Vec<IpAddr> {
        self.resolve("192.0.2.1")
    }
    fn resolve(&self, host: &str) -> Vec<IpAddr> {
        host.parse().into_iter().collect()
    }
    fn script(&self, name: &str) -> Option<Script> {
        Some(if name.contains('-') { Script::Init } else { Script::Resource("ra_execocf".into()) })
    }
    fn plugin_parameters(&self, _plugin: &str) -> Result<Vec<String>, String> {
        Ok(vec!["address".into(), "password".into()])
    }
    fn read(&self, _file: &Path) -> Result<Vec<u8>, String> {
        Ok(b"a b".into())
    }
}

/// Reads the files, and checks that all that is written from them can be read again.
pub fn run(input: &[u8]) {
    let mut parts = input.split(|byte| *byte == b'~');
    let [ha_cf, haresources, authkeys] = std::array::from_fn(|_| parts.next().unwrap_or_default());
    let _ignored = parse_authkeys("authkeys", authkeys); // only panics matter
    let Ok(config) = Config::parse("ha.cf", ha_cf) else { return };
    let corosync =
        files(config.corosync_conf(&NodeIds::first(&config.nodes), CorosyncLinks::Heartbeat).as_bytes(), b"");
    core_corosync_config::parse(&corosync, &FakeSystemInfo, &mut core_corosync_config::map::Map::new())
        .expect("a valid corosync.conf");

    let Ok(resources) = Resources::parse("haresources", haresources, &config) else { return };
    let clean = Resources::parse("clean", &resources.clean_text(), &config).expect("a valid clean text");
    assert!(!clean.needs_cleaning());
    assert_eq!(clean.clean_text(), resources.clean_text());

    if let Ok(conversion) = convert(&config, &resources, &Options::default(), &Node) {
        Document::parse_file(conversion.cib.into_bytes(), Limits::default()).expect("a well-formed CIB");
    }
}

/// Returns a pair that can be converted, and a cluster with the other directives.
pub fn seeds() -> Vec<Vec<u8>> {
    let pair = "node ash elm\nucast e0 192.0.2.2\nping_group g a b\nrespawn root /ipfail\nstonith_host elm p a b c\n\
        stonith p /f\nauto_failback off\ndeadtime 2500ms\ncluster c\n\
        ~ash 192.0.2.9/255.0.0.0/e0/192.0.2.255 \\\n Filesystem::/a::/b # c\nELM Delay::1 SendArp::a/b my-init own::x\n\
        ~auth 1\n1 sha1 secret\n2 crc\n";
    let other = "node a,b,c\nbaud 9600\nserial /s\nudpport 1\nbcast e0\nmcast e0 239.0.0.1 694 1 0\n\
        mcast6 e0 ff02::1 694 1 0\nping6 ::1\ncrm on\napiauth x uid=a gid=b\nenv a=b\nlogfacility local0\n";
    vec![pair.into(), other.into()]
}
