//! The headers of each family of libraries, as bindgen reads them.

use super::sources::Module;
use crate::public_api::{compiler_flags, include_all, names_of_headers};
use bindgen::{CodegenConfig, EnumVariation, Formatter};
use std::{path::Path, rc::Rc};
use xtask::{
    Result,
    generation::{Generation, NEWER, OLDER},
    layout, packages,
};

/// The directories in `src/capi` whose libraries share their headers.
pub(super) const FAMILIES: [&str; 5] = ["corosync", "pacemaker", "pacemaker-3", "heartbeat", "ais"];

/// Other projects' headers with structures that Pacemaker's libraries pass on.
const BELOW_PACEMAKER: &str = "gnutls/gnutls.h qb/qbipcs.h qb/qblog.h";

/// Upstream's headers for its own daemons and tools. They are in its sources, and no package installs them.
const INTERNAL: &str = "crm_internal.h crm/cib/internal.h crm/cluster/internal.h crm/common/alerts_internal.h \
    crm/fencing/internal.h crm/lrmd_internal.h crm/services_internal.h crm/pengine/internal.h";

/// The files of shared crates whose structures are those of Pacemaker 2.1, under names that 3.0 has for others. If an export of
/// 3.0 used one, it would still be compared.
const ONLY_OF_OLDER: [&str; 2] = ["scheduling/src/objects_2.rs", "ffi/src/pacemaker/output.rs"];

/// The same for the structures of Pacemaker 3.0, whose names later releases of 2.1 use for their own.
const ONLY_OF_NEWER: [&str; 1] = ["scheduling/src/objects.rs"];

/// Heartbeat's headers, and those of cluster-glue whose structures libhbclient uses.
const HEARTBEAT: &str = "heartbeat/hb_api.h ocf/oc_event.h saf/ais.h clplumbing/ipc.h clplumbing/GSource_internal.h";

/// Returns a family's installed headers, and for Pacemaker after them upstream's internal ones.
pub(super) fn read_headers(family: &str) -> Result<Vec<Rc<Module>>> {
    let include = layout::root().join("include");
    let mut flags = compiler_flags(&include)?;
    let source = match family {
        "corosync" => format!("#include <sys/uio.h>\n{}", all_below(&include, "corosync")?),
        "ais" => all_below(&include, "openais")?,
        "heartbeat" => {
            flags.push("-I/usr/include/heartbeat".to_owned());
            include_each(HEARTBEAT)
        }
        "pacemaker" => return read_pacemaker(&OLDER),
        _ => return read_pacemaker(&NEWER),
    };
    Ok(vec![read_c(&source, &flags)?])
}

/// Returns whether a file of a crate that families share has structures for this one.
pub(super) fn uses(family: &str, file: &Path) -> bool {
    let others: &[&str] = match family {
        "pacemaker" => &ONLY_OF_NEWER,
        "pacemaker-3" => &ONLY_OF_OLDER,
        _ => &[],
    };
    !others.iter().any(|other| file.ends_with(other))
}

fn read_installed(generation: &Generation) -> Result<Rc<Module>> {
    let own = generation.headers();
    let source = include_all(&names_of_headers(&own)?) + &include_each(BELOW_PACEMAKER);
    read_c(&source, &[compiler_flags(&own)?, vec![flag_for_corosync()]].concat())
}

fn flag_for_corosync() -> String {
    format!("-I{}", layout::root().join("include").display())
}

fn read_pacemaker(generation: &Generation) -> Result<Vec<Rc<Module>>> {
    let upstream = packages::pacemaker_source_of((generation.pacemaker, generation.debian.1))?;
    let mut flags = compiler_flags(&upstream.join("include"))?;
    // Upstream's `configure` would write `config.h` and `crm_config.h`.
    let configured = [Path::new(env!("CARGO_MANIFEST_DIR")).join("src/prototypes"), generation.headers()];
    flags.extend(configured.map(|directory| format!("-I{}", directory.display())));
    flags.push(flag_for_corosync());
    Ok(vec![read_installed(generation)?, read_c(&include_each(INTERNAL), &flags)?])
}

fn all_below(include: &Path, directory: &str) -> Result<String> {
    let names = names_of_headers(&include.join(directory))?;
    Ok(include_all(&names.iter().map(|name| Path::new(directory).join(name)).collect::<Vec<_>>()))
}

fn include_each(names: &str) -> String {
    names.split_whitespace().map(|name| format!("#include <{name}>\n")).collect()
}

/// Returns the types, functions and variables that C source declares.
fn read_c(source: &str, flags: &[String]) -> Result<Rc<Module>> {
    let bindings = bindgen::Builder::default()
        .header_contents("all.h", source)
        .clang_args(flags)
        .with_codegen_config(CodegenConfig::TYPES | CodegenConfig::FUNCTIONS | CodegenConfig::VARS)
        // to tell enumerations from other integers
        .default_enum_style(EnumVariation::Rust { non_exhaustive: false })
        // These are many, and none is ours.
        .blocklist_function("(gnutls|qb_log|qb_ipc.)_.*|(xml|html|xslt)[A-Z].*")
        .generate_comments(false)
        .layout_tests(false)
        .formatter(Formatter::None)
        .generate();
    Module::of_bindings(&bindings.map_err(|error| error.to_string())?.to_string())
}
