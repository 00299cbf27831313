//! Several tools in one executable. Only the name of its link selects one, so that a sudo rule for a tool permits no other.

use core_types::text::from_vec;

/// A tool of the executable. `O` describes a command line.
pub struct LinkedTool<O> {
    /// The name of its link.
    pub name: &'static str,
    /// Runs it with a command line, and returns its exit status.
    pub run: fn(&[String]) -> u8,
    /// Returns its options.
    pub options: fn() -> O,
}

/// Returns the words of this process's command line.
#[must_use]
pub fn command_line() -> Vec<String> {
    std::env::args_os().map(|word| from_vec(word.into_encoded_bytes())).collect()
}

/// Runs the tool that this process is named after, and returns its exit status. If there is none, `complete` may answer a shell for
/// the tool among the arguments. Otherwise this prints the tools and returns `None`.
pub fn run_linked<O>(tools: &[LinkedTool<O>], complete: impl FnOnce(&LinkedTool<O>)) -> Option<u8> {
    let at = |path: &String| tools.iter().find(|tool| Some(tool.name) == path.rsplit('/').next());
    let words = command_line();
    if let Some(tool) = words.first().and_then(at) {
        return Some((tool.run)(&words));
    }
    if let Some(tool) = words.iter().find_map(at) {
        complete(tool);
    }
    let name = words.first().and_then(|path| path.rsplit('/').next()).unwrap_or_default();
    let names = tools.iter().map(|tool| tool.name).collect::<Vec<_>>().join(", ");
    crate::print_error(format_args!("{name}: call this program through a link with the name of a tool: {names}\n"));
    None
}
