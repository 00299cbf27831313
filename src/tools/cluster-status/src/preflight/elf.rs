//! Reads the dynamic symbols of ELF files. Unlike ldd, this runs nothing.

use core_diagnosis::preflight::programs::{Linkage, cluster_libraries, is_cluster_library};
use elf::{ElfStream, abi, endian::AnyEndian};
use std::{collections::BTreeSet, error::Error, fs::File, io::Read, path::Path};

/// Maximum size of a section that is read, in bytes.
const SECTION_MAX: u64 = 256 << 20;
/// Number of bytes at the start of a file in which the names of its libraries are expected.
const HEAD_LENGTH: u64 = 1 << 20;

type Stream = ElfStream<AnyEndian, File>;

/// One of the cluster's libraries, or a file that needs one.
pub(super) struct Linked {
    /// Its SONAME if it is such a library.
    pub(super) library: Option<String>,
    pub(super) linkage: Linkage,
}

fn read_head(path: &Path, length: u64) -> Vec<u8> {
    let mut head = Vec::new();
    let _ignored = File::open(path).and_then(|file| file.take(length).read_to_end(&mut head)); // it may be gone
    head
}

pub(super) fn is_elf(path: &Path) -> bool {
    // Opening a device, such as a watchdog, can have effects.
    path.is_file() && read_head(path, 4) == abi::ELFMAGIC
}

/// Reads a file. Returns `None` if it has nothing to do with the cluster, and an error if it seems to but is unreadable.
pub(super) fn read(path: &Path) -> Result<Option<Linked>, String> {
    if !is_elf(path) {
        return Ok(None);
    }
    parse(path).or_else(|error| {
        let head = read_head(path, HEAD_LENGTH);
        let text = String::from_utf8_lossy(&head);
        if cluster_libraries().any(|soname| text.contains(soname)) { Err(error.to_string()) } else { Ok(None) }
    })
}

fn parse(path: &Path) -> Result<Option<Linked>, Box<dyn Error>> {
    let mut stream = Stream::open_stream(File::open(path)?)?;
    let sections = stream.section_headers();
    if sections.is_empty() {
        return Err("it has no section headers".into());
    }
    let tables = [abi::SHT_DYNAMIC, abi::SHT_DYNSYM, abi::SHT_STRTAB, abi::SHT_REL, abi::SHT_RELA];
    if sections.iter().any(|section| tables.contains(&section.sh_type) && section.sh_size > SECTION_MAX) {
        return Err("its tables are too large".into());
    }

    let entries: Vec<_> = stream.dynamic()?.into_iter().flatten().collect();
    let Some((symbols, strings)) = stream.dynamic_symbol_table()? else { return Ok(None) };
    let names = |tag| {
        let tagged = entries.iter().filter(move |entry| entry.d_tag == tag);
        tagged.filter_map(|entry| Some(strings.get(usize::try_from(entry.d_val()).ok()?).ok()?.to_owned()))
    };
    let library = names(abi::DT_SONAME).find(|name| is_cluster_library(name));
    let needed: Vec<String> = names(abi::DT_NEEDED).filter(|name| is_cluster_library(name)).collect();
    if library.is_none() && needed.is_empty() {
        return Ok(None);
    }

    let named: Vec<_> =
        symbols.iter().map(|symbol| (strings.get(symbol.st_name as usize).map(str::to_owned), symbol)).collect();
    let relocations = read_relocations(&mut stream)?;
    let mut linkage = Linkage { needed, ..Linkage::default() };
    for (index, (name, symbol)) in (0..).zip(named) {
        // A program defines a library's variable itself, and the loader copies the value to that address.
        if !symbol.is_undefined() && !relocations.contains(&(index, symbol.st_value)) {
            linkage.exports.insert(name?);
        } else if symbol.st_bind() == abi::STB_GLOBAL {
            linkage.imports.insert(name?);
        }
    }
    Ok(Some(Linked { library, linkage }))
}

/// Returns the index of the symbol and the address of each relocation.
fn read_relocations(stream: &mut Stream) -> Result<BTreeSet<(u32, u64)>, elf::ParseError> {
    let mut all = BTreeSet::new();
    for section in stream.section_headers().clone() {
        match section.sh_type {
            abi::SHT_RELA => all.extend(stream.section_data_as_relas(&section)?.map(|own| (own.r_sym, own.r_offset))),
            abi::SHT_REL => all.extend(stream.section_data_as_rels(&section)?.map(|own| (own.r_sym, own.r_offset))),
            _ => {}
        }
    }
    Ok(all)
}
