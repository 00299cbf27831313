//! Runs each operation of `cluster-client` on n1 of a sandbox with three nodes, and panics unless it has its effect.

use cluster_client::{Cluster, Error, Lifetime, Section, Status, Watch};
use pacemaker_client::{controller, launcher};
use std::{process::Command, time::Duration};
use tokio::time::timeout;

/// Time limit for what takes a few seconds on an idle machine.
const PATIENCE: Duration = Duration::from_secs(60);

const WEB: &str = "<primitive id='web' class='ocf' provider='pacemaker' type='Dummy'>\
    <operations><op id='web-monitor' name='monitor' interval='1s'/></operations></primitive>";
const DB: &str = "<clone id='db-clone'>\
    <meta_attributes id='db-meta'><nvpair id='db-promotable' name='promotable' value='true'/></meta_attributes>\
    <primitive id='db' class='ocf' provider='pacemaker' type='Stateful'/></clone>";

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Error> {
    let cluster = Cluster::connect().await?;
    cluster.configure(Section::Resources, WEB).await?;
    cluster.configure(Section::Resources, DB).await?;

    ask_daemons(&cluster.wait_until_idle().await?).await.expect("the daemons answer");
    place_resources(&cluster).await?;
    change_nodes(&cluster).await?;
    clean_up(&cluster).await?;
    make_mistakes(&cluster).await;
    watch_through_faults(&cluster).await
}

fn shell(script: &str) {
    assert!(Command::new("sh").args(["-ec", script]).status().expect("sh runs").success(), "{script}");
}

async fn await_status(watch: &mut Watch, is_wanted: impl Fn(&Status) -> bool) {
    let wait = async { while !is_wanted(&watch.next().await.expect("an item").expect("a status")) {} };
    timeout(PATIENCE, wait).await.expect("the wanted status");
}

/// Compares what the controller and pacemakerd say with the status.
async fn ask_daemons(status: &Status) -> Result<(), pacemaker_client::Error> {
    let mut controller = controller::AsyncClient::connect(PATIENCE).await?;
    assert_eq!(Some(controller.ping(None).await?.host), status.dc);
    assert_eq!(controller.describe(Some(2)).await?.map(|node| node.name).as_deref(), Some("n2"));
    assert_eq!(controller.nodes().await?.iter().filter(|node| node.is_member()).count(), status.nodes.len());

    let health = launcher::AsyncClient::connect("use-cluster", PATIENCE).await?.health().await?;
    assert!(health.describe().contains("running"), "{}", health.describe());
    Ok(())
}

async fn place_resources(cluster: &Cluster) -> Result<(), Error> {
    let web = cluster.resource("web");
    for node in ["n2", "n2", "n3"] {
        web.move_to(node).await?;
        assert_eq!(cluster.wait_until_idle().await?.resource("web")?.running_on, [node]);
    }

    for node in ["n1", "n3"] {
        web.ban_from(node).await?;
    }
    assert_eq!(cluster.wait_until_idle().await?.resource("web")?.running_on, ["n2"]);
    web.clear().await?;
    shell("! cibadmin --query --scope constraints | grep cli-");

    web.disable().await?;
    let status = cluster.wait_until_idle().await?;
    assert!(status.resource("web")?.is_disabled);
    assert!(status.resource("web")?.running_on.is_empty());
    web.enable().await?;
    assert_eq!(cluster.wait_until_idle().await?.resource("web")?.running_on.len(), 1);

    for node in ["n3", "n2"] {
        cluster.resource("db").promote_on(node).await?;
        let status = cluster.wait_until_idle().await?;
        assert_eq!(status.resource("db")?.promoted_on, [node]);
        assert_eq!(status.resource("db-clone")?.running_on, ["n1", "n2", "n3"]);
    }
    cluster.resource("db").clear().await
}

