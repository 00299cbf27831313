//! Compresses and decompresses frames, each on its own, with one of several models.
//!
//! Counterparts: `libknet/compress.c` and its plugins `compress_*.c` (1.25). Both implementations can decompress each
//! other's packets, but may compress the same data to different bytes.
//!
//! Only Rust code decompresses. The system's liblzma and libzstd compress what this node sends.

use bzip2::{Action as BzAction, Compress as BzCompress, Decompress as BzDecompress, Status as BzStatus};
use flate2::{Compress, Compression, Decompress, FlushCompress, FlushDecompress, Status};
use liblzma::stream::{Action, Check, Filters, LzmaOptions, Status as LzmaStatus, Stream};
use lzma_rust2::XzReader;
use ruzstd::decoding::FrameDecoder;
use std::{fmt, io};
use zstd_safe::CCtx;

/// Memory that an xz stream may ask for, in KiB. The reference's highest level asks for this much. Only the part in use is allocated.
const LZMA_MEMORY: u32 = 66 << 10;
/// Maximum window of a Zstandard frame, in bytes. The decoder holds that much back before it notices that a result is too long.
/// The reference's window is as long as the packet.
const ZSTD_WINDOW: u64 = 1 << 17;
/// Maximum distances of LZO's medium and long copy instructions, in bytes.
const LZO_NEAR: usize = 1 << 14;
const LZO_DISTANCE: usize = LZO_NEAR + (1 << 15) - 1;
/// LZO's instruction for long-distance copies. With distance 0, it marks the end of the data.
const LZO_FAR: u8 = 16;

/// A compression model, with its number in packets. There, 0 stands for no compression.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Model {
    /// zlib.
    Zlib = 1,
    /// LZ4's block format, compressed fast.
    Lz4,
    /// LZ4's block format, which the reference compresses harder.
    Lz4hc,
    /// LZO1X.
    Lzo2,
    /// xz.
    Lzma,
    /// bzip2.
    Bzip2,
    /// Zstandard.
    Zstd,
}

impl Model {
    /// All models, ordered by number.
    pub const ALL: [Model; 7] =
        [Model::Zlib, Model::Lz4, Model::Lz4hc, Model::Lzo2, Model::Lzma, Model::Bzip2, Model::Zstd];

    /// Returns the model with this name in the configuration, or `None` for unknown names and "none".
    #[must_use]
    pub fn named(name: &str) -> Option<Model> {
        Model::ALL.into_iter().find(|model| model.name() == name)
    }

    /// Returns the model with this number in packets, or `None`.
    #[must_use]
    pub fn numbered(number: u8) -> Option<Model> {
        Model::ALL.into_iter().find(|model| *model as u8 == number)
    }

    /// Returns the model's name in the configuration.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Model::Zlib => "zlib",
            Model::Lz4 => "lz4",
            Model::Lz4hc => "lz4hc",
            Model::Lzo2 => "lzo2",
            Model::Lzma => "lzma",
            Model::Bzip2 => "bzip2",
            Model::Zstd => "zstd",
        }
    }
}

/// An error for a level that a model does not support.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{} has no compression level {level}", model.name())]
pub struct InvalidLevel {
    /// The model.
    pub model: Model,
    /// The unsupported level.
    pub level: i32,
}

/// A compressor with a fixed model and level.
pub struct Compressor {
    model: Model,
    engine: Engine,
}

impl fmt::Debug for Compressor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Compressor").field("model", &self.model).finish_non_exhaustive()
    }
}

/// The library state and level with which each model compresses.
enum Engine {
    Zlib(Compress),
    Lz4,
    Lzo2,
    Lzma(Filters),
    Bzip2,
    Zstd(CCtx<'static>, i32),
}

impl Compressor {
    /// Returns a compressor. The meaning of `level` depends on the model.
    ///
    /// # Errors
    /// [`InvalidLevel`] if the model does not support the level.
    pub fn new(model: Model, level: i32) -> Result<Compressor, InvalidLevel> {
        let engine = match (model, level) {
            // Level 0 would not compress, so that the reference also replaces it by the default.
            (Model::Zlib, -1 | 0) => Engine::Zlib(Compress::new(Compression::default(), true)),
            (Model::Zlib, 1..=9) => Engine::Zlib(Compress::new(Compression::new(level.unsigned_abs()), true)),
            // Systole has only one level of these. The reference's other levels have the same format.
            (Model::Lz4 | Model::Lz4hc, _) => Engine::Lz4,
            (Model::Lzo2, _) => Engine::Lzo2,
            (Model::Lzma, 0..=9) => Engine::Lzma(lzma_filters(level.unsigned_abs())),
            // Levels are block sizes, and packets fit the smallest one.
            (Model::Bzip2, 1..=9) => Engine::Bzip2,
            (Model::Zstd, _) => Engine::Zstd(CCtx::create(), level),
            _ => return Err(InvalidLevel { model, level }),
        };
        Ok(Compressor { model, engine })
    }

