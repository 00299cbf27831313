//! A signal handler makes calls in the middle of other calls on the same connection.

#[expect(dead_code, reason = "the other tests use the rest")]
mod common;

use common::Echo;
use std::io::{BufRead, BufReader, stdin};
use std::process::{Command, Stdio};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::time::Duration;
use sys_qb::{Client, Errno};

/// Long enough that many signals arrive while a message is copied.
const LONG: usize = 200_000;
const NESTED_CALLS: usize = 1000;

static CLIENT: OnceLock<Client> = OnceLock::new();
static RIGHT: AtomicUsize = AtomicUsize::new(0);
static REFUSED: AtomicUsize = AtomicUsize::new(0);
static WRONG: AtomicUsize = AtomicUsize::new(0);

fn handled() -> usize {
    RIGHT.load(SeqCst) + REFUSED.load(SeqCst) + WRONG.load(SeqCst)
}

extern "C" fn call_in_handler(_signal: libc::c_int) {
    let (request, mut reply) = ([1 + (handled() % 100) as u8; 64], [0; 64]);
    let count = match CLIENT.wait().call(&[&request], &mut reply, 20_000) {
        Ok(_) if reply == request => &RIGHT,
        Err(Errno::EDEADLK) => &REFUSED,
        _ => &WRONG,
    };
    count.fetch_add(1, SeqCst);
}

/// Prints the name of a service, and runs it until the input ends.
#[test]
#[ignore = "child program"]
fn serve() {
    let echo = Echo::start("signals");
    eprintln!("{}", echo.name);
    stdin().lines().for_each(drop);
}

#[test]
fn each_call_gets_its_own_reply() {
    // As a thread, the server could wait for a lock of malloc(3) that the interrupted call holds.
    let mut server = Command::new(std::env::current_exe().unwrap());
    server
        .args(["serve", "--ignored", "--nocapture"])
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped());
    let mut server = server.spawn().unwrap();
    let name = BufReader::new(server.stderr.as_mut().unwrap()).lines().next().unwrap().unwrap();

    let client = CLIENT.get_or_init(|| Client::connect(&name, 1 << 20).unwrap());
    // SAFETY: signal(2): the handler only uses the client, which is made for that, and atomics
    let caller = unsafe {
        libc::signal(libc::SIGUSR1, call_in_handler as *const () as usize);
        libc::pthread_self()
    };

    let (mut request, mut reply) = (vec![0; LONG], vec![0; LONG]);
    let mut is_all_right = true;
    let is_done = AtomicBool::new(false);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            while handled() < NESTED_CALLS {
                let before = handled();
                // SAFETY: pthread_kill(3): a thread that outlives this scope
                unsafe { libc::pthread_kill(caller, libc::SIGUSR1) };
                while handled() == before {
                    std::thread::sleep(Duration::from_micros(100));
                }
            }
            is_done.store(true, SeqCst);
        });

        for byte in (101..=200).cycle().take_while(|_| !is_done.load(SeqCst)) {
            request.fill(byte);
            is_all_right &= client.call(&[&request], &mut reply, 20_000) == Ok(LONG) && reply == request;
            while client.event(&mut reply, 0).is_ok() {}
        }
    });

    assert!(server.wait().unwrap().success());
    assert!(is_all_right);
    assert_eq!(WRONG.load(SeqCst), 0);
    assert!(RIGHT.load(SeqCst) > NESTED_CALLS / 2, "{REFUSED:?} calls were refused");
}
