//! Connections to the local daemons: [`connection`] carries any XML, and [`api`] adds one daemon's requests and answers.
//!
//! Counterparts: `lib/common/ipc_*.c` (2.1.5 and 3.0.0). Left to others: the transport (`capi_ffi::pacemaker::Ipc`), and the
//! content of messages (`core_messages`).

mod api;
mod connection;
#[cfg(not(pacemaker_3))]
mod messages;

pub(super) use connection::Connection;

use super::system_name;
use core_messages::client::{self, Call};
use core_xml::Document;
use pacemaker_client::nearest_release;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::time::UNIX_EPOCH;

/// Returns the name by which the daemons know the program.
fn client_name() -> String {
    system_name().unwrap_or_else(|| "client".to_owned())
}

/// Creates a request with a reference of its own, and with a copy of `data`.
fn request(call: &Call<'_>, data: Option<&Document>) -> Document {
    static COUNT: AtomicU32 = AtomicU32::new(0);
    let time = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
    let mut request = call.document(time, COUNT.fetch_add(1, Relaxed), nearest_release());
    if let Some(data) = data {
        core_messages::controller::add_data(&mut request, data, data.root());
    }
    request
}

/// Creates a request of this process to a daemon. Without `call.client`, it is under the program's name.
fn own_request(daemon: &str, call: Call<'_>, data: Option<&Document>) -> Document {
    let (name, id) = (client_name(), std::process::id().to_string());
    let call = Call { client: call.client.or(Some(&name)), client_id: Some(&id), origin: call.task, ..call };
    let mut request = request(&call, data);
    if cfg!(pacemaker_3) {
        client::set_type(&mut request, daemon);
    }
    request
}
