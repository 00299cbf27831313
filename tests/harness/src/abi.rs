//! Compares the dynamic sections of Systole's libraries with those of Debian's installed ones.
//!
//! `headers` compares types, layouts and constants, and `prototypes` the functions behind the symbols.

use std::{collections::BTreeSet, path::Path, process::Command};
use xtask::{Result, layout, run, stage::Stage};

/// What only upstream's libraries load. libstonithd has libpils only on systems with cluster-glue, and none of Pacemaker's headers
/// declares its functions. Systole loads it with the first Linux-HA plugin.
///
/// Our libcib runs with either stack's libcrmcommon, and the other stack's libpe_rules would keep the program from starting.
const NOT_LOADED: [&str; 2] = ["libpils.so", "libpe_rules.so"];

/// What only Systole's libraries may load: what Rust's standard library needs, and the decompressor that libxml2 loads upstream.
const ALSO_LOADED: [&str; 5] = ["libc.so", "libm.so", "libgcc_s.so", "ld-linux", "liblzma.so"];

/// What the loader sees of a shared library.
#[derive(Debug, Default, PartialEq, Eq)]
struct Interface {
    soname: String,
    needed: Vec<String>,
    /// Exported symbols with their versions and kinds. Variables also have their sizes.
    symbols: BTreeSet<String>,
}

impl Interface {
    fn read(library: &Path) -> Result<Interface> {
        let mut readelf = Command::new("readelf");
        readelf.env("LC_ALL", "C").args(["--wide", "--dynamic", "--dyn-syms"]).arg(library);
        Ok(Interface::parse(&run::output(&mut readelf)?))
    }

    fn parse(text: &str) -> Interface {
        let mut interface = Interface::default();
        for line in text.lines() {
            let bracketed = || line.split(['[', ']']).nth(1).unwrap_or_default().to_owned();
            match line.split_whitespace().collect::<Vec<_>>()[..] {
                [_, "(SONAME)", ..] => interface.soname = bracketed(),
                [_, "(NEEDED)", ..] => interface.needed.push(bracketed()),
                // versions are absolute symbols
                [_, _, _, _, _, _, "UND" | "ABS", ..] => {}
                [_, _, _, "FUNC", _, _, _, name] => drop(interface.symbols.insert(format!("function {name}"))),
                [_, _, size, "OBJECT", _, _, _, name] => drop(interface.symbols.insert(format!("{size} bytes {name}"))),
                _ => {}
            }
        }
        interface
    }

    /// Returns why a program that was linked with `reference` may not load this library.
    fn can_replace(&self, reference: &Interface) -> Result<()> {
        let missing: Vec<&str> = reference.symbols.difference(&self.symbols).map(String::as_str).collect();
        if reference.symbols.is_empty() {
            Err("Debian's library has no symbols".to_owned())
        } else if self.soname != reference.soname {
            Err(format!("the SONAME is {}, not {}", self.soname, reference.soname))
        } else if !missing.is_empty() {
            Err(format!("missing or different: {}", missing.join(", ")))
        } else {
            self.loads_as(reference)
        }
    }

    /// Returns how the libraries that this one loads differ from those of `reference`. A plugin or a language binding finds
    /// their symbols through it.
    fn loads_as(&self, reference: &Interface) -> Result<()> {
        let lacking = |has: &[String], other: &[String], allowed: &[&str]| {
            let is_allowed = |name: &str| allowed.iter().any(|beginning| name.starts_with(beginning));
            let names = has.iter().filter(|name| !other.contains(name) && !is_allowed(name));
            names.map(String::as_str).collect::<Vec<_>>().join(", ")
        };

        let missing = lacking(&reference.needed, &self.needed, &NOT_LOADED);
        let additional = lacking(&self.needed, &reference.needed, &ALSO_LOADED);
        if !missing.is_empty() {
            Err(format!("it does not load {missing}"))
        } else if !additional.is_empty() {
            Err(format!("it also loads {additional}"))
        } else {
            Ok(())
        }
    }
}

