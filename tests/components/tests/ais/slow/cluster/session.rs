//! Programs on virtual hosts: compiled ones, and sessions of the test itself, which keep their handles across faults.

use core_ais_messages::frame::{self, Reader};
use core_ais_messages::limits::{ANSWER_GRACE, FRAME_MAX};
use core_ais_messages::{
    Answer, Call, Error, Event, Hello, Mode, Outcome, Reply, Request, Role, SOCKET, VERSION, Welcome,
};
use std::io::{ErrorKind, Read, Write};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use testkit::{
    ais::{Ais, Build, project_file},
    waiting::wait_until,
};

pub(crate) fn compile(build: &Build, name: &str) -> PathBuf {
    build.compile(&project_file(&format!("capi-tests/ais/cluster/{name}.c")))
}

pub(crate) struct Session {
    pub(crate) stream: UnixStream,
    reader: Reader,
    calls: u64,
}

impl Session {
    pub(crate) fn greet(cluster: &Ais, host: usize, hello: Hello) -> (Session, Welcome) {
        let mut stream = UnixStream::connect(cluster.host(host).path(SOCKET)).unwrap();
        stream.set_read_timeout(Some(ANSWER_GRACE)).unwrap();
        stream.write_all(&frame::encode(&hello)).unwrap();
        let mut session = Session { stream, reader: Reader::default(), calls: 0 };
        let welcome = session.receive(|reader| reader.take(FRAME_MAX).unwrap());
        (session, welcome)
    }

    /// Opens a session, and makes requests that must succeed.
    #[track_caller]
    pub(crate) fn open(cluster: &Ais, host: usize, requests: &[Request]) -> Session {
        let (mut session, welcome) = Session::greet(cluster, host, Hello { version: VERSION, role: Role::Calls });
        welcome.unwrap();
        for request in requests {
            session.insist(request).unwrap();
        }
        session
    }

    fn receive<T>(&mut self, take: fn(&mut Reader) -> Option<T>) -> T {
        let mut buffer = vec![0; 1 << 16];
        loop {
            if let Some(value) = take(&mut self.reader) {
                return value;
            }

            // With a timeout on the socket, the kernel does not repeat an interrupted read.
            let count = match self.stream.read(&mut buffer) {
                Err(error) if error.kind() == ErrorKind::Interrupted => continue,
                count => count.expect("aisd answers"),
            };
            assert_ne!(count, 0, "aisd has ended the session");
            self.reader.push(&buffer[..count]);
        }
    }

    pub(crate) fn begin(&mut self, mode: Mode, request: Request) -> std::io::Result<()> {
        self.calls += 1;
        self.stream.write_all(&frame::encode(&Call { id: self.calls, mode, request }))
    }

    pub(crate) fn finish(&mut self) -> Outcome {
        self.receive::<Answer>(|reader| reader.take(FRAME_MAX).unwrap()).outcome
    }

    /// Waits until aisd has ended the session.
    pub(crate) fn await_end(&mut self) {
        assert_eq!(self.stream.read(&mut [0]).expect("aisd ends the session"), 0);
    }

    /// Makes a call with timeout 0.
    pub(crate) fn call(&mut self, request: Request) -> Outcome {
        self.begin(Mode::WaitFor(0), request).unwrap();
        self.finish()
    }

    /// Repeats a call while the node has no quorum.
    pub(crate) fn insist(&mut self, request: &Request) -> Outcome {
        let mut outcome = Err(Error::TryAgain);
        wait_until("the node has quorum", || {
            outcome = self.call(request.clone());
            outcome != Err(Error::TryAgain)
        });
        outcome
    }

    pub(crate) fn read(&mut self, section: &str) -> Vec<u8> {
        match self.call(ais_sim::requests::read(section)) {
            Ok(Reply::Vector { data, failure: None }) => data.concat(),
            other => panic!("{section}: {other:?}"),
        }
    }

    pub(crate) fn next_event(&mut self) -> Option<Event> {
        let Ok(Reply::Event { event, .. }) = self.call(Request::NextEvent) else { panic!("no reply with an event") };
        event.map(|event| *event)
    }
}
