//! The units that run `cluster-status verify` regularly, and its tests for databases. Nothing enables the units.

use super::{Content, Item};
use crate::layout::Layout;

/// The name of the service and of its timer.
pub(crate) const NAME: &str = "cluster-status-verify";

/// The tests, which the program finds by their place relative to itself.
const TESTS: [(&str, &str); 3] = [
    ("mariadb", include_str!("../../../src/scripts/cluster-status-tests/mariadb")),
    ("postgresql", include_str!("../../../src/scripts/cluster-status-tests/postgresql")),
    ("redis", include_str!("../../../src/scripts/cluster-status-tests/redis")),
];

/// Returns the service, its timer, the tests, and the schema of the program's JSON.
pub(crate) fn items(layout: &Layout) -> Vec<Item> {
    let path = layout.with_destdir(&layout.unit_of(NAME));
    let service = layout.fill(include_str!("../../../conf/cluster-status-verify.service.in"));
    let timer = include_str!("../../../conf/cluster-status-verify.timer").to_owned();
    let units = [(path.with_extension("timer"), timer), (path, service)]
        .map(|(path, text)| Item::new(path, Content::Text(text), 0o644));

    let directory = layout.with_destdir(&layout.sbindir()).with_file_name("libexec/cluster-status");
    let tests = TESTS.map(|(name, text)| Item::new(directory.join(name), Content::Text(text.to_owned()), 0o755));
    let schema = Content::Text(include_str!("../../../conf/cluster-status.schema.json").to_owned());
    let path = layout.with_destdir(&layout.sbindir()).with_file_name("share/cluster-status/schema.json");
    units.into_iter().chain(tests).chain([Item::new(path, schema, 0o644)]).collect()
}
