//! Drives a headless Chromium through the DevTools protocol. It uses pipes, so that no other user can reach the browser.

use base64::{Engine, prelude::BASE64_STANDARD};
use serde_json::{Value, json};
use std::{
    fs,
    io::{BufRead, BufReader, Write},
    os::unix::fs::MetadataExt,
    path::Path,
    process::{Child, Command, Stdio},
    sync::mpsc,
    thread,
    time::Duration,
};
use testkit::library::Folder;

const TIMEOUT: Duration = Duration::from_secs(180);

/// Starts a browser that contacts no other host. It reads commands from descriptor 3, and answers on 4.
const START: &str = "exec chromium --headless --disable-gpu --disable-quic --no-first-run --disable-background-networking \
    --disable-component-update --disable-sync --host-resolver-rules='MAP * ~NOTFOUND, EXCLUDE 127.0.0.1' --no-proxy-server \
    --hide-scrollbars --remote-debugging-pipe \"$@\" about:blank 3<&0 4>&1 </dev/null >/dev/null 2>&1";

/// A browser.
pub(super) struct Chromium {
    process: Child,
    messages: mpsc::Receiver<Value>,
    session: Option<Value>,
    _profile: Folder,
}

impl Chromium {
    pub(super) fn start() -> Chromium {
        let profile = Folder::new("chromium");
        let mut command = Command::new("sh");
        command.args(["-c", START, "sh"]).arg(format!("--user-data-dir={}", profile.0.display()));
        if fs::metadata(&profile.0).unwrap().uid() == 0 {
            command.arg("--no-sandbox");
        }
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();

        let (sender, messages) = mpsc::channel();
        let mut output = BufReader::new(process.stdout.take().unwrap()).split(0).map_while(Result::ok);
        thread::spawn(move || output.try_for_each(|message| sender.send(serde_json::from_slice(&message).unwrap())));

        let mut browser = Chromium { process, messages, session: None, _profile: profile };
        browser.add_tab();
        browser
    }

    /// Opens another tab, which gets all further commands.
    pub(super) fn add_tab(&mut self) {
        self.session = None;
        let tab = self.call("Target.createTarget", &json!({ "url": "about:blank" }));
        let attached = self.call("Target.attachToTarget", &json!({ "targetId": tab["targetId"], "flatten": true }));
        self.session = Some(attached["sessionId"].clone());
    }

    fn call(&mut self, method: &str, parameters: &Value) -> Value {
        let mut request = json!({ "id": 1, "method": method, "params": parameters });
        if let Some(session) = &self.session {
            request["sessionId"] = session.clone();
        }
        self.process.stdin.as_ref().unwrap().write_all(format!("{request}\0").as_bytes()).unwrap();

        loop {
            let mut message = self.messages.recv_timeout(TIMEOUT).expect("chromium is installed, and answers");
            if message["id"] == 1 {
                assert_eq!(message["error"], Value::Null, "{method}");
                return message["result"].take();
            }
        }
    }

    /// Returns the value of a JavaScript expression, or of its promise.
    pub(super) fn evaluate(&mut self, expression: &str) -> Value {
        let parameters = json!({ "expression": expression, "returnByValue": true, "awaitPromise": true });
        let mut answer = self.call("Runtime.evaluate", &parameters);
        assert_eq!(answer["exceptionDetails"], Value::Null, "{expression}");
        answer["result"]["value"].take()
    }

    pub(super) fn wait_until(&mut self, condition: &str) {
        self.evaluate(&format!(
            "(async () => {{ while (!({condition})) await new Promise(go => setTimeout(go, 50)); }})()"
        ));
    }

    /// Returns the text of each element that matches a CSS selector.
    pub(super) fn texts(&mut self, selector: &str) -> Vec<String> {
        let script = format!("[...document.querySelectorAll({})].map(own => own.textContent)", json!(selector));
        serde_json::from_value(self.evaluate(&script)).unwrap()
    }

    /// Loads a page.
    pub(super) fn open(&mut self, url: &str) {
        self.call("Page.navigate", &json!({ "url": url }));
        self.wait_until("document.readyState == 'complete'");
    }

    /// Sets the width of the window in pixels, and the colour scheme: `light` or `dark`.
    pub(super) fn emulate(&mut self, width: u32, scheme: &str) {
        let screen = json!({ "width": width, "height": 800, "deviceScaleFactor": 1, "mobile": false });
        self.call("Emulation.setDeviceMetricsOverride", &screen);
        let media = json!({ "features": [{ "name": "prefers-color-scheme", "value": scheme }] });
        self.call("Emulation.setEmulatedMedia", &media);
    }

    /// Saves the page as PNG, down to 4,000 pixels.
    pub(super) fn save_screenshot(&mut self, path: &Path) {
        let clip = self.evaluate(
            "({ x: 0, y: 0, scale: 1, width: innerWidth, height: Math.min(document.body.offsetHeight, 4000) })",
        );
        let picture = self.call("Page.captureScreenshot", &json!({ "clip": clip, "captureBeyondViewport": true }));
        fs::write(path, BASE64_STANDARD.decode(picture["data"].as_str().unwrap()).unwrap()).unwrap();
    }
}

impl Drop for Chromium {
    fn drop(&mut self) {
        // The browser exits when its input ends. It must not write to its profile after that is removed.
        drop(self.process.stdin.take());
        while self.messages.recv_timeout(Duration::from_secs(10)).is_ok() {}
        let _ignored = self.process.kill().and_then(|()| self.process.wait()); // it may have exited
    }
}
