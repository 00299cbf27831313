//! The state machine with its clock. All connections pass their events to it.

use core_controller::{Action, Controller, Now};
use core_peers::election::Clocks;
use core_types::Level;
use std::{
    cell::RefCell,
    rc::Rc,
    time::{Instant, SystemTime, UNIX_EPOCH},
};
use sys_pcmk::Logger;
use tokio::sync::Notify;

/// The state machine, and the actions that the daemon has not carried out yet.
pub(crate) struct Machine {
    controller: RefCell<Controller>,
    actions: RefCell<Vec<Action>>,
    /// Notifies the daemon of each change.
    changed: Notify,
    started: Instant,
    logger: Rc<Logger>,
    /// Size of IPC buffers in bytes.
    pub(crate) buffer: usize,
}

impl Machine {
    /// Starts the clock, and calls `create` with the current time to build the controller. `buffer` is the size of IPC
    /// buffers in bytes.
    pub(crate) fn new(create: impl FnOnce(Now) -> Controller, logger: Rc<Logger>, buffer: usize) -> Machine {
        let started = Instant::now();
        Machine {
            controller: RefCell::new(create(now_since(started))),
            actions: RefCell::default(),
            changed: Notify::new(),
            started,
            logger,
            buffer,
        }
    }

    /// Passes an event to the state machine. The daemon then carries out what follows from it.
    pub(crate) fn handle(&self, event: impl FnOnce(&mut Controller, Now)) {
        let mut controller = self.controller.borrow_mut();
        event(&mut controller, now_since(self.started));
        for action in controller.take_actions() {
            match action {
                Action::Log(line) => self.log(line.level, line.function, &line.text),
                action => self.actions.borrow_mut().push(action),
            }
        }
        self.changed.notify_one();
    }

    /// Removes and returns the actions that were not carried out yet, oldest first. Log lines are not among them.
    pub(crate) fn take_actions(&self) -> Vec<Action> {
        self.actions.take()
    }

    /// Waits until an event was handled. Calls the state machine at its deadline.
    pub(crate) async fn wait_for_change(&self) {
        let deadline = self.controller.borrow().deadline();
        let wait = deadline.map(|deadline| deadline.saturating_sub(self.started.elapsed()));
        tokio::select! {
            () = sys_poll::sleep_for(wait) => self.handle(Controller::tick),
            () = self.changed.notified() => {}
        }
    }

    pub(crate) fn log(&self, level: Level, function: &str, text: &str) {
        self.logger.log(level, function, text);
    }

    pub(crate) fn logger(&self) -> &Logger {
        &self.logger
    }
}

/// Returns the controller's clocks: the time since `started`, the processor time, and the seconds since 1970.
fn now_since(started: Instant) -> Now {
    let epoch = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |time| time.as_secs());
    let clocks = Clocks { now: started.elapsed(), age: sys_os::cpu_time() };
    Now { clocks, epoch: i64::try_from(epoch).unwrap_or(i64::MAX) }
}
