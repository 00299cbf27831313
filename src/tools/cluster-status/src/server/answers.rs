//! Serves the answers to questions, as pages or with `?json` as JSON.
//!
//! The page has no login. It therefore previews only standbys and shadow CIBs, and accepts no configuration: with that, any local user could
//! test guesses for a password.

use super::Shared;
use crate::{
    cibs::{self, Upgrader},
    incidents::Listing,
    json::{self, forecasts, history},
    page::{self, answers, timeline},
    questions::{self, Change, Planned},
    report, surroundings,
    text::clock,
    watcher::View,
    why::Why,
};
use axum::{
    Router,
    extract::{Path, RawQuery, Request, State},
    http::{HeaderMap, StatusCode, header},
    middleware::Next,
    response::{Html, IntoResponse, Response},
    routing::get,
};
use core_status::{Input, printable};
use core_types::paths;
use serde::Serialize;
use std::{fs, sync::Arc};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore},
    task::spawn_blocking,
    time::timeout,
};

/// The beginning of the names of shadow CIBs.
const SHADOW: &str = "shadow.";

/// A response, or the reason why there is none.
type Reply = Result<Response, (StatusCode, String)>;

pub(super) fn routes() -> Router<Shared> {
    Router::new()
        .route("/resource/{id}", get(serve_resource))
        .route("/check", get(serve_check))
        .route("/preview", get(serve_shadows))
        .route("/preview/{name}", get(serve_preview))
        .route("/standby/{node}", get(serve_standby))
        .route("/why/{id}", get(serve_why))
        .route("/incidents", get(serve_incidents))
        .route("/incidents/{id}", get(serve_incident))
}

/// Gives a browser the reason for a refusal as a page, so that the navigation stays. Other clients get plain text.
pub(super) async fn frame_refusal(request: Request, next: Next) -> Response {
    let accepted = request.headers().get(header::ACCEPT);
    let is_browser = accepted.is_some_and(|types| types.as_bytes().starts_with(b"text/html"));
    // The check's page keeps asking until there is a result.
    let section = (request.uri().path() == "/check").then_some("/check");
    let response = next.run(request).await;
    let status = response.status();
    if status < StatusCode::BAD_REQUEST || !is_browser {
        return response;
    }

    let reason = axum::body::to_bytes(response.into_body(), usize::MAX).await.unwrap_or_default();
    let reason = if reason.is_empty() { status.to_string().into() } else { String::from_utf8_lossy(&reason) };
    (status, page_response(section, "No answer", &answers::refusal(reason.trim_end()))).into_response()
}

/// Responds with the page of a view, or with status 304 if the browser has it already.
pub(super) fn live_response(request: &HeaderMap, view: &View, render: impl FnOnce() -> Response) -> Response {
    let tag = format!("\"{:x}\"", view.tag.0);
    if request.get(header::IF_NONE_MATCH).is_some_and(|known| *known == tag) {
        return StatusCode::NOT_MODIFIED.into_response();
    }
    ([(header::ETAG, tag)], render()).into_response()
}

/// Returns whether a request asks for JSON.
pub(super) fn wants_json(RawQuery(query): &RawQuery) -> bool {
    query.as_deref() == Some("json")
}

pub(super) fn json_response(value: &impl Serialize) -> Response {
    ([(header::CONTENT_TYPE, "application/json")], json::line(value)).into_response()
}

pub(super) fn page_response(section: Option<&str>, title: &str, content: &maud::Html) -> Response {
    Html(page::page(section, title, content)).into_response()
}

fn unavailable(reason: &str) -> (StatusCode, String) {
    (StatusCode::SERVICE_UNAVAILABLE, printable(reason) + "\n")
}

fn not_found(reason: &str) -> (StatusCode, String) {
    (StatusCode::NOT_FOUND, printable(reason) + "\n")
}

impl Shared {
    /// Waits until no other question is being answered.
    pub(super) async fn await_turn(&self, turn: &Arc<Semaphore>) -> Result<OwnedSemaphorePermit, (StatusCode, String)> {
        let turn = timeout(self.queue_timeout, turn.clone().acquire_owned()).await.ok().and_then(Result::ok);
        turn.ok_or_else(|| unavailable("Another question is being answered. Try again soon."))
    }

    /// Waits for the turn. Returns it, and the running cluster.
    async fn take_turn(&self) -> Result<(OwnedSemaphorePermit, Input), (StatusCode, String)> {
        let turn = self.await_turn(&self.turn).await?;
        let cib = cibs::query().await.map_err(|missing| unavailable(&missing.to_string()))?;
        Ok((turn, Upgrader::open().map_err(|reason| unavailable(&reason))?.live_input(cib)))
    }
}

/// Does long work on another thread. The turn ends with it, even if the viewer has gone.
async fn work<T: Send + 'static>(
    turn: OwnedSemaphorePermit,
    job: impl FnOnce() -> Result<T, String> + Send + 'static,
) -> Result<T, (StatusCode, String)> {
    let result = spawn_blocking(move || (job(), turn).0).await;
    result.map_err(|_| unavailable("The answer could not be computed."))?.map_err(|reason| not_found(&reason))
}

