//! `cibadmin`: sends one request to the CIB, and shows the answer.

mod access;

use crate::{
    base::{CommandLine, Explain, Failure, Outcome, Output, Tool, Xml, given},
    cluster::cib::{self, Cib, NO_CIB},
};
use access::Marking;
use clap::Args;
use core_cib::schema::{Line, Message, Severity, numbered};
use core_messages::{
    cib::{CallOptions, CibError, Command, Operation, STATUS_EDITOR},
    exit,
    launcher::{BUILD, features},
    results::Code,
};
use core_types::{Change, Release, leading_integer};
use core_xml::{Document, Escapes, disk_digest};
use std::time::Duration;

/// The sections. A request with another scope is for the whole CIB.
const SCOPES: &str = "configuration nodes resources constraints crm_config rsc_defaults op_defaults acls fencing-topology tags alerts status";

/// Shows and changes the cluster's configuration as XML
#[derive(Args)]
pub(crate) struct Arguments {
    /// Show the CIB, or a part of it
    #[arg(short = 'Q', long)]
    query: bool,
    /// Add the XML to a section; fail if it is there
    #[arg(short = 'C', long)]
    create: bool,
    /// Merge the XML into the element with the same name and id
    #[arg(short = 'M', long)]
    modify: bool,
    /// Put the XML in place of the element with the same name and id
    #[arg(short = 'R', long)]
    replace: bool,
    /// Apply the XML, which is a patchset of crm_diff
    #[arg(short = 'P', long)]
    patch: bool,
    /// Remove the first element that has the name and all attributes of the XML
    #[arg(short = 'D', long)]
    delete: bool,
    /// Remove all elements that --xpath finds; needs --force
    #[arg(short, long)]
    delete_all: bool,
    /// Remove everything; needs --force
    #[arg(short = 'E', long)]
    erase: bool,
    /// Convert the CIB to the newest schema; needs --force
    #[arg(short, long)]
    upgrade: bool,
    /// Raise the epoch
    #[arg(short = 'B', long)]
    bump: bool,
    /// Show an empty CIB, by default for the newest schema
    #[arg(short = 'a', long, value_name = "SCHEMA", num_args = 0..=1)]
    empty: Option<Option<String>>,
    /// Show the digest that the XML has on disk
    #[arg(short = '5', long)]
    md5_sum: bool,
    /// Show the digest that the XML has in messages
    #[arg(short = '6', long)]
    md5_sum_versioned: bool,
    /// Show the version and the features
    #[arg(short = '!', long)]
    extended_version: bool,
    /// The XML
    #[arg(short = 'X', long, value_name = "XML")]
    xml_text: Option<String>,
    /// Read the XML from this file
    #[arg(short, long, value_name = "FILE")]
    xml_file: Option<String>,
    /// Read the XML from standard input
    #[arg(short = 'p', long)]
    xml_pipe: bool,
    /// Work on this section, such as resources, constraints or status
    #[arg(short = 'o', long, value_name = "SECTION", overrides_with = "xpath")]
    scope: Option<String>,
    /// Work on what this XPath finds
    #[arg(short = 'A', long, value_name = "XPATH")]
    xpath: Option<String>,
    /// Show the paths of what --xpath finds
    #[arg(short = 'e', long)]
    node_path: bool,
    /// Show elements without their content
    #[arg(short, long)]
    no_children: bool,
    /// Let --modify add an element that is missing
    #[arg(short = 'c', long)]
    allow_create: bool,
    /// Apply this user's access rules
    #[arg(short = 'U', long, value_name = "USER")]
    user: Option<String>,
    /// Mark what --user may read and write
    #[arg(short = 'S', long, value_name = "MARKS", num_args = 0..=1, default_missing_value = "auto")]
    show_access: Option<Marking>,
    /// Send the request to this node
    #[arg(short = 'N', long, value_name = "NODE", alias = "host")]
    node: Option<String>,
    #[arg(short, value_name = "NODE", hide = true)]
    host: Option<String>,
    /// Use this node's copy of the CIB
    #[arg(short, long)]
    local: bool,
    /// Wait this long for the answer, instead of 120 s
    #[arg(short, long, value_name = "SECONDS")]
    timeout: Option<String>,
    /// Keep a change of the status, which the nodes would otherwise write anew
    #[arg(long)]
    update_status: bool,
    /// Confirm a dangerous command
    #[arg(short, long)]
    force: bool,
    #[arg(short, long, hide = true)]
    sync_call: bool,
    #[arg(short = 'b', long, hide = true)]
    no_bcast: bool,
    #[arg(long, hide = true)]
    blank: bool,
    #[arg(long = "score", hide = true)]
    _score: bool,
}

