//! The tasks of `make`: build, stage, install, demo, check, fuzz, sim, bench.
#![forbid(unsafe_code)]

/// Prints a line like the standard macro, but does not panic if the output is closed, as in `make bench | head`: the task
/// continues to its end.
macro_rules! println {
    ($($text:tt)*) => {{
        use std::io::Write as _;
        let _ignored = writeln!(std::io::stdout(), $($text)*); // closed pipe
    }};
}

/// Does the same for standard error.
macro_rules! eprintln {
    ($($text:tt)*) => {{
        use std::io::Write as _;
        let _ignored = writeln!(std::io::stderr(), $($text)*); // closed pipe
    }};
}

mod abi;
mod arm64;
mod audit;
mod bench;
mod browser;
mod build;
mod check;
mod clusters;
mod combinations;
mod crates;
mod crmsh;
mod cts_cli;
mod deb;
mod debian_12;
mod debian_13;
mod debootstrap;
mod declarations;
mod demo;
mod drill;
mod everything;
mod exports;
mod families;
mod fencing;
mod forecasts;
mod former;
mod fuzz;
mod generation;
mod headers;
mod heartbeat_api;
mod hosts;
mod install;
mod lab;
mod layout;
mod machines;
mod manual;
mod pacemaker;
mod packages;
mod pages;
mod parity;
mod playground;
mod pool;
mod prototypes;
mod public_api;
mod release_check;
mod repeats;
mod requirements;
mod run;
mod sanitize;
mod sim;
mod stage;
mod tally;
mod tarball;
mod test_counts;
mod test_programs;
mod traps;
mod trials;
mod version;

use clap::{Parser, Subcommand};
use layout::Layout;
use std::process::ExitCode;

/// The error is the message for the user.
type Result<T> = std::result::Result<T, String>;

#[derive(Parser)]
#[command(about = "Builds, installs, demonstrates and tests Systole")]
struct Arguments {
    #[command(subcommand)]
    task: Task,
}

#[derive(clap::Args)]
struct MinimumRust {
    /// The directory of the minimum supported Rust, if rustup does not have it.
    #[arg(long, default_value = "")]
    minimum_rust: String,
}

#[derive(Subcommand)]
enum Task {
    /// Builds libraries and daemons for release and stages them in the target folder.
    Build,
    /// Builds Debian packages in the target folder.
    Deb {
        /// Sign the apt repositories with this GnuPG key.
        #[arg(long, default_value = "")]
        key: String,
    },
    /// Checks the licences, sources and advisories of the dependencies, and the workflow.
    Audit,
    /// Builds with the minimum supported Rust version.
    Msrv(MinimumRust),
    /// Runs the C programs on libraries that are built with AddressSanitizer.
    Sanitize,
    /// Runs each kind of suite on the release build of one commit.
    ReleaseCheck(MinimumRust),
    /// Prints the licences of everything that is linked into libraries and daemons.
    Copyright,
    /// Packs the sources with those of all crates.
    Tarball,
    /// Installs the built files.
    Install(Layout),
    /// Removes the installed files.
    Uninstall(Layout),
    /// Shows a cluster of virtual hosts on this machine.
    Demo,
    /// Runs a cluster of virtual hosts with a prompt, until the user leaves it.
    Playground(playground::Options),
    #[command(hide = true)]
    PlaygroundServer { name: String, stage: std::path::PathBuf },
    /// Runs the linters.
    Lint,
    /// Runs all tests.
    Check {
        /// Run only the parts whose names contain this text, such as `Rust tests`.
        #[arg(long, default_value = "")]
        only: String,
    },
    /// Runs all suites, and goes on where an earlier run has ended.
    Everything {
        /// Run only the suites whose commands contain this text.
        #[arg(long, default_value = "")]
        only: String,
    },
    /// Runs the tests that need neither root nor upstream.
    Test {
        /// Run only the test programs whose names contain this text, such as `controller`.
        #[arg(long, default_value = "")]
        only: String,
    },
    /// Runs only the C programs and Debian's tools, on the staged files.
    Compare {
        /// Run only the programs of this folder of capi-tests, without tools and headers.
        #[arg(long)]
        only: Option<String>,
    },
    /// Runs the fuzzers.
    Fuzz {
        /// The target; all targets if it is not set.
        #[arg(long, default_value = "")]
        target: String,
        /// Seconds for each target.
        #[arg(long, default_value_t = 20)]
        seconds: u32,
        /// Replace the committed corpus by the inputs that were found.
        #[arg(long)]
        keep: bool,
    },
    /// Runs clusters of the reference's and Systole's daemons, with all faults.
    Clusters(clusters::Choice),
    /// Runs whole clusters through their trials, and the suites of other projects.
    Pacemaker {
        /// Run only these suites and trials, with spaces between them. `make help` lists them.
        #[arg(long, default_value = "")]
        only: String,
        #[command(flatten)]
        build: stage::Choice,
    },
    /// Runs random administration and faults on clusters of real daemons.
    Drill(drill::Choice),
    /// Runs scenarios on upstream, on Systole and on mixed clusters, and fails where Systole is worse.
    Parity(parity::Choice),
    /// Runs the Debian packages on nodes with their own kernels: systemd, watchdogs, GFS2, DRBD and sick hosts.
    Machines {
        /// Run only the trials whose names contain this text: systemd, watchdog, disks.
        #[arg(long, default_value = "")]
        only: String,
        /// Use the packages of an earlier `make deb`, or of an earlier run with `--test-build`.
        #[arg(long)]
        staged: bool,
        /// Pack the build of `make check` instead of that for release.
        #[arg(long)]
        test_build: bool,
    },
    /// Runs pacemaker's own tests of its fencer on Systole's.
    Fencing {
        /// Run only the tests whose names contain this text, such as `topology`.
        #[arg(long, default_value = "")]
        only: String,
    },
    /// Runs pacemaker's own CTS lab on clusters of virtual hosts.
    Lab(lab::Choice),
    /// Measures the reference and Systole side by side and saves the tables in target/bench.
    Bench(bench::Choice),
    /// Measures the figures of the manual again and writes them into it.
    Figures(bench::Choice),
    /// Opens the page of cluster-status in Chromium while a node loses its power.
    Browser {
        /// The members, such as `systole,debian`.
        #[arg(long, default_value = "systole,systole,systole")]
        members: testkit::cluster::Members,
        #[command(flatten)]
        build: stage::Choice,
    },
    /// Repeats a fault on clusters of two nodes.
    Repeats(repeats::Choice),
    /// Runs simulated clusters with faults, on all processors.
    Sim(sim::Seeds),
    /// Tries each disturbance at each moment of each operation, on simulated clusters.
    Moments {
        /// Try only the cases whose names begin so, such as `switch/*/long`.
        #[arg(long, default_value = "")]
        only: String,
    },
    /// Puts known mistakes into a copy of the sources, and checks that the simulation notices each.
    Traps {
        /// Try only the mistakes whose names contain this text, such as `quorum`.
        #[arg(long, default_value = "")]
        only: String,
    },
}

