//! Prototypes of the Rust libraries: what cbindgen reads in a C library's crate must agree with Systole's header.
//!
//! A C file includes the header, then declares every exported function and every callback type again as in the crate. The
//! compiler rejects a second declaration with other types.

use std::{fs, path::Path, process::Command};
use xtask::{Result, declarations, layout, run, tally::Tally};

/// A library's crate, and the C names of its types.
struct Library {
    /// The library's name without `lib`, the crate's without `capi-`.
    name: &'static str,
    header: &'static str,
    /// Structures, and pointers to functions that may be null: cbindgen's name, C name.
    structures: &'static [(&'static str, &'static str)],
    /// Types of callbacks: Rust name, C name.
    callbacks: &'static [(&'static str, &'static str)],
}

const LIBRARIES: [Library; 7] = [
    Library {
        name: "cpg",
        header: "cpg.h",
        structures: &[
            ("CpgName", "struct cpg_name"),
            ("CpgAddress", "struct cpg_address"),
            ("CpgIterationDescription", "struct cpg_iteration_description_t"),
            ("CpgRingId", "struct cpg_ring_id"),
            ("CpgCallbacks", "cpg_callbacks_t"),
            ("CpgModelData", "cpg_model_data_t"),
            ("iovec", "struct iovec"),
        ],
        callbacks: &[
            ("DeliverFn", "cpg_deliver_fn_t"),
            ("ConfchgFn", "cpg_confchg_fn_t"),
            ("TotemConfchgFn", "cpg_totem_confchg_fn_t"),
        ],
    },
    Library {
        name: "cfg",
        header: "cfg.h",
        structures: &[("Callbacks", "corosync_cfg_callbacks_t"), ("NodeAddress", "corosync_cfg_node_address_t")],
        callbacks: &[("ShutdownCallback", "corosync_cfg_shutdown_callback_t")],
    },
    Library {
        name: "cmap",
        header: "cmap.h",
        structures: &[("NotifyValue", "struct cmap_notify_value"), ("Option_NotifyFn", "cmap_notify_fn_t")],
        callbacks: &[("NotifyFn", "cmap_notify_fn_t")],
    },
    Library {
        name: "quorum",
        header: "quorum.h",
        structures: &[
            ("CRingId", "struct quorum_ring_id"),
            ("Callbacks", "quorum_callbacks_t"),
            ("ModelData", "quorum_model_data_t"),
        ],
        callbacks: &[
            ("NotifyV0", "quorum_notification_fn_t"),
            ("QuorumV1", "quorum_v1_quorum_notification_fn_t"),
            ("NodelistV1", "quorum_v1_nodelist_notification_fn_t"),
        ],
    },
    Library {
        name: "votequorum",
        header: "votequorum.h",
        structures: &[
            ("CRingId", "votequorum_ring_id_t"),
            ("ListedNode", "votequorum_node_t"),
            ("Callbacks", "votequorum_callbacks_t"),
            ("Info", "struct votequorum_info"),
        ],
        callbacks: &[
            ("QuorumNotify", "votequorum_quorum_notification_fn_t"),
            ("ExpectedVotesNotify", "votequorum_expectedvotes_notification_fn_t"),
            ("NodelistNotify", "votequorum_nodelist_notification_fn_t"),
        ],
    },
    Library {
        name: "sam",
        header: "sam.h",
        structures: &[("Option_HealthCallback", "sam_hc_callback_t")],
        callbacks: &[("HealthCallback", "sam_hc_callback_t")],
    },
    Library { name: "corosync_common", header: "corotypes.h", structures: &[], callbacks: &[] },
];

fn main() -> std::process::ExitCode {
    xtask::exit_code(check_all())
}

fn check_all() -> Result<()> {
    let folder = layout::target()?.join("prototypes");
    fs::create_dir_all(&folder).map_err(|error| format!("{}: {error}", folder.display()))?;

    let mut tally = Tally::default();
    for library in &LIBRARIES {
        tally.record(library.name, library.check_prototypes(&folder));
    }
    tally.print_summary()
}

impl Library {
    /// Compiles the crate's prototypes together with the library's header. Returns an error if they conflict or a
    /// function is missing. Writes its files to `folder`.
    fn check_prototypes(&self, folder: &Path) -> Result<()> {
        let rust = layout::root().join("src/capi/corosync").join(self.name);
        let c = folder.join(self.name).with_extension("c");
        let write =
            |path: &Path, text: &str| fs::write(path, text).map_err(|error| format!("{}: {error}", path.display()));
        let text = self.c_source(&rust)?;
        write(&c, &text)?;
        self.check_complete(&text)?;
        let mut compiler = Command::new("cc");
        compiler.args(["-std=gnu11", "-Wall", "-Werror", "-fsyntax-only", "-I"]).arg(layout::root().join("include"));
        run::run(compiler.arg(c))
    }

    /// Returns a C file that includes the header and declares its functions and callback types again, as in the Rust
    /// crate in the directory `source`.
    fn c_source(&self, source: &Path) -> Result<String> {
        let mut text = format!("#include <corosync/{}>\n", self.header);
        for (rust, c) in self.structures {
            text.push_str(&format!("typedef {c} {rust};\n"));
        }
        text.push_str(&self.prototypes(source)?);
        for (rust, c) in self.callbacks {
            text.push_str(&format!("extern {c} one_{rust};\nextern {rust} one_{rust};\n"));
        }
        Ok(text)
    }

    /// Checks that every function of the header was found in the crate: cbindgen leaves out what it can't read.
    fn check_complete(&self, text: &str) -> Result<()> {
        let declared = declarations::of_header(self.header)?;
        let functions = declared.iter().flat_map(|declaration| declaration.functions());
        let missing: Vec<String> = functions
            .filter(|name| !text.contains(&format!(" {name}(")) && !text.contains(&format!("*{name}(")))
            .collect();
        if missing.is_empty() { Ok(()) } else { Err(format!("no prototype was found for: {}", missing.join(" "))) }
    }

    /// Returns the prototypes that cbindgen finds in the crate.
    fn prototypes(&self, source: &Path) -> Result<String> {
        let mut config = cbindgen::Config {
            language: cbindgen::Language::C,
            style: cbindgen::Style::Type,
            no_includes: true,
            usize_is_size_t: true,
            documentation: false,
            ..Default::default()
        };
        config.export.exclude = self.structures.iter().map(|(rust, _)| (*rust).to_owned()).collect();
        config.export.include = self.callbacks.iter().map(|(rust, _)| (*rust).to_owned()).collect();
        let bindings = cbindgen::Builder::new().with_config(config).with_src(source.join("src/lib.rs")).generate();
        let mut text = Vec::new();
        bindings.map_err(|error| format!("cbindgen: {}: {error}", source.display()))?.write(&mut text);
        Ok(String::from_utf8_lossy(&text).into_owned())
    }
}
