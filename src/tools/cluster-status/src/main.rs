//! The program `cluster-status`: shows the state of a cluster in a terminal, as a web page, as metrics and as events.
//!
//! It only reads, and works with the reference's daemons as well as with Systole's.
#![forbid(unsafe_code)]

mod arguments;
mod corosync;
mod disks;
mod drbd;
mod events;
mod metrics;
mod page;
mod report;
mod server;
mod terminal;
mod text;
mod watcher;

use arguments::Arguments;
use axum::Router;
use clap::Parser;
use std::{
    io::{self, IsTerminal},
    process::ExitCode,
    rc::Rc,
    sync::Arc,
};
use text::{printable, time};
use tokio::{
    net::TcpListener,
    signal::unix::{SignalKind, signal},
    sync::broadcast::error::RecvError,
};
use watcher::{Viewer, Watcher};

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    sys_os::limit_malloc_retention();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let result = runtime.and_then(|runtime| runtime.block_on(run(&arguments)));
    result.unwrap_or_else(|error| {
        sys_os::print_error(format_args!("cluster-status: {error}\n"));
        ExitCode::FAILURE
    })
}

/// Serves the page, follows events, or prints one overview, as the arguments select. The overview fails if pacemaker's
/// state cannot be read.
async fn run(arguments: &Arguments) -> io::Result<ExitCode> {
    let (watcher, viewer) = Watcher::new()?;
    if arguments.serve {
        serve(arguments, &watcher, viewer).await?;
    } else if arguments.follow {
        tokio::select! {
            () = watcher.run() => {}
            () = print_events(&viewer, arguments.json) => {}
        }
    } else {
        let report = watcher.report_once().await;
        let has_colours = io::stdout().is_terminal() && std::env::var_os("NO_COLOR").is_none();
        sys_os::print(terminal::overview(&report, has_colours));
        return Ok(if report.problem.is_none() { ExitCode::SUCCESS } else { ExitCode::FAILURE });
    }
    Ok(ExitCode::SUCCESS)
}

/// Prints events for ever.
async fn print_events(viewer: &Viewer, is_json: bool) {
    let mut events = viewer.events();
    loop {
        let line: Arc<str> = match events.recv().await {
            Ok(line) => line,
            Err(RecvError::Lagged(count)) => server::missed_events(count).into(),
            Err(RecvError::Closed) => return,
        };
        if is_json {
            sys_os::print(format!("{line}\n"));
        } else if let Ok(event) = serde_json::from_str(&line) {
            let at = time(sys_cib::now().timestamp());
            sys_os::print(format!("{at} {}\n", printable(&events::describe(&event))));
        }
    }
}

/// Serves the page and the metrics until the program is stopped.
async fn serve(arguments: &Arguments, watcher: &Rc<Watcher>, viewer: Viewer) -> io::Result<()> {
    let context = |name: String| move |error: io::Error| io::Error::new(error.kind(), format!("{name}: {error}"));
    let metrics = TcpListener::bind(arguments.metrics).await.map_err(context(arguments.metrics.to_string()))?;
    let pages = server::pages(viewer.clone());
    let page = async {
        match &arguments.socket {
            Some(path) => {
                let listener = server::bind_socket(path).map_err(context(path.display().to_string()))?;
                axum::serve(listener, pages).await
            }
            None => {
                let listener = TcpListener::bind(arguments.page).await.map_err(context(arguments.page.to_string()))?;
                axum::serve(listener, pages).await
            }
        }
    };
    let metrics = async { axum::serve(metrics, Router::new().merge(server::only_metrics(viewer))).await };
    let (mut terminated, mut interrupted) = (signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?);
    tokio::select! {
        result = page => result,
        result = metrics => result,
        () = watcher.run() => Ok(()),
        _ = terminated.recv() => Ok(()),
        _ = interrupted.recv() => Ok(()),
    }
}
