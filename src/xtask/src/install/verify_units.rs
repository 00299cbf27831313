//! The units that run `cluster-status verify` regularly. Nothing enables them.

use super::{Content, Item};
use crate::layout::Layout;

/// The name of the service and of its timer.
pub(crate) const NAME: &str = "cluster-status-verify";

/// Returns the service and its timer.
pub(crate) fn items(layout: &Layout) -> [Item; 2] {
    let path = layout.with_destdir(&layout.unit_of(NAME));
    let service = layout.fill(include_str!("../../../../conf/cluster-status-verify.service.in"));
    let timer = include_str!("../../../../conf/cluster-status-verify.timer").to_owned();
    [(path.with_extension("timer"), timer), (path, service)]
        .map(|(path, text)| Item::new(path, Content::Text(text), 0o644))
}
