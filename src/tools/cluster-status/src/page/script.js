"use strict";
// Keeps a live page current, shows the age of the data, and filters the grid. Without this script, reload the page.
//
// The page asks every second. A stream would hold one of the browser's six connections to this server for each tab.
const ASK_INTERVAL = 1000;
// Silence after which a request is given up, and the page counts as stale.
const SILENCE_MAX = 5000;

const byId = (id) => document.getElementById(id);
const all = (selector) => [...document.querySelectorAll(selector)];
const isLive = "live" in byId("content").dataset;
const asOf = byId("connection").textContent;
let heardAt = Date.now();
// The version of the content, if that is as the server has sent it.
let tag = "";

function setText(element, text) {
  if (element && element.textContent !== text) element.textContent = text;
}

function showAge() {
  const silence = Date.now() - heardAt;
  const seconds = Math.floor(silence / 1000);
  const age = seconds < 120 ? `${seconds} s` : `${Math.floor(seconds / 60)} min`;
  if (!isLive) return setText(byId("connection"), seconds < 120 ? asOf : `${asOf}, ${age} ago`);

  const isStale = silence > SILENCE_MAX;
  document.body.classList.toggle("stale", isStale);
  byId("connection").className = isStale ? "lost" : "live";
  setText(byId("connection"), isStale ? `The node does not answer. This state is ${age} old. Reconnecting…` : "Live");

  const name = document.querySelector("h1").textContent;
  const problems = all(".warnings li > span");
  if (isStale) {
    document.title = `Stale for ${age}: ${name}`;
    const badge = document.querySelector(".title .badge");
    setText(badge, `Stale for ${age}`);
    badge?.setAttribute("class", "badge bad");
    tag = "";
  } else {
    document.title = problems.length ? `(${problems.length}) ${name}: ${problems[0].textContent}` : name;
  }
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

// Makes a node look like another one. Nodes that stay keep the reader's selection, focus, input and scroll position.
function patch(node, wanted) {
  if (node.isEqualNode(wanted)) return;
  if (node.nodeType === Node.TEXT_NODE) return void (node.data = wanted.data);

  for (const name of new Set([...node.getAttributeNames(), ...wanted.getAttributeNames()])) {
    if (name === "open" || name === "hidden") continue;
    if (!wanted.hasAttribute(name)) node.removeAttribute(name);
    else if (node.getAttribute(name) !== wanted.getAttribute(name)) node.setAttribute(name, wanted.getAttribute(name));
  }

  // Children are paired by their id, link or text, and the rest by their kind.
  const kind = (own) => `${own.nodeName} ${own.id}`;
  const identity = (own) => `${kind(own)} ${own.id || own.querySelector?.("[id]")?.id || own.querySelector?.("a")?.pathname || own.textContent}`;
  const children = [...wanted.childNodes];
  const unpaired = new Set(node.childNodes);
  const pairs = new Map();
  for (const key of [identity, kind]) {
    const groups = new Map();
    for (const old of unpaired) groups.set(key(old), [...(groups.get(key(old)) ?? []), old]);
    for (const child of children.filter((own) => !pairs.has(own))) {
      const old = groups.get(key(child))?.shift();
      if (unpaired.delete(old)) pairs.set(child, old);
    }
  }

  for (const old of unpaired) old.remove();
  let next = node.firstChild;
  for (const child of children) {
    const old = pairs.get(child);
    if (old === next) next = next.nextSibling;
    else node.insertBefore(old ?? child, next);
    if (old) patch(old, child);
  }
}

function replaceContent(content) {
  const focused = document.activeElement;
  const { anchorNode, anchorOffset, focusNode, focusOffset, isCollapsed } = getSelection();

  patch(byId("content"), content);
  applyFilter();

  // A row that has changed its place has lost both.
  if (document.activeElement !== focused) focused.focus({ preventScroll: true });
  if (!isCollapsed && anchorNode.isConnected && focusNode.isConnected) {
    const limit = (node, offset) => Math.min(offset, node.length ?? node.childNodes.length);
    getSelection().setBaseAndExtent(anchorNode, limit(anchorNode, anchorOffset), focusNode, limit(focusNode, focusOffset));
  }
}

// Asks for the page, and takes its content. A large page on a slow line may take long, as long as its parts keep arriving.
async function refresh() {
  const request = new AbortController();
  let timer;
  const wait = () => {
    clearTimeout(timer);
    timer = setTimeout(() => request.abort(), SILENCE_MAX);
  };
  wait();

  const known = tag;
  const headers = { Accept: "text/html", "If-None-Match": known };
  const response = await fetch(location.pathname, { headers, signal: request.signal });
  const answeredAt = Date.now();
  if (response.status === 304) {
    // The badge may have been replaced in the meantime.
    if (tag === known) heardAt = answeredAt;
    return;
  }

  const parts = new TransformStream({ transform: (part, output) => (wait(), output.enqueue(part)) });
  const html = await new Response(response.body.pipeThrough(parts)).text();
  // The error page of a proxy has no such element.
  const content = new DOMParser().parseFromString(html, "text/html").querySelector("#content[data-live]");
  if (!content) return;

  replaceContent(content);
  tag = response.headers.get("ETag") ?? "";
  heardAt = answeredAt;
}

// Browsers slow down the repeating timers of hidden tabs, so each attempt shows the age, too.
async function follow() {
  await refresh().catch(() => {}); // the age shows the failure
  showAge();
  setTimeout(follow, ASK_INTERVAL);
}

applyFilter();
showAge();
setInterval(showAge, 1000);
document.addEventListener("input", applyFilter);
document.addEventListener("visibilitychange", showAge);
if (isLive) follow();
