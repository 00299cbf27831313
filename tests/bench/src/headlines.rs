//! Derives the README's table of results and its chart from the manual's page on performance.

use super::table::cells;
use std::fmt::Write;
use xtask::Result;

/// The first line of the README's table.
const HEADING: &str = "| | upstream | Systole | speed-up |";

/// The unit of the results in which more is better.
const RATE: &str = "per second";

/// Each result's phrase, the first cell of its row on the page, and its unit.
const HEADLINES: [[&str; 3]; 8] = [
    ["Fail over a virtual IP after a power loss", "2 nodes, the other node fails: virtual IP failover, s", "s"],
    ["Lose the DC of eight nodes with 100 resources", "8 nodes, 100 resources: all resources recovered, s", "s"],
    ["Restart nginx: 10 s monitor or `monitor-on-exit`", "nginx, monitored every 10 s: downtime, s", "s"],
    ["Restart a resource while 200 are being refreshed", "refresh: restart, s, 200 resources", "s"],
    [
        "Corosync stalls while a node loses 20 % of packets",
        "one node loses 20 % of its packets: outage, s per minute",
        "s per minute",
    ],
    ["Plan a failover among 2,000 resources", "32 nodes, one lost: CPU ms, 2,000 resources", "ms of CPU"],
    ["Send small CPG messages to three nodes", "one of 3 nodes sends: messages per second, 64 bytes", RATE],
    ["Change a CIB with 1,000 resources", "changes per second, 1,000 resources", RATE],
];

/// The chart's measures in pixels: a row's height, the place where bars begin, and the length of the longest one.
const ROW: usize = 28;
const LEFT: f64 = 350.0;
const BAR_MAX: f64 = 340.0;

/// One of [`HEADLINES`] with its values.
pub(super) struct Headline<'a> {
    phrase: &'static str,
    unit: &'static str,
    /// Upstream's and Systole's, as the page has them.
    values: [&'a str; 2],
    /// How many times as good Systole's is.
    speedup: f64,
}

impl Headline<'_> {
    fn format_speedup(&self) -> String {
        format!("{:.*}×", usize::from(self.speedup < 10.0), self.speedup)
    }
}

/// Finds the results on the page. Fails if one has no row with two positive numbers.
pub(super) fn read(page: &str) -> Result<Vec<Headline<'_>>> {
    let find = |[phrase, label, unit]: [&'static str; 3]| {
        let row = page.lines().map(cells).find(|row| row.first() == Some(&label))?;
        let values = [*row.get(1)?, *row.get(2)?];
        let [upstream, systole] = values.map(|value| value.replace(',', "").parse::<f64>().ok());
        let speedup = if unit == RATE { systole? / upstream? } else { upstream? / systole? };
        speedup.is_normal().then_some(Headline { phrase, unit, values, speedup })
    };
    let describe = |headline: [&str; 3]| format!("the README needs both values of `{}`", headline[1]);
    HEADLINES.into_iter().map(|headline| find(headline).ok_or_else(|| describe(headline))).collect()
}

/// Returns the README with these results in its table.
pub(super) fn renew_table(readme: &str, headlines: &[Headline<'_>]) -> Result<String> {
    let parts = readme.split_once(HEADING).and_then(|(before, rest)| Some((before, rest.split_once("\n\n")?.1)));
    let (before, after) = parts.ok_or("the README has no table of results")?;

    let row = |headline: &Headline<'_>| {
        let Headline { phrase, unit, values: [upstream, systole], .. } = headline;
        format!("| {phrase} | {upstream} {unit} | {systole} {unit} | {} |\n", headline.format_speedup())
    };
    Ok(format!("{before}{HEADING}\n|---|--:|--:|--:|\n{}\n{after}", headlines.iter().map(row).collect::<String>()))
}

/// Returns an SVG image with a bar for each speed-up, and a line at upstream's speed.
pub(super) fn draw(headlines: &[Headline<'_>]) -> String {
    let scale = BAR_MAX / headlines.iter().map(|headline| headline.speedup).fold(1.0, f64::max);
    let (bottom, level) = (ROW * headlines.len() + ROW / 2, LEFT + scale);

    let mut rows = String::new();
    for (index, headline) in headlines.iter().enumerate() {
        let (top, length) = (ROW * index + ROW / 2, scale * headline.speedup);
        let (phrase, speedup) = (headline.phrase.replace('`', ""), headline.format_speedup());
        let _infallible = writeln!(
            rows,
            r##"<g transform="translate({LEFT} {top})"><text x="-10" y="15" text-anchor="end">{phrase}</text><rect width="{length:.1}" height="20" fill="#2b6cb0"/><text x="{:.1}" y="15">{speedup}</text></g>"##,
            length.max(scale) + 6.0
        );
    }

    format!(
        r##"<svg xmlns="http://www.w3.org/2000/svg" width="740" height="{height}" font-family="sans-serif" font-size="13">
<rect width="100%" height="100%" fill="white"/>
{rows}<path d="M{level:.1} 8V{bottom}" stroke="#dd6b20" stroke-width="2"/>
<text x="{level:.1}" y="{caption}" text-anchor="middle" fill="#9c4221">upstream's speed</text>
</svg>
"##,
        height = bottom + ROW,
        caption = bottom + ROW / 2,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_better_if_lower_and_a_rate_if_higher() {
        let page: String = HEADLINES.iter().map(|[_, label, _]| format!("| {label} | 1,000 | 50.0 |\n")).collect();
        let readme = renew_table(&format!("a\n{HEADING}\n| old |\n\nb"), &read(&page).unwrap()).unwrap();
        assert!(readme.contains("power loss | 1,000 s | 50.0 s | 20× |\n"), "{readme}");
        assert!(readme.ends_with("| 1,000 per second | 50.0 per second | 0.1× |\n\nb"), "{readme}");
        assert!(read(&page.replacen("1,000 |", "- |", 1)).is_err());
    }
}