async fn change_nodes(cluster: &Cluster) -> Result<(), Error> {
    let node = cluster.node("n2");
    let mut watch = cluster.watch();

    // A transient value would override the permanent one.
    node.set_attribute("standby", Some("off"), Lifetime::Transient).await?;
    await_status(&mut watch, |status| status.nodes[1].attributes.contains_key("standby")).await;
    node.standby().await?;
    assert_eq!(cluster.wait_until_idle().await?.resource("db")?.running_on, ["n1", "n3"]);
    node.unstandby().await?;
    assert_eq!(cluster.wait_until_idle().await?.resource("db")?.running_on.len(), 3);

    for value in [Some("<a> & 'b'"), None, None] {
        node.set_attribute("site", value, Lifetime::Permanent).await?;
        assert_eq!(cluster.status().await?.node("N2")?.attributes.get("site").map(String::as_str), value);
    }

    for is_on in [true, false] {
        node.set_maintenance(is_on).await?;
        assert_eq!(cluster.status().await?.node("n2")?.is_in_maintenance, is_on);
    }
    for is_on in [true, false] {
        cluster.resource("web").set_maintenance(is_on).await?;
        assert_eq!(cluster.status().await?.resource("web")?.is_managed, !is_on);
    }
    for is_on in [true, false] {
        cluster.set_maintenance(is_on).await?;
        assert_eq!(cluster.status().await?.is_in_maintenance, is_on);
        assert_eq!(cluster.property("maintenance-mode").await?.is_some(), is_on);
    }
    Ok(())
}

async fn clean_up(cluster: &Cluster) -> Result<(), Error> {
    let web = cluster.resource("web");
    web.move_to("n1").await?;

    for round in 0..4 {
        cluster.wait_until_idle().await?;
        shell("rm /run/Dummy-web.state");
        await_status(&mut cluster.watch(), |status| status.nodes[0].fail_counts.contains_key("web")).await;

        let status = cluster.wait_until_idle().await?;
        let [failure] = &status.failures[..] else { panic!("{:?}", status.failures) };
        assert_eq!([&*failure.resource, &failure.node, &failure.result], ["web", "n1", "not running"]);

        match round {
            0 => web.cleanup().await?,
            1 => web.refresh().await?,
            2 => cluster.cleanup().await?,
            _ => cluster.refresh().await?,
        }
        let status = cluster.wait_until_idle().await?;
        assert_eq!(status.failures, [], "round {round}");
        assert!(status.node("n1")?.fail_counts.is_empty(), "round {round}");
    }
    Ok(())
}

async fn make_mistakes(cluster: &Cluster) {
    let typo = "<primitive id='typo' class='ocf' provider='pacemaker' type='Dummy'><operatoins/></primitive>";
    let results = [
        (cluster.node("n9").standby().await, "no node n9"),
        (cluster.resource("web").move_to("n9").await, "no node n9"),
        (cluster.resource("wbe").disable().await, "no resource wbe"),
        (cluster.resource("web").promote_on("n2").await, "not promotable"),
        (cluster.configure(Section::Resources, typo).await, "operatoins"),
    ];
    for (result, expected) in results {
        let text = result.expect_err(expected).to_string();
        assert!(text.contains(expected), "{text}");
    }
}

async fn watch_through_faults(cluster: &Cluster) -> Result<(), Error> {
    let mut watch = cluster.watch();
    await_status(&mut watch, |_| true).await;

    // No notification tells of this change.
    shell("crm_attribute --inhibit-policy-engine --node n1 --name hidden --update 1");
    await_status(&mut watch, |status| status.nodes[0].attributes.contains_key("hidden")).await;

    shell("pkill -STOP -x pacemaker-based");
    let failure = async { while watch.next().await.expect("an item").is_ok() {} };
    let noticed = timeout(PATIENCE, failure).await;
    shell("pkill -CONT -x pacemaker-based");
    noticed.expect("the watch reports a hung manager");

    await_status(&mut watch, |status| status.has_quorum).await;
    Ok(())
}
