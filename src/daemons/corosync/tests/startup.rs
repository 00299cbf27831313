//! Tests the daemon as its administrator uses it: exit codes and messages of failed starts, changes at run time, and
//! hostile clients. Each test runs in its own namespaces, so it cannot reach a daemon of this host.

#[path = "startup/blackbox.rs"]
mod blackbox;
#[path = "startup/daemon.rs"]
mod daemon;
#[path = "startup/hostile.rs"]
mod hostile;
#[path = "startup/life.rs"]
mod life;
#[path = "startup/live.rs"]
mod live;
#[path = "startup/logs.rs"]
mod logs;
#[path = "startup/machine.rs"]
mod machine;
#[path = "startup/manual.rs"]
mod manual;
#[path = "startup/newer.rs"]
mod newer;
#[path = "startup/refused.rs"]
mod refused;
#[path = "startup/senders.rs"]
mod senders;
#[path = "startup/sick.rs"]
mod sick;
