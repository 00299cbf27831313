//! `measure-watch NODE_ID PROGRAM...`, for `make bench ONLY=watcher`: changes an attribute of a node, and prints how long it takes until
//! a watcher has the new status, and until the program has printed it. Also prints the watcher's memory.

use cluster_client::blocking::{Cluster, Watch};
use core_cib_model::status::names::{NODE_STATE, TRANSIENT_ATTRIBUTES};
use pacemaker_client::cib::{Client, Section};
use std::{error::Error, fs, process::Command, time::Instant};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

const ROUNDS: usize = 11;
/// The numbers of further changes after which the memory is read.
const CHANGES: [usize; 2] = [100, 1000];

/// An attribute that gets a new value with each change.
struct Marker {
    manager: Client,
    node: String,
    count: usize,
}

impl Marker {
    /// Writes straight to the CIB, because the attribute daemon's time is not the watcher's. Returns the value.
    fn change(&mut self) -> Result<String> {
        self.count += 1;
        let value = format!("change-{}", self.count);
        let node = &self.node;
        let state = format!(
            "<{NODE_STATE} id='{node}'><{TRANSIENT_ATTRIBUTES} id='{node}'><instance_attributes id='markers'>\
             <nvpair id='marker' name='marker' value='{value}'/></instance_attributes></{TRANSIENT_ATTRIBUTES}></{NODE_STATE}>"
        );
        self.manager.modify(Section::Status, state.parse()?)?;
        Ok(value)
    }
}

fn await_value(watch: &mut Watch, value: &str) -> Result<()> {
    for status in watch {
        if status?.nodes.iter().any(|node| node.attributes.get("marker").is_some_and(|own| own == value)) {
            break;
        }
    }
    Ok(())
}

fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [node, program, options @ ..] = &arguments[..] else {
        return Err("usage: measure-watch NODE_ID PROGRAM...".into());
    };

    let cluster = Cluster::connect()?;
    cluster.wait_until_idle()?;

    let mut marker = Marker { manager: Client::connect("measure-watch")?, node: node.clone(), count: 0 };
    let mut watch = cluster.watch();
    await_value(&mut watch, &marker.change()?)?;

    for _ in 0..ROUNDS {
        cluster.wait_until_idle()?;
        let begin = Instant::now();
        await_value(&mut watch, &marker.change()?)?;
        println!("watcher 0 {}", begin.elapsed().as_secs_f64() * 1e3);

        cluster.wait_until_idle()?;
        let begin = Instant::now();
        let value = marker.change()?;
        let output = Command::new(program).args(options).output()?;
        println!("program 0 {}", begin.elapsed().as_secs_f64() * 1e3);

        if !String::from_utf8_lossy(&output.stdout).contains(&value) {
            return Err(format!("{program} does not show the change: {}", output.status).into());
        }
        await_value(&mut watch, &value)?;
    }

    let mut done = 0;
    for total in CHANGES {
        for _ in done..total {
            await_value(&mut watch, &marker.change()?)?;
        }
        done = total;

        let status = fs::read_to_string("/proc/self/status")?;
        let memory = status.lines().find_map(|line| line.strip_prefix("RssAnon:")?.split_whitespace().next());
        println!("watcher's_memory_after_{total}_changes,_KiB 0 {}", memory.ok_or("no RssAnon")?);
    }
    Ok(())
}
