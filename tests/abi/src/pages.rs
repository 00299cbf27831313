//! Checks the manual pages: groff reports no errors, each program has a page with the options of its help, and none of the
//! reference's pages is missing.

use crate::gaps::programs::{options_in, read_help};
use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    process::Command,
};
use xtask::{
    Result, families, install,
    layout::{self, Layout},
    pages::ProgramPage,
    run,
    stage::Stage,
};

/// Packages of the reference whose daemon or libraries Systole replaces.
const PACKAGES: [&str; 8] = [
    "corosync",
    "libcpg-dev",
    "libcfg-dev",
    "libcmap-dev",
    "libquorum-dev",
    "libvotequorum-dev",
    "libsam-dev",
    "libcorosync-common-dev",
];

/// Checks that each program has its page below `root`. The error names the first program without one.
pub fn check_programs(root: &Path) -> Result<()> {
    for program in layout::programs().flat_map(layout::names).chain(families::programs()) {
        let path = Layout::below(root).with_destdir(&ProgramPage::find(program)?.installed_path(""));
        if !path.is_file() {
            return Err(format!("the manual page of {program} is not installed as {}", path.display()));
        }
    }
    Ok(())
}

/// Returns a line for each option that only a program's help or only its page has. Tools that share an executable may leave common
/// options to that one's page.
pub fn compare_with_help(stage: &Stage) -> Result<Vec<String>> {
    let mut faults = Vec::new();
    for executable in layout::programs().chain(families::programs()) {
        let common = options_on_page(&ProgramPage::find(executable)?.read()?);
        let has_links = !layout::links(executable).is_empty();

        for program in layout::names(executable).skip(has_links.into()) {
            let (help, page) =
                (options_in_help(stage, program)?, options_on_page(&ProgramPage::find(program)?.read()?));
            let undescribed = help.iter().filter(|option| !page.contains(*option) && !common.contains(*option));
            faults.extend(undescribed.map(|option| format!("{program}: the page lacks {option}")));
            faults.extend(page.difference(&help).map(|option| format!("{program}: the help lacks {option}")));
        }
    }
    Ok(faults)
}

/// Returns the options of a program and of its subcommands.
fn options_in_help(stage: &Stage, program: &str) -> Result<BTreeSet<String>> {
    let help = read_help(stage, program, &["--help"])?;
    let mut options = options_in(&help);

    // No other program has subcommands. In some, the same heading lists options.
    if program != layout::VIEWER {
        return Ok(options);
    }

    let commands = help.lines().skip_while(|line| *line != "Commands:").skip(1).take_while(|line| !line.is_empty());
    for command in commands.filter_map(|line| line.strip_prefix("  ")?.split(' ').next()) {
        if command.starts_with(char::is_lowercase) {
            options.extend(options_in(&read_help(stage, program, &[command, "--help"])?));
        }
    }
    Ok(options)
}

/// Returns the options in the tags of a page's paragraphs.
fn options_on_page(page: &str) -> BTreeSet<String> {
    let plain = ["\\fB", "\\fI", "\\fR", "\\fP", "\\&", "\\", "\""]
        .iter()
        .fold(page.to_owned(), |text, markup| text.replace(markup, ""));
    let lines: Vec<&str> = plain.lines().collect();
    let tags = lines.windows(2).filter(|pair| pair[0].starts_with(".TP") || pair[0] == ".TQ").map(|pair| pair[1]);
    tags.flat_map(|tag| tag.split([' ', ',', '|', '['])).flat_map(options_in).collect()
}

/// Installs all pages in a separate folder. Returns the folder that stands for `/`.
pub fn install_all() -> Result<PathBuf> {
    let root = layout::target()?.join("manual");
    if root.exists() {
        fs::remove_dir_all(&root).map_err(|error| format!("{}: {error}", root.display()))?;
    }
    install::install_manuals(&Layout::below(&root))?;
    Ok(root)
}

/// Runs groff on each page below `root`. Returns the number of pages, and the messages for those with warnings or
/// errors.
pub fn groff_warnings(root: &Path) -> Result<(usize, Vec<String>)> {
    let (mut count, mut found) = (0, Vec::new());
    let folder = root.join("usr/share/man");
    let sections = fs::read_dir(&folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    for page in sections.flatten().flat_map(|section| fs::read_dir(section.path()).into_iter().flatten().flatten()) {
        count += 1;
        let mut groff = Command::new("groff");
        let output = groff.args(["-man", "-ww", "-z", "-Tutf8"]).arg(page.path()).output();
        let output = output.map_err(|error| format!("groff: {error}; apt-get install groff-base"))?;
        if !output.status.success() || !output.stderr.is_empty() {
            found.push(String::from_utf8_lossy(&output.stderr).trim().to_owned());
        }
    }
    Ok((count, found))
}

/// Returns the pages of the reference's packages that Systole lacks. Those of programs don't count: see [`check_programs`].
pub fn missing(root: &Path) -> Result<Vec<String>> {
    let listed = run::output(Command::new("dpkg").arg("-L").args(PACKAGES))?;
    let pages = listed.lines().filter(|path| path.starts_with("/usr/share/man/") && path.ends_with(".gz"));
    let pages = pages.map(|path| path.trim_start_matches('/').trim_end_matches(".gz"));
    let is_replaced = |path: &&str| !path.contains("/man8/") && !path.ends_with("/corosync.xml.5");
    Ok(pages.filter(is_replaced).filter(|path| !root.join(path).exists()).map(str::to_owned).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_program_has_an_installed_page_and_a_missing_one_is_named() {
        let temporary = tempfile::tempdir().expect("a temporary directory");
        let root = temporary.path().join("pages");
        install::install_manuals(&Layout::below(&root)).expect("installed pages");
        assert_eq!(check_programs(&root), Ok(()));
        fs::remove_file(root.join("usr/share/man/man8/pacemakerd.8")).expect("a page");
        assert!(check_programs(&root).is_err_and(|reason| reason.contains("pacemakerd")));
        assert!(ProgramPage::find("no-such-program").is_err());
    }
}