impl Tool for Arguments {
    const NAME: &str = "cibadmin";
    const COMMANDS: &[&str] = &[
        "query",
        "create",
        "modify",
        "replace",
        "patch",
        "delete",
        "delete_all",
        "erase",
        "upgrade",
        "bump",
        "empty",
        "md5_sum",
        "md5_sum_versioned",
    ];

    fn error_prefix(release: Release) -> &'static str {
        cib::error_prefix(Self::NAME, release)
    }

    fn prepare(&mut self, line: &mut CommandLine, release: Release) -> Outcome {
        self.query |= release.has(Change::CibToolsAreReworked) && line.in_order(Self::COMMANDS).is_empty();
        if release.has(Change::CibToolsAreReworked) {
            // these options are ignored where they have no meaning
            self.node_path &= self.query && self.xpath.is_some() && !self.no_children;
            self.show_access.take_if(|_| !self.query);
        }
        line.refuse_others()
    }

    fn run(self, output: &mut Output, release: Release) -> Outcome {
        if self.extended_version {
            output.line(format_args!(
                "Pacemaker {} (Build: {BUILD}): {}",
                release.version(),
                features(release).join(" ")
            ));
            return Ok(());
        }
        if let Some(schema) = &self.empty {
            output.document("output", &cib::empty(schema.as_deref(), 1, release));
            return Ok(());
        }
        if self.blank {
            // 2.1.5 knows this option, but only tolerates it beside --empty
            return Err(Failure::usage("--blank is not supported; use --empty to show an empty CIB"));
        }
        if (self.delete_all || self.erase || self.upgrade || self.no_bcast) && !self.force {
            let gap = if release.has(Change::CibToolsNameThemselves) { " " } else { "  " };
            return Err(Failure::new(
                exit::UNSAFE,
                format_args!("{}{gap}{}", cib::DANGEROUS, cib::force_hint("cluster")),
            ));
        }
        let data = self.read_data(release)?;
        if self.md5_sum || self.md5_sum_versioned {
            self.show_digest(
                &data.ok_or_else(|| Failure::usage("Please supply XML to process with -X, -x or -p"))?,
                output,
                release,
            );
            return Ok(());
        }
        let command = self.command(data, output, release)?;
        let mut cib = self.open(output, release)?;
        if let Some(marking) = self.show_access {
            let is_reworked = release.has(Change::CibToolsAreReworked);
            let user = self.user.as_deref().ok_or_else(|| {
                Failure::usage(if is_reworked {
                    "-U/--user is required with -S/--show-access"
                } else {
                    "The supplied command requires -U user specified."
                })
            })?;
            let is_forced = self.force || is_reworked;
            return access::show(&cib.into_whole().or_fail("Call failed")?, user, marking, is_forced, output);
        }
        let label = if release.has(Change::CibToolsAreReworked) {
            "cibadmin: CIB API call failed".to_owned()
        } else if cib.is_live() && !self.sync_call {
            format!("Call {} failed", command.operation)
        } else {
            "Call failed".to_owned()
        };
        let (refusal, answer) = cib.call(command);
        match refusal {
            None => {
                show_remarks(&cib, output);
                self.show(answer, output);
            }
            Some(code) if code == CibError::SchemaUnchanged => output.line(format_args!("Upgrade unnecessary: {code}")),
            Some(code) => return Err(self.explain(&cib, (&label, code), answer, output, release)),
        }
        cib::save(cib, release)
    }
}

