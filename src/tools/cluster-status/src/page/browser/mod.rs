//! Tests the pages in Chromium at desktop and phone width, light and dark. `make status ONLY=layout` runs these tests, and then opens the page
//! on a real cluster. Screenshots go to the directory that `SCREENSHOTS` names.

mod chromium;
mod scenes;

use crate::{
    cibs::Upgrader,
    journal,
    server::{self, Limits, listener},
    watcher::{View, Watcher},
};
use axum::{
    extract::Request,
    http::StatusCode,
    middleware::{self, Next},
    response::IntoResponse,
};
use chromium::Chromium;
use serde_json::json;
use std::{net::SocketAddr, path::Path, sync::Arc};
use tokio::sync::watch;

/// What the tunnel between the browser and the service does with a request.
#[derive(Clone, Copy)]
enum Tunnel {
    Works,
    /// It never answers, and keeps the connection open.
    Silent,
    Fails,
}

/// The service's routes, and a browser that shows them.
struct Site {
    browser: Chromium,
    address: SocketAddr,
    views: watch::Sender<Arc<View>>,
    tunnel: watch::Sender<Tunnel>,
}

impl Site {
    fn start(view: View) -> Site {
        let journal = journal::Shared::default();
        assert_eq!(journal.lock().journal.read(include_bytes!("journal.jsonl")), None);
        journal.lock().last_seen = Some(1_700_000_050_000);

        let views = watch::Sender::new(Arc::new(view));
        let (_, mut viewer) = Watcher::new(Upgrader::open().unwrap(), journal);
        viewer.views = views.subscribe();

        let (tunnel, state) = watch::channel(Tunnel::Works);
        let routes = server::pages(viewer).layer(middleware::from_fn(move |request: Request, next: Next| {
            let state = *state.borrow();
            async move {
                match state {
                    Tunnel::Works => next.run(request).await,
                    Tunnel::Silent => std::future::pending().await,
                    Tunnel::Fails => StatusCode::BAD_GATEWAY.into_response(),
                }
            }
        }));
        Site { browser: Chromium::start(), address: listener::tests::start(routes, Limits::PAGE), views, tunnel }
    }

    /// Opens a route, and checks its layout on each screen. The phone comes last.
    fn inspect(&mut self, name: &str, route: &str) {
        self.browser.open(&format!("http://{}{route}", self.address));
        self.inspect_layout(name);
    }

    fn inspect_layout(&mut self, name: &str) {
        for (device, width) in [("desktop", 1200), ("phone", 360)] {
            for scheme in ["light", "dark"] {
                let name = format!("{name}-{device}-{scheme}.png");
                self.browser.emulate(width, scheme);
                if let Some(directory) = std::env::var_os("SCREENSHOTS") {
                    self.browser.save_screenshot(&Path::new(&directory).join(&name));
                }
                assert_eq!(self.browser.evaluate(include_str!("flaws.js")), json!([]), "{name}");
            }
        }
    }

    /// Returns the badge of a resource in the grid, if it has one, and its cells.
    fn row(&mut self, resource: &str) -> Vec<String> {
        self.browser.texts(&format!("#grid tr:has([href='/resource/{resource}']) :is(.badge, td)"))
    }
}

#[test]
#[ignore = "needs Chromium: make status ONLY=layout"]
fn a_pair_shows_roles_and_follows_a_failure() {
    let mut site = Site::start(scenes::pair(&[]));
    site.inspect("pair-check", "/check");
    assert_eq!(site.browser.texts("nav [aria-current]"), ["Check"]);
    assert_eq!(site.browser.texts(".headline .bad").len(), 1);
    assert_eq!(site.browser.texts("#readiness .bad"), ["1 broken"]);
    assert_eq!(site.browser.texts("#simulated-faults .badge")[..2], ["broken", "no defect found"]);

    site.inspect("pair", "/");
    assert_eq!(site.row("db"), ["★Promoted", "○Unpromoted"]);
    assert_eq!(site.row("web"), ["●Started", "⊘Not ready"]);
    assert_eq!(site.row("vip"), ["●Started", "✓No defect found"]);
    assert_eq!(site.row("reports"), ["Disabled", "–Not tested", "–Not tested"]);
    assert_eq!(site.browser.texts(".network path"), ["Link 0 to elm: connected", "Link 1 to elm: lossy"]);

    site.views.send_replace(scenes::pair(&["web_monitor_10000@ash=1"]).into());
    site.browser.wait_until("document.querySelector('#failures')");
    assert_eq!(site.row("web")[..2], ["Failed", "✕Failed"]);

    // a fatal error stops the resource everywhere
    site.views.send_replace(scenes::pair(&["web_start_0@ash=6", "web_stop_0@ash=0"]).into());
    site.inspect("pair-stopped", "/");
    assert_eq!(site.browser.texts("#grid .down .badge.bad"), ["Stopped"]);
}

