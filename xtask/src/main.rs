//! The tasks of `make`.
#![forbid(unsafe_code)]

use clap::{Args, Parser};
use std::process::ExitCode;
use xtask::{
    Result, audit, browser, build, deb, debian_13, debian_testing, format, fuzz,
    generation::{self, Generation},
    install,
    layout::Layout,
    libraries::{Request, Selection},
    packages, println, sanitize, stage, suites, tarball,
};

/// Builds, installs and packages Systole, and starts its test suites
#[derive(Parser)]
enum Task {
    /// Builds libraries and daemons for release and stages them in the target folder.
    Build,
    /// Installs the built files.
    Install(Layout),
    /// Removes the installed files.
    Uninstall(Layout),
    /// Builds only C libraries, for release.
    Libs(Request),
    /// Builds and installs only C libraries, with their headers, pkg-config files and manual pages.
    InstallLibs(Placed),
    /// Removes what install-libs has installed.
    UninstallLibs(Placed),
    /// Builds Debian packages in the target folder.
    Deb {
        /// Sign the apt repositories with this GnuPG key.
        #[arg(long, default_value = "")]
        key: String,
    },
    /// Packs the sources with those of all crates.
    Tarball,
    /// Prints the licences of everything that is linked into libraries and daemons.
    Copyright,
    /// Runs a suite, or a set such as `check`. The settings are environment variables; `make suites` lists both.
    Run { name: String },
    /// Prints the newest result of each part of a suite.
    Results,
    /// Installs and downloads what the tests of components compare with.
    Setup,
    /// Checks the format of Rust files, and lints the scripts.
    Format,
    /// Checks the licences, sources and advisories of the dependencies, and the workflow.
    Audit,
    /// Runs the C programs on libraries that are built with AddressSanitizer.
    Sanitize,
    /// Tests the layout of the status page in Chromium.
    Browser,
    /// Builds and tests on Debian testing.
    DebianTesting { check: debian_testing::Check },
    /// Builds and runs the fuzzers.
    Fuzz {
        /// Replace the committed corpus by the inputs that were found.
        #[arg(long)]
        keep: bool,
    },
}

/// Some libraries, and where they are installed.
#[derive(Args)]
struct Placed {
    #[command(flatten)]
    request: Request,
    #[command(flatten)]
    layout: Layout,
}

fn main() -> ExitCode {
    xtask::exit_code(perform(Task::parse()))
}

fn perform(task: Task) -> Result<()> {
    generation::check_setting()?;
    let select = |request| Selection::of(&request, Generation::of_system());

    match task {
        Task::Build => stage::build_and_stage().map(|stage| println!("staged in {}", stage.root.display())),
        Task::Install(layout) => install::install(&layout),
        Task::Uninstall(layout) => install::uninstall(&layout),
        Task::Libs(request) => {
            build::build_selection(&select(request)?).map(|built| println!("built in {}", built.display()))
        }
        Task::InstallLibs(Placed { request, layout }) => {
            install::libraries::install(&layout.local_by_default(), &select(request)?)
        }
        Task::UninstallLibs(Placed { request, layout }) => {
            install::libraries::uninstall(&layout.local_by_default(), &select(request)?)
        }
        Task::Deb { key } => deb::deb(&key),
        Task::Tarball => tarball::tarball(),
        Task::Copyright => deb::print_copyright(),
        Task::Run { name } => suites::run(&name),
        Task::Results => suites::print_results(),
        Task::Setup => packages::for_check().and_then(|()| debian_13::system().map(drop)),
        Task::Format => format::check(),
        Task::Audit => audit::audit(),
        Task::Sanitize => sanitize::sanitize(),
        Task::Browser => browser::test_layout(),
        Task::DebianTesting { check } => debian_testing::run(check),
        Task::Fuzz { keep } => fuzz::fuzz(keep),
    }
}
