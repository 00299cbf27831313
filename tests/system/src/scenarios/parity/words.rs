//! The words that scenarios are made of. A scenario's name lists them in order, as in `pair,vm,failed-migration,restart=n1`.
//!
//! The first DC is n1. Services prefer the last member, and fail over to n1.

use super::{
    configuration::{
        Fencing, REMOTE, Real, Service, ban_where, location, on_members_only, parameters, plain, without_discovery,
    },
    events::{self, fence_slowly},
    load, real,
    script::{Node, SLOW, Script, Value},
};
use crate::scenarios::driver::SBD_TIMEOUT;
use xtask::Result;

/// The part of a scenario that a word describes, in the order of a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    Size,
    Service,
    Setting,
    History,
    /// Something that is still under way at the next event.
    Meanwhile,
    Event,
}

type Apply = fn(&mut Script, Value) -> &mut Script;

/// A word, and what the generator must know to combine it. In lists of words, `a|b` means one of both.
pub(super) struct Word {
    pub(super) kind: Kind,
    pub(super) name: &'static str,
    /// What may follow `=`.
    pub(super) values: &'static [&'static str],
    /// The words without which this one makes no sense. A service must be the subject.
    pub(super) needs: &'static str,
    /// The words that contradict it.
    pub(super) excludes: &'static str,
    /// The words that put it to the test.
    pub(super) tested_by: &'static str,
    /// Whether only the fixed set uses it.
    pub(super) is_special: bool,
    apply: Apply,
}

const fn word(kind: Kind, name: &'static str, apply: Apply) -> Word {
    Word { kind, name, values: &[], needs: "", excludes: "", tested_by: "", is_special: false, apply }
}

impl Word {
    const fn of(self, values: &'static [&'static str]) -> Word {
        Word { values, ..self }
    }

    const fn needs(self, needs: &'static str) -> Word {
        Word { needs, ..self }
    }

    const fn excludes(self, excludes: &'static str) -> Word {
        Word { excludes, ..self }
    }

    const fn tested_by(self, tested_by: &'static str) -> Word {
        Word { tested_by, ..self }
    }

    const fn special(self) -> Word {
        Word { is_special: true, ..self }
    }
}

const NODES: &[Node] = &["n1", "n2", "n3", REMOTE];
const MEMBERS: &[Node] = &["n1", "n2", "n3"];
/// The services that run once, directly on a node, with the suite's agent.
const SIMPLE: &str = "web|group|vm";
const SIMPLE_OR_DATABASE: &str = "web|group|vm|database";
/// The words after which the subject does not follow orders.
const INERT: &str = "unmanaged disabled";

/// The words that work with any configuration, and so may follow `real=CASE`.
const GENERAL: &str = "debian13 parallel watched flaky-probe restart standby maintenance node-maintenance rolling upgrade live-upgrade \
                       power-loss cold-start cleanup refresh push crash";
/// What `tour` stands for. Upstream's refresh varies most, so nothing comes after it.
const TOUR: &str = "standby=n1,crash,cleanup,power-loss=n2,restart=n1,refresh";

use Kind::{Event, History, Meanwhile, Setting, Size};