#[test]
#[ignore = "needs Chromium: make status ONLY=layout"]
fn a_seventh_tab_shows_silence_and_errors_within_ten_seconds_and_recovers() {
    let mut site = Site::start(scenes::pair(&[]));
    for _ in 0..7 {
        site.browser.add_tab();
        site.browser.open(&format!("http://{}/", site.address));
    }
    let verdict = site.browser.texts(".title .badge");

    for (name, fault) in [("silent", Tunnel::Silent), ("failing", Tunnel::Fails)] {
        site.browser.wait_until("tag");
        site.tunnel.send_replace(fault);
        site.browser.wait_until("document.title.startsWith('Stale')");
        let age = site.browser.evaluate("Number(document.title.match(/^Stale for (\\d+) s/)[1])");
        assert!(age.as_u64().is_some_and(|seconds| seconds < 10), "{age}");
        assert!(site.browser.texts(".title .badge.bad")[0].starts_with("Stale for"));
        site.inspect_layout(name);

        site.tunnel.send_replace(Tunnel::Works);
        site.browser.wait_until("!document.title.startsWith('Stale')");
        assert_eq!(site.browser.texts(".title .badge"), verdict);
        assert_eq!(site.browser.texts("#connection"), ["Live"]);
    }
}

#[test]
#[ignore = "needs Chromium: make status ONLY=layout"]
fn the_focus_shows_a_reason_and_survives_an_update_with_the_selection() {
    let mut site = Site::start(scenes::pair(&[]));
    site.browser.open(&format!("http://{}/", site.address));
    site.browser.evaluate(
        "window.cell = document.querySelector('#grid td:has(.bad)'); cell.focus({ preventScroll: true });
         getSelection().selectAllChildren(document.querySelector('#nodes tbody a'))",
    );

    site.views.send_replace(scenes::pair(&["web_monitor_10000@ash=1"]).into());
    site.browser.wait_until("document.querySelector('#failures')");
    site.inspect_layout("reason");
    assert_eq!(site.browser.evaluate("[document.activeElement == cell, `${getSelection()}`]"), json!([true, "ash"]));
    let reason = site.browser.evaluate("getComputedStyle(cell, '::after').content").to_string();
    assert!(reason.contains("nginx"), "{reason}");
}

#[test]
#[ignore = "needs Chromium: make status ONLY=layout"]
fn a_large_cluster_shows_problems_first_and_keeps_the_readers_place() {
    let mut site = Site::start(scenes::large());
    site.inspect("large-check", "/check");
    site.inspect("large", "/");
    assert_eq!(site.row("vip")[11..], ["✓No defect found", "–Not tested", "–Not tested", "–Not tested", ""]);
    let browser = &mut site.browser;
    assert_eq!(browser.texts("#grid td").len(), 16 * 500);
    assert!(browser.texts("#grid tr.down").len() > 30);
    assert_eq!(browser.texts("#grid tr:not(.down) + tr.down").len(), 0);
    assert_eq!(
        browser.texts(".network .badge"),
        ["link 1 lossy", "relayed by frankfurt03", "link 0 down", "not a member"]
    );
    assert_eq!(browser.texts(".network path.relayed").len(), 1);

    browser.wait_until("tag");
    browser.evaluate(
        "byId('filter').focus(); document.execCommand('insertText', false, 'production_2');
         byId('grid').scrollTo(100, 300); byId('more-action').open = true; window.before = tag; null",
    );
    site.views.send_replace(scenes::large().into());
    browser.wait_until("tag && tag != before");
    assert_eq!(browser.texts("#grid tbody tr:not([hidden])").len(), 110);
    let place =
        "[byId('grid').scrollLeft, byId('grid').scrollTop, byId('more-action').open, document.activeElement.id]";
    assert_eq!(browser.evaluate(place), json!([100, 300, true, "filter"]));
}

#[test]
#[ignore = "needs Chromium: make status ONLY=layout"]
fn a_timeline_follows_the_order_of_events_and_marks_an_ongoing_outage() {
    let mut site = Site::start(scenes::pair(&[]));
    site.inspect("incidents", "/incidents");
    assert_eq!(site.browser.texts(".badge"), ["ongoing"]);
    assert!(site.browser.texts("#incidents td")[1].contains("db up to 26 s (at least 20 s)"));

    site.inspect("timeline", "/incidents/1700000000");
    assert_eq!(site.browser.texts(".lane h3 a"), ["ash", "storage", "db", "accounting_production_interface_frontend"]);
    assert_eq!(site.browser.texts(".lane:has([href='/why/db']) li"), ["down (20 s)", "start on elm (9.0 s)"]);
    assert_eq!(site.browser.texts(".ongoing"), ["still down (50 s so far)"]);

    site.inspect("refusal", "/incidents/1");
    assert!(site.browser.texts(".banner")[0].contains("no incident 1"));
    assert!(site.browser.texts("#connection")[0].starts_with("As of "));
    site.inspect("unknown", "/no/such/page");
}

#[test]
#[ignore = "needs Chromium: make status ONLY=layout"]
fn the_layout_checker_notices_each_flaw() {
    let mut site = Site::start(scenes::pair(&[]));
    site.inspect("preview", "/preview");
    for (style, flaw) in [("width: 1em", "broken word"), ("color: #333", "low contrast"), ("min-width: 30em", "wider")]
    {
        site.browser.evaluate(&format!("document.querySelector('h1').style.cssText = '{style}'"));
        let flaws = site.browser.evaluate(include_str!("flaws.js")).to_string();
        assert!(flaws.contains(flaw), "{flaws}");
    }
}
