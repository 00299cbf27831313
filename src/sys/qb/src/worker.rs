//! Makes a client's blocking calls for async code, in order, and so that they can be cancelled.
//!
//! A server announces a reply with a semaphore, which no event loop can wait for. So a thread must wait, and an event loop's pool
//! is the wrong place for that: it keeps no order, cannot cancel, and delays the end of the program.
//!
//! A [`Client`](crate::Client) notices when it is used within a job:
//! - Once the job's future is dropped, each further request fails with `ECANCELED`.
//! - A wait for a reply goes on, because the next job would take that reply for its own.
//! - Once the worker is dropped, too, that wait ends the connection.

use nix::errno::Errno;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt;
use std::mem::ManuallyDrop;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::Pin;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};
use std::thread;
use std::time::Duration;

/// Time for which a thread waits for another job before it exits.
const IDLE_TIME: Duration = Duration::from_secs(10);

/// Something for another thread to do.
pub type Work = Box<dyn FnOnce() + Send>;

thread_local! {
    /// The queue that this thread serves. It has no destructor, because C programs call clients while a thread exits.
    static SERVED: RefCell<Option<ManuallyDrop<Arc<Shared>>>> = const { RefCell::new(None) };
}

/// Runs jobs one after another, on at most one thread. That thread never keeps the program from exiting.
///
/// The queue needs no limit: each entry belongs to a [`Job`] that its caller still holds.
pub struct Worker {
    shared: Arc<Shared>,
    borrow_thread: fn(Work),
}

#[derive(Default)]
struct Shared {
    queue: Mutex<Queue>,
    changed: Condvar,
}

#[derive(Default)]
struct Queue {
    /// The jobs that have not begun, by number.
    waiting: BTreeMap<u64, Work>,
    last_number: u64,
    running: Option<Running>,
    has_thread: bool,
    /// Whether the worker was dropped.
    is_closed: bool,
}

struct Running {
    number: u64,
    is_cancelled: bool,
    /// See [`Worker::commit`].
    is_committed: bool,
}

impl Worker {
    /// Creates a worker without a thread. If the system refuses one, `borrow_thread` must find an existing thread for the work:
    /// a daemon still has to reach the others on a host that has run out of processes.
    pub fn new(borrow_thread: fn(Work)) -> Worker {
        Worker { shared: Arc::default(), borrow_thread }
    }

    /// Queues a function behind all earlier ones. It runs even if the future is not polled.
    pub fn run<T: Send + 'static>(&self, function: impl FnOnce() -> T + Send + 'static) -> Job<'_, T> {
        let slot = Arc::new(Mutex::new(Slot { result: None, waker: None }));
        let work = {
            let shared = Arc::clone(&self.shared);
            let slot = Arc::clone(&slot);
            move || {
                let result = catch_unwind(AssertUnwindSafe(function));

                // In this order, so that the caller finds the worker idle for its next request.
                lock(&shared.queue).running = None;
                Slot::fill(&slot, result);
            }
        };

        let mut queue = lock(&self.shared.queue);
        queue.last_number += 1;
        let number = queue.last_number;
        queue.waiting.insert(number, Box::new(work));
        let had_thread = std::mem::replace(&mut queue.has_thread, true);
        drop(queue);

        if had_thread {
            self.shared.changed.notify_one();
        } else {
            self.start_thread();
        }
        Job { worker: self, number, slot }
    }

    /// Runs a function on the calling thread, unless a job comes before it. The function must not block.
    pub fn run_if_idle<T>(&self, function: impl FnOnce() -> T) -> Option<T> {
        // The lock is held meanwhile, so that no later job begins.
        let queue = lock(&self.shared.queue);
        let is_idle = queue.running.is_none() && queue.waiting.is_empty();
        is_idle.then(function)
    }

    /// Returns whether the caller is a job that must send nothing more.
    pub fn is_job_cancelled() -> bool {
        let is_cancelled = |queue: &mut Queue| {
            queue.is_closed || queue.running.as_ref().is_some_and(|job| job.is_cancelled && !job.is_committed)
        };
        with_served_queue(is_cancelled).unwrap_or(false)
    }

    /// Lets the calling job go on sending after its future is dropped, to complete what it has begun. Does nothing outside a job.
    pub fn commit() {
        with_served_queue(|queue| {
            if let Some(job) = &mut queue.running {
                job.is_committed = true;
            }
        });
    }

    fn start_thread(&self) {
        let shared = Arc::clone(&self.shared);
        let started = thread::Builder::new().name("ipc-client".to_owned()).spawn(move || shared.serve(IDLE_TIME));

        if started.is_err() {
            let shared = Arc::clone(&self.shared);
            (self.borrow_thread)(Box::new(move || shared.serve(Duration::ZERO)));
        }
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        lock(&self.shared.queue).is_closed = true;
        self.shared.changed.notify_one();
    }
}

impl fmt::Debug for Worker {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Worker").finish_non_exhaustive()
    }
}

impl Shared {
    /// Runs jobs until there has been none for `idle_time`, or the worker is dropped.
    fn serve(self: Arc<Shared>, idle_time: Duration) {
        SERVED.set(Some(ManuallyDrop::new(Arc::clone(&self))));
        while let Some(work) = self.next_work(idle_time) {
            work();
        }
        drop(SERVED.take().map(ManuallyDrop::into_inner));
    }

    /// Waits for the next job, and marks it as running. After `None`, the queue has no thread.
    fn next_work(&self, idle_time: Duration) -> Option<Work> {
        let has_to_wait = |queue: &mut Queue| queue.waiting.is_empty() && !queue.is_closed;
        let waited = self.changed.wait_timeout_while(lock(&self.queue), idle_time, has_to_wait);
        let (mut queue, _) = waited.unwrap_or_else(PoisonError::into_inner);

        let Some((number, work)) = queue.waiting.pop_first() else {
            queue.has_thread = false;
            return None;
        };
        queue.running = Some(Running { number, is_cancelled: false, is_committed: false });
        Some(work)
    }
}

