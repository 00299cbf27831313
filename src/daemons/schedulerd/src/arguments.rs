//! The command line.

use std::ffi::OsString;
use sys_pcmk::arguments::{Command, CommandLine, VERBOSE, VERSION};

const COMMAND_LINE: CommandLine = CommandLine {
    program: "pacemaker-schedulerd",
    description: "Plans the actions that bring the cluster to its configured state.\n\
                  With the argument `metadata`, it describes its cluster options as XML and exits.",
    options: &[VERSION, VERBOSE],
};

/// Reads the arguments. The daemon's only option is how often `--verbose` was given.
pub(crate) fn parse(arguments: impl Iterator<Item = OsString>) -> Command<u8> {
    let parsed = match COMMAND_LINE.parse(arguments) {
        Ok(parsed) => parsed,
        Err(text) => return Command::Print(text),
    };
    let verbose = u8::try_from(parsed.options.len()).unwrap_or(u8::MAX);
    match parsed.operands.as_slice() {
        [one] if one.eq_ignore_ascii_case("metadata") => {
            Command::Print(core_status::metadata(sys_pcmk::nearest_release()))
        }
        [] => parsed.mistakes.map_or(Command::Run(verbose), Command::Refuse),
        operands => COMMAND_LINE.refuse_operands(operands),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(arguments: &[&str]) -> Command<u8> {
        parse(arguments.iter().map(OsString::from))
    }

    #[test]
    fn the_manual_page_has_each_cluster_option_with_its_default() {
        let page = include_str!("../../../../man/pacemaker-schedulerd.7").replace('\\', "");
        let metadata = core_status::metadata(sys_pcmk::nearest_release());
        let parameters: Vec<&str> = metadata.split("<parameter name=\"").skip(1).collect();
        assert!(!parameters.is_empty());
        for parameter in parameters {
            let (name, rest) = parameter.split_once('"').expect("a name");
            let default = rest.split("default=\"").nth(1).and_then(|rest| rest.split('"').next()).expect("a default");
            let entry = page.split(".TP\n").find(|entry| entry.starts_with(&format!(".B {name}\n"))).expect(name);
            assert!(entry.contains(&format!("The default is {default}.")), "{entry}");
        }
    }

    #[test]
    fn only_verbose_is_an_option() {
        assert_eq!(parsed(&["-VV", "--verbose"]), Command::Run(3));
        assert!(matches!(parsed(&["-x"]), Command::Refuse(_)));
        assert!(matches!(parsed(&["other"]), Command::Refuse(_)));
        for text in ["--version", "metadata"] {
            assert!(matches!(parsed(&[text]), Command::Print(_)), "{text}");
        }
    }
}