pub(super) static WORDS: &[Word] = &[
    word(Size, "pair", |s, _| set_size(s, 2)).excludes("trio"),
    word(Size, "trio", |s, _| set_size(s, 3)),
    word(Kind::Service, "web", |s, _| add_service(s, Service::Web)),
    word(Kind::Service, "group", |s, _| add_service(s, Service::Group)),
    // Upstream loses the promotion score with the controller, so the stacks would go on from different states.
    word(Kind::Service, "database", |s, _| add_service(s, Service::Database)).excludes("killed=controld"),
    word(Kind::Service, "vm", |s, _| add_service(s, Service::Vm)),
    word(Kind::Service, "guest", |s, _| add_service(s, Service::Guest)),
    word(Kind::Service, "bundle", |s, _| add_service(s, Service::Bundle)),
    word(Kind::Service, "unit", |s, _| add_service(s, Service::Unit)).excludes("debian13"),
    word(Setting, "debian13", use_debian_13).special(),
    word(Setting, "remote", add_remote).of(&["idle", "busy", "one-route"]).tested_by("power-loss|restart|maintenance"),
    word(Setting, "home", set_home).of(&["n1", REMOTE]).needs(SIMPLE),
    word(Setting, "sbd", use_sbd)
        .needs("trio")
        .excludes("no-fencing stopped")
        .tested_by("remote=busy maintenance|power-loss"),
    word(Setting, "unfencing", |s, _| set_fencing(s, Fencing::DisksAndPower))
        .excludes("no-fencing sbd guest bundle")
        .tested_by("power-loss|restart"),
    word(Setting, "disk-fencing", |s, _| set_fencing(s, Fencing::Disks)).special(),
    word(Setting, "no-fencing", |s, _| s.with_option("stonith-enabled", "false"))
        .excludes("remote on-fail=fence killed"),
    word(Setting, "priorities", add_batch_jobs).excludes("rolling").tested_by("database|group power-loss"),
    word(Setting, "sticky", make_sticky).excludes("home killed crash failure"),
    word(Setting, "parallel", |s, _| s.prepare("crm_attribute --name node-action-limit --update 32")).special(),
    word(Setting, "watched", watch_restless_process).special(),
    word(Setting, "delay", |s, _| s.with_option("transition-delay", "2s")),
    word(Setting, "optional", add_optional_constraints).of(&["before", "after"]).tested_by("other-start power-loss"),
    word(Setting, "sets", add_sets),
    word(Setting, "rules", add_rule).needs(SIMPLE).excludes("home=far exclusive").tested_by("dc-change link-down"),
    word(Setting, "exclusive", add_exclusive_discovery)
        .needs(SIMPLE)
        .excludes("home=far")
        .tested_by("no-fencing power-loss"),
    word(Setting, "ticket", add_ticket).tested_by("revoke"),
    word(Setting, "utilization", add_utilization).needs("web|vm").excludes("home=far"),
    word(Setting, "requires", |s, value| s.with_meta("requires", value))
        .of(&["nothing", "quorum"])
        .needs(SIMPLE)
        .tested_by("power-loss"),
    word(Setting, "multiple-active", |s, value| s.with_meta("multiple-active", value))
        .of(&["stop_only", "stop_start", "block"])
        .tested_by("started-by-hand"),
    word(Setting, "on-fail", set_on_fail)
        .of(&["ignore", "block", "stop", "restart", "standby", "fence"])
        .needs(SIMPLE)
        .excludes("failure")
        .tested_by("crash"),
    word(Setting, "on-fail-demote", |s, _| set_on_fail(s, "demote")).needs("database").tested_by("crash"),
    word(Setting, "disabled", |s, _| s.with_meta("target-role", "Stopped")),
    word(Setting, "probe", fail_probes)
        .of(&["2", "5"])
        .needs(SIMPLE_OR_DATABASE)
        .excludes("home")
        .tested_by("remote|discovery-off power-loss|restart|change"),
    word(Setting, "flaky-probe", |s, _| s.prepare("order once PRIMITIVE probe n1 0 1"))
        .needs(SIMPLE_OR_DATABASE)
        .excludes("probe"),
    word(Setting, "misconfigured", add_misconfigured_resource),
    word(Setting, "alerts", add_alerts).special(),
    word(Setting, "crowd", load::add_crowd).special(),
    word(History, "unmanaged", |s, _| s.set_meta("SUBJECT", "is-managed", "false")).needs(SIMPLE_OR_DATABASE),
    word(History, "discovery-off", turn_discovery_off).needs("probe").tested_by("change|restart"),
    word(History, "failure", recover_failure)
        .of(&["recovered", "expired"])
        .excludes(INERT)
        .tested_by("cleanup|restart"),
    word(History, "moved", |s, _| s.move_away()).excludes(INERT).tested_by("vm trio stopped restart"),
    word(History, "failed-migration", fail_migration).needs("vm").excludes(INERT).tested_by("restart"),
    word(History, "turned-off", |s, _| s.set_meta("SUBJECT", "target-role", "Stopped")).needs("moved restart"),
    word(History, "stopped", |s, node| s.then("shut-down", node))
        .of(MEMBERS)
        .needs("trio")
        .excludes("rolling fenced dc-change killed"),
    word(History, "drained", |s, node| s.set_standby(node, "on")).of(MEMBERS).tested_by("busy restart"),
    word(History, "fenced", |s, node| s.power_cycle(node)).of(NODES),
    word(History, "killed", kill_daemon)
        .of(&["schedulerd", "controld", "attrd", "fenced"])
        .excludes("sbd remote guest bundle"),
    word(History, "dc-change", |s, _| s.restart("n1")),
    word(Meanwhile, "slow-start", |s, _| s.raise_slowly(["SUBJECT", "PRIMITIVE"], "start", "HOME", SLOW))
        .needs(SIMPLE_OR_DATABASE)
        .excludes(INERT),
    word(Meanwhile, "long-start", |s, _| s.raise_slowly(["SUBJECT", "PRIMITIVE"], "start", "HOME", 5 * SLOW))
        .needs("web trio power-loss=n1")
        // After `killed`, upstream has another DC than n1.
        .excludes("unmanaged disabled killed"),
    word(Meanwhile, "slow-promotion", |s, _| s.raise_slowly(["SUBJECT", "PRIMITIVE"], "promote", "HOME", SLOW))
        .needs("database")
        .excludes(INERT)
        .tested_by("power-loss"),
    word(Meanwhile, "slow-probe", |s, _| s.probe_slowly("PRIMITIVE", "HOME")).needs(SIMPLE_OR_DATABASE),
    word(Meanwhile, "slow-migration", migrate_slowly)
        .needs("vm")
        .excludes("unmanaged disabled moved failed-migration")
        .tested_by("killed clear"),
    word(Meanwhile, "other-start", |s, _| s.raise_slowly(["other"; 2], "start", "BYSTANDER", SLOW))
        .tested_by("power-loss"),
    word(Meanwhile, "other-probe", |s, _| s.probe_slowly("other", "BYSTANDER")).tested_by("power-loss"),
    word(Meanwhile, "busy", starve_controllers).needs("restart"),
    word(Meanwhile, "reverted", |s, _| s.clear()).special(),
    word(Meanwhile, "slow-fencing", |s, node| fence_slowly(s, node, 3)).of(MEMBERS).special(),
    word(Meanwhile, "hanging-device", hang_device).special(),
    word(Meanwhile, "burst", load::change_attributes).special(),
    word(Event, "restart", |s, node| s.restart(node)).of(NODES),
    word(Event, "standby", |s, node| s.set_standby(node, "on").settle().set_standby(node, "off")).of(NODES),
    word(Event, "maintenance", restart_in_maintenance).of(MEMBERS),
    word(Event, "rolling", |s, _| swap_stacks(swap_stacks(s))),
    word(Event, "upgrade", |s, _| swap_stacks(s)).special(),
    word(Event, "power-loss", |s, node| s.power_cycle(node)).of(NODES),
    word(Event, "isolation", isolate).of(MEMBERS).special(),
    word(Event, "partition", events::heal_partition).of(MEMBERS).needs("trio").excludes("sbd stopped"),
    word(Event, "restart-two", events::restart_two).needs("trio").excludes("sbd"),
    word(Event, "cold-start", events::start_cold).of(&["stop", "blackout"]).excludes("sbd"),
    word(Event, "kill", events::kill_with_fencing)
        .of(&["corosync", "based", "controld", "execd", "attrd", "fenced"])
        .excludes("sbd no-fencing home=far stopped"),
    word(Event, "node-maintenance", events::restart_in_node_maintenance).of(MEMBERS),
    word(Event, "live-upgrade", events::upgrade_in_maintenance).special(),
    word(Event, "readd-node", events::readd_node).of(NODES).excludes("remote=one-route"),
    word(Event, "dies-at-start", |s, _| s.run_on(s.configuration.home, "touch /run/systemd/doomed").crash()).special(),
    word(Event, "failed-fencing", events::fail_fencing).special(),
    word(Event, "attribute", events::change_attribute).special(),
    word(Event, "remote-maintenance", events::restart_remote_twice).of(&["term", "kill"]).special(),
    word(Event, "cleanup", |s, _| s.run("crm_resource --cleanup")),
    word(Event, "cleanup-node", |s, node| s.run(&format!("crm_resource --cleanup --resource SUBJECT --node {node}")))
        .of(NODES),
    word(Event, "refresh", |s, _| s.run("crm_resource --refresh")),
    word(Event, "refresh-node", |s, node| s.run(&format!("crm_resource --refresh --resource SUBJECT --node {node}")))
        .of(NODES),
    word(Event, "move", |s, _| s.move_away().settle().clear()),
    word(Event, "clear", |s, _| s.clear()).needs("slow-migration|moved"),
    word(Event, "change", |s, name| {
        s.run(&format!("crm_resource --resource PRIMITIVE --set-parameter {name} --parameter-value 2"))
    })
    .of(&["port", "note"])
    .excludes("unit"),
    word(Event, "add", add_resource),
    word(Event, "delete", |s, _| s.delete("other")).excludes("optional"),
    word(Event, "readd", |s, _| s.delete("other").settle().run("load_configuration")).excludes("optional"),
    word(Event, "push", push).of(&["configuration", "cib"]),
    word(Event, "crash", |s, _| s.crash())
        .excludes("disabled moved drained stopped failed-migration slow-start slow-promotion slow-migration"),
    word(Event, "started-by-hand", start_by_hand).needs("web").excludes("probe"),
    word(Event, "link-down", |s, _| s.run("attrd_updater --node HOME --name link:0 --update down")).needs("rules"),
    word(Event, "revoke", |s, _| s.run("crm_ticket --ticket site-a --revoke --force")).needs("ticket"),
];

