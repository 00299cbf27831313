//! Plants one mistake at a time in a sound configuration.

use crate::{Setup, check::check_cib, device, location, meta, parse, with_agent};
use core_diagnosis::{Severity, Surroundings};
use core_xml::Form;

fn sound() -> String {
    let mount = |id, kind, device, directory| {
        with_agent(id, "Filesystem", &[("fstype", kind), ("device", device), ("directory", directory)])
    };
    let group = [
        meta(
            "g",
            &[("migration-threshold", "3"), ("target-role", "Started"), ("requires", "fencing"), ("owner", "us")],
        ),
        with_agent("vip", "IPaddr2", &[("ip", "192.0.2.1"), ("note", "/early")]),
        mount("fs", "ext4", "/dev/a", "/srv"),
        with_agent("db", "pgsql", &[("pgdata", "/srv/db")])
            .replace("</operations>", "<op id='s' name='stop' interval='0' on-fail='fence'/></operations>"),
    ];
    let others = mount("logs", "xfs", "/dev/b", "/logs")
        + &with_agent("vip2", "IPaddr2", &[("ip", "192.0.2.2"), ("note", "/apart")]);
    let setup = Setup {
        options: vec![("stonith-enabled", "true"), ("startup-fencing", "yes"), ("last-lrm-refresh", "1")],
        devices: device(
            "power",
            &[("pcmk_host_map", "n1:1;n2:2;n3:3"), ("pcmk_reboot_action", "off"), ("method", "onoff")],
        )
        .replace("fence_sbd", "fence_x"),
        resources: format!(
            "<group id='g'>{}</group><clone id='c'>{}</clone>{others}",
            group.concat(),
            mount("home", "nfs", "a:/b", "/home")
        ),
        constraints: location("first", "g", "n1", "9"),
        ..Setup::shop()
    };
    let cib = setup.cib();
    cib.text(cib.root(), Form::Compact).replace('"', "'")
}

fn problems(cib: &str) -> Vec<String> {
    let metadata = "<resource-agent><parameters><parameter name='method'/><parameter name='plug'/><parameter name='delay'/></parameters></resource-agent>";
    let agents = [("fence_x", core_agents::AgentDescription::parse(metadata).ok()), ("fence_y", None)];
    let agents = agents.map(|(name, description)| ((String::new(), name.to_owned()), description)).into();
    let check = check_cib(&parse(cib), &Surroundings { agents, ..Surroundings::default() });
    assert_eq!(check.survives_any_loss(), Some(check.severity() < Severity::Critical));
    check
        .findings()
        .iter()
        .filter(|finding| finding.severity > Severity::Ok)
        .map(|finding| finding.id.clone())
        .collect()
}

#[test]
fn each_planted_mistake_is_the_only_problem() {
    let sound = sound();
    assert_eq!(problems(&sound), [""; 0]);
    for (right, wrong, id) in [
        ("'stonith-enabled'", "'stonith_enable'", "misspelt:stonith_enable"),
        ("'last-lrm-refresh'", "'resource-stickiness'", "misspelt:resource-stickiness"),
        ("'migration-threshold'", "'migration-treshold'", "misspelt:migration-treshold"),
        ("name='stop'", "name='stpo'", "misspelt:stpo"),
        ("'Started'", "'Stoped'", "invalid-option:g"),
        ("node='n1'", "node='nl'", "unknown-name:first"),
        ("fence_x", "fence_y", "unknown-agent:power"),
        ("'pcmk_reboot_action'", "'pcmk_rebot_action'", "unknown-parameter:power"),
        ("fence_x", "fence_dummy", "unsafe-device:power"),
        ("fence_x", "fence_kdump", "unsafe-device:power"),
        ("'off'", "'status'", "unsafe-device:power"),
        ("n2:2", "n2:1", "unsafe-device:power"),
        ("'method'", "'plug'", "unsafe-device:power"),
        ("'onoff'", "'cycle'", "unsafe-device:power"),
        ("'method' value='onoff'", "'delay' value='60'", "unsafe-device:power"),
        ("'yes'", "'no'", "unsafe-option:startup-fencing"),
        ("'nfs'", "'ext4'", "unsafe-clone:home"),
        ("'nfs'", "'gfs2'", "cluster-file-system:home"),
        ("'fence'", "'ignore'", "unsafe-recovery:db"),
        ("/dev/b", "/dev/a", "duplicate:logs"),
        ("192.0.2.2", "192.0.2.1", "duplicate:vip2"),
        ("/early", "/srv/x", "untied-storage:vip"),
        ("/apart", "/srv/x", "untied-storage:vip2"),
        ("/apart", "/home/x", "untied-storage:vip2"),
    ] {
        assert_eq!(problems(&sound.replace(right, wrong)), [id], "{wrong}");
    }
    assert_eq!(problems(&sound.replace("'fencing'", "'quorum'"))[0], "unsafe-recovery:fs");
}

#[test]
fn a_machine_that_is_switched_for_two_nodes_is_found_under_any_name() {
    let metadata = "<resource-agent><parameters><parameter name='port_as_ip'/></parameters></resource-agent>";
    let agents = [((String::new(), "fence_board".to_owned()), core_agents::AgentDescription::parse(metadata).ok())];
    let surroundings = Surroundings { agents: agents.into(), ..Surroundings::default() };
    let is_found = |agent, devices: String| {
        let cib = Setup { devices: devices.replace("fence_sbd", agent), ..Setup::shop() }.cib();
        check_cib(&cib, &surroundings).findings().iter().any(|finding| finding.text.contains("the same machine"))
    };

    for (agent, parameters, expected) in [
        ("fence_x", &[("ip", "pdu")][..], false),
        ("fence_x", &[("port", "7")], true),
        ("fence_x", &[("port", "dynamic")], false),
        ("fence_x", &[("pcmk_host_argument", "none")], false),
        ("fence_x", &[("pcmk_host_argument", "none"), ("plug", "7")], true),
        ("apcmastersnmp", &[("port", "161")], false),
        ("fence_board", &[("ipaddr", "board")], true),
        ("fence_board", &[("port_as_ip", "1")], false),
        ("fence_board", &[("ip", "chassis"), ("pcmk_host_argument", "systems_uri")], false),
    ] {
        let power = device("power", &[&[("pcmk_host_list", "n1 n2 n3")], parameters].concat());
        assert_eq!(is_found(agent, power), expected, "{agent} {parameters:?}");
    }

    let board = |node, ip| device(&format!("of-{node}"), &[("pcmk_host_list", node), ("ip", ip)]);
    assert!(is_found("fence_board", board("n1", "one") + &board("n2", "one")));
    assert!(!is_found("fence_board", board("n1", "one") + &board("n2", "two")));
}