/// Returns the names of a library's symbols, without their versions.
pub fn exported_names(library: &Path) -> Result<BTreeSet<String>> {
    let name = |symbol: &String| Some(symbol.rsplit(' ').next()?.split('@').next()?.to_owned());
    Ok(Interface::read(library)?.symbols.iter().filter_map(name).collect())
}

/// Checks that a staged library has the SONAME, the dependencies and all symbols of Debian's, internal ones included.
pub fn check_symbols(stage: &Stage, library: (&str, &str)) -> Result<()> {
    let [_, soname, _] = layout::library_files(library);
    compare(&stage.libdir.join(&soname), &layout::debian_libraries("/").join(soname), |_| true)
}

/// Checks that a library has the SONAME and the dependencies of the reference's, and those of its symbols that are wanted.
pub fn compare(library: &Path, reference: &Path, is_wanted: impl Fn(&str) -> bool) -> Result<()> {
    let mut reference = Interface::read(reference)?;
    reference.symbols.retain(|symbol| symbol.rsplit(' ').next().is_some_and(&is_wanted));
    Interface::read(library)?.can_replace(&reference)
}

/// Returns the SONAME of `reference` if a library has another one, and the wanted symbols that it lacks. Fails if `reference`
/// has no symbols at all.
pub fn list_missing(library: &Path, reference: &Path, is_wanted: impl Fn(&str) -> bool) -> Result<Vec<String>> {
    let found = Interface::read(library)?;
    let mut expected = Interface::read(reference)?;
    if expected.symbols.is_empty() {
        return Err(format!("{} has no symbols", reference.display()));
    }
    expected.symbols.retain(|symbol| symbol.rsplit(' ').next().is_some_and(&is_wanted));

    let soname = (found.soname != expected.soname).then(|| format!("SONAME {}", expected.soname));
    Ok(soname.into_iter().chain(expected.symbols.difference(&found.symbols).cloned()).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIBRARY: &str = "\
 0x000000000000000e (SONAME)             Library soname: [libcpg.so.4]
 0x0000000000000001 (NEEDED)             Shared library: [libqb.so.100]
 0x0000000000000001 (NEEDED)             Shared library: [libpils.so.2]
     1: 0000000000000000     0 FUNC    GLOBAL DEFAULT  UND free@GLIBC_2.2.5 (3)
     2: 0000000000001e40   281 FUNC    GLOBAL DEFAULT   13 cpg_join@@COROSYNC_CPG_1.0
     3: 0000000000005008     8 OBJECT  GLOBAL DEFAULT   24 table";

    #[test]
    fn another_name_version_kind_or_size_is_a_difference() {
        let reference = Interface::parse(LIBRARY);
        let with = |old, new| Interface::parse(&LIBRARY.replace(old, new)).can_replace(&reference);
        assert_eq!(with("281", "17"), Ok(()));
        assert_eq!(with("free", "malloc"), Ok(()));
        for (old, new) in
            [("so.4", "so.5"), ("CPG_1.0", "CPG_1.1"), ("281 FUNC", "281 OBJECT"), (" 8 OBJECT", " 4 OBJECT")]
        {
            assert!(with(old, new).is_err(), "{new}");
        }
    }

    #[test]
    fn a_missing_or_additional_dependency_is_a_difference_unless_it_has_a_reason() {
        let reference = Interface::parse(LIBRARY);
        let with = |old, new| Interface::parse(&LIBRARY.replace(old, new)).can_replace(&reference);
        assert_eq!(with("libpils.so.2", "libgcc_s.so.1"), Ok(()));
        assert_eq!(with("libqb.so.100", "libc.so.6"), Err("it does not load libqb.so.100".to_owned()));
        assert_eq!(with("libpils.so.2", "libz.so.1"), Err("it also loads libz.so.1".to_owned()));
    }
}
