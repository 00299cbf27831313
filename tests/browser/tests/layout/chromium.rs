//! A headless Chromium behind a blocking interface. fantoccini drives it through chromedriver.

use crate::program::Program;
use base64::{Engine, prelude::BASE64_STANDARD};
use fantoccini::{Client, ClientBuilder, wd::WebDriverCompatibleCommand};
use http::Method;
use hyper_util::client::legacy::connect::HttpConnector;
use serde_json::{Value, json};
use std::{fs, os::unix::fs::MetadataExt, path::Path, process::Command};
use tokio::runtime::{Builder, Runtime};
use url::{ParseError, Url};

/// Timeout for loading a page and for each script, in milliseconds.
const TIMEOUT: u32 = 180_000;

/// Options for a browser that has no screen and contacts no other host.
const OPTIONS: [&str; 10] = [
    "--headless",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    "--no-proxy-server",
    "--hide-scrollbars",
];

/// A command of Chromium's DevTools protocol, for what WebDriver lacks.
#[derive(Debug)]
struct DevTools {
    method: &'static str,
    parameters: Value,
}

impl WebDriverCompatibleCommand for DevTools {
    fn endpoint(&self, base: &Url, session: Option<&str>) -> Result<Url, ParseError> {
        base.join(&format!("session/{}/goog/cdp/execute", session.expect("a session")))
    }

    fn method_and_body(&self, _: &Url) -> (Method, Option<String>) {
        (Method::POST, Some(json!({ "cmd": self.method, "params": self.parameters }).to_string()))
    }
}

/// A browser with a temporary profile.
pub(crate) struct Chromium {
    client: Client,
    runtime: Runtime,
    _driver: Program,
}

impl Chromium {
    pub(crate) fn start() -> Chromium {
        let mut driver = Program::start(Command::new("chromedriver").arg("--port=0"));
        let port = driver.read_after("started successfully on port ");
        let address = format!("http://127.0.0.1:{}", port.trim_end_matches('.'));

        // As root, Chromium refuses to start with its sandbox.
        let mut options = OPTIONS.to_vec();
        let is_root = fs::metadata("/proc/self").unwrap().uid() == 0;
        options.extend(is_root.then_some("--no-sandbox"));
        let mut builder = ClientBuilder::new(HttpConnector::new());
        builder.capabilities(FromIterator::from_iter([
            ("goog:chromeOptions".to_owned(), json!({ "args": options })),
            ("timeouts".to_owned(), json!({ "pageLoad": TIMEOUT, "script": TIMEOUT })),
        ]));

        let runtime = Builder::new_current_thread().enable_all().build().unwrap();
        let client = runtime.block_on(builder.connect(&address)).expect("Chromium starts");
        Chromium { client, runtime, _driver: driver }
    }

    /// Opens another tab, which gets all further commands.
    pub(crate) fn add_tab(&self) {
        let tab = self.runtime.block_on(self.client.new_window(true)).unwrap();
        self.runtime.block_on(self.client.switch_to_window(tab.handle)).unwrap();
    }

    /// Loads a page.
    pub(crate) fn open(&self, url: &str) {
        self.runtime.block_on(self.client.goto(url)).expect(url);
    }

    /// Runs the body of a JavaScript function, which may use `await`, and returns its result.
    pub(crate) fn execute(&self, script: &str) -> Value {
        self.runtime.block_on(self.client.execute(script, Vec::new())).expect(script)
    }

    pub(crate) fn wait_until(&self, condition: &str) {
        self.execute(&format!("while (!({condition})) await new Promise(go => setTimeout(go, 50));"));
    }

    /// Returns the text of each element that matches a CSS selector.
    pub(crate) fn texts(&self, selector: &str) -> Vec<String> {
        let script = format!("return [...document.querySelectorAll({})].map(own => own.textContent)", json!(selector));
        serde_json::from_value(self.execute(&script)).unwrap()
    }

    /// Sets the width of the window in pixels, and the colour scheme: `light` or `dark`.
    pub(crate) fn emulate(&self, width: u32, scheme: &str) {
        let screen = json!({ "width": width, "height": 800, "deviceScaleFactor": 1, "mobile": false });
        self.call("Emulation.setDeviceMetricsOverride", screen);
        let media = json!({ "features": [{ "name": "prefers-color-scheme", "value": scheme }] });
        self.call("Emulation.setEmulatedMedia", media);
    }

    /// Saves the page as PNG, down to 4,000 pixels.
    pub(crate) fn save_screenshot(&self, path: &Path) {
        let clip = self.execute(
            "return { x: 0, y: 0, scale: 1, width: innerWidth, height: Math.min(document.body.offsetHeight, 4000) }",
        );
        let picture = self.call("Page.captureScreenshot", json!({ "clip": clip, "captureBeyondViewport": true }));
        fs::write(path, BASE64_STANDARD.decode(picture["data"].as_str().unwrap()).unwrap()).unwrap();
    }

    fn call(&self, method: &'static str, parameters: Value) -> Value {
        self.runtime.block_on(self.client.issue_cmd(DevTools { method, parameters })).expect(method)
    }
}

impl Drop for Chromium {
    fn drop(&mut self) {
        // Killing chromedriver alone would leave the browser running.
        let _ignored = self.runtime.block_on(self.client.clone().close()); // the browser may have crashed
    }
}
