//! Tests of both formats, digests and streams.

use crate::{Compression, Error, Key, Keys, MESSAGE_MAX, Message, Method, TextStream, UNPACKED_MAX, Value};
use crate::{decode, encode, field, frame};

fn keys(method: Method) -> Keys {
    Keys::new(1, [(1, Key::new(method, b"secret"))].into()).unwrap()
}

fn sample() -> Message {
    let inner = Message::new("inner").with("lines", "a\nb").with_value("deep", Value::Nested(Message::new("x")));
    Message::new("test")
        .with("empty", "")
        .with_value("latin", Value::Text(b"gr\xfcn\n=".to_vec()))
        .with_binary("bytes", [0, 10, 255])
        .with_value("list", Value::List(vec![b"a,b".to_vec(), b"3:".to_vec()]))
        .with_value("nested", Value::Nested(inner))
}

#[test]
fn every_type_survives_both_formats_and_compression() {
    for keys in [Method::Crc, Method::Md5, Method::Sha1].map(keys) {
        for message in [sample(), Compression::Zlib.pack(&sample()), Compression::Bz2.pack(&sample())] {
            assert_eq!(keys.open(&keys.seal(&message)), Ok(sample()));
            assert_eq!(keys.open(&keys.seal_as_text(&message).unwrap()).unwrap().without(field::AUTH), sample());
        }
    }
}

#[test]
fn a_changed_byte_is_noticed() {
    let keys = keys(Method::Sha1);
    for packet in [keys.seal(&sample()), keys.seal_as_text(&sample()).unwrap()] {
        for at in 0..packet.len() {
            let mut changed = packet.clone();
            changed[at] ^= 0x40;
            assert!(keys.open(&changed).is_err(), "byte {at}");
        }
    }
}

#[test]
fn the_digest_is_checked_before_the_fields_are_parsed() {
    for packet in [&b"###\n999:(9)\n4:1 00,"[..], b">>>\n(1)bytes=!\nno field\nauth=1 00\n<<<\n"] {
        assert_eq!(decode(packet), Err(Error::Malformed));
        assert_eq!(keys(Method::Md5).open(packet), Err(Error::WrongDigest(1)));
    }
}

#[test]
fn a_value_cannot_add_a_field() {
    let message = Message::new("test").with_value("list", Value::List(vec![b"a\nsrc=n2".to_vec()]));
    assert_eq!(keys(Method::Crc).seal_as_text(&message), None);
    assert_eq!(decode(&encode(&message)), Ok(message));
}

#[test]
fn size_and_depth_are_limited() {
    let large = Message::new("test").with_binary("zeros", vec![0; UNPACKED_MAX]);
    assert_eq!(decode(&encode(&Compression::Zlib.pack(&large))), Err(Error::TooLarge));
    let deep = (0..17).fold(Message::default(), |inner, _| Message::default().with_value("a", Value::Nested(inner)));
    assert_eq!(decode(&encode(&deep)), Err(Error::TooLarge));
    assert_eq!(frame::wrap(&vec![0; MESSAGE_MAX + 1]), Err(Error::TooLarge));
}

#[test]
fn a_received_frame_one_byte_beyond_the_limit_is_refused() {
    let mut bytes = frame::wrap(&vec![0; MESSAGE_MAX]).unwrap();
    let mut decoder = frame::Decoder::default();
    decoder.push(&bytes);
    assert_eq!(decoder.pop().unwrap().map(<[u8]>::len), Some(MESSAGE_MAX));

    bytes[..4].copy_from_slice(&(MESSAGE_MAX as u32 + 1).to_ne_bytes());
    decoder.push(&bytes);
    assert_eq!(decoder.pop(), Err(Error::TooLarge));
}

#[test]
fn the_next_whole_message_after_garbage_is_found() {
    let whole = b">>>\nt=good\n<<<\n";
    let endless = [&b">>>\nt="[..], &vec![b'x'; MESSAGE_MAX], b"\n<<<\n"].concat();
    for garbage in [&b">>>\nt=cut\n"[..], b">>>\nt=cu", b"\0noise<<<\n<<<\n", &endless] {
        let mut stream = TextStream::default();
        let found: Vec<_> = [garbage, whole].concat().chunks(3).flat_map(|bytes| stream.push(bytes)).collect();
        assert_eq!(found, [whole]);
    }
}

#[test]
fn frames_arrive_byte_by_byte() {
    let (mut decoder, mut found) = (frame::Decoder::default(), Vec::new());
    for byte in [frame::wrap(b"one").unwrap(), frame::wrap(b"two").unwrap()].concat() {
        decoder.push(&[byte]);
        found.extend(decoder.pop().unwrap().map(<[u8]>::to_vec));
    }
    assert_eq!(found, [b"one", b"two"]);
    decoder.push(&[0; 8]);
    assert_eq!(decoder.pop(), Err(Error::Malformed));
}
