//! Starts a resource through this host's executor, follows its monitor three times, and stops it. Run it as root:
//!
//! ```text
//! cargo run --example run_agent -- ocf:pacemaker:Dummy state=/run/demo.state
//! ```

use pacemaker_client::executor::{Client, Error, Event, Operation};
use std::{env, process::ExitCode, time::Duration};

const RESOURCE: &str = "demo";
const MONITORS: usize = 3;

fn main() -> ExitCode {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let Some((agent, parameters)) = arguments.split_first() else {
        eprintln!("usage: run_agent AGENT [NAME=VALUE]...");
        return ExitCode::FAILURE;
    };

    match exercise(agent, parameters) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("run_agent: {error}");
            ExitCode::FAILURE
        }
    }
}

/// Returns whether the resource has started and stopped.
fn exercise(agent: &str, parameters: &[String]) -> Result<bool, Error> {
    let operation = |action| {
        let pairs = parameters.iter().filter_map(|parameter| parameter.split_once('='));
        pairs.fold(Operation::new(RESOURCE, action), |operation, (name, value)| operation.parameter(name, value))
    };

    let mut executor = Client::connect("run_agent")?;
    executor.register(RESOURCE, agent)?;

    let start = executor.run(&operation("start"))?;
    println!("{start}");
    if start.is_success() {
        follow(&mut executor, &operation("monitor").interval(Duration::from_millis(200)))?;
    }

    // a start that has failed may have left something behind
    let stop = executor.run(&operation("stop"))?;
    println!("{stop}");

    executor.unregister(RESOURCE)?;
    Ok(start.is_success() && stop.is_success())
}

/// Prints the first results of a recurring operation, and cancels it.
fn follow(executor: &mut Client, monitor: &Operation) -> Result<(), Error> {
    let call = executor.submit(monitor)?;

    let mut count = 0;
    for event in executor.events() {
        // there are also events for the requests of other clients
        if let Event::Finished(report) = event?
            && report.call() == call
        {
            println!("{report}");
            count += 1;
        }
        if count == MONITORS {
            break;
        }
    }

    if executor.cancel(monitor)? {
        println!("cancelled the monitor");
    }
    Ok(())
}
