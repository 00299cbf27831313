//! Compares Heartbeat's three libraries and their headers with Debian's: symbols, types, layouts and constants.

use crate::{
    headers::read_declarations,
    public_api::{compiler_flags, lacking},
};
use harness::abi;
use std::{collections::BTreeSet, path::Path};
use xtask::{Result, families::HEARTBEAT, layout, stage::Stage};

/// The headers that declare the libraries' functions.
const HEADERS: [(&str, &[&str]); 3] =
    [("heartbeat", &["hb_api.h"]), ("ocf", &["oc_event.h"]), ("saf", &["ais_base.h", "ais_membership.h"])];

/// What Debian's libraries export although it is no part of their API. libplumb has `strlcat` and `strlcpy`, too.
const INTERNAL: &str = "BufLen add_order_seq config curproc display_orderQ netstring_format nosuchfunctionname strlcat strlcpy \
    cookie_construct cookie_get_data cookie_get_func cookie_ref cookie_unref oc_ev_memb_class";

/// Returns the name and the result of each comparison.
pub fn compare(stage: &Stage) -> Vec<(String, Result<()>)> {
    let symbols = HEARTBEAT.libraries.iter().map(|library| {
        let [_, soname, _] = layout::library_files(*library);
        let is_public = |name: &str| !INTERNAL.split_whitespace().any(|internal| internal == name);
        let outcome = abi::compare(&stage.libdir.join(&soname), &Path::new("/usr/lib").join(&soname), is_public);
        (format!("symbols and dependencies of {soname}"), outcome)
    });
    let headers = HEADERS.map(|(folder, names)| (format!("headers in {folder}"), compare_headers(folder, names)));
    symbols.chain(headers).collect()
}

/// Checks that Systole's headers declare all that Debian's do.
fn compare_headers(folder: &str, names: &[&str]) -> Result<()> {
    let read = |include: &Path| {
        let mut flags = compiler_flags(include)?;
        flags.push("-I/usr/include/heartbeat".to_owned());
        let mut all = BTreeSet::new();
        for header in names.iter().map(|name| include.join(folder).join(name)) {
            all.extend(read_declarations(&header, &header, &flags)?.iter().map(|item| without_parameter_names(item)));
            // Debian's do not include what they need
            flags.extend(["-include".to_owned(), header.display().to_string()]);
        }
        if all.is_empty() { Err(format!("bindgen finds no declaration in {}", include.display())) } else { Ok(all) }
    };
    lacking("missing or different", &read(Path::new("/usr/include"))?, &read(&layout::root().join("include"))?)
}

/// Removes the names of parameters from one of bindgen's items.
fn without_parameter_names(item: &str) -> String {
    let (mut text, mut depth) = (String::new(), 0);
    for piece in item.split_inclusive(" : ") {
        depth = depth + piece.matches('(').count() - piece.matches(')').count();
        let named = piece.strip_suffix(" : ").filter(|_| depth > 0);
        text.push_str(named.map_or(piece, |named| named.trim_end_matches(|c: char| c.is_alphanumeric() || c == '_')));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::without_parameter_names;

    #[test]
    fn fields_keep_their_names_and_parameters_their_types() {
        let item = "struct ops { pub send : fn (arg1 : u8 , to_node : u16) , pub next : u32 }";
        assert_eq!(without_parameter_names(item), "struct ops { pub send : fn (u8 , u16) , pub next : u32 }");
    }
}