    /// Returns the compressor's model.
    #[must_use]
    pub fn model(&self) -> Model {
        self.model
    }

    /// Compresses `data` and replaces the contents of `out` with the result, which may be longer than `data`. Returns false on
    /// failure. The caller then sends the frame uncompressed.
    pub fn compress(&mut self, data: &[u8], out: &mut Vec<u8>) -> bool {
        // LZ4 needs the most room for data without repetitions. 1024 bytes are for headers.
        out.resize(data.len() + data.len() / 8 + 1024, 0);
        let length = self.engine.compress(data, out);
        out.truncate(length.unwrap_or(0));
        length.is_some()
    }
}

impl Engine {
    /// Returns the length of the compressed data in `out`, or `None` on failure.
    fn compress(&mut self, data: &[u8], out: &mut Vec<u8>) -> Option<usize> {
        match self {
            Engine::Zlib(stream) => {
                stream.reset();
                let status = stream.compress(data, out, FlushCompress::Finish);
                length_if_complete(matches!(status, Ok(Status::StreamEnd)), stream.total_out())
            }
            Engine::Lz4 => lz4_flex::block::compress_into(data, out).ok(),
            Engine::Lzo2 => {
                out.clear();
                compress_lzo(data, out);
                Some(out.len())
            }
            Engine::Lzma(filters) => {
                let mut stream = Stream::new_stream_encoder(filters, Check::None).ok()?;
                let status = stream.process(data, out, Action::Finish);
                length_if_complete(matches!(status, Ok(LzmaStatus::StreamEnd)), stream.total_out())
            }
            Engine::Bzip2 => {
                let mut stream = BzCompress::new(bzip2::Compression::fast(), 0);
                let status = stream.compress(data, out, BzAction::Finish);
                length_if_complete(matches!(status, Ok(BzStatus::StreamEnd)), stream.total_out())
            }
            Engine::Zstd(context, level) => context.compress(&mut out[..], data, *level).ok(),
        }
    }
}

/// Returns the length of a stream if it is complete.
fn length_if_complete(ended: bool, length: u64) -> Option<usize> {
    length.try_into().ok().filter(|_| ended)
}

/// Returns a preset's filters with a small dictionary. The default is for large files and would lock much memory.
fn lzma_filters(preset: u32) -> Filters {
    let mut options = LzmaOptions::new_preset(preset).expect("presets go from 0 to 9");
    options.dict_size(1 << 16);
    let mut filters = Filters::new();
    filters.lzma2(&options);
    filters
}

/// Decompresses `data` and replaces the contents of `out` with the result. Returns false on failure, or if the result is
/// longer than `max` bytes. `out` never grows beyond that.
pub fn decompress(model: Model, data: &[u8], out: &mut Vec<u8>, max: usize) -> bool {
    out.resize(max, 0);
    let length = decompress_into(model, data, out);
    out.truncate(length.unwrap_or(0));
    length.is_some()
}

/// Decompresses `data` into `out`. Returns the result's length, or `None` if the data is invalid or does not fit.
fn decompress_into(model: Model, data: &[u8], out: &mut [u8]) -> Option<usize> {
    match model {
        Model::Zlib => {
            let mut stream = Decompress::new(true);
            let status = stream.decompress(data, out, FlushDecompress::Finish);
            length_if_complete(matches!(status, Ok(Status::StreamEnd)), stream.total_out())
        }
        Model::Lz4 | Model::Lz4hc => lz4_flex::block::decompress_into(data, out).ok(),
        Model::Lzo2 => lzokay::decompress::decompress(data, out).ok(),
        Model::Lzma => {
            let mut stream = XzReader::new_mem_limit(data, false, LZMA_MEMORY);
            let mut rest = out;
            io::copy(&mut stream, &mut rest).ok()?.try_into().ok()
        }
        Model::Bzip2 => {
            let mut stream = BzDecompress::new(false);
            let status = stream.decompress(data, out);
            length_if_complete(matches!(status, Ok(BzStatus::StreamEnd)), stream.total_out())
        }
        Model::Zstd => {
            let mut decoder = FrameDecoder::new();
            decoder.set_max_window_size(ZSTD_WINDOW);
            decoder.decode_all(data, out).ok()
        }
    }
}

/// Compresses with LZO1X into an empty `out`, as fast as the reference's first level. The crate that is used for
/// decompression is up to thirty times slower at this.
fn compress_lzo(data: &[u8], out: &mut Vec<u8>) {
    // the last position of four bytes, by their hash
    let mut seen = [0_u32; 1 << 13];
    let (mut at, mut written) = (0, 0);
    while let Some(next) = data.get(at..).and_then(<[u8]>::first_chunk) {
        let hash = u32::from_le_bytes(*next).wrapping_mul(0x9e37_79b1) >> 19;
        let before = std::mem::replace(&mut seen[hash as usize], at as u32) as usize;
        if (1..=LZO_DISTANCE).contains(&(at - before)) && data[before..].starts_with(next) {
            let length = data[at..].iter().zip(&data[before..]).take_while(|(a, b)| a == b).count();
            append_lzo_literals(&data[written..at], out);
            append_lzo_copy(at - before, length, out);
            at += length;
            written = at;
        } else {
            // The steps grow while there are no repetitions.
            at += 1 + (at - written) / 32;
        }
    }
    append_lzo_literals(&data[written..], out);
    out.extend([LZO_FAR | 1, 0, 0]);
}

/// Appends uncompressed bytes. Stores counts of up to three in two free bits of the previous copy instruction.
fn append_lzo_literals(bytes: &[u8], out: &mut Vec<u8>) {
    match (bytes.len(), out.len()) {
        (0, _) => {}
        (count @ 1..=238, 0) => out.push(17 + count as u8),
        (count @ 1..=3, end) => out[end - 2] |= count as u8,
        (count, _) => append_lzo_length(0, count - 3, 15, out),
    }
    out.extend_from_slice(bytes);
}

/// Appends a copy instruction, in the shortest of three forms.
fn append_lzo_copy(distance: usize, length: usize, out: &mut Vec<u8>) {
    let far = distance.saturating_sub(LZO_NEAR);
    if length <= 8 && distance <= 2048 {
        let distance = distance - 1;
        out.extend([(((length - 1) << 5) | ((distance & 7) << 2)) as u8, (distance >> 3) as u8]);
    } else if far == 0 {
        append_lzo_length(32, length - 2, 31, out);
        out.extend((((distance - 1) << 2) as u16).to_le_bytes());
    } else {
        append_lzo_length(LZO_FAR | ((far >> 14) << 3) as u8, length - 2, 7, out);
        out.extend(((far << 2) as u16).to_le_bytes());
    }
}

/// Appends an instruction with a length in its low bits or, above `most`, in the next bytes.
fn append_lzo_length(instruction: u8, length: usize, most: usize, out: &mut Vec<u8>) {
    if length <= most {
        out.push(instruction | length as u8);
        return;
    }
    let rest = length - most - 1;
    out.push(instruction);
    out.resize(out.len() + rest / 255, 0);
    out.push((rest % 255 + 1) as u8);
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Returns packets from the reference's plugins with Debian 12's libraries.
    fn reference_packets() -> Vec<(Model, Vec<u8>)> {
        let bytes = |hex: &str| {
            (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).expect("hex")).collect()
        };
        [
            (Model::Zlib, "789ccb294d524801e21c1ad100487220e9"),
            (Model::Lz4, "8f6c75622064756220080040502064756220"),
            (Model::Lz4hc, "8f6c75622064756220080040502064756220"),
            (Model::Lzo2, "056c7562206475622020231c000002647562206c756220647562206c75622064756220110000"),
            (Model::Lzo2, "166c756220644c0020371c00110000"),
            (
                Model::Lzma,
                "fd377a585a000000ff12d94102c015602101160041b4e724e0005f000d5d00361d48631749c55787a941000000000000\
                 0001216090c1abe106729e7a010000000000595a",
            ),
            (
                Model::Bzip2,
                "425a683931415926535930f9f6b30000239180400014040200200030cd0052a1ea70585d162c5f17724538509030f9f6\
                 b3",
            ),
            (Model::Zstd, "28b52ffd20607d0000406c756220647562200100b5a97001"),
        ]
        .map(|(model, hex)| (model, bytes(hex)))
        .into()
    }

