//! Test of a service with a slow sync.

use core_corosync_config::map::Map;
use core_corosync_engine::Engine;
use core_corosync_engine::service::{Host, Service, SyncStep};
use core_types::{Nanos, NodeId, ServiceId};
use std::cell::Cell;
use std::rc::Rc;
use test_doubles::null_shell::NullShell;

/// Maximum number of calls in a second: one every 10 ms, with some tolerance.
const CALLS_MAX: u32 = 150;

/// A service whose sync ends when its client has connected.
struct Waiting {
    calls: Rc<Cell<u32>>,
    has_client: Rc<Cell<bool>>,
}

impl Service for Waiting {
    fn id(&self) -> ServiceId {
        ServiceId::Votequorum
    }
    fn description(&self) -> &'static str {
        "waits"
    }
    fn takes_part_in_sync(&self) -> bool {
        true
    }
    fn sync_process(&mut self, _host: &mut dyn Host) -> SyncStep {
        self.calls.set(self.calls.get() + 1);
        assert!(self.calls.get() <= CALLS_MAX, "sync_process() was called too often: {}", self.calls.get());
        if self.has_client.get() { SyncStep::Done } else { SyncStep::Again }
    }
}

#[test]
fn a_ring_of_one_that_waits_for_a_client_does_not_spin() {
    let (calls, has_client) = (Rc::new(Cell::new(0)), Rc::new(Cell::new(false)));
    let mut shell = NullShell::at(1_000_000);
    let totem = core_totem::Totem::new(core_totem::Config::new(NodeId(1)), shell.now);
    let mut engine = Engine::new(NodeId(1), Map::new(), totem);
    let waiting = Waiting { calls: calls.clone(), has_client: has_client.clone() };
    engine.load(&mut shell, vec![Box::new(waiting)]).unwrap();
    engine.start(&mut shell);
    while calls.get() == 0 {
        pass(&mut engine, &mut shell, 10);
    }
    pass(&mut engine, &mut shell, 1000);
    assert!(calls.get() > 1);
    has_client.set(true);
    pass(&mut engine, &mut shell, 100);
    let done = calls.get();
    pass(&mut engine, &mut shell, 1000);
    assert_eq!(calls.get(), done, "sync_process() was called after the end of the sync");
}

/// Runs the engine for some milliseconds, from timer to timer.
fn pass(engine: &mut Engine, shell: &mut NullShell, millis: Nanos) {
    let until = shell.now + millis * 1_000_000;
    for _ in 0..10_000 {
        let Some(next) = engine.next_deadline().filter(|&next| next <= until) else { break };
        shell.now = shell.now.max(next);
        engine.run(shell);
    }
    shell.now = until;
    engine.run(shell);
}
