//! Lets threads take turns, without protecting any data.

use std::cell::Cell;
use std::marker::PhantomData;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering::SeqCst};

/// Maximum time to sleep. A signal handler that never returns may interrupt the holder before it has woken the next thread.
const SLEEP_MAX: libc::timespec = libc::timespec { tv_sec: 0, tv_nsec: 50_000_000 };

const NOBODY: u64 = 0;

/// The number that the next thread gets.
static NEXT_THREAD: AtomicU64 = AtomicU64::new(1);
/// The first number that was given in this process. Of the threads before it, only [`FORKING_THREAD`] exists here.
static FIRST_OWN_THREAD: AtomicU64 = AtomicU64::new(1);
static FORKING_THREAD: AtomicU64 = AtomicU64::new(NOBODY);

thread_local! {
    /// This thread's number. It has no destructor, so it is still there while the thread or the process exits.
    static THREAD: Cell<u64> = const { Cell::new(NOBODY) };
}

extern "C" fn note_fork() {
    FIRST_OWN_THREAD.store(NEXT_THREAD.load(SeqCst), SeqCst);
    FORKING_THREAD.store(THREAD.get(), SeqCst);
}

fn own_number() -> u64 {
    static NOTES_FORKS: AtomicBool = AtomicBool::new(false);

    if THREAD.get() == NOBODY {
        if !NOTES_FORKS.swap(true, SeqCst) {
            // SAFETY: pthread_atfork(3): the function only uses atomics, and dlclose(3) unregisters it
            unsafe { libc::pthread_atfork(None, None, Some(note_fork)) };
        }
        THREAD.set(NEXT_THREAD.fetch_add(1, SeqCst));
    }
    THREAD.get()
}

/// Returns whether a number is that of a thread in this process, and not of one that a fork has left behind.
fn is_in_process(thread: u64) -> bool {
    thread != NOBODY && (thread >= FIRST_OWN_THREAD.load(SeqCst) || thread == FORKING_THREAD.load(SeqCst))
}

/// Lets one thread at a time run a piece of code. A signal handler shares the turn of the thread that it has interrupted.
#[derive(Debug, Default)]
pub struct Turns {
    holder: AtomicU64,
    waiting: AtomicU32,
    /// The futex on which threads wait.
    wakeups: AtomicU32,
}

/// A thread's turn. It ends on drop.
#[derive(Debug)]
#[must_use]
pub struct Turn<'a> {
    /// `None` if the turn belongs to the interrupted code.
    ends: Option<&'a Turns>,
    _stays_in_thread: PhantomData<*const ()>,
}

impl Turns {
    /// Creates turns that nobody has. Can initialize a `static`.
    #[must_use]
    pub const fn new() -> Turns {
        Turns { holder: AtomicU64::new(NOBODY), waiting: AtomicU32::new(0), wakeups: AtomicU32::new(0) }
    }

    /// Waits until no other thread of this process has the turn.
    pub fn take(&self) -> Turn<'_> {
        let own = own_number();
        loop {
            let holder = self.holder.load(SeqCst);
            if holder == own {
                return Turn { ends: None, _stays_in_thread: PhantomData };
            }

            if is_in_process(holder) {
                self.wait_for(holder);
            } else if self.holder.compare_exchange(holder, own, SeqCst, SeqCst).is_ok() {
                return Turn { ends: Some(self), _stays_in_thread: PhantomData };
            }
        }
    }

    /// Sleeps until this holder may have ended its turn.
    fn wait_for(&self, holder: u64) {
        self.waiting.fetch_add(1, SeqCst);
        let wakeups = self.wakeups.load(SeqCst);
        if self.holder.load(SeqCst) == holder {
            let operation = libc::FUTEX_WAIT | libc::FUTEX_PRIVATE_FLAG;
            // SAFETY: futex(2): a live word and a valid time
            unsafe { libc::syscall(libc::SYS_futex, self.wakeups.as_ptr(), operation, wakeups, &SLEEP_MAX) };
        }
        self.waiting.fetch_sub(1, SeqCst);
    }
}

impl Turn<'_> {
    /// Returns whether this thread already had the turn: a signal has interrupted it, and the handler has called the library.
    #[must_use]
    pub fn is_nested(&self) -> bool {
        self.ends.is_none()
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        let Some(turns) = self.ends else { return };
        turns.holder.store(NOBODY, SeqCst);

        if turns.waiting.load(SeqCst) > 0 {
            turns.wakeups.fetch_add(1, SeqCst);
            // SAFETY: futex(2): a live word; waking changes nothing there
            unsafe {
                libc::syscall(libc::SYS_futex, turns.wakeups.as_ptr(), libc::FUTEX_WAKE | libc::FUTEX_PRIVATE_FLAG, 1)
            };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Barrier;

    #[test]
    fn a_nested_turn_leaves_the_outer_one_in_place() {
        let turns = Turns::new();
        let outer = turns.take();
        assert!(!outer.is_nested());
        assert!(turns.take().is_nested());
        assert!(turns.take().is_nested());

        drop(outer);
        assert!(!turns.take().is_nested());
    }

    #[test]
    fn a_child_does_not_wait_for_a_thread_of_its_parent() {
        let (turns, steps) = (Turns::new(), Barrier::new(2));
        std::thread::scope(|scope| {
            scope.spawn(|| {
                let _turn = turns.take();
                steps.wait();
                steps.wait();
            });
            steps.wait();

            let mut status = -1;
            // SAFETY: the child only uses atomics and system calls
            unsafe {
                let child = libc::fork();
                if child == 0 {
                    libc::alarm(30);
                    libc::_exit(turns.take().is_nested().into());
                }
                libc::waitpid(child, &mut status, 0);
            }
            steps.wait();
            assert_eq!(status, 0);
        });
    }
}