    /// Generates data with near and far repetitions of different lengths, and without repetitions.
    fn data() -> impl Strategy<Value = Vec<u8>> {
        let piece = (prop::collection::vec(any::<u8>(), 1..300), 1..200_usize);
        prop::collection::vec(piece, 1..8).prop_map(|pieces| {
            let twice = [&pieces[..], &pieces[..1]].concat();
            twice.into_iter().flat_map(|(bytes, times)| bytes.repeat(times)).take(65536).collect()
        })
    }

    #[test]
    fn packets_of_the_reference_are_decompressed() {
        for (model, packed) in reference_packets() {
            let mut out = b"old".to_vec();
            assert!(decompress(model, &packed, &mut out, 96), "{model:?}");
            assert_eq!(out, b"lub dub ".repeat(12), "{model:?}");
            assert!(!decompress(model, &packed, &mut out, 95), "{model:?}");
        }
    }

    #[test]
    fn models_have_names_and_numbers() {
        for (number, name) in (1..).zip(["zlib", "lz4", "lz4hc", "lzo2", "lzma", "bzip2", "zstd"]) {
            assert_eq!(Model::numbered(number).map(Model::name), Some(name));
            assert_eq!(Model::named(name), Model::numbered(number));
        }
        assert_eq!(Model::numbered(0), None);
        assert_eq!(Model::numbered(8), None);
        assert_eq!(Model::named("none"), None);
    }