/// Returns the word of a text such as `restart=n1`, and its value. The value is `None` if the text has no valid one.
pub(super) fn look_up(text: &str) -> Result<(&'static Word, Option<&'static str>)> {
    let (name, value) = text.split_once('=').unwrap_or((text, ""));
    let Some(word) = WORDS.iter().find(|word| word.name == name) else {
        let names: Vec<&str> = WORDS.iter().map(|word| word.name).collect();
        return Err(format!("unknown word `{name}`; scenarios are made of: {}", names.join(" ")));
    };
    let values = if word.values.is_empty() { &[""] } else { word.values };
    Ok((word, values.iter().copied().find(|known| *known == value)))
}

/// Returns the texts of a name's words, without `real=CASE`.
fn texts(name: &str) -> impl Iterator<Item = &str> {
    let texts = name.split(',').skip(usize::from(name.starts_with(real::PREFIX)));
    texts.flat_map(|text| if text == "tour" { TOUR } else { text }.split(','))
}

/// Returns the scheduler case that a name begins with, if any. Fails if one of its words needs the suite's own services.
pub(super) fn real_case(name: &str) -> Result<Option<&str>> {
    let Some(rest) = name.strip_prefix(real::PREFIX) else { return Ok(None) };
    for text in texts(name) {
        let (word, _) = look_up(text)?;
        if !GENERAL.split(' ').any(|general| general == word.name) {
            return Err(format!("`{text}` does not work with a real configuration; these do: tour {GENERAL}"));
        }
    }
    Ok(rest.split(',').next())
}

