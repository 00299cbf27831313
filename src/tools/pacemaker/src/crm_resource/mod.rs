//! `crm_resource`: shows, changes, moves and cleans up resources.

mod action;
mod agent;
mod arguments;
mod cleanup;
mod constraints;
mod defects;
mod history;
mod parameter;
mod pin;
mod restart;
mod show;
mod wait;
mod why;

pub(crate) use arguments::Options;

use crate::{
    base::{CommandLine, Explain, Failure, Outcome, Output, Tool, Xml, pair},
    cluster::cib::{self, Cib, NO_CIB},
};
use action::Action;
use clap::Args;
use core_admin::cleanup::Extent;
use core_messages::{exit, results::Code};
use core_status::{NodeIndex, RscFlags, RscId, Status};
use core_types::{
    Change::{ResourceToolChecksOptions, UnreadCibIsReported},
    Release,
};
use core_xml::Document;
use std::mem::ManuallyDrop;

/// Shows, changes, moves and cleans up resources, and runs their agents
#[derive(Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    action: Action,
    #[command(flatten)]
    options: Options,
}

impl Tool for Arguments {
    const NAME: &str = "crm_resource";

    fn prepare(&mut self, line: &mut CommandLine, release: Release) -> Outcome {
        if self.options.lifetime.is_some_and(|span| !span.is_valid_in(release)) {
            return Err(Failure::usage("--lifetime needs a duration that is not zero, such as PT30M"));
        }
        self.options.timeout.take_if(|time| time.is_zero());
        self.options.element |= matches!(self.action, Action::GetProperty(_) | Action::SetProperty(_));
        if !matches!(self.action, Action::ShowDigests | Action::Run(_)) {
            let refused = line.refuse_others();
            // earlier releases end the list with an empty line
            let trim = |failure: Failure| Failure::usage(failure.reason.trim_end());
            return if release.has(ResourceToolChecksOptions) { refused.map_err(trim) } else { refused };
        }
        let parse = |word: &String| {
            pair(word).map_err(|_| Failure::usage(format_args!("Error parsing '{word}' as a name=value pair")))
        };
        self.options.overrides = line.others.iter().map(parse).collect::<Outcome<_>>()?;
        Ok(())
    }

    fn run(self, output: &mut Output, release: Release) -> Outcome {
        output.is_quiet = self.options.quiet;
        self.dispatch(output, release).map_err(conclude)
    }
}

/// Adds the line with which each failure of a command ends.
fn conclude(Failure { code, reason }: Failure) -> Failure {
    match (code, reason.as_str()) {
        (exit::USAGE, _) => Failure { code, reason },
        (_, "") => Failure::new(code, format_args!("Error performing operation: {}", exit::describe(code))),
        _ => Failure::new(code, format_args!("{reason}\nError performing operation: {}", exit::describe(code))),
    }
}

/// Returns the failure of a request to the CIB, which that last line explains.
fn refused(code: Code) -> Failure {
    Failure::silent(code.exit())
}

/// Does the same for the query of the whole CIB.
fn unreadable(code: Code, output: &mut Output, release: Release) -> Failure {
    if release.has(UnreadCibIsReported) {
        output.error(format_args!("{}: {code}", wait::LOST));
    }
    refused(code)
}

impl Arguments {
    fn dispatch(&self, output: &mut Output, release: Release) -> Outcome {
        let Arguments { action, options } = self;
        if options.expired && !matches!(action, Action::Clear) {
            return Err(Failure::usage("--expired requires --clear or -U"));
        }
        if options.class.is_some() || options.provider.is_some() || options.agent.is_some() {
            return agent::run_unconfigured(action, options, output, release);
        }
        let read =
            |output: &mut Output, work: &dyn Fn(&mut Job<'_>) -> Outcome| Job::read(options, output, release, work);
        let change = |output: &mut Output, work: &dyn Fn(&mut Job<'_>, &mut Cib) -> Outcome| {
            cib::with(Self::NAME, output, release, |cib, output| {
                Job::run(
                    cib.query(None).map_err(|code| unreadable(code, output, release))?,
                    options,
                    output,
                    release,
                    |job| work(job, cib),
                )
            })
        };
        match action {
            Action::Describe(topic) => agent::describe(topic, options, output, release),
            Action::Wait => cib::with(Self::NAME, output, release, |cib, output| {
                wait::settle(cib, options.timeout, output, release)
            }),
            Action::Set(name) | Action::SetProperty(name) => change(output, &|job, cib| job.set_parameter(cib, name)),
            Action::Unset(name) => change(output, &|job, cib| job.delete_parameter(cib, name)),
            Action::Delete => change(output, &|job, cib| job.delete(cib)),
            Action::Move => change(output, &|job, cib| job.pin(cib, false)),
            Action::Ban => change(output, &|job, cib| job.pin(cib, true)),
            Action::Clear => change(output, &|job, cib| job.clear(cib)),
            Action::Restart => change(output, &|job, cib| job.restart(cib)),
            Action::CleanUp => clean_up(options, output, release),
            Action::Refresh => read(output, &|job| job.forget(Extent::Histories)),
            Action::Fail => read(output, &|job| job.fail()),
            Action::Run(call) => read(output, &|job| job.run_agent(*call)),
            Action::Get(name) | Action::GetProperty(name) => read(output, &|job| job.show_parameter(name)),
            Action::List => read(output, &|job| job.show_all()),
            Action::ListIds => read(output, &|job| job.show_ids()),
            Action::ListForLab => read(output, &|job| job.show_for_lab()),
            Action::ListOperations { is_all } => read(output, &|job| job.show_operations(*is_all)),
            Action::Locate => read(output, &|job| job.show_nodes()),
            Action::Why => read(output, &|job| job.show_reasons()),
            Action::ShowConstraints { is_recursive } => {
                read(output, &|job| job.show_constraints(*is_recursive || options.recursive))
            }
            Action::ShowXml { is_expanded } => read(output, &|job| job.show_definition(*is_expanded)),
            Action::ShowDigests => read(output, &|job| job.show_digests()),
        }
    }
}

/// Does what `--cleanup` does.
pub(crate) fn clean_up(options: &Options, output: &mut Output, release: Release) -> Outcome {
    Job::read(options, output, release, |job| job.forget(Extent::Failures))
}

/// A command that has the cluster's state.
struct Job<'a> {
    status: &'a Status,
    options: &'a Options,
    output: &'a mut Output,
}

