//! The services, each as a log of numbers.

use corosync_client::cmap::{self, Value};
use corosync_client::cpg::{self, ATOMIC_MAX};
use corosync_client::tokio::Client;
use pacemaker_client::cib::{AsyncClient, Section};

/// A connection to a daemon that shows in which order it has got its requests.
pub(crate) trait Service {
    async fn connect() -> Self;

    /// Makes one request with a number.
    async fn write(&self, number: u64);

    /// Returns the numbers of a round as the daemon has got them. The write of `last` has ended.
    async fn arrivals(&self, first: u64, last: u64) -> Vec<u64>;
}

/// Each number is a node, which the CIB manager appends to the others.
pub(crate) struct Cib(AsyncClient);

impl Service for Cib {
    async fn connect() -> Cib {
        Cib(AsyncClient::connect("cancel-calls").await.expect("a connection"))
    }

    async fn write(&self, number: u64) {
        let node = format!("<node id='{number}' uname='node{number}'/>").parse().expect("XML");
        self.0.create(Section::Nodes, node).await.expect("a new node");
    }

    async fn arrivals(&self, first: u64, _last: u64) -> Vec<u64> {
        let nodes = self.0.query(Section::Nodes).await.expect("the nodes");
        let ids = nodes.elements(nodes.root()).map(|node| nodes.attribute(node, "id").expect("an id"));
        ids.map(|id| id.parse().expect("a number")).skip_while(|number| *number < first).collect()
    }
}

/// The same through the typed client, whose operations each have a connection of their own.
pub(crate) struct Cluster(cluster_client::Cluster);

impl Service for Cluster {
    async fn connect() -> Cluster {
        Cluster(cluster_client::Cluster::connect().await.expect("a connection"))
    }

    async fn write(&self, number: u64) {
        let node = format!("<node id='{number}' uname='node{number}'/>");
        self.0.configure(Section::Nodes, &node).await.expect("a new node");
    }

    async fn arrivals(&self, first: u64, last: u64) -> Vec<u64> {
        // The status has the nodes by name, and not in the order of their arrival.
        Cib::connect().await.arrivals(first, last).await
    }
}

/// Each number is a value of one key, which a tracker reports.
pub(crate) struct Cmap(Client<cmap::Cmap>);

const KEY: &str = "test.number";

impl Service for Cmap {
    async fn connect() -> Cmap {
        let map = Client::connect_with(cmap::Cmap::connect).await.expect("a connection");
        map.call(|map| map.track(KEY)).await.expect("a tracker");
        Cmap(map)
    }

    async fn write(&self, number: u64) {
        self.0.call(move |map| map.set_value(KEY, &Value::U64(number))).await.expect("the key is set");
    }

    async fn arrivals(&self, _first: u64, last: u64) -> Vec<u64> {
        let mut numbers = Vec::new();
        while numbers.last() != Some(&last) {
            let event = self.0.next_event().await.expect("an event");
            let Some(Value::U64(number)) = event.new else { panic!("no number in {event:?}") };
            numbers.push(number);
        }
        numbers
    }
}

/// Each number is a message. A few of them fill the buffer for requests, so that the others have to wait.
pub(crate) struct Cpg(Client<cpg::Cpg>);

impl Cpg {
    fn message(number: u64) -> Vec<u8> {
        // Some need two fragments. All others have one length, so that none finds room while an earlier one has not.
        let length = if number % 16 == 9 { ATOMIC_MAX + 8 } else { 150_000 };
        number.to_be_bytes().repeat(length / 8)
    }
}

impl Service for Cpg {
    async fn connect() -> Cpg {
        let client = corosync_client::tokio::Cpg::connect().await.expect("a connection");
        client.join("cancelled".parse().expect("a name")).await.expect("a member");
        while !matches!(client.next_event().await.expect("an event"), cpg::Event::Change { .. }) {}
        Cpg(client)
    }

    async fn write(&self, number: u64) {
        self.0.send(Cpg::message(number)).await.expect("the message is sent");
    }

    async fn arrivals(&self, _first: u64, last: u64) -> Vec<u64> {
        let mut numbers = Vec::new();
        while numbers.last() != Some(&last) {
            if let cpg::Event::Message { bytes, .. } = self.0.next_event().await.expect("an event") {
                let number = u64::from_be_bytes(*bytes.first_chunk().expect("a number"));
                assert!(bytes == Cpg::message(number), "message {number} is damaged");
                numbers.push(number);
            }
        }
        numbers
    }
}