fn use_real(scenario: &mut Script, real: &Real) {
    set_size(scenario, real.members).configuration.real = Some(real.clone());
    for ticket in &real.tickets {
        scenario.prepare(&format!("crm_ticket --ticket '{}' --grant --force", ticket.replace('\'', r"'\''")));
    }
    scenario.prepare("crm_attribute --name dc-deadtime --update 10s");
}

/// Builds the scenario with this name.
pub(super) fn parse(name: &str) -> Result<Script> {
    parse_with(name, real_case(name)?.map(Real::of_case).transpose()?.as_ref())
}

/// Does the same as [`parse`], with the configuration that the name's `real=` stands for.
pub(super) fn parse_with(name: &str, case: Option<&Real>) -> Result<Script> {
    let mut scenario = Script { name: name.to_owned(), ..Script::default() };
    let mut previous = Size;
    if let Some(case) = case {
        use_real(&mut scenario, case);
    }

    for (index, text) in texts(name).enumerate() {
        let (word, value) = look_up(text)?;
        let value = value.ok_or_else(|| format!("`{text}`: the values of {} are {:?}", word.name, word.values))?;
        if case.is_none() && [Size, Kind::Service].get(index).is_some_and(|kind| *kind != word.kind) {
            return Err(format!("`{name}` must begin with real=CASE, or with pair or trio and a service"));
        }
        if NODES.contains(&value) && !scenario.nodes().contains(&value) {
            return Err(format!("`{text}`: this cluster has no node {value}"));
        }

        if word.kind >= History && previous != Meanwhile {
            scenario.settle().then("phase", text);
        }
        (word.apply)(&mut scenario, value);
        previous = word.kind;
    }

    scenario.settle();
    Ok(scenario)
}