impl<'a> Job<'a> {
    /// Does work that does not change the CIB.
    fn read(
        options: &Options,
        output: &mut Output,
        release: Release,
        work: impl FnOnce(&mut Job<'_>) -> Outcome,
    ) -> Outcome {
        let whole = match &options.xml_file {
            Some(path) => Xml::File(path).read().map_err(|cause| Failure::new(exit::ERROR, cause))?,
            None => Cib::open(cib::selected_file(), Arguments::NAME, output.log(), release)
                .or_fail(NO_CIB)?
                .into_whole()
                .map_err(|code| unreadable(code, output, release))?,
        };
        Job::run(whole, options, output, release, work)
    }

    fn run(
        whole: Document,
        options: &Options,
        output: &mut Output,
        release: Release,
        work: impl FnOnce(&mut Job<'_>) -> Outcome,
    ) -> Outcome {
        // the program is about to end, which releases a large cluster faster
        let status = ManuallyDrop::new(cib::status_of(whole, release)?);
        let mut job = Job { status: &status, options, output };
        match options.node.as_ref().filter(|_| job.node().is_none()) {
            Some(name) => {
                // a wrong resource is reported first
                options.resource.iter().try_for_each(|_| job.configured_rsc().map(drop))?;
                Err(Failure::new(exit::NO_SUCH_OBJECT, format_args!("Node '{name}' not found")))
            }
            None => work(&mut job),
        }
    }

    /// Returns the resource as the user has named it, which the command needs.
    fn name(&self) -> Outcome<&'a str> {
        let option = if self.status.has(ResourceToolChecksOptions) { "ID with -r/--resource" } else { "id with -r" };
        self.options.resource.as_deref().ok_or_else(|| Failure::usage(format_args!("Must supply a resource {option}")))
    }

    fn find(&self, is_accepted: impl FnOnce(&RscId) -> bool) -> Outcome<RscId> {
        let name = self.name()?;
        let found = self.status.resources.find_or_instance(name).filter(is_accepted);
        found.ok_or_else(|| Failure::new(exit::NO_SUCH_OBJECT, format_args!("Resource '{name}' not found")))
    }

    /// Returns the resource for a command about its definition, which all instances share.
    fn defined_rsc(&self) -> Outcome<RscId> {
        self.find(|_| true)
    }

    /// Returns the resource, which the command needs. An instance of a unique clone needs its number.
    fn rsc(&self) -> Outcome<RscId> {
        self.find(|rsc| {
            !self.status[*rsc].is(RscFlags::UNIQUE)
                || self.name().is_ok_and(|name| self.status.resources.find(name).is_some())
        })
    }

    /// Does the same for a command that cannot tell the instances of a clone apart.
    fn configured_rsc(&self) -> Outcome<RscId> {
        let (name, rsc) = (self.name()?, self.rsc()?);
        if name.contains(':') && self.status[self.status.resources.top_level(rsc)].is_clone() {
            return Err(Failure::new(
                exit::INVALID_PARAMETER,
                format_args!("Cannot operate on clone resource instance '{name}'"),
            ));
        }
        Ok(rsc)
    }

    /// Returns the resource if the user has named one.
    fn optional_rsc(&self) -> Outcome<Option<RscId>> {
        self.options.resource.as_ref().map(|_| self.rsc()).transpose()
    }

    /// Returns the group or clone that a resource is in, unless the user insists on the resource itself.
    fn widen(&self, rsc: RscId) -> RscId {
        if self.options.force { rsc } else { self.status.resources.top_level(rsc) }
    }

    fn node(&self) -> Option<NodeIndex> {
        self.status.nodes.find(self.options.node.as_ref()?)
    }

    fn required_node(&self) -> Outcome<NodeIndex> {
        let option = if self.status.has(ResourceToolChecksOptions) { "-N/--node" } else { "-N" };
        self.node().ok_or_else(|| Failure::usage(format_args!("Must supply a node name with {option}")))
    }
}
