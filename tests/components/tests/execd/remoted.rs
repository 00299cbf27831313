//! What only `pacemaker-remoted` does, on a virtual host. capi/pacemaker/lrmd compares whole sessions with the reference's daemon.

use core_ipc::{StreamDecoder, encode_remote};
use core_messages::executor::{self, ProxyMessage, ProxyOperation, ProxyRequest, Welcome, payload_of, set_remote_id};
use core_types::Release;
use core_xml::{Document, Form, Limits};
use nix::{
    sched::{CloneFlags, setns},
    sys::socket::{self, AddressFamily, SockFlag, SockType, SockaddrIn},
};
use std::{
    io::{self, Read, Write},
    net::TcpStream,
    os::fd::AsRawFd,
    process::Stdio,
    sync::atomic::{AtomicBool, Ordering},
    thread,
    time::Duration,
};
use sys_tls::Session;
use testkit::{
    host::Host,
    pacemaker::{self, RELEASE_VARIABLE, Running, TIMEOUT, shell},
};

fn our_program() -> &'static str {
    testkit::library::path_of("pacemaker-remoted")
}

const PORT: u16 = 4000;
const KEY: &str = "the cluster's key";

/// Starts a host, and moves this thread into its network.
fn host() -> Option<Host> {
    let host = pacemaker::host("pacemaker-remoted", &[], &["/etc/pacemaker"])?;
    setns(host.network().expect("a network"), CloneFlags::CLONE_NEWNET).expect("root may enter it");
    host.write("/etc/pacemaker/authkey", KEY).expect("a file");
    Some(host)
}

/// Starts the daemon after these words, which are variables and then other programs.
fn start(host: &Host, before: &[&str]) -> Running {
    let port = PORT.to_string();
    let words = [&["PCMK_logfile=/run/log"], before, &[our_program(), "--port", &port]].concat();
    let daemon = Running::spawn(host, "env", &words, Stdio::null()).expect("nsenter runs");
    await_success(host, "grep -q 'successfully started' /run/log");
    daemon
}

#[track_caller]
fn await_success(host: &Host, test: &str) {
    let waited =
        shell(host, &format!("for try in $(seq 1200); do {test} && exit; sleep 0.05; done; cat /run/log; exit 1"));
    assert!(waited.success(), "{test}: {}", waited.stdout);
}

/// Connects from an address of the host's loopback network.
fn connect(from: u8) -> TcpStream {
    let fd = socket::socket(AddressFamily::Inet, SockType::Stream, SockFlag::SOCK_CLOEXEC, None).expect("a socket");
    socket::bind(fd.as_raw_fd(), &SockaddrIn::new(127, 0, 0, from, 0)).expect("a local address");
    socket::connect(fd.as_raw_fd(), &SockaddrIn::new(127, 0, 0, 1, PORT)).expect("the daemon listens");
    let stream = TcpStream::from(fd);
    stream.set_read_timeout(Some(TIMEOUT)).expect("a timeout");
    stream
}

fn session(stream: TcpStream, key: &str) -> Session {
    Session::with_key(stream, c"lrmd", key.as_bytes(), "NORMAL", 0).expect("a session")
}

struct Controller {
    session: Session,
    incoming: StreamDecoder,
}

impl Controller {
    /// Signs on, and returns the reply, too.
    fn sign_on(key: &str, release: Release) -> io::Result<(Controller, Document)> {
        Controller::sign_on_through(connect(1), key, release)
    }

    fn sign_on_through(stream: TcpStream, key: &str, release: Release) -> io::Result<(Controller, Document)> {
        let mut controller = Controller { session: session(stream, key), incoming: StreamDecoder::default() };
        while let Err(error) = controller.session.handshake() {
            if error.kind() != io::ErrorKind::Interrupted {
                return Err(error);
            }
        }
        controller.send(executor::registration(Some("controller"), true, release));
        let reply = controller.receive();
        assert_eq!(Welcome::of(&reply).rc, Some(0));
        Ok((controller, reply))
    }

    fn new() -> Controller {
        Controller::sign_on(KEY, Release::OLDEST).expect("a handshake").0
    }

    fn send(&mut self, mut message: Document) {
        set_remote_id(&mut message, 1);
        self.session.write_all(&encode_remote(message.text(message.root(), Form::Compact), 1)).expect("a connection");
    }

    fn receive(&mut self) -> Document {
        let mut buffer = [0; 1 << 14];
        loop {
            if let Some(text) = self.incoming.next_text().expect("a message") {
                return parse(&text);
            }
            let count = match self.session.read(&mut buffer) {
                // A socket with a timeout reports even a pause of this process.
                Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                result => result.expect("a connection"),
            };
            assert_ne!(count, 0, "the daemon has disconnected");
            self.incoming.push(&buffer[..count]);
        }
    }