fn set_size(scenario: &mut Script, members: usize) -> &mut Script {
    scenario.configuration.members = members;
    set_home(scenario, scenario.configuration.last_member())
}

fn add_service(scenario: &mut Script, service: Service) -> &mut Script {
    scenario.configuration.services.push(service);
    scenario
}

fn set_home(scenario: &mut Script, node: Node) -> &mut Script {
    scenario.configuration.home = node;
    scenario
}

fn set_on_fail(scenario: &mut Script, policy: Value) -> &mut Script {
    scenario.configuration.on_fail = Some(policy);
    scenario
}

fn use_debian_13(scenario: &mut Script, _: Value) -> &mut Script {
    scenario.is_debian_13 = true;
    scenario
}

fn add_alerts(scenario: &mut Script, _: Value) -> &mut Script {
    scenario.configuration.has_alerts = true;
    // Alerts without their variables would be equal on both stacks.
    scenario.closing += "run grep -q ' alert resource .*;rc=0;' \"$SHARED/timeline\"\n";
    scenario
}

fn use_sbd(scenario: &mut Script, _: Value) -> &mut Script {
    scenario.has_sbd = true;
    scenario.with_option("stonith-watchdog-timeout", "10s")
}

fn set_fencing(scenario: &mut Script, fencing: Fencing) -> &mut Script {
    scenario.configuration.fencing = fencing;
    scenario
}

/// Adds stickiness once everything runs where it prefers to.
fn make_sticky(scenario: &mut Script, _: Value) -> &mut Script {
    scenario.settle().run("crm_attribute --type rsc_defaults --name resource-stickiness --update 1000")
}

/// Sets `monitor-on-exit` for all resources, to a process that keeps restarting. The extra monitors must change nothing.
fn watch_restless_process(scenario: &mut Script, _: Value) -> &mut Script {
    let restarts =
        "setsid --fork sh -c 'while :; do sleep 0.7 & echo $! >/run/restless.pid; wait; done' >/dev/null 2>&1";
    for node in scenario.nodes() {
        scenario.preparation += &format!("run-on {node} {restarts}\n");
    }
    scenario.prepare("crm_attribute --type rsc_defaults --name monitor-on-exit --update /run/restless.pid")
}

fn add_remote(scenario: &mut Script, usage: Value) -> &mut Script {
    scenario.configuration.has_remote = true;
    match usage {
        "busy" => add_plain(scenario, "branch", REMOTE),
        "one-route" => {
            let others = format!("attribute='#uname' operation='ne' value='{}'", scenario.configuration.last_member());
            scenario.with_constraint(&ban_where("route", REMOTE, &others))
        }
        _ => scenario,
    }
}

fn add_plain<'a>(scenario: &'a mut Script, id: &str, home: Node) -> &'a mut Script {
    let preferences = scenario.configuration.preferences(id, home);
    scenario.with_resource(&plain(id, "")).with_constraint(&preferences)
}

/// Adds unimportant resources that start slowly after a failover, and compete with the subject for few action slots.
fn add_batch_jobs(scenario: &mut Script, _: Value) -> &mut Script {
    let home = scenario.configuration.last_member();
    for number in 1..=12 {
        add_plain(scenario, &format!("job{number}"), home).prepare(&format!("order always job{number} start n1 6"));
    }
    scenario.with_meta("priority", "100").with_option("node-action-limit", "2")
}

