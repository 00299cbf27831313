//! Formats lists of agents, providers and standards for the tools, as messages of libcrmcommon's output objects.

use crate::types::Name;
use capi_ffi::Text;
use capi_ffi::pacemaker::{Chain, OutputMessage, Owned, Printer, c_text, elements, entry};
use std::ffi::{CStr, VaList, c_int};

/// The messages. The first argument of each is a list, which it frees.
const MESSAGES: [OutputMessage; 7] = [
    OutputMessage::new(c"alternatives-list", c"default", providers_text),
    OutputMessage::new(c"alternatives-list", c"xml", alternatives_xml),
    OutputMessage::new(c"agents-list", c"default", agents_text),
    OutputMessage::new(c"agents-list", c"xml", agents_xml),
    OutputMessage::new(c"providers-list", c"default", providers_text),
    OutputMessage::new(c"providers-list", c"xml", providers_xml),
    OutputMessage::new(c"standards-list", c"default", standards_text),
];

/// Takes over the list of a message, and copies the `N` strings after it.
///
/// # Safety
/// The arguments are a list of this library, which the caller gives up, and `N` strings. Each may be null.
unsafe fn read_arguments<const N: usize>(mut arguments: VaList<'_>) -> (Chain<Name>, [Option<String>; N]) {
    // SAFETY: the first argument is null or such a list
    let names = Chain::from(unsafe { Owned::from_raw(arguments.next_arg::<*mut Name>()) });
    // SAFETY: each of the next `N` arguments is null or a string
    let texts = std::array::from_fn(|_| unsafe { Text::from_ptr(arguments.next_arg()) }.owned());
    (names, texts)
}

/// Returns the names in a list.
fn values(names: &Chain<Name>) -> impl Iterator<Item = &CStr> {
    elements(names.first()).filter_map(|name| name.value.get())
}

/// Prints names as a list with a title. Returns 0.
fn print_list(out: Printer, names: &Chain<Name>, title: &CStr) -> c_int {
    out.list(title, || values(names).for_each(|name| out.item(None, name)));
    0
}

/// Adds an element for each name. Returns 0.
fn add_name_elements(out: Printer, names: &Chain<Name>, element: &CStr) -> c_int {
    values(names).for_each(|name| out.add_text_element(element, name));
    0
}

/// Returns a text unless it is empty.
fn non_empty(text: Option<String>) -> Option<String> {
    text.filter(|text| !text.is_empty())
}

/// Prints a list of standards.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn standards_text(out: Printer, arguments: VaList<'_>) -> c_int {
    // SAFETY: `standards-list` has a list
    let (names, []) = unsafe { read_arguments(arguments) };
    print_list(out, &names, c"Standards")
}

/// Prints a list of providers.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn providers_text(out: Printer, arguments: VaList<'_>) -> c_int {
    // SAFETY: `providers-list` and `alternatives-list` begin with a list
    let (names, []) = unsafe { read_arguments(arguments) };
    print_list(out, &names, c"Providers")
}

/// Prints the XML of `providers-list`: OCF providers, with the agent as an attribute unless it is null.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn providers_xml(out: Printer, arguments: VaList<'_>) -> c_int {
    // SAFETY: `providers-list` has a list and an agent
    let (names, [agent]) = unsafe { read_arguments(arguments) };
    out.enter_element(c"providers", &[("standard", Some("ocf")), ("agent", agent.as_deref())]);
    add_name_elements(out, &names, c"provider")
}

/// Prints the XML of `alternatives-list`: the providers that have an agent.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn alternatives_xml(out: Printer, arguments: VaList<'_>) -> c_int {
    // SAFETY: `alternatives-list` has a list and an agent
    let (names, [agent]) = unsafe { read_arguments(arguments) };
    out.enter_element(c"providers", &[("for", agent.as_deref())]);
    add_name_elements(out, &names, c"provider")
}

/// Prints a list of agents, titled with the provider or else the standard.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn agents_text(out: Printer, arguments: VaList<'_>) -> c_int {
    // SAFETY: `agents-list` has a list, a standard and a provider
    let (names, [standard, provider]) = unsafe { read_arguments(arguments) };
    let named = non_empty(provider).or(standard).unwrap_or_default();
    print_list(out, &names, &c_text(&format!("{named} agents")))
}

/// Prints the XML of `agents-list`.
#[entry(on_panic = libc::EINVAL)]
unsafe extern "C-unwind" fn agents_xml(out: Printer, arguments: VaList<'_>) -> c_int {
    // SAFETY: `agents-list` has a list, a standard and a provider
    let (names, [standard, provider]) = unsafe { read_arguments(arguments) };
    out.enter_element(c"agents", &[("standard", standard.as_deref()), ("provider", non_empty(provider).as_deref())]);
    add_name_elements(out, &names, c"agent")
}

/// Registers this library's messages with an output object.
#[entry]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn lrmd__register_messages(out: Option<Printer>) {
    if let Some(out) = out {
        // SAFETY: each function reads the arguments that lib/lrmd/lrmd_output.c declares for its message
        unsafe { out.register_messages(&MESSAGES) };
    }
}
