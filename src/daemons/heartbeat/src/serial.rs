//! Runs a serial line. It is far slower than UDP, so it drops messages rather than delay heartbeats. Peers request them again.

use crate::disk::{Disk, Health};
use core_heartbeat_engine::Input;
use core_heartbeat_engine::messaging::Packet;
use core_heartbeat_messages::{TextStream, kind};
use std::time::{Duration, Instant};
use std::{convert::Infallible, io, rc::Rc};
use sys_heartbeat::SerialLine;
use sys_poll::Readable;
use tokio::sync::mpsc::{Sender, UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::time::sleep;

/// Number of bytes that the driver gets at a time.
const PIECE: usize = 256;
/// Interval at which a device that has disappeared, such as a USB adapter, is opened again.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Returns the time that bytes take on a line, each with its start and stop bit.
fn duration_of(bytes: &[u8], baud: u32) -> Duration {
    Duration::from_secs(10 * bytes.len() as u64) / baud
}

/// The sending side of a line.
pub(crate) struct Serial {
    queue: UnboundedSender<Rc<Packet>>,
    baud: u32,
    deadtime: Duration,
    /// When the queue will be empty.
    idle_at: Instant,
}

impl Serial {
    pub(crate) fn open(
        device: &str,
        baud: u32,
        deadtime: Duration,
        inputs: &Sender<Input>,
        disk: &Disk,
    ) -> io::Result<Serial> {
        let mut line = Ok(SerialLine::open(device, baud)?);
        let (queue, mut packets) = unbounded_channel();
        let (device, inputs) = (Rc::from(device), inputs.clone());
        let health = Health::new(&device, disk);
        tokio::task::spawn_local(async move {
            loop {
                let error = match line {
                    Ok(line) => tokio::select! {
                        Err(error) = read(&line, &device, &inputs) => error,
                        () = write(&line, baud, &mut packets, &health) => return,
                    },
                    Err(error) => error,
                };
                health.record(Err(error));
                sleep(RETRY_DELAY).await;
                while packets.try_recv().is_ok() {}
                line = SerialLine::open(&device, baud);
            }
        });
        Ok(Serial { queue, baud, deadtime, idle_at: Instant::now() })
    }

    /// Queues a packet if it will be through within a third of `deadtime`. For a heartbeat, the limit is a half.
    pub(crate) fn send(&mut self, packet: &Rc<Packet>) {
        let Some(text) = &packet.text else { return };
        let now = Instant::now();
        let end = self.idle_at.max(now) + duration_of(text, self.baud);
        let limit = self.deadtime / if packet.kind == kind::STATUS { 2 } else { 3 };
        if end <= now + limit && self.queue.send(packet.clone()).is_ok() {
            self.idle_at = end;
        }
    }
}

async fn read(line: &SerialLine, device: &Rc<str>, inputs: &Sender<Input>) -> io::Result<Infallible> {
    let (readable, mut stream, mut buffer) = (Readable::of(line)?, TextStream::default(), [0; PIECE]);
    loop {
        let Ok(bytes) = readable.ready().await?.try_io(|_| line.receive(&mut buffer)) else { continue };
        for text in stream.push(bytes?) {
            inputs.send(Input::Packet(device.clone(), text)).await.map_err(|_| io::ErrorKind::BrokenPipe)?;
        }
    }
}

/// Writes packets at the speed of the line, so that the driver's buffer only fills up if the other end does not read.
async fn write(line: &SerialLine, baud: u32, packets: &mut UnboundedReceiver<Rc<Packet>>, health: &Health) {
    let mut due = tokio::time::Instant::now();
    loop {
        let was_idle = packets.is_empty();
        let Some(packet) = packets.recv().await else { return };
        if was_idle {
            due = tokio::time::Instant::now();
        }
        for piece in packet.text.iter().flat_map(|text| text.chunks(PIECE)) {
            match line.send(piece) {
                // the peer is down, which the link's status shows
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                other => health.record(other),
            }
            due += duration_of(piece, baud);
            tokio::time::sleep_until(due).await;
        }
    }
}