fn add_optional_constraints(scenario: &mut Script, position: Value) -> &mut Script {
    let [first, then] = if position == "before" { ["SUBJECT", "other"] } else { ["other", "SUBJECT"] };
    scenario
        .with_constraint(&format!("<rsc_order id='rather-after' first='{first}' then='{then}' kind='Optional'/>"))
        .with_constraint("<rsc_colocation id='rather-apart' rsc='other' with-rsc='SUBJECT' score='-5'/>")
}

fn add_sets(scenario: &mut Script, _: Value) -> &mut Script {
    let home = scenario.configuration.last_member();
    add_plain(scenario, "left", home);
    add_plain(scenario, "right", "n1").with_constraint(
        "<rsc_order id='tiers'><resource_set id='back'><resource_ref id='SUBJECT'/></resource_set>\
         <resource_set id='front' sequential='false'><resource_ref id='left'/><resource_ref id='right'/></resource_set></rsc_order>",
    )
}

/// Adds a clone that sets the transient attribute `link:0`, as a connectivity check does.
fn add_link_clone(scenario: &mut Script) -> &mut Script {
    let link = plain("link", &parameters("link", &[("attribute", "link:0")]));
    scenario.with_resource(&format!("<clone id='links'>{link}</clone>")).with_constraint(&on_members_only("links"))
}

fn add_rule(scenario: &mut Script, _: Value) -> &mut Script {
    add_link_clone(scenario).with_constraint(&ban_where(
        "linked",
        "SUBJECT",
        "attribute='link:0' operation='eq' value='down'",
    ))
}

fn add_exclusive_discovery(scenario: &mut Script, _: Value) -> &mut Script {
    add_link_clone(scenario).with_constraint(
        "<rsc_location id='linked' rsc='SUBJECT' resource-discovery='exclusive'><rule id='linked-rule' score='0'>\
         <expression id='linked-expression' attribute='link:0' operation='eq' value='up'/></rule></rsc_location>",
    )
}

fn add_ticket(scenario: &mut Script, _: Value) -> &mut Script {
    scenario
        .with_constraint("<rsc_ticket id='at-site' rsc='SUBJECT' ticket='site-a' loss-policy='stop'/>")
        .prepare("crm_ticket --ticket site-a --grant --force")
}

/// Gives each member room for either the subject or the less important `other`.
fn add_utilization(scenario: &mut Script, _: Value) -> &mut Script {
    for node in scenario.configuration.member_names() {
        scenario.prepare(&format!("crm_attribute --node {node} --utilization --name cpu --update 3"));
    }
    for resource in ["SUBJECT", "other"] {
        scenario
            .run(&format!("crm_resource --resource {resource} --utilization --set-parameter cpu --parameter-value 2"));
    }
    scenario.set_meta("other", "priority", "-1").with_option("placement-strategy", "utilization")
}

/// Returns the node that lacks the subject's software.
fn unequipped_node(scenario: &Script) -> Node {
    if scenario.configuration.has_remote { REMOTE } else { scenario.configuration.bystander() }
}

fn fail_probes(scenario: &mut Script, code: Value) -> &mut Script {
    let node = unequipped_node(scenario);
    scenario
        .prepare(&format!("for action in probe start stop; do order always PRIMITIVE $action {node} 0 {code}; done"))
        .with_constraint(&location("SUBJECT", node, "-INFINITY"))
}

fn turn_discovery_off(scenario: &mut Script, _: Value) -> &mut Script {
    let ban = without_discovery(&location("SUBJECT", unequipped_node(scenario), "-INFINITY"));
    scenario.run(&format!("cibadmin --modify --scope constraints --xml-text \"{ban}\""))
}

/// Adds a resource whose probes return "not configured".
fn add_misconfigured_resource(scenario: &mut Script, _: Value) -> &mut Script {
    for node in scenario.nodes() {
        scenario.prepare(&format!("order always broken probe {node} 0 6"));
    }
    add_plain(scenario, "broken", "n1")
}

