//! Devices in the CIB, and the watchdog.

use super::*;
use core_agents::ExecStatus;

const WATCHDOG: &str = "<nvpair id='w' name='stonith-watchdog-timeout' value='10'/>";

fn device(id: &str, agent: &str, parameters: &[(&str, &str)]) -> String {
    let pair = |(name, value): &(&str, &str)| format!("<nvpair id='{id}-{name}' name='{name}' value='{value}'/>");
    let pairs: String = parameters.iter().map(pair).collect();
    format!(
        "<primitive id='{id}' class='stonith' type='{agent}'><instance_attributes id='{id}-i'>{pairs}</instance_attributes>\
         </primitive>"
    )
}

impl Simulation {
    /// Returns the result of an action that does not fence.
    fn execute(&mut self, device: &str, action: &str) -> FenceResult {
        let request = Request::Execute { device: device.to_owned(), action: action.to_owned(), target: None };
        let call = self.send(ONE, request, Options::SYNCHRONOUS, 20);
        self.result(call).expect("an answer at once")
    }
}

#[test]
fn devices_in_the_cib_fence_but_are_not_started() {
    let mut sim = Simulation::new();
    sim.configure("", &device("a", "fence_x", &[]));
    assert_eq!(
        sim.execute("a", "monitor").outcome.status,
        ExecStatus::NoFenceDevice,
        "so the cluster notices a restart"
    );
    sim.fence(ONE, "n1", "off");
    assert_eq!(sim.running(), [("a", "off")]);
}

#[test]
fn a_start_and_a_stop_do_not_change_a_device_that_unfences() {
    let mut sim = Simulation::new();
    let meta = "<meta_attributes id='m'><nvpair id='p' name='provides' value='unfencing'/></meta_attributes>";
    let unfencing = device("b", "fence_x", &[]).replace("</primitive>", &format!("{meta}</primitive>"));
    sim.configure("", &(device("a", "fence_x", &[]) + &unfencing));
    sim.add("b", &[]);
    for _ in ["started", "stopped"] {
        sim.fence(ONE, "n1", "on");
        sim.end("a", 0);
        assert_eq!(sim.running(), [("b", "on")]);
        sim.end("b", 0);
        sim.send(ONE, Request::RemoveDevice("b".to_owned()), Options::SYNCHRONOUS, 0);
    }
}

#[test]
fn the_cib_takes_over_started_devices() {
    let mut sim = Simulation::new();
    sim.add("a", &[("ip", "1")]);
    sim.add("b", &[]);
    let (running, queued) = (sim.fence(ONE, "n1", "off"), sim.fence(ONE, "n2", "off"));
    sim.configure("", &device("a", "fence_x", &[("ip", "2")]));
    sim.end("a", 0);
    assert!(sim.result(running).is_some() && sim.result(queued).is_none(), "queued actions continue");
    sim.end("a", 0);
    sim.configure("", "");
    assert_eq!(sim.query("n1")(&sim), Some(vec!["b".to_owned()]), "a client's own device stays");
}

#[test]
fn nodes_with_a_watchdog_reset_themselves_only() {
    let mut sim = Simulation::new();
    sim.configure(WATCHDOG, "");
    assert!(sim.execute("watchdog", "monitor").is_success());
    assert_eq!(sim.execute("watchdog", "list").output.as_deref(), Some(""), "all nodes");
    for (target, action, device, panics) in [
        ("n1", "off", None, 0),
        ("me", "on", None, 0),
        ("me", "off", None, 1),
        ("me", "reboot", Some("watchdog"), 2),
        ("me", "poweroff", None, 3),
    ] {
        let request = Request::Fence { target: target.into(), action: action.to_owned(), tolerance: 0, delay: 0 };
        let mut message = Call { request, options: Options::empty(), timeout: 20 }.document("token", 900 + panics);
        if let Some(device) = device {
            let data = message.walk(message.root()).nodes().last().unwrap();
            message.set_attribute(data, "st_device_id", device);
        }
        sim.fencer.receive(ONE, (900, Flags::empty()), message, sim.now());
        sim.run_actions();
        sim.advance(60);
        assert_eq!(sim.panics, panics as usize, "{action} {target}");
    }
}

#[test]
fn orders_for_another_node_never_reset_this_one() {
    let mut sim = Simulation::new();
    sim.configure(WATCHDOG, "");
    let request = Request::Fence { target: "n1".into(), action: "off".into(), tolerance: 0, delay: 0 };
    let mut message = Call { request, options: Options::empty(), timeout: 20 }.document("token", 9);
    let data = message.walk(message.root()).nodes().last().unwrap();
    message.set_attribute(data, "st_device_id", "watchdog");
    sim.fencer.receive(ONE, (9, Flags::empty()), message, sim.now());
    sim.run_actions();
    assert_eq!(sim.panics, 0);
    assert!(!sim.result(9).unwrap().is_success());
}

#[test]
fn a_resource_limits_the_watchdog_to_some_nodes() {
    let mut sim = Simulation::new();
    sim.configure(WATCHDOG, &device("watchdog", "fence_watchdog", &[("pcmk_host_list", "n1 n2")]));
    assert_eq!(sim.execute("watchdog", "list").output.as_deref(), Some("n1\nn2\n"));
    assert_eq!(sim.query("me")(&sim), Some(Vec::new()));
    for (options, resource) in [
        ("", device("watchdog", "fence_watchdog", &[])),
        (WATCHDOG, device("other", "fence_watchdog", &[])),
        (WATCHDOG, device("watchdog", "fence_x", &[])),
    ] {
        sim.log.clear();
        sim.configure(options, &(resource + &device("z", "fence_x", &[])));
        assert!(sim.log.iter().any(|line| line.starts_with("Ignoring watchdog fence device")), "{:?}", sim.log);
        assert_eq!(sim.query("n1")(&sim), Some(vec!["z".to_owned()]));
    }
}

