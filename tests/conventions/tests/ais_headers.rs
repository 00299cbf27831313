//! Generates `include/openais` from the Rust definitions in `src/capi/ais`, and checks that the committed files are equal.
//!
//! `SYSTOLE_REWRITE=1 cargo test -p conventions --test ais_headers` writes them.

use cbindgen::{Config, DocumentationStyle, Language, Style};
use std::{
    env, fs,
    path::{Path, PathBuf},
};
use testkit::library::Folder;

/// A header, such as `saCkpt.h` for the name `Ckpt`.
struct Header {
    name: &'static str,
    /// The crate's folder.
    folder: &'static str,
    /// Macros that cbindgen cannot express.
    macros: &'static str,
}

const SECTION_IDS: &str = "
/* Initializes the id of the only section of a checkpoint whose `maxSections` is 1. */
#define SA_CKPT_DEFAULT_SECTION_ID { 0, 0 }

/* Initializes an id that saCkptSectionCreate() replaces by a new one. */
#define SA_CKPT_GENERATED_SECTION_ID { 0, 0 }";

const LOST_PATTERN: &str = r#"
/* The pattern of the event with the id SA_EVT_EVENTID_LOST. */
#define SA_EVT_LOST_EVENT "SA_EVT_LOST_EVENT_PATTERN""#;

const HEADERS: [Header; 8] = [
    Header { name: "Ais", folder: "common", macros: "" },
    Header { name: "Amf", folder: "amf", macros: "" },
    Header { name: "Ckpt", folder: "ckpt", macros: SECTION_IDS },
    Header { name: "Clm", folder: "clm", macros: "" },
    Header { name: "Evt", folder: "evt", macros: LOST_PATTERN },
    Header { name: "Lck", folder: "lck", macros: "" },
    Header { name: "Msg", folder: "msg", macros: "" },
    Header { name: "Tmr", folder: "tmr", macros: "" },
];

/// The argument types of `capi-ffi`, and types with the same ABI that cbindgen knows.
const WRAPPERS: [(&str, &str); 4] =
    [("InOut<", "Option<&mut "), ("Out<", "Option<&mut "), ("In<", "Option<&"), ("Enum<", "MaybeUninit<")];

fn project_file(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)
}

/// Returns the comments and signatures of a file's exported functions, with the names that C programmers see.
fn exported_functions(source: &str) -> String {
    let mut functions = String::new();
    for item in source.split("\n}\n").filter(|item| item.contains("#[unsafe(no_mangle)]")) {
        let (head, _) = item.split_once(" -> u32 {").expect("a function that returns an error code");
        let head = head.rsplit("\n\n").next().unwrap_or(head);
        let head = head.replace(" _", " "); // of unused arguments
        functions += &format!("{head} -> SaAisErrorT {{}}\n");
    }
    functions
}

/// Returns the names of a file's types. cbindgen would leave out those that no function uses.
fn type_names(source: &str) -> Vec<String> {
    let name = |line: &str| match line.split(' ').collect::<Vec<_>>()[..] {
        ["pub", "type" | "enum" | "struct" | "union", name, ..] => Some(name.to_owned()),
        _ => None,
    };
    source.lines().filter_map(name).collect()
}

impl Header {
    /// Returns the crate's types and functions as one file, with the functions of `session.rs` first.
    fn rust_source(&self) -> String {
        let folder = project_file("src/capi/ais").join(self.folder).join("src");
        let read = |file: &Path| fs::read_to_string(file).expect("a source file");
        let mut files: Vec<_> = folder.read_dir().expect("a crate").map(|file| file.expect("a file").path()).collect();
        files.sort_by_key(|file| (!file.ends_with("session.rs"), file.clone()));
        let mut source = read(&folder.join("types.rs"));
        source.extend(files.iter().map(|file| exported_functions(&read(file))));
        WRAPPERS.iter().fold(source, |source, (ours, known)| source.replace(ours, known))
    }

    /// Returns the header's text.
    fn generate(&self) -> String {
        let Header { name, folder, macros } = self;
        let source = self.rust_source();
        let include = if *name == "Ais" { "<stdint.h>" } else { "\"saAis.h\"" };
        let mut config = Config {
            language: Language::C,
            style: Style::Type,
            cpp_compat: true,
            no_includes: true,
            tab_width: 4,
            line_length: 80,
            documentation_style: DocumentationStyle::Doxy,
            header: Some(format!(
                "/* SPDX-License-Identifier: LGPL-2.1-or-later */\n\
                 /* See ais_overview(3). Generated from src/capi/ais/{folder} by tests/conventions/tests/ais_headers.rs. */"
            )),
            include_guard: Some(format!("SYSTOLE_SA_{}_H", name.to_uppercase())),
            after_includes: Some(format!("#include {include}\n{macros}").trim_end().to_owned()),
            ..Config::default()
        };
        config.export.include = type_names(&source);
        let scratch = Folder::new("ais-header");
        let file = scratch.0.join("source.rs");
        fs::write(&file, source).expect("a temporary file");
        let mut text = Vec::new();
        cbindgen::Builder::new().with_config(config).with_src(file).generate().expect("valid Rust").write(&mut text);
        // C89 has no comments with two slashes
        let without_comment = |line: &str| format!("{}\n", line.split(" // ").next().unwrap_or(line).trim_end());
        String::from_utf8_lossy(&text).lines().map(without_comment).collect()
    }
}

#[test]
fn the_committed_headers_are_those_of_the_rust_definitions() {
    for header in HEADERS {
        let path = project_file(&format!("include/openais/sa{}.h", header.name));
        let text = header.generate();
        if env::var_os("SYSTOLE_REWRITE").is_some() {
            fs::write(&path, &text).expect("a writable header");
        }
        let is_current = fs::read_to_string(&path).is_ok_and(|committed| committed == text);
        assert!(is_current, "sa{}.h is out of date: run this test with SYSTOLE_REWRITE=1", header.name);
    }
}
