//! Changes inputs as an attacker would: inserts extreme numbers, and removes, repeats and mixes steps.

use crate::{
    edit::EDIT_SIZE,
    exchange::kind,
    records::{self, Writer},
};
use virtual_hosts::random::Random;

/// Numbers that often break code that uses them as a length or a count.
pub const EDGES: [u64; 16] =
    [0, 1, 2, 7, 30, 31, 128, 255, 256, 384, 385, 0xFFFF, 0x7FFF_FFFF, 0x8000_0000, 0xFFFF_FFFF, u64::MAX];

/// Maximum length of a changed input in bytes.
const INPUT_MAX: usize = 16 << 10;

/// Overwrites a number in `bytes` with one of [`EDGES`]. The number has 1, 2, 4 or 8 bytes, in either byte order.
pub fn edge(bytes: &mut [u8], at: usize, width: usize, which: usize, swapped: bool) {
    let width = 1 << (width % 4);
    let number = EDGES[which % EDGES.len()].to_le_bytes();
    let Some(last) = bytes.len().checked_sub(width) else { return };
    let at = (at % (last + 1)).next_multiple_of(width.min(4)).min(last);
    let place = &mut bytes[at..at + width];
    place.copy_from_slice(&number[..width]);
    if swapped {
        place.reverse();
    }
}

/// Overwrites several numbers in `bytes`. Each change is `[offset u16, edge, width]`.
pub fn edges(bytes: &mut [u8], changes: &[u8]) {
    for change in changes.as_chunks::<4>().0 {
        let at = usize::from(u16::from_le_bytes([change[0], change[1]]));
        edge(bytes, at, change[3].into(), change[2].into(), false);
    }
}

fn change(bytes: &mut Vec<u8>, random: &mut Random) {
    let draw = |random: &mut Random| random.draw() as usize;
    match random.below(8) {
        0..4 => {
            let (at, width, which) = (draw(random), draw(random), draw(random));
            edge(bytes, at, width, which, random.permille(100));
        }
        4 => bytes.truncate(draw(random) % (bytes.len() + 1)),
        5 => (0..random.below(40)).for_each(|_| bytes.push(random.draw() as u8)),
        _ => {
            let length = bytes.len();
            if let Some(byte) = bytes.get_mut(draw(random) % length.max(1)) {
                *byte = random.draw() as u8;
            }
        }
    }
}

/// Returns a changed copy of an input. May append a part of `other`.
pub fn bytes(input: &[u8], other: &[u8], random: &mut Random) -> Vec<u8> {
    let mut changed = input.to_vec();
    if random.permille(50) {
        let cut = random.draw() as usize % (changed.len() + 1);
        changed.truncate(cut);
        changed.extend_from_slice(&other[random.draw() as usize % (other.len() + 1)..]);
    }
    for _ in 0..=random.below(4) {
        change(&mut changed, random);
    }
    changed.truncate(INPUT_MAX);
    changed
}

/// Returns a changed copy of a stream of records. May insert records of `other`.
pub fn stream(input: &[u8], other: &[u8], random: &mut Random) -> Vec<u8> {
    let own = |record: records::Record<'_>| (record.kind, record.selector, record.arg, record.bytes.to_vec());
    let mut steps: Vec<_> = records::read(input).map(own).collect();
    let others: Vec<_> = records::read(other).map(own).collect();
    for _ in 0..=random.below(4) {
        let pick = |random: &mut Random, length: usize| random.draw() as usize % length.max(1);
        let (at, to) = (pick(random, steps.len()), pick(random, steps.len()));
        match random.below(12) {
            0 if !steps.is_empty() => drop(steps.remove(at)),
            1 if !steps.is_empty() => steps.insert(to, steps[at].clone()),
            2 if !steps.is_empty() => steps.swap(at, to),
            3 if !others.is_empty() => steps.insert(to, others[pick(random, others.len())].clone()),
            4 => steps.insert(to, (random.below(20) as u8, random.draw() as u8, random.below(20) as u16, Vec::new())),
            _ => {
                let Some((kind, selector, arg, bytes)) = steps.get_mut(at) else { continue };
                match random.below(12) {
                    0 => *kind = random.below(20) as u8,
                    1 => *selector = random.draw() as u8,
                    2 => *arg = random.draw() as u16,
                    3 => *arg = random.below(20) as u16,
                    _ => change(bytes, random),
                }
            }
        }
    }
    let mut stream = Writer::new();
    for (kind, selector, arg, bytes) in &steps {
        stream.put(*kind, *selector, *arg, bytes);
    }
    stream.0.truncate(INPUT_MAX);
    stream.0
}

/// Returns a copy of a stream of records with more edits and more records of [`crate::exchange`]. Sometimes changes it as
/// [`stream`] does.
pub fn edits(input: &[u8], other: &[u8], random: &mut Random) -> Vec<u8> {
    /// The kinds of new records, each with the limit of its `arg`. Frequent kinds are there several times.
    const KINDS: [(u8, u64); 9] = [
        (kind::EDIT, 4),
        (kind::EDIT, 12),
        (kind::EDIT, 60),
        (kind::REPEAT, 8),
        (kind::REPEAT, 300),
        (kind::REQUEST, 60),
        (kind::DROP, 12),
        (kind::WAIT, 100),
        (kind::EVENT, 60),
    ];
    if random.permille(100) {
        return stream(input, other, random);
    }
    let draw_edits = |random: &mut Random| -> Vec<u8> {
        let count = 1 + random.below(3) as usize;
        (0..count * EDIT_SIZE).map(|_| random.draw() as u8).collect()
    };
    let records: Vec<_> = records::read(input).collect();
    let places = records.len() as u64 + 1;
    let added: Vec<u64> = (0..=random.below(10)).map(|_| 1 + random.below(places)).collect();
    let mut changed = Writer::new();
    for (place, record) in (1..).zip(records.iter().map(Some).chain([None])) {
        if let Some(record) = record {
            let more = if random.permille(200) { draw_edits(random) } else { Vec::new() };
            changed.put(record.kind, record.selector, record.arg, &[record.bytes, &more].concat());
        }
        for _ in added.iter().filter(|at| **at == place) {
            let (kind, limit) = KINDS[random.below(KINDS.len() as u64) as usize];
            changed.put(kind, random.draw() as u8, random.below(limit) as u16, &draw_edits(random));
        }
    }
    changed.0.truncate(INPUT_MAX);
    changed.0
}
