//! Tests the daemon as its administrator uses it: exit codes and messages of failed starts, changes at run time, and
//! hostile clients. Each test runs in its own namespaces, so it cannot reach a daemon of this host.

mod blackbox;
mod daemon;
mod hostile;
mod life;
mod link_local;
mod live;
mod logs;
mod machine;
mod manual;
mod newer;
mod refused;
mod release_3_2;
mod rust_client;
mod senders;
mod sick;
