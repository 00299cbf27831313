//! Does the same as `run_agent`, with tokio. Run it as root:
//!
//! ```text
//! cargo run --features tokio --example run_agent_tokio -- ocf:pacemaker:Dummy state=/run/demo.state
//! ```

use pacemaker_client::{
    executor::{AsyncClient, Error, Event, Operation},
    tokio::StreamExt,
};
use std::{env, process::ExitCode, time::Duration};

const RESOURCE: &str = "demo";
const MONITORS: usize = 3;

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let Some((agent, parameters)) = arguments.split_first() else {
        eprintln!("usage: run_agent_tokio AGENT [NAME=VALUE]...");
        return ExitCode::FAILURE;
    };

    match exercise(agent, parameters).await {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("run_agent_tokio: {error}");
            ExitCode::FAILURE
        }
    }
}

/// Returns whether the resource has started and stopped.
async fn exercise(agent: &str, parameters: &[String]) -> Result<bool, Error> {
    let operation = |action| {
        let pairs = parameters.iter().filter_map(|parameter| parameter.split_once('='));
        pairs.fold(Operation::new(RESOURCE, action), |operation, (name, value)| operation.parameter(name, value))
    };

    let mut executor = AsyncClient::connect("run_agent_tokio").await?;
    executor.register(RESOURCE, agent).await?;

    let start = executor.run(&operation("start")).await?;
    println!("{start}");
    if start.is_success() {
        follow(&executor, &operation("monitor").interval(Duration::from_millis(200))).await?;
    }

    // a start that has failed may have left something behind
    let stop = executor.run(&operation("stop")).await?;
    println!("{stop}");

    executor.unregister(RESOURCE).await?;
    Ok(start.is_success() && stop.is_success())
}

/// Prints the first results of a recurring operation, and cancels it.
async fn follow(executor: &AsyncClient, monitor: &Operation) -> Result<(), Error> {
    let call = executor.submit(monitor).await?;

    let mut count = 0;
    let mut events = executor.events();
    while count < MONITORS
        && let Some(event) = events.next().await
    {
        // there are also events for the requests of other clients
        if let Event::Finished(report) = event?
            && report.call() == call
        {
            println!("{report}");
            count += 1;
        }
    }

    if executor.cancel(monitor).await? {
        println!("cancelled the monitor");
    }
    Ok(())
}