async fn serve_resource(State(shared): State<Shared>, Path(id): Path<String>) -> Reply {
    let (turn, input) = shared.take_turn().await?;
    let scores = work(turn, move || report::explain(input, &id)).await?;
    Ok(page_response(None, &scores.resource, &answers::resource(&scores)))
}

async fn serve_check(State(shared): State<Shared>, query: RawQuery, request: HeaderMap) -> Reply {
    let view = shared.viewer.view();
    let reason = view.report.problem.as_deref().unwrap_or("The first check is still running. Try again soon.");
    let checked = view.checked.as_ref().ok_or_else(|| unavailable(reason))?;
    Ok(if wants_json(&query) {
        json_response(&forecasts::check(checked))
    } else {
        live_response(&request, &view, || page_response(Some("/check"), "Check", &answers::check(checked)))
    })
}

/// Returns the names of the shadow CIBs in the cluster's own folder.
fn shadow_names() -> Vec<String> {
    let entries = fs::read_dir(paths::CIB).into_iter().flatten().flatten();
    let files = entries.filter_map(|entry| entry.file_name().into_string().ok());
    let mut names: Vec<String> = files.filter_map(|file| Some(file.strip_prefix(SHADOW)?.to_owned())).collect();
    names.sort();
    names
}

async fn serve_shadows(State(shared): State<Shared>, query: RawQuery) -> Response {
    let names = shadow_names();
    if wants_json(&query) {
        json_response(&names)
    } else {
        page_response(Some("/preview"), "Preview", &answers::shadows(&shared.viewer.view().report, &names))
    }
}

async fn serve_preview(State(shared): State<Shared>, Path(name): Path<String>, query: RawQuery) -> Reply {
    if !shadow_names().contains(&name) {
        return Err(not_found("There is no such shadow CIB."));
    }
    let path = std::path::Path::new(paths::CIB).join(format!("{SHADOW}{name}"));
    // the messages of the schema can quote values
    let command = format!("cluster-status preview {}", core_diagnosis::shell_word(&path.to_string_lossy()));
    let refusal = |_| not_found(&format!("The shadow CIB cannot be used. For the reason, run: {command}"));
    let read = |current: &Input| {
        Upgrader::open().and_then(|upgrader| questions::read_change(&upgrader, &current.cib, &path)).map_err(refusal)
    };
    answer_preview(&shared, &name, &query, read).await
}

async fn serve_standby(State(shared): State<Shared>, Path(node): Path<String>, query: RawQuery) -> Reply {
    let name = format!("{node} in standby");
    let change = |current: &Input| questions::put_in_standby(current, &[node]).map_err(|reason| not_found(&reason));
    answer_preview(&shared, &name, &query, change).await
}

/// Previews what `change` makes of the running cluster.
async fn answer_preview(
    shared: &Shared,
    name: &str,
    query: &RawQuery,
    change: impl FnOnce(&Input) -> Result<Change, (StatusCode, String)>,
) -> Reply {
    let (turn, current) = shared.take_turn().await?;
    let new = change(&current)?;

    let survey = shared.viewer.view().survey.clone();
    let mut found =
        surroundings::of_survey(survey.as_deref().ok_or_else(|| unavailable("The service is still starting."))?);
    for document in [&current.cib, &new.cib] {
        surroundings::add_agents(&mut found, document).await;
    }
    let (name, is_json) = (name.to_owned(), wants_json(query));
    work(turn, move || {
        let planned = Planned::of(current, new, &found, &mut |_, _, _| ());
        let previewed = planned.check(&found, &mut |_, _, _| ());
        Ok(if is_json {
            json_response(&forecasts::preview(&planned, &previewed))
        } else {
            page_response(Some("/preview"), &name, &answers::preview(&name, &planned, &previewed))
        })
    })
    .await
}

async fn serve_why(State(shared): State<Shared>, Path(id): Path<String>, query: RawQuery) -> Reply {
    let turn = shared.await_turn(&shared.why_turn).await?;
    let mut why = Why::new(&id, None, None);
    why.add_journal(&shared.viewer.journal.lock());
    why.add_cluster().await.map_err(|reason| unavailable(&reason))?;
    work(turn, move || {
        why.answer(|found| match wants_json(&query) {
            true => json_response(&history::why(&id, found)),
            false => page_response(None, &id, &answers::why(&id, &found.tell(&clock))),
        })
    })
    .await
}

async fn serve_incidents(State(shared): State<Shared>, query: RawQuery) -> Reply {
    work(shared.await_turn(&shared.turn).await?, move || {
        let stored = shared.viewer.journal.lock();
        let listing = Listing::of(&stored);
        Ok(if wants_json(&query) {
            json_response(&history::incidents(&listing))
        } else {
            page_response(Some("/incidents"), "Incidents", &timeline::list(&listing))
        })
    })
    .await
}

async fn serve_incident(State(shared): State<Shared>, Path(id): Path<i64>, query: RawQuery) -> Reply {
    work(shared.await_turn(&shared.turn).await?, move || {
        let stored = shared.viewer.journal.lock();
        let listing = Listing::of(&stored);
        let incident = listing.find(id)?;
        Ok(if wants_json(&query) {
            json_response(&history::timeline(incident, listing.now))
        } else {
            page_response(Some("/incidents"), &incident.cause, &timeline::incident(&listing, incident))
        })
    })
    .await
}
