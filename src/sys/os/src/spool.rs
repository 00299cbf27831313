//! A thread for writes that may block, such as those of log lines. Whoever passes it a job never waits.

use std::{
    cell::Cell,
    io,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
        mpsc::{self, Sender},
    },
    thread,
    time::Instant,
};

enum Message<Job> {
    Do(Job),
    /// The thread drops the sender when it gets here.
    Flush(Sender<()>),
}

/// A bounded queue of jobs, and the thread that does them in their order. The thread ends when this is dropped and all are done.
pub struct Spool<Job> {
    messages: Sender<Message<Job>>,
    waiting: Arc<AtomicUsize>,
    waiting_max: usize,
    dropped_lines: Cell<u64>,
}

impl<Job: Send + 'static> Spool<Job> {
    /// Starts the thread, for which at most `waiting_max` jobs wait. It does not outlive a `fork`.
    ///
    /// # Errors
    /// The thread could not be started.
    pub fn start(waiting_max: usize, mut work: impl FnMut(Job) + Send + 'static) -> io::Result<Spool<Job>> {
        let (messages, queue) = mpsc::channel();
        let waiting = Arc::new(AtomicUsize::new(0));
        let count = Arc::clone(&waiting);
        thread::Builder::new().spawn(move || {
            for message in queue {
                match message {
                    Message::Do(job) => {
                        count.fetch_sub(1, Ordering::Relaxed);
                        work(job);
                    }
                    Message::Flush(done) => drop(done),
                }
            }
        })?;
        Ok(Spool { messages, waiting, waiting_max, dropped_lines: Cell::new(0) })
    }

    /// Queues a job. Returns false if the queue is full.
    #[must_use]
    pub fn send(&self, job: Job) -> bool {
        if self.waiting.load(Ordering::Relaxed) >= self.waiting_max {
            return false;
        }
        self.waiting.fetch_add(1, Ordering::Relaxed);
        self.messages.send(Message::Do(job)).is_ok()
    }

    /// Queues the job that `job` makes of a log line. If the queue is full, the line is dropped, and the next one has the count.
    pub fn send_line(&self, mut line: String, job: impl FnOnce(String) -> Job) {
        let dropped = self.dropped_lines.take();
        if dropped > 0 {
            line = format!("{line} ({dropped} earlier lines were dropped: the log is too slow)");
        }
        if !self.send(job(line)) {
            self.dropped_lines.set(dropped + 1);
        }
    }

    /// Waits until all jobs are done, but not beyond `deadline`.
    pub fn flush(&self, deadline: Instant) {
        let (done, waiting) = mpsc::channel();
        if self.messages.send(Message::Flush(done)).is_ok() {
            let _ignored = waiting.recv_timeout(deadline.saturating_duration_since(Instant::now())); // the caller goes on either way
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn lines_beyond_the_limit_are_dropped_and_counted_in_the_next_one() {
        // without a buffer, the thread blocks until its line is received
        let (begun, written) = (mpsc::channel(), mpsc::sync_channel(0));
        let write = move |line: String| {
            begun.0.send(()).unwrap();
            written.0.send(line).unwrap();
        };
        let spool = Spool::start(2, write).unwrap();
        let log = |line: &str| spool.send_line(line.to_owned(), |line| line);
        log("a");
        begun.1.recv().unwrap();
        ["b", "c", "d", "e"].into_iter().for_each(log);
        spool.flush(Instant::now());
        assert_eq!(written.1.iter().take(3).collect::<Vec<_>>(), ["a", "b", "c"]);
        ["f", "g"].into_iter().for_each(log);
        let next = || written.1.recv_timeout(Duration::from_secs(60)).unwrap();
        assert_eq!([next(), next()], ["f (2 earlier lines were dropped: the log is too slow)", "g"]);
    }
}
