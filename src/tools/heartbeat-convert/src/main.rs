//! `heartbeat-convert`: reads Heartbeat's files and writes those of corosync and pacemaker into a new folder. It changes
//! nothing else and calls no resource script. `core_heartbeat_engine::convert` decides what the files contain.
#![forbid(unsafe_code)]

mod machine;

use clap::Parser;
use core_heartbeat_engine::config::{Config, Resources};
use core_heartbeat_engine::convert::{Address, Options, System, convert};
use machine::Machine;
use std::error::Error;
use std::fs::{self, DirBuilder, File};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// The size of corosync's key in bytes, as from `corosync-keygen`.
const KEY_SIZE: usize = 256;

/// Writes corosync.conf, a key and a CIB for a Heartbeat pair, and lists what it cannot carry over.
///
/// Run it on one of the nodes. It does not touch the running pair.
#[derive(Parser)]
#[command(version, after_help = "The steps of a handover without a stop of services: man heartbeat-convert")]
struct Arguments {
    /// The folder to create for the new files
    folder: PathBuf,
    /// Read ha.cf, haresources and resource.d in this folder
    #[arg(long, value_name = "FOLDER", default_value = core_heartbeat_messages::paths::CONFIGURATION)]
    from: PathBuf,
    /// Use this fixed address of a node for corosync
    #[arg(long, value_name = "NODE:INTERFACE=ADDRESS")]
    address: Vec<Address>,
    /// Call this script as Heartbeat does, and read the text of its status
    #[arg(long, value_name = "SCRIPT")]
    keep_script: Vec<String>,
    /// Call this script only to start and to stop
    #[arg(long, value_name = "SCRIPT")]
    no_status: Vec<String>,
}

fn main() -> ExitCode {
    match run(Arguments::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("heartbeat-convert: {error}");
            ExitCode::FAILURE
        }
    }
}

/// Converts the files and prints the notes.
fn run(Arguments { folder, from, address, keep_script, no_status }: Arguments) -> Result<(), Box<dyn Error>> {
    let machine = Machine::new(&from);
    let [ha_cf, haresources] = ["ha.cf", "haresources"].map(|name| from.join(name));
    let config = Config::parse(&ha_cf.to_string_lossy(), &machine.read(&ha_cf)?)?;
    let resources = Resources::parse(&haresources.to_string_lossy(), &machine.read(&haresources)?, &config)?;
    let options = Options { addresses: address, kept_scripts: keep_script, scripts_without_status: no_status };
    let conversion = convert(&config, &resources, &options, &machine)?;

    let notes: String = conversion.notes.iter().map(|note| note.to_string() + "\n").collect();
    let mut key = [0; KEY_SIZE];
    getrandom::fill(&mut key).map_err(|error| format!("no random bytes for the key: {error}"))?;
    let files = [
        ("corosync.conf", 0o644, conversion.corosync_conf.as_bytes()),
        ("authkey", 0o400, &key),
        ("cib.xml", 0o600, conversion.cib.as_bytes()),
        ("notes.txt", 0o644, notes.as_bytes()),
    ];
    let shown = folder.display();
    create(&folder, &files).map_err(|error| format!("cannot create the new folder {shown}: {error}"))?;
    let names = files.map(|(name, ..)| name).join(", ");
    Ok(writeln!(io::stdout(), "{notes}Wrote {names} to {shown}. For the next steps, see heartbeat-convert(8).")?)
}

/// Creates a private folder with files, given by name, mode and content. Leaves no incomplete folder behind.
fn create(folder: &Path, files: &[(&str, u32, &[u8])]) -> io::Result<()> {
    DirBuilder::new().mode(0o700).create(folder)?;
    let written = files.iter().try_for_each(|(name, mode, content)| {
        File::options().write(true).create_new(true).mode(*mode).open(folder.join(name))?.write_all(content)
    });
    written.inspect_err(|_| {
        let _ignored = fs::remove_dir_all(folder); // the first error is reported
    })
}