    /// Returns the next message of the relay with this operation.
    fn await_relayed(&mut self, operation: ProxyOperation<'_>) -> Document {
        loop {
            let message = self.receive();
            if ProxyRequest::of(&message).is_some_and(|request| request.operation == operation) {
                return message;
            }
        }
    }

    /// Answers the next request of a client. Returns that request.
    fn answer(&mut self, reply: &str) -> Document {
        let message = self.await_relayed(ProxyOperation::Request);
        let ProxyRequest { session, id, .. } = ProxyRequest::of(&message).expect("a request");
        self.send(ProxyMessage::Response { session: Some(session), id, payload: &parse(reply) }.document());
        payload_of(&message).expect("a payload")
    }
}

fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).expect("XML")
}

/// Returns whether the daemon closes a connection, whatever it sends before.
fn is_closed(mut stream: TcpStream) -> bool {
    stream.read_to_end(&mut Vec::new()).map_or_else(|error| error.kind() == io::ErrorKind::ConnectionReset, |_| true)
}

#[test]
fn only_the_current_key_admits_a_controller() {
    let Some(host) = host() else { return };
    assert!(shell(&host, "rm /etc/pacemaker/authkey").success());
    let _daemon = start(&host, &["PCMK_node_start_state=standby"]);
    let admits = |key| Controller::sign_on(key, Release::OLDEST).is_ok();
    assert!(!admits(KEY));
    for (current, other) in [("first", "second"), ("second", "first")] {
        host.write("/etc/pacemaker/authkey", current).expect("a file");
        assert!(admits(current) && !admits(other));
    }
    let (_, reply) = Controller::sign_on("second", Release::OLDEST).expect("a handshake");
    assert!(matches!(Welcome::of(&reply), Welcome { uptime: Some(_), start_state: Some("standby"), .. }));
}

#[test]
fn strangers_use_few_descriptors_and_keep_no_controller_out() {
    let Some(host) = host() else { return };
    let mut daemon = start(&host, &[]);
    let descriptors = || -> usize {
        shell(&host, "ls /proc/$(pidof pacemaker-remoted)/fd | wc -l").stdout.trim().parse().expect("a number")
    };
    let before = descriptors();
    // nothing; half a record; a message of 4 GB without TLS; the beginning of a real handshake
    let stranger = |number: usize, from: u8| {
        let mut stream = connect(from);
        match number % 4 {
            0 => {}
            1 => drop(stream.write(b"\x16\x03\x01\x3f\xff\x01")),
            2 => drop(stream.write(&[&encode_remote("", 1)[..24], &[0xff; 16]].concat())),
            _ => {
                stream.set_nonblocking(true).expect("a socket");
                return (
                    None,
                    Some(session(stream, "another key")).map(|mut session| (drop(session.handshake()), session)),
                );
            }
        }
        (Some(stream), None)
    };
    let is_done = AtomicBool::new(false);
    let mut waiting: Vec<_> = (0..400).map(|number| stranger(number, (number / 4) as u8 + 1)).collect();
    thread::scope(|scope| {
        scope.spawn(|| {
            let mut open = std::collections::VecDeque::new();
            for number in (0..3000).take_while(|_| !is_done.load(Ordering::Relaxed)) {
                open.push_front(stranger(number, 2));
                open.truncate(100);
            }
            drop(open);
        });
        // On a real network, strangers come between a controller's connection and its first message.
        let slow_controller = |_| {
            let stream = connect(1);
            thread::sleep(Duration::from_millis(100));
            Controller::sign_on_through(stream, KEY, Release::OLDEST).map(drop)
        };
        // the first has an unknown address, and the others a known one
        let controllers: Vec<_> = (0..3).map(slow_controller).collect();
        is_done.store(true, Ordering::Relaxed);
        assert!(controllers.iter().all(Result::is_ok), "{controllers:?}");
    });
    assert!(descriptors() <= before + 2 * (64 + 3));
    waiting.push(stranger(0, 1));
    assert!(waiting.into_iter().filter_map(|(stream, _)| stream).all(is_closed));
    assert!(daemon.is_running());
}

#[test]
fn a_link_local_address_keeps_its_device() {
    let Some(host) = host() else { return };
    assert!(shell(&host, "ip address add fe80::1/64 dev lo nodad").success());
    let _daemon = start(&host, &["PCMK_remote_address=fe80::1%lo"]);
    TcpStream::connect(("fe80::1%lo", PORT)).expect("the daemon listens");
}

