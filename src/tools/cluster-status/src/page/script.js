"use strict";
// Replaces the content of the overview whenever the cluster changes, and filters the grid. Without this script, reload the page.
const byId = (id) => document.getElementById(id);
const all = (selector) => [...document.querySelectorAll(selector)];

function showTitle() {
  const name = document.querySelector("h1").textContent;
  const problems = all(".warnings li > span");
  document.title = problems.length ? `(${problems.length}) ${name}: ${problems[0].textContent}` : name;
}

function applyFilter() {
  const filter = byId("filter");
  if (!filter) return;
  filter.hidden = false;

  const words = filter.value.toLowerCase().split(/\s+/);
  for (const row of all("#grid tbody tr")) {
    const text = `${row.cells[0].title} ${row.textContent}`.toLowerCase();
    row.hidden = !words.every((word) => text.includes(word));
  }
}

// Keeps what the reader has done: the filter, unfolded lists, the scroll positions and the focus.
function replaceContent(html) {
  const filter = byId("filter");
  const unfolded = all("details[open]").map((details) => details.id);
  const gridPosition = { left: byId("grid")?.scrollLeft, top: byId("grid")?.scrollTop };
  const identify = (element) => `${element.closest("[id]")?.id} ${element.getAttribute("href")}`;
  const focused = identify(document.activeElement);

  byId("content").innerHTML = html;

  if (filter) byId("filter")?.replaceWith(filter);
  applyFilter();
  for (const id of unfolded) byId(id)?.setAttribute("open", "");
  byId("grid")?.scrollTo(gridPosition);
  all("main a, summary, #filter, #grid").find((element) => identify(element) === focused)?.focus({ preventScroll: true });
}

function showConnection(text, state) {
  byId("connection").textContent = text;
  byId("connection").className = state;
}

showTitle();
applyFilter();
document.addEventListener("input", applyFilter);

function connect() {
  const updates = new EventSource("updates");
  updates.onmessage = (event) => {
    replaceContent(event.data);
    showTitle();
    showConnection("Live", "live");
  };
  updates.onerror = () => showConnection("Connection lost. The state below may be out of date.", "lost");
  // A browser keeps pages for its back button. Their streams would use up its six connections to this server.
  addEventListener("pagehide", () => updates.close(), { once: true });
}
addEventListener("pageshow", connect);