/// Returns a further line for each reason why a CIB does not match its schema.
fn violations(rejected: &Document, output: &Output, release: Release) -> String {
    let schemas = cib::schemas(release);
    if schemas.is_text_valid(rejected, "CIB", &output.formatted(rejected, rejected.root())) {
        return String::new();
    }
    let lines = schemas.take_messages().into_iter().map(|Message { place, text, .. }| {
        place.map_or_else(|| format!("\nCause: {text}"), |place| format!("\nCause: line {}: {text}", place.line))
    });
    lines.collect()
}

/// Shows what the schemas have to say about a file that they accept, such as the settings that an upgrade drops.
fn show_remarks(cib: &Cib, output: &mut Output) {
    let Cib::File(_, schemas) = cib else { return };
    for Line { message, .. } in schemas.take_lines().into_iter().filter(Line::is_of_stylesheet) {
        let mark = match message.severity {
            Severity::Error => "",
            Severity::Warning => "WARNING: ",
            Severity::Info => "INFO: ",
            Severity::Debug | Severity::Trace => "DEBUG: ",
        };
        output.error(format_args!("{mark}{message}"));
    }
}

impl Arguments {
    /// Reads the XML of the command line. Since 3.0.2, it is required if the command uses it, and ignored otherwise.
    fn read_data(&self, release: Release) -> Outcome<Option<Document>> {
        let place = Xml::first(self.xml_file.as_deref(), self.xml_text.as_deref(), self.xml_pipe);
        if !release.has(Change::CibToolsAreReworked) {
            return place.map(Xml::read).transpose().map_err(|cause| Failure::new(exit::CONFIGURATION, cause));
        }

        let is_deletion = self.delete || self.delete_all;
        if self.query || self.bump || self.erase || self.upgrade || (is_deletion && self.xpath.is_some()) {
            return Ok(None);
        }
        let place = place.ok_or_else(|| {
            let other = if is_deletion { "either --xpath or " } else { "" };
            Failure::usage(format_args!(
                "The supplied command requires {other}input via --xml-file, --xml-text, or --xml-pipe"
            ))
        })?;
        place.read().map(Some).map_err(|cause| Failure::new(exit::DATA, cause))
    }