#[test]
fn tools_learn_that_there_is_no_cluster() {
    let Some(host) = host() else { return };
    let _daemon = start(&host, &[]);
    let is_refused = |socket| sys_qb::Client::connect(socket, 1 << 17).err() == Some(nix::errno::Errno::EREMOTEIO);
    assert_eq!(["cib_ro", "crmd", "pacemakerd"].map(is_refused), [true; 3]);
    let _controller = Controller::new();
    assert_eq!(["cib_ro", "crmd", "pacemakerd"].map(is_refused), [false, false, true]);
}

/// Debian's `crmadmin` pings as sbd does. `make clusters ONLY=sbd` has sbd itself.
#[test]
fn sbd_gets_the_state_of_a_pacemakerd_once_a_controller_relies_on_the_watchdog() {
    let Some(host) = host() else { return };
    let _daemon = start(&host, &[]);
    assert!(shell(&host, "ln -s $(command -v crmadmin) /run/sbd").success());
    let state = |program: &str| shell(&host, &format!("{program} --pacemakerd --quiet")).stdout;
    assert_eq!(state("/run/sbd"), "");
    let mut controller = Controller::new();
    assert_eq!(state("/run/sbd"), "");
    controller.await_relayed(ProxyOperation::Destroy);

    // Unlike a number of seconds, this passes the check without a running sbd.
    controller.send(parse("<c lrmd_op='lrmd_check'><lrmd_calldata><lrmd_op lrmd_watchdog='-1'/></lrmd_calldata></c>"));
    await_success(&host, "/run/sbd --pacemakerd --quiet | grep -q running");
    assert_eq!([state("/run/sbd"), state("crmadmin")], ["running\n", ""]);
}

#[test]
fn a_containers_first_process_sets_variables_collects_orphans_and_passes_on_signals() {
    let Some(host) = host() else { return };
    let settings = "PCMK_node_start_state='standby' # for now\r\nPCMK_logfile=/run/other\r\n";
    host.write("/etc/pacemaker/pcmk-init.env", settings).expect("a file");
    let container = start(&host, &["unshare", "--pid", "--fork"]);
    let (mut controller, reply) = Controller::sign_on(KEY, Release::OLDEST).expect("a handshake");
    assert_eq!(Welcome::of(&reply).start_state, Some("standby"));
    let orphaned = shell(&host, "nsenter --pid --target $(pgrep -x pcmk-init) sh -c 'sleep 1000 >&- 2>&- &'");
    assert!(orphaned.success(), "{}", orphaned.stderr);
    // the shell may end before its child has become `sleep`
    await_success(&host, "pkill -x -P $(pgrep -x pcmk-init) sleep");
    await_success(&host, "test $(pgrep -c -P $(pgrep -x pcmk-init)) = 1");
    assert!(shell(&host, "pkill -x pcmk-init").success());
    controller.await_relayed(ProxyOperation::Shutdown);
    controller.send(ProxyMessage::ShutdownAccepted.document());
    await_success(&host, "grep -q 'Received shutdown ack' /run/log");
    drop(controller);
    assert_eq!(container.end().status, "exit 0");
}

#[test]
fn newer_schemas_are_fetched_into_their_folder_and_nowhere_else() {
    let Some(host) = host() else { return };
    assert!(shell(&host, "mkdir /var/lib/pacemaker/schemas && touch /var/lib/pacemaker/schemas/old.rng").success());
    let _daemon = start(&host, &[&format!("{RELEASE_VARIABLE}=3.0.0")]);
    let (mut controller, _) = Controller::sign_on(KEY, "3.0.0".parse().expect("a release")).expect("a handshake");
    controller.answer("<cib-callback cib_op='register' cib_clientid='1'/>");
    let files =
        "<file path='pacemaker-9.0.rng'><![CDATA[<grammar/>]]></file><file path='../outside'><![CDATA[x]]></file>";
    let request = controller.answer(&format!(
        "<reply cib_callid='2' cib_rc='0'><cib_calldata><schemas><schema>{files}</schema></schemas></cib_calldata></reply>"
    ));
    assert!(request.text(request.root(), Form::Compact).contains("<schema version=\"pacemaker-3.9\"/>"));
    await_success(&host, "grep -q 'schema files completed' /run/log");
    let found = shell(&host, "cd /var/lib/pacemaker; test ! -e outside && ls -A schemas && cat schemas/*").stdout;
    assert_eq!(found, "pacemaker-9.0.rng\n<grammar/>");
}