fn main() -> ExitCode {
    let outcome = match Arguments::parse().task {
        Task::Build => stage::build_and_stage().map(|stage| println!("staged in {}", stage.root.display())),
        Task::Deb { key } => deb::deb(&key),
        Task::Audit => audit::audit(),
        Task::Msrv(options) => audit::msrv(&options.minimum_rust),
        Task::Sanitize => sanitize::sanitize(),
        Task::ReleaseCheck(options) => release_check::release_check(&options.minimum_rust),
        Task::Copyright => deb::print_copyright(),
        Task::Tarball => tarball::tarball(),
        Task::Install(layout) => install::install(&layout),
        Task::Uninstall(layout) => install::uninstall(&layout),
        Task::Demo => demo::demo(),
        Task::Playground(options) => playground::playground(&options),
        Task::PlaygroundServer { name, stage } => playground::server::serve(&name, &stage),
        Task::Lint => check::lint(),
        Task::Check { only } => check::check(&only),
        Task::Everything { only } => everything::everything(&only),
        Task::Test { only } => check::test(&only),
        Task::Compare { only } => check::compare_only(only.as_deref()),
        Task::Fuzz { target, seconds, keep } => {
            fuzz::fuzz(Some(target.as_str()).filter(|target| !target.is_empty()), seconds, keep)
        }
        Task::Clusters(choice) => clusters::clusters(&choice),
        Task::Pacemaker { only, build } => pacemaker::pacemaker(&only, &build),
        Task::Drill(choice) => drill::drill(&choice),
        Task::Parity(choice) => parity::parity(&choice),
        Task::Machines { only, staged, test_build } => machines::machines(&only, staged, test_build),
        Task::Fencing { only } => fencing::fencing(&only),
        Task::Lab(choice) => lab::lab(&choice),
        Task::Bench(choice) => bench::bench(&choice),
        Task::Figures(choice) => bench::figures(&choice),
        Task::Sim(seeds) => sim::sim(&seeds),
        Task::Moments { only } => sim::moments(&only),
        Task::Traps { only } => traps::traps(&only),
        Task::Browser { members, build } => browser::browser(&members, &build),
        Task::Repeats(choice) => repeats::repeats(&choice),
    };
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(reason) => {
            eprintln!("error: {reason}");
            ExitCode::FAILURE
        }
    }
}