    /// Returns the name by which controllers decide whether a change of the status makes all nodes report theirs again.
    fn client_name(&self, release: Release) -> &'static str {
        match (self.update_status, release.has(Change::StatusEditorIsTrusted)) {
            (false, _) => Self::NAME,
            (true, true) => STATUS_EDITOR,
            // pcs uses the option whenever it exists, so it must also work if the DC is an upstream node that only trusts other tools
            (true, false) => "crm_resource",
        }
    }

    fn command(&self, mut data: Option<Document>, output: &mut Output, release: Release) -> Outcome<Command> {
        let operations = [
            (self.query, Operation::Query),
            (self.create, Operation::Create),
            (self.modify, Operation::Modify),
            (self.replace, Operation::Replace),
            (self.patch, Operation::ApplyPatch),
            (self.delete || self.delete_all, Operation::Delete),
            (self.erase, Operation::Erase),
            (self.upgrade, Operation::Upgrade),
            (self.bump, Operation::Bump),
        ];
        let operation = given(operations).next().ok_or_else(|| Failure::no_command("--query or --modify"))?;
        if self.show_access.is_some() && !self.query {
            return Err(Failure::usage("--show-access needs --query"));
        }
        // For upstream's CIB manager, an invalid XPath matches nothing, so the deletion would succeed.
        if let (Operation::Delete, Some(xpath)) = (operation, &self.xpath) {
            core_xml::XPath::parse(xpath)
                .map_err(|error| Failure::usage(format_args!("Nothing was deleted: {error}")))?;
        }
        let options = [
            (true, CallOptions::SYNC_CALL),
            (self.xpath.is_some(), CallOptions::XPATH),
            (self.node_path, CallOptions::XPATH_ADDRESS),
            (self.delete_all, CallOptions::MULTIPLE),
            (self.no_children, CallOptions::NO_CHILDREN),
            (self.allow_create, CallOptions::CAN_CREATE),
            (self.modify, CallOptions::SCORE_UPDATE),
            (self.force, CallOptions::QUORUM_OVERRIDE),
            (self.local || self.no_bcast, CallOptions::SCOPE_LOCAL),
            (self.no_bcast, CallOptions::INHIBIT_BROADCAST),
        ];
        if let Some(scope) = self.scope.as_deref().filter(|scope| !SCOPES.split(' ').any(|known| known == *scope))
            && release.has(Change::CibToolsNameThemselves)
        {
            let end = if release.has(Change::CibToolsAreReworked) { "" } else { "." };
            output.error(format_args!(
                "Invalid value '{scope}' for '--scope'. Operation will apply to the entire CIB{end}"
            ));
        }
        if let Some(whole) = data.as_mut().filter(|data| self.replace && data.is_named(data.root(), "cib"))
            && whole.child(whole.root(), Some("status")).is_none()
        {
            whole.append_element(whole.root(), "status");
        }
        let (host, section) =
            (self.node.as_ref().or(self.host.as_ref()).cloned(), self.xpath.as_ref().or(self.scope.as_ref()).cloned());
        Ok(Command {
            host,
            section,
            data,
            user: self.user.clone(),
            ..Command::new(operation, given(options).collect())
        })
    }

    fn open(&self, output: &mut Output, release: Release) -> Outcome<Cib> {
        let mut cib =
            Cib::open(cib::selected_file(), self.client_name(release), output.log(), release).map_err(|error| {
                if release.has(Change::CibToolsAreReworked) {
                    return Failure::new(error.code.exit(), format_args!("{NO_CIB} API: {error}"));
                }
                output.error(format_args!("{NO_CIB}: {error}"));
                let cause = if release.has(Change::CibToolsNameThemselves) {
                    format!(": {}", error.code)
                } else {
                    String::new()
                };
                Failure::new(
                    error.code.exit(),
                    format_args!("Init failed, could not perform requested operations{cause}"),
                )
            })?;
        let seconds =
            self.timeout.as_deref().and_then(leading_integer).and_then(|(seconds, _)| u32::try_from(seconds).ok());
        if let (Cib::Live(manager), Some(seconds @ 1..)) = (&mut cib, seconds) {
            manager.set_timeout(Duration::from_secs(seconds.into()));
        }
        Ok(cib)
    }

    fn show(&self, answer: Option<Document>, output: &mut Output) {
        match answer {
            Some(paths) if self.node_path && !output.is_xml() => {
                paths.walk(paths.root()).nodes().filter_map(|path| paths.id(path)).for_each(|path| output.line(path));
            }
            Some(answer) => output.document("output", &answer),
            None => {}
        }
    }

    /// Reports a refusal. For an invalid CIB, pcs and crmsh show that CIB and the reasons to their users.
    fn explain(
        &self,
        cib: &Cib,
        (label, code): (&str, Code),
        answer: Option<Document>,
        output: &mut Output,
        release: Release,
    ) -> Failure {
        let is_short = release.has(Change::RefusalsAreShort);
        let rejected = answer.as_ref().filter(|_| code == CibError::Schema);
        let causes = rejected.map_or_default(|rejected| violations(rejected, output, release));
        match rejected {
            Some(_) if !cib.is_live() && is_short => {}
            Some(rejected) if !cib.is_live() => {
                sys_os::print_error(numbered(&output.formatted(rejected, rejected.root())));
            }
            _ => self.show(answer.filter(|_| !is_short || code != CibError::Denied), output),
        }
        output.flush();
        output.refuse(code.exit(), format_args!("{label}: {code}{causes}"))
    }

    fn show_digest(&self, data: &Document, output: &mut Output, release: Release) {
        let digest = if self.md5_sum {
            if !release.has(Change::CibToolsAreReworked) {
                sys_os::print_error("Digest: ");
            }
            disk_digest(data, data.root(), Escapes::of_release(release))
        } else {
            if !release.has(Change::OldPatchesAreGone) {
                let feature_set = data.attribute(data.root(), "crm_feature_set").unwrap_or("(null)");
                sys_os::print_error(format_args!("Versioned ({feature_set}) digest: "));
            }
            core_cib::versioned_digest(data, data, release)
        };

        output.line(&digest);
        output.xml(|markup| markup.begin("md5-sum").attribute("digest", &digest).end());
    }
}