    /// Compares the supported levels with those of the reference's configuration test.
    #[test]
    fn levels_are_accepted_as_in_the_reference() {
        let valid = |model| [-2, -1, 0, 1, 9, 10, 999].map(|level| Compressor::new(model, level).is_ok());
        assert_eq!(valid(Model::Zlib), [false, true, true, true, true, false, false]);
        assert_eq!(valid(Model::Lzma), [false, false, true, true, true, false, false]);
        assert_eq!(valid(Model::Bzip2), [false, false, false, true, true, false, false]);
        for model in [Model::Lz4, Model::Lz4hc, Model::Lzo2, Model::Zstd] {
            assert_eq!(valid(model), [true; 7], "{model:?}");
        }
    }

    #[test]
    fn decompression_stops_at_the_limit() {
        for model in Model::ALL {
            let (mut packed, mut out) = (Vec::new(), Vec::new());
            assert!(Compressor::new(model, 1).expect("valid").compress(&[0; 1 << 20], &mut packed));
            assert!(!decompress(model, &packed, &mut out, 1000), "{model:?}");
            assert!(out.is_empty() && out.capacity() <= 1000, "{model:?}");
        }
    }

    #[test]
    fn a_zstandard_frame_cannot_ask_for_a_large_window() {
        // The header has the window's logarithm, less 10. One block repeats a byte three times.
        let frame = |logarithm: u8| [0x28, 0xb5, 0x2f, 0xfd, 0, (logarithm - 10) << 3, 0x1b, 0, 0, b'x'];
        let is_accepted = |logarithm| decompress(Model::Zstd, &frame(logarithm), &mut Vec::new(), 100);
        assert_eq!([16, 26].map(is_accepted), [true, false]);
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 50, ..ProptestConfig::default() })]

        #[test]
        fn compressed_data_is_decompressed_unchanged(data in data(), level in 1..=9) {
            for model in Model::ALL {
                let mut compressor = Compressor::new(model, level).expect("valid");
                let (mut packed, mut out) = (Vec::new(), Vec::new());
                for part in [&data[..], &data[data.len() / 2..]] {
                    prop_assert!(compressor.compress(part, &mut packed));
                    prop_assert!(decompress(model, &packed, &mut out, part.len()));
                    prop_assert!(out == part, "{:?}", model);
                }
            }
        }

        #[test]
        fn invalid_packets_do_no_harm(garbage in prop::collection::vec(any::<u8>(), 0..100), at: prop::sample::Index) {
            for (model, mut packed) in reference_packets() {
                let mut out = Vec::new();
                decompress(model, &garbage, &mut out, 500);
                packed.splice(at.index(packed.len()).., garbage.iter().copied());
                decompress(model, &packed, &mut out, 500);
                prop_assert!(out.len() <= 500);
            }
        }
    }
}
