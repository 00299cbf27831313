//! The program `cluster-status`: shows the state of a cluster in a terminal, as a web page, as metrics and as events, and
//! answers questions about it. core/pacemaker/diagnosis judges.
//!
//! It changes nothing in the cluster, and works with upstream's daemons as well as with Systole's.
#![forbid(unsafe_code)]

mod arguments;
mod bulletins;
mod cibs;
mod commands;
mod corosync;
mod daemons;
mod disks;
mod drbd;
mod events;
mod fence_log;
mod incidents;
mod journal;
mod json;
mod metrics;
mod page;
mod preflight;
mod processes;
mod questions;
mod report;
mod sampler;
mod server;
mod stored;
mod surroundings;
mod terminal;
mod text;
mod verify;
mod watcher;
mod why;

use arguments::Arguments;
use cibs::Upgrader;
use clap::{CommandFactory, Parser};
use core_diagnosis::Severity;
use core_status::printable;
use std::{io, process::ExitCode, sync::Arc};
use terminal::Terminal;
use text::time;
use tokio::{
    net::TcpListener,
    signal::unix::{SignalKind, signal},
    sync::broadcast::error::RecvError,
};
use watcher::{Viewer, Watcher};

fn main() -> ExitCode {
    sys_os::name_version_on_panic();
    if let Some(code) = verify::sandbox::run_if_requested() {
        return code;
    }
    clap_complete::CompleteEnv::with_factory(Arguments::command).var(core_types::COMPLETION_VARIABLE).complete();
    let arguments = Arguments::parse();
    // a check frees and needs large blocks in quick turns, and then ends
    if arguments.question.is_none() {
        sys_os::limit_malloc_retention();
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(|error| error.to_string());
    let result = runtime.and_then(|runtime| {
        let result = runtime.block_on(run(&arguments));
        // threads may still wait for a daemon that hangs
        runtime.shutdown_background();
        result
    });
    ExitCode::from(result.unwrap_or_else(|error| {
        sys_os::print_error(format_args!("cluster-status: {}\n", printable(&error)));
        if arguments.plugin || arguments.question.is_some() { Severity::Unknown.code() } else { 1 }
    }))
}

/// Does what the arguments select. Returns the exit status, or an error as a text for users.
async fn run(arguments: &Arguments) -> Result<u8, String> {
    if arguments.serve_sbd {
        let explain = |error| format!("standard input: {error}. It must be the socket of cluster-status-sbd.socket");
        return disks::serve_sbd().await.map(|()| 0).map_err(explain);
    }

    let upgrader = Upgrader::open()?;
    if let Some(question) = &arguments.question {
        let (text, code) = commands::answer(question, arguments, &upgrader).await?;
        sys_os::print(text);
        return Ok(code);
    }
    if !arguments.serve && !arguments.follow {
        let report = commands::report_once(&upgrader, arguments).await;
        if arguments.plugin && !arguments.json {
            sys_os::print(Terminal::plugin_line(&report.verdict));
        }
        sys_os::print(if arguments.json {
            json::line(&json::state(&report))
        } else {
            Terminal::new().overview(&report)
        });
        return Ok(if arguments.plugin { report.verdict.severity().code() } else { report.problem.is_some().into() });
    }
    let journal = if arguments.serve { journal::Shared::open(&arguments.journal) } else { journal::Shared::default() };
    let (watcher, viewer) = Watcher::new(upgrader, journal.clone());
    if arguments.serve {
        let result = serve(arguments, &watcher, viewer).await;
        journal.close();
        result.map_err(|error| error.to_string())?;
    } else {
        tokio::select! {
            biased;
            () = print_events(&viewer, arguments.json) => {}
            () = watcher.follow() => {}
        }
    }
    Ok(0)
}

/// Prints events for ever.
async fn print_events(viewer: &Viewer, is_json: bool) {
    let mut events = viewer.events();
    loop {
        let notice = match events.recv().await {
            Ok(notice) => notice,
            Err(RecvError::Lagged(count)) => Arc::new(events::Notice::missed(count)),
            Err(RecvError::Closed) => return,
        };
        if is_json {
            sys_os::print(json::line(&*notice));
        } else {
            let at = time(sys_cib::now().timestamp());
            sys_os::print(format!("{at} {}\n", printable(&notice.event.to_string())));
        }
    }
}

/// Serves the page and the metrics until the program is stopped.
async fn serve(arguments: &Arguments, watcher: &Watcher, viewer: Viewer) -> io::Result<()> {
    let context = |name: String| move |error: io::Error| io::Error::new(error.kind(), format!("{name}: {error}"));
    let metrics = TcpListener::bind(arguments.metrics).await.map_err(context(arguments.metrics.to_string()))?;
    let corosync = sampler::start(viewer.journal.clone());
    let pages = server::pages(viewer.clone());
    let page = async {
        match &arguments.socket {
            Some(path) => {
                let listener = server::bind_socket(path).map_err(context(path.display().to_string()))?;
                server::serve(listener, pages, server::Limits::PAGE).await;
            }
            None => {
                let listener = TcpListener::bind(arguments.page).await.map_err(context(arguments.page.to_string()))?;
                server::serve(listener, pages, server::Limits::PAGE).await;
            }
        }
        Ok(())
    };
    let metrics = server::serve(metrics, server::metrics_on(arguments.metrics, viewer), server::Limits::METRICS);
    let (mut terminated, mut interrupted) = (signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?);
    tokio::select! {
        result = page => result,
        () = metrics => Ok(()),
        () = watcher.publish(corosync, &arguments.journal) => Ok(()),
        _ = terminated.recv() => Ok(()),
        _ = interrupted.recv() => Ok(()),
    }
}
