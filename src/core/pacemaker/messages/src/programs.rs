//! The names of pacemaker's programs in messages and groups, which are older than the names of their files.

/// Each daemon's name, and its name in messages.
const DAEMONS: [(&str, &str); 6] = [
    ("pacemaker-attrd", "attrd"),
    ("pacemaker-based", "cib"),
    ("pacemaker-controld", "crmd"),
    ("pacemaker-execd", "lrmd"),
    ("pacemaker-fenced", "stonith-ng"),
    ("pacemaker-schedulerd", "pengine"),
];

/// The names in messages, in the order of `enum crm_ais_msg_types` from 1 on.
const KINDS: [&str; 9] = ["ais", "lrmd", "cib", "crmd", "attrd", "stonithd", "tengine", "pengine", "stonith-ng"];

/// Returns a program's name in messages, which is also that of its CPG group (`pcmk__message_name()`).
#[must_use]
pub fn message_name(program: &str) -> &str {
    DAEMONS.iter().find(|(name, _)| *name == program).map_or(program, |(_, old)| old)
}

/// Returns the number that stands for a program in messages between nodes (`text2msg_type()`). A larger number than those of the
/// daemons stands for itself. Returns `None` for other names.
#[must_use]
pub fn message_kind(program: &str) -> Option<u32> {
    let name = if program.eq_ignore_ascii_case("dc") { "crmd" } else { message_name(program) };
    let known = (1..).zip(KINDS).find_map(|(kind, known)| known.eq_ignore_ascii_case(name).then_some(kind));
    known.or_else(|| {
        u32::try_from(core_types::leading_integer(name)?.0).ok().filter(|kind| *kind as usize > KINDS.len())
    })
}