fn recover_failure(scenario: &mut Script, outcome: Value) -> &mut Script {
    scenario.crash();
    if outcome == "expired" {
        scenario.settle().set_meta("SUBJECT", "failure-timeout", "2s").settle().set_meta(
            "SUBJECT",
            "failure-timeout",
            "0",
        );
    }
    scenario
}

fn fail_migration(scenario: &mut Script, _: Value) -> &mut Script {
    scenario.run("order once vm migrate_to HOME 0 1").move_away().settle().clear().settle().move_away()
}

/// Kills a daemon of the DC in a cluster that has seen many transitions. Upstream may react with fencing or a recovery, which
/// would give the stacks different histories, so both are off meanwhile.
fn kill_daemon(scenario: &mut Script, daemon: Value) -> &mut Script {
    scenario
        .run("for shelf in $(seq 12); do crm_attribute --node n1 --name shelf --update $shelf; sleep 0.3; done")
        .run("crm_resource --refresh --resource SUBJECT")
        .settle()
        .set_option("maintenance-mode", "true")
        .set_option("stonith-enabled", "false")
        .settle()
        .run_on("n1", &format!("kill -9 $(pidof pacemaker-{daemon})"))
        .pause(5)
        .settle()
        .set_option("stonith-enabled", "true")
        .set_option("maintenance-mode", "false")
}

fn migrate_slowly(scenario: &mut Script, _: Value) -> &mut Script {
    scenario.run(&format!("order once vm migrate_to HOME {SLOW}")).move_away().await_event("call vm migrate_to")
}

/// Makes all controllers but the first DC's react late for some seconds, as on busy hosts.
fn starve_controllers(scenario: &mut Script, _: Value) -> &mut Script {
    for node in &scenario.configuration.member_names()[1..] {
        scenario.run_on(
            node,
            "pid=$(pidof pacemaker-controld) || exit 0; \
             for turn in $(seq 20); do kill -STOP $pid; sleep 0.4; kill -CONT $pid; sleep 0.002; done >/dev/null 2>&1 &",
        );
    }
    scenario
}

/// Makes the fence agent hang on the node that runs the device.
fn hang_device(scenario: &mut Script, _: Value) -> &mut Script {
    scenario.with_option("stonith-timeout", "6s").run("order always power HOME BYSTANDER 100")
}

fn restart_in_maintenance(scenario: &mut Script, node: Node) -> &mut Script {
    scenario.set_option("maintenance-mode", "true").settle().restart(node).settle();
    if scenario.has_sbd {
        scenario.pause(3 * SBD_TIMEOUT);
    }
    scenario.set_option("maintenance-mode", "false")
}

/// Gives one node after another the other stack.
fn swap_stacks(scenario: &mut Script) -> &mut Script {
    for node in scenario.nodes() {
        scenario.while_stopped(node, Some("swap-stack")).settle();
    }
    scenario
}

/// Cuts off a node whose fencing takes long, as with `fence_kdump`.
fn isolate(scenario: &mut Script, node: Node) -> &mut Script {
    fence_slowly(scenario, node, 35).then("split", node)
}

fn add_resource(scenario: &mut Script, _: Value) -> &mut Script {
    let resource = plain("new", "");
    let constraints = scenario.configuration.preferences("new", scenario.configuration.home);
    let xml = format!(
        "<configuration><resources>{resource}</resources><constraints>{constraints}</constraints></configuration>"
    );
    scenario.run(&format!("cibadmin --modify --allow-create --scope configuration --xml-text \"{xml}\""))
}

/// Replaces the configuration, or the whole CIB, with an edited copy.
fn push(scenario: &mut Script, part: Value) -> &mut Script {
    scenario.run(if part == "cib" { "push 7" } else { "push 7 --scope configuration" })
}

fn start_by_hand(scenario: &mut Script, _: Value) -> &mut Script {
    scenario
        .run_on(scenario.configuration.spare(), "report manual web; set_role web Started")
        .run("crm_resource --refresh --resource web --node SPARE")
}
