"use strict";
// Replaces the content of the page whenever the cluster changes. Without this script, reload the page.
const connection = document.getElementById("connection");
const showTitle = () => {
  const name = document.querySelector("h1").textContent;
  const count = document.querySelectorAll(".warnings li").length;
  document.title = count ? `(${count}) ${name}: ${document.querySelector(".warnings li span").textContent}` : name;
};
showTitle();
const updates = new EventSource("updates");
updates.onmessage = (event) => {
  const focused = document.activeElement && document.activeElement.getAttribute("href");
  document.querySelector("main").innerHTML = event.data;
  if (focused) {
    const link = [...document.querySelectorAll("main a")].find((link) => link.getAttribute("href") === focused);
    if (link) link.focus({ preventScroll: true });
  }
  showTitle();
  connection.textContent = "Updates itself.";
};
updates.onerror = () => { connection.textContent = "No connection. The state below may be old."; };
