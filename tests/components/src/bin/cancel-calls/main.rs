//! `cancel-calls cib|cluster|cmap|cpg PID` pauses the daemon with that process id, and cancels calls of an async client at random. It panics
//! if order is lost, a cancelled call is sent later, or threads pile up. `SEEDS` selects the rounds.
//!
//! At the end, it leaves the daemon paused and calls open. The test that starts it checks that it exits, and resumes the daemon.

mod services;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use services::{Cib, Cluster, Cmap, Cpg, Service};
use std::fs;
use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;
use tokio::task::{LocalSet, spawn_local};
use tokio::time::{sleep, timeout};
use virtual_hosts::random::{Random, seeds};

/// The main thread, and that of the one client.
const THREADS_MAX: usize = 2;
/// Maximum number of writes that a round begins while the daemon is paused.
const WRITES_MAX: u64 = 30;
/// Time for which calls may try to reach a paused daemon.
const MOMENT: Duration = Duration::from_millis(5);

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let arguments: Vec<String> = std::env::args().collect();
    let [_, service, daemon] = &arguments[..] else { panic!("usage: cancel-calls cib|cluster|cmap|cpg PID") };
    let daemon = Daemon(Pid::from_raw(daemon.parse().expect("a process id")));

    let tasks = LocalSet::new();
    match service.as_str() {
        "cib" => tasks.run_until(check::<Cib>(&daemon)).await,
        "cluster" => tasks.run_until(check::<Cluster>(&daemon)).await,
        "cmap" => tasks.run_until(check::<Cmap>(&daemon)).await,
        "cpg" => tasks.run_until(check::<Cpg>(&daemon)).await,
        _ => panic!("unknown service {service}"),
    }
}

async fn check<S: Service + 'static>(daemon: &Daemon) {
    let service = S::connect().await;
    for seed in seeds(0..12) {
        run_round(&service, daemon, seed).await;
    }

    daemon.pause().await;
    for _ in 0..20 {
        assert!(timeout(MOMENT, S::connect()).await.is_err(), "a paused daemon has accepted a client");
    }
    await_condition("cancelled connects release their threads", || count_threads() <= THREADS_MAX).await;

    // These still wait when `main` returns.
    spawn_local(S::connect());
    spawn_local(async move {
        for number in 0..u64::MAX {
            service.write(number).await;
        }
    });
    sleep(10 * MOMENT).await;
}

/// A write that has begun and not ended.
struct Write<'a> {
    number: u64,
    future: Pin<Box<dyn Future<Output = ()> + 'a>>,
}

impl Write<'_> {
    /// Polls the write once. Returns whether it has ended.
    async fn begin(&mut self) -> bool {
        poll_fn(|context| Poll::Ready(self.future.as_mut().poll(context).is_ready())).await
    }
}

async fn run_round(service: &impl Service, daemon: &Daemon, seed: u64) {
    let mut random = Random::new(seed);
    let first = seed * (WRITES_MAX + 1);
    let last = first + 1 + random.below(WRITES_MAX);
    let mut open = Vec::new();
    let mut confirmed = vec![last];
    let mut never_sent = Vec::new();

    daemon.pause().await;
    for number in first..last {
        let mut write = Write { number, future: Box::pin(service.write(number)) };
        if write.begin().await {
            confirmed.push(number);
        } else {
            open.push(write);
        }

        if random.permille(300) {
            sleep(MOMENT).await;
        }

        // The first open write waits for the daemon, so none behind it can have been sent.
        if open.len() > 1 && random.permille(600) {
            let index = 1 + random.below(open.len() as u64 - 1) as usize;
            never_sent.push(open.remove(index).number);
        }
    }

    if !open.is_empty() && random.permille(500) {
        drop(open.remove(0));
    }
    sleep(MOMENT).await;
    let threads = count_threads();
    assert!(threads <= THREADS_MAX, "seed {seed}: {threads} threads");

    // These cancellations race with the daemon's replies.
    daemon.resume();
    for _ in 0..random.below(4) {
        std::thread::sleep(Duration::from_micros(random.below(1000)));
        if !open.is_empty() {
            drop(open.remove(random.below(open.len() as u64) as usize));
        }
    }

    // The order in which the writes have begun counts, not that in which they are awaited.
    service.write(last).await;
    for write in open.into_iter().rev() {
        write.future.await;
        confirmed.push(write.number);
    }

    let arrived = service.arrivals(first, last).await;
    assert!(arrived.is_sorted_by(|earlier, later| earlier < later), "seed {seed}: out of order: {arrived:?}");
    for number in confirmed {
        assert!(arrived.contains(&number), "seed {seed}: {number} is missing in {arrived:?}");
    }
    for number in never_sent {
        assert!(!arrived.contains(&number), "seed {seed}: {number} was cancelled, but is in {arrived:?}");
    }
}

struct Daemon(Pid);

impl Daemon {
    async fn pause(&self) {
        kill(self.0, Signal::SIGSTOP).expect("the daemon runs");

        let status = format!("/proc/{}/status", self.0);
        let has_stopped = || fs::read_to_string(&status).expect("the daemon runs").contains("(stopped)");
        await_condition("the daemon stops", has_stopped).await;
    }

    fn resume(&self) {
        kill(self.0, Signal::SIGCONT).expect("the daemon runs");
    }
}

fn count_threads() -> usize {
    fs::read_dir("/proc/self/task").expect("a mounted /proc").count()
}

async fn await_condition(what: &str, condition: impl Fn() -> bool) {
    let wait = async {
        while !condition() {
            sleep(MOMENT).await;
        }
    };
    timeout(Duration::from_secs(30), wait).await.expect(what);
}
