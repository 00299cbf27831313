//! The state machine with its clock. All connections pass their events to it.

use core_controller::{Action, Controller, Now};
use core_types::Level;
use pacemaker_controld::Input;
use std::{cell::RefCell, rc::Rc};
use sys_pacemaker_daemon::{Clock, Logger};
use tokio::sync::Notify;

/// The state machine, and the actions that the daemon has not carried out yet.
pub(crate) struct Machine {
    controller: RefCell<Controller>,
    actions: RefCell<Vec<Action>>,
    /// Notifies the daemon of each change.
    changed: Notify,
    clock: Clock,
    logger: Rc<Logger>,
    /// Size of IPC buffers in bytes.
    pub(crate) buffer: usize,
}

impl Machine {
    /// Starts the clock, and calls `create` with the current time to build the controller. `buffer` is the size of IPC
    /// buffers in bytes.
    pub(crate) fn new(create: impl FnOnce(Now) -> Controller, logger: Rc<Logger>, buffer: usize) -> Machine {
        let clock = Clock::start();
        Machine {
            controller: RefCell::new(create(clock.now_with_cpu_time())),
            actions: RefCell::default(),
            changed: Notify::new(),
            clock,
            logger,
            buffer,
        }
    }

    /// Passes an event to the state machine. The daemon then carries out what follows from it.
    pub(crate) fn handle(&self, event: impl FnOnce(&mut Controller, Now)) {
        let mut controller = self.controller.borrow_mut();
        event(&mut controller, self.clock.now_with_cpu_time());
        for action in controller.take_actions() {
            match action {
                Action::Log(line) => self.log(line.level, line.function, &line.text),
                action => self.actions.borrow_mut().push(action),
            }
        }
        self.changed.notify_one();
    }

    /// Passes an event of a session to the state machine.
    pub(crate) fn handle_input(&self, input: Input) {
        self.handle(|controller, now| input.pass_to(controller, now));
    }

    /// Removes and returns the actions that were not carried out yet, oldest first. Log lines are not among them.
    pub(crate) fn take_actions(&self) -> Vec<Action> {
        self.actions.take()
    }

    /// Waits until an event was handled. Calls the state machine at its deadline.
    pub(crate) async fn wait_for_change(&self) {
        let deadline = self.controller.borrow().deadline();
        tokio::select! {
            () = self.clock.sleep_until(deadline) => self.handle(Controller::tick),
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