/// Returns a fencer that has read a CIB with the device `a`, and has then received a patchset with this change.
fn after_change(change: &str) -> Simulation {
    let parse = |text: &str| Document::parse(text, core_xml::Limits::default()).unwrap();
    let cib = parse(
        "<cib admin_epoch='0' epoch='1' num_updates='0'><configuration><crm_config><cluster_property_set id='s'/>\
         </crm_config><resources><primitive id='a' class='stonith' type='fence_x'><operations>\
         <op id='m' name='monitor' interval='60s'/></operations></primitive></resources></configuration></cib>",
    );
    let patchset = parse(&format!(
        "<diff format='2'><version><source admin_epoch='0' epoch='1' num_updates='0'/>\
         <target admin_epoch='0' epoch='1' num_updates='1'/></version>{change}</diff>"
    ));
    let notification = core_messages::cib::change(&cib, &Document::new("request"), 0, None, &patchset);
    let mut sim = Simulation::new();
    sim.fencer.replace_cib(cib, DateTime::EPOCH, sim.now());
    sim.run_actions();
    assert_eq!(sim.query("n1")(&sim), Some(vec!["a".to_owned()]));
    sim.fencer.follow_cib(&notification, DateTime::EPOCH, sim.now());
    sim.run_actions();
    sim
}

#[test]
fn a_device_stays_if_only_its_operation_is_deleted() {
    for (part, count) in [("/operations/op[@id='m']", 1), ("", 0)] {
        let path = format!("/cib/configuration/resources/primitive[@id='a']{part}");
        let mut sim = after_change(&format!("<change operation='delete' path=\"{path}\"/>"));
        assert_eq!(sim.query("n1")(&sim).unwrap().len(), count, "{path}");
    }
}

#[test]
fn a_change_of_symmetric_cluster_counts_at_once() {
    let mut sim = after_change(
        "<change operation='create' path=\"/cib/configuration/crm_config/cluster_property_set[@id='s']\" position='0'>\
         <nvpair id='o' name='symmetric-cluster' value='false'/></change>",
    );
    assert_eq!(sim.query("n1")(&sim), Some(Vec::new()));
}

impl Simulation {
    /// Gives the fencer a CIB with these sections, in which the nodes `me`, `n1` and `n2` have the attribute `#health`.
    fn configure_with_health(&mut self, health: &str, sections: &str) {
        let node = |(id, name)| {
            format!(
                "<node id='{id}' uname='{name}'><instance_attributes id='i{id}'>\
                 <nvpair id='h{id}' name='#health' value='{health}'/></instance_attributes></node>"
            )
        };
        let nodes = [(1, "me"), (2, "n1"), (3, "n2")].map(node).concat();
        let text = format!("<cib><configuration><nodes>{nodes}</nodes>{sections}</configuration></cib>");
        let cib = Document::parse(&text, core_xml::Limits::default()).unwrap();
        self.fencer.replace_cib(cib, DateTime::EPOCH, self.now());
        self.run_actions();
    }
}

#[test]
fn a_node_attribute_takes_no_device_away_until_resources_or_constraints_change() {
    let sections = |constraint: &str, options: &str| {
        format!(
            "<crm_config><cluster_property_set id='s'>{options}</cluster_property_set></crm_config><resources>{}</resources>\
             <constraints><rsc_location id='l' rsc-pattern='.*'><rule id='r' score-attribute='#health'>\
             <expression id='e' attribute='#uname' operation='defined'/></rule></rsc_location>{constraint}</constraints>",
            device("a", "fence_x", &[]) + &device("b", "fence_x", &[])
        )
    };
    let refresh = "<nvpair id='o' name='last-lrm-refresh' value='1'/>";
    let ban = "<rsc_location id='ban' rsc='a' node='me' score='-INFINITY'/>";

    let mut sim = Simulation::new();
    for (health, constraint, options, count) in [
        ("0", "", "", 2),
        ("-1000000", "", "", 2),
        ("-1000000", "", refresh, 2),
        ("-1000000", ban, refresh, 0),
        ("0", ban, refresh, 1),
    ] {
        sim.configure_with_health(health, &sections(constraint, options));
        assert_eq!(sim.query("n1")(&sim).unwrap().len(), count, "{health} {constraint} {options}");
    }
}

#[test]
fn a_device_does_not_fence_a_node_whose_name_is_the_port_of_another() {
    let maps = [("crossed", "n1:n2"), ("own", "n2:n1"), ("long", "n2.example.com:n2"), ("machine", "n1:vm1")];
    let devices = maps.map(|(id, map)| device(id, "fence_x", &[("pcmk_host_map", map)])).concat();
    let mut sim = Simulation::new();
    sim.configure_with_health("0", &format!("<resources>{devices}</resources>"));

    assert_eq!(sim.query("n2")(&sim).unwrap(), ["long", "own"]);
    assert_eq!(sim.query("vm1")(&sim).unwrap(), ["machine"]);
}
