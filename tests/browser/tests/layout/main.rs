//! `make status ONLY=layout`: tests the pages of cluster-status in Chromium at desktop and phone width, light and dark. Screenshots go to
//! the directory that `SCREENSHOTS` names.
//!
//! The example clusters and their server are in `src/tools/cluster-status/src/page/scenes`.

mod chromium;
mod program;

use chromium::Chromium;
use program::Program;
use serde_json::json;
use std::{env, path::Path, process::Command};

/// The pages of an example cluster, and a browser that shows them.
struct Site {
    browser: Chromium,
    server: Program,
    url: String,
}

impl Site {
    fn start(scene: &str) -> Site {
        let program = env::var_os("SYSTOLE_SCENES").expect("these tests are run by `make status ONLY=layout`");
        let arguments = ["--exact", "page::scenes::server::serve", "--ignored", "--nocapture"];
        let server = Program::start(Command::new(program).args(arguments));

        let mut site = Site { browser: Chromium::start(), server, url: String::new() };
        site.change(scene);
        site
    }

    /// Changes the scene or the tunnel, and waits until the server has done so.
    fn change(&mut self, command: &str) {
        self.server.write_line(command);
        self.url = self.server.read_after("serving at ");
    }

    fn open(&self, route: &str) {
        self.browser.open(&format!("{}{route}", self.url));
    }

    /// Opens a route, and checks its layout on each screen. The phone comes last.
    fn inspect(&self, name: &str, route: &str) {
        self.open(route);
        self.inspect_layout(name);
    }

    fn inspect_layout(&self, name: &str) {
        for (device, width) in [("desktop", 1200), ("phone", 360)] {
            for scheme in ["light", "dark"] {
                let name = format!("{name}-{device}-{scheme}.png");
                self.browser.emulate(width, scheme);
                if let Some(directory) = env::var_os("SCREENSHOTS") {
                    self.browser.save_screenshot(&Path::new(&directory).join(&name));
                }
                assert_eq!(self.browser.execute(include_str!("flaws.js")), json!([]), "{name}");
            }
        }
    }

    /// Returns the badge of a resource in the grid, if it has one, and its cells.
    fn row(&self, resource: &str) -> Vec<String> {
        self.browser.texts(&format!("#grid tr:has([href='/resource/{resource}']) :is(.badge, td)"))
    }
}

#[test]
fn a_pair_shows_roles_and_follows_a_failure() {
    let mut site = Site::start("pair");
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

    site.change("pair web_monitor_10000@ash=1");
    site.browser.wait_until("document.querySelector('#failures')");
    assert_eq!(site.row("web")[..2], ["Failed", "✕Failed"]);

    // a fatal error stops the resource everywhere
    site.change("pair web_start_0@ash=6 web_stop_0@ash=0");
    site.inspect("pair-stopped", "/");
    assert_eq!(site.browser.texts("#grid .down .badge.bad"), ["Stopped"]);
}

#[test]
fn a_seventh_tab_shows_silence_and_errors_within_ten_seconds_and_recovers() {
    let mut site = Site::start("pair");
    for _ in 0..7 {
        site.browser.add_tab();
        site.open("/");
    }
    let verdict = site.browser.texts(".title .badge");

    for (name, fault) in [("silent", "tunnel silent"), ("failing", "tunnel fails")] {
        site.browser.wait_until("tag");
        site.change(fault);
        site.browser.wait_until("document.title.startsWith('Stale')");
        let age = site.browser.execute("return Number(document.title.match(/^Stale for (\\d+) s/)[1])");
        assert!(age.as_u64().is_some_and(|seconds| seconds < 10), "{age}");
        assert!(site.browser.texts(".title .badge.bad")[0].starts_with("Stale for"));
        site.inspect_layout(name);

        site.change("tunnel works");
        site.browser.wait_until("!document.title.startsWith('Stale')");
        assert_eq!(site.browser.texts(".title .badge"), verdict);
        assert_eq!(site.browser.texts("#connection"), ["Live"]);
    }
}

#[test]
fn the_focus_shows_a_reason_and_survives_an_update_with_the_selection() {
    let mut site = Site::start("pair");
    site.open("/");
    site.browser.execute(
        "window.cell = document.querySelector('#grid td:has(.bad)'); cell.focus({ preventScroll: true });
         getSelection().selectAllChildren(document.querySelector('#nodes tbody a'))",
    );

    site.change("pair web_monitor_10000@ash=1");
    site.browser.wait_until("document.querySelector('#failures')");
    site.inspect_layout("reason");
    assert_eq!(
        site.browser.execute("return [document.activeElement == cell, `${getSelection()}`]"),
        json!([true, "ash"])
    );
    let reason = site.browser.execute("return getComputedStyle(cell, '::after').content").to_string();
    assert!(reason.contains("nginx"), "{reason}");
}

#[test]
fn a_large_cluster_shows_problems_first_and_keeps_the_readers_place() {
    let mut site = Site::start("large");
    site.inspect("large-check", "/check");
    site.inspect("large", "/");
    assert_eq!(site.row("vip")[11..], ["✓No defect found", "–Not tested", "–Not tested", "–Not tested", ""]);
    let browser = &site.browser;
    assert_eq!(browser.texts("#grid td").len(), 16 * 500);
    assert!(browser.texts("#grid tr.down").len() > 30);
    assert_eq!(browser.texts("#grid tr:not(.down) + tr.down").len(), 0);
    assert_eq!(
        browser.texts(".network .badge"),
        ["link 1 lossy", "relayed by frankfurt03", "link 0 down", "not a member"]
    );
    assert_eq!(browser.texts(".network path.relayed").len(), 1);

    browser.wait_until("tag");
    browser.execute(
        "byId('filter').focus(); document.execCommand('insertText', false, 'production_2');
         byId('grid').scrollTo(100, 300); byId('more-action').open = true; window.before = tag",
    );
    site.change("large");
    let browser = &site.browser;
    browser.wait_until("tag && tag != before");
    assert_eq!(browser.texts("#grid tbody tr:not([hidden])").len(), 110);
    let place =
        "return [byId('grid').scrollLeft, byId('grid').scrollTop, byId('more-action').open, document.activeElement.id]";
    assert_eq!(browser.execute(place), json!([100, 300, true, "filter"]));
}

#[test]
fn a_timeline_follows_the_order_of_events_and_marks_an_ongoing_outage() {
    let site = Site::start("pair");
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
fn the_layout_checker_notices_each_flaw() {
    let site = Site::start("pair");
    site.inspect("preview", "/preview");
    for (style, flaw) in [("width: 1em", "broken word"), ("color: #333", "low contrast"), ("min-width: 30em", "wider")]
    {
        site.browser.execute(&format!("document.querySelector('h1').style.cssText = '{style}'"));
        let flaws = site.browser.execute(include_str!("flaws.js")).to_string();
        assert!(flaws.contains(flaw), "{flaws}");
    }
}