/// The future of a function's result. Dropping it cancels the job. If the function panics, so does the future.
#[must_use = "dropping a job cancels it"]
pub struct Job<'a, T> {
    worker: &'a Worker,
    number: u64,
    slot: Arc<Mutex<Slot<T>>>,
}

struct Slot<T> {
    result: Option<thread::Result<T>>,
    waker: Option<Waker>,
}

impl<T> Slot<T> {
    fn fill(slot: &Mutex<Slot<T>>, result: thread::Result<T>) {
        let mut slot = lock(slot);
        slot.result = Some(result);
        let waker = slot.waker.take();
        drop(slot);

        if let Some(waker) = waker {
            waker.wake();
        }
    }
}

impl<T> Job<'_, T> {
    /// Removes the job from the queue. Returns the job if it has begun, and is thus still to be awaited.
    pub fn withdraw(self) -> Result<(), Self> {
        let removed = lock(&self.worker.shared.queue).waiting.remove(&self.number);
        if removed.is_some() { Ok(()) } else { Err(self) }
    }
}

impl<T> Future for Job<'_, T> {
    type Output = T;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<T> {
        let mut slot = lock(&self.slot);
        let Some(result) = slot.result.take() else {
            slot.waker = Some(context.waker().clone());
            return Poll::Pending;
        };
        drop(slot);

        Poll::Ready(result.unwrap_or_else(|panic| resume_unwind(panic)))
    }
}

impl<T> Drop for Job<'_, T> {
    fn drop(&mut self) {
        let mut queue = lock(&self.worker.shared.queue);
        let removed = queue.waiting.remove(&self.number);
        if let Some(job) = &mut queue.running
            && job.number == self.number
        {
            job.is_cancelled = true;
        }

        // What the function owns may use this worker when it is dropped.
        drop(queue);
        drop(removed);
    }
}

impl<T> fmt::Debug for Job<'_, T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Job").field("number", &self.number).finish_non_exhaustive()
    }
}

/// Returns whether the caller is a job.
pub(crate) fn is_in_job() -> bool {
    SERVED.with_borrow(Option::is_some)
}

/// Returns whether the caller is a job whose worker was dropped.
pub(crate) fn is_job_orphaned() -> bool {
    with_served_queue(|queue| queue.is_closed).unwrap_or(false)
}

/// Returns `ECANCELED` if [`Worker::is_job_cancelled`].
pub(crate) fn check_job() -> Result<(), Errno> {
    if Worker::is_job_cancelled() { Err(Errno::ECANCELED) } else { Ok(()) }
}

/// Lends the queue of the calling job to a function. Returns `None` outside a job.
fn with_served_queue<T>(function: impl FnOnce(&mut Queue) -> T) -> Option<T> {
    SERVED.with_borrow(|served| served.as_ref().map(|shared| function(&mut lock(&shared.queue))))
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc::{Sender, channel};

    fn worker() -> Worker {
        Worker::new(|_| panic!("the system has threads"))
    }

    fn wait_for<T>(mut job: Job<'_, T>) -> T {
        loop {
            match Pin::new(&mut job).poll(&mut Context::from_waker(Waker::noop())) {
                Poll::Ready(result) => return result,
                Poll::Pending => thread::sleep(Duration::from_millis(1)),
            }
        }
    }

    /// Returns a job that has begun. It calls `then` when the sender is dropped.
    fn occupy(worker: &Worker, then: impl FnOnce() + Send + 'static) -> (Job<'_, ()>, Sender<()>) {
        let (report_start, started) = channel();
        let (release, released) = channel::<()>();
        let job = worker.run(move || {
            report_start.send(()).unwrap();
            released.recv().unwrap_err();
            then();
        });

        started.recv().unwrap();
        (job, release)
    }

    #[test]
    fn jobs_run_in_order_and_dropped_ones_never() {
        let worker = worker();
        let (first, release) = occupy(&worker, || ());
        let (record, recorded) = channel();
        let [one, two, three, four] = [1, 2, 3, 4].map(|number| {
            let record = record.clone();
            worker.run(move || record.send(number).unwrap())
        });

        assert_eq!(worker.run_if_idle(|| ()), None);
        assert!(first.withdraw().is_err());
        assert!(three.withdraw().is_ok());
        drop(two);
        drop(release);

        wait_for(four);
        wait_for(one);
        assert_eq!(recorded.try_iter().collect::<Vec<_>>(), [1, 4]);
        assert_eq!(worker.run_if_idle(|| ()), Some(()));
    }

    #[test]
    fn a_dropped_job_is_cancelled_unless_it_commits() {
        let worker = worker();
        let (record, recorded) = channel();
        let (job, release) = occupy(&worker, move || {
            record.send(check_job()).unwrap();
            Worker::commit();
            record.send(check_job()).unwrap();
        });
        drop(job);
        drop(release);

        assert_eq!(recorded.iter().collect::<Vec<_>>(), [Err(Errno::ECANCELED), Ok(())]);
        assert_eq!(wait_for(worker.run(check_job)), Ok(()));
    }

    #[test]
    fn a_panic_reaches_the_caller_and_the_next_job_runs() {
        let worker = worker();
        let job = worker.run(|| panic!("on purpose"));
        assert!(catch_unwind(AssertUnwindSafe(|| wait_for::<()>(job))).is_err());
        assert_eq!(wait_for(worker.run(|| 7)), 7);
    }
}
