//! The units that read sbd's devices for the service `cluster-status`, which starts and stops them.

use super::{Content, Item};
use crate::layout::Layout;

/// Returns the service and its socket.
pub(crate) fn items(layout: &Layout) -> [Item; 2] {
    let path = layout.with_destdir(&layout.unit_of("cluster-status-sbd"));
    let socket = include_str!("../../../conf/cluster-status-sbd.socket").to_owned();
    let service = layout.fill(include_str!("../../../conf/cluster-status-sbd.service.in"));
    [
        Item::new(path.with_extension("socket"), Content::Text(socket), 0o644),
        Item::new(path, Content::Text(service), 0o644),
    ]
}
