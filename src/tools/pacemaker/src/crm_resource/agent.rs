//! Lists agents, and runs one without the cluster.

use super::{
    Job, Options,
    action::{Action, AgentCall, OptionKind, Topic},
};
use crate::{
    agents::{self, AGENTS, Report, class_of, fence_agents},
    base::{Failure, Outcome, Output, write_streams},
};
use core_admin::restart::timeout;
use core_agents::{Agent, Backend, Class, ExecStatus, ocf};
use core_messages::exit;
use core_status::{Markup, RscFlags, Task, in_hash_order};
use core_types::{Change, Release};
use core_xml::{Document, Limits};
use pacemaker_admin::{agent_list::AgentList, options::Owner};
use std::{collections::BTreeMap, time::Duration};
use sys_process::Input;

/// Time limit for an agent without a resource.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(20);

/// Carries out a command that describes this host's agents.
pub(super) fn describe(topic: &Topic, options: &Options, output: &mut Output, release: Release) -> Outcome {
    match topic {
        Topic::Options(kind) => {
            let owner = match kind {
                OptionKind::Fencing => Owner::FenceDevice,
                OptionKind::Primitive => Owner::Primitive,
            };
            output.line(owner.describe(options.all, release));
            output.xml(|markup| owner.write(release, markup));
            Ok(())
        }
        Topic::Classes => show_names(AgentList::Standards, output, release),
        Topic::Providers => show_names(AgentList::Providers(None), output, release),
        Topic::ProvidersOf(agent) => show_names(AgentList::Alternatives(agent), output, release),
        Topic::Agents(name) => show_names(AgentList::agents_of(name), output, release),
        Topic::Metadata(name) => metadata(name)
            .map(|text| output.verbatim("metadata", &text))
            .map_err(|reason| Failure::new(exit::NO_SUCH_OBJECT, reason)),
    }
}

fn show_names(list: AgentList<'_>, output: &mut Output, release: Release) -> Outcome {
    let names = list.find(release).map_err(|(code, reason)| {
        if release.has(core_types::Change::AgentListsAreReworked) {
            output.refuse(code.exit(), reason)
        } else {
            Failure::new(code.exit(), reason)
        }
    })?;

    names.iter().for_each(|name| output.line(name));
    output.xml(|markup| list.write(&names, markup));
    Ok(())
}

fn metadata(name: &str) -> Result<String, String> {
    let split = |text| str::split_once(text, ':').filter(|(head, rest)| !head.is_empty() && !rest.is_empty());
    let parts = split(name).and_then(|(standard, rest)| match Class::of(standard).has_providers() {
        true => split(rest).map(|(provider, kind)| (standard, Some(provider), kind)),
        false => Some((standard, None, rest)),
    });
    let (standard, provider, kind) = parts.ok_or_else(|| format!("'{name}' is not a valid agent specification"))?;
    agents::metadata(standard, provider, kind)
        .ok_or_else(|| format!("Metadata query for {name} failed: No such device or address"))
}

/// Runs the agent that the command line describes.
pub(super) fn run_unconfigured(action: &Action, options: &Options, output: &mut Output, release: Release) -> Outcome {
    let [class, provider, kind] =
        [&options.class, &options.provider, &options.agent].map(|part| part.as_deref().unwrap_or_default());
    let checks_options = release.has(Change::ResourceToolChecksOptions);
    if options.resource.is_some() {
        return Err(Failure::usage(if checks_options {
            "--class, --agent, and --provider cannot be used with -r/--resource"
        } else {
            "--resource cannot be used with --class, --agent, and --provider"
        }));
    }
    let Action::Run(call) = *action else {
        return Err(Failure::usage("--class, --agent, and --provider can only be used with --validate and --force-*"));
    };
    if checks_options && let Some(reason) = describe_wrong_parts(options) {
        return Err(Failure::usage(reason));
    }

    let refusal = match class {
        "stonith" if options.provider.is_some() => "stonith does not support providers",
        "stonith" if !fence_agents().iter().any(|known| known == kind) => {
            let word = if release.has(Change::NewOptionNames) { "fencing" } else { "stonith" };
            &format!("{kind} is not a known {word} agent")
        }
        _ if class != "stonith" && !AGENTS.contains(class, options.provider.as_deref(), kind) => {
            &match (checks_options, provider) {
                (false, _) => format!("{class}:{provider}:{kind} is not a known resource"),
                (true, "") => format!("{class}:{kind} is not a known resource agent"),
                (true, _) => format!("{class}:{provider}:{kind} is not a known resource agent"),
            }
        }
        _ => {
            let run =
                Run { call, options, resource: None, class, provider: options.provider.as_deref(), kind, release };
            return run.perform(options.option.iter().cloned().collect(), DEFAULT_TIMEOUT, output);
        }
    };
    Err(Failure::usage(refusal))
}

/// Returns why `--class`, `--provider` and `--agent` name no agent together.
fn describe_wrong_parts(options: &Options) -> Option<&'static str> {
    match (options.class.as_deref(), &options.provider, &options.agent) {
        (Some("ocf"), Some(_), Some(_)) => None,
        (Some("ocf"), ..) => Some("--provider and --agent are required with --class=ocf"),
        (_, Some(_), _) => Some("--provider is supported only with --class=ocf"),
        (_, None, None) => Some("--agent is required with --class"),
        (None, None, Some(_)) => Some("--class is required with --agent"),
        (Some(_), None, Some(_)) => None,
    }
}

impl Job<'_> {
    pub(super) fn run_agent(&mut self, call: AgentCall) -> Outcome {
        let (status, options, AgentCall { command, action, .. }, mut rsc) =
            (self.status, self.options, call, self.rsc()?);
        if status[rsc].is_clone() {
            if matches!(action, "start" | "promote" | "demote")
                && !options.force
                && !status.resources.active_nodes(rsc).is_empty()
            {
                let risk = format!("The cluster runs {}, so --{command} could run it twice", status[rsc].id);
                return Err(self
                    .output
                    .refuse(exit::UNSAFE, format_args!("{risk}: set its target-role to Stopped, or add --force")));
            }
            rsc = status[rsc].children.first().copied().unwrap_or(rsc);
        }
        if !status[rsc].is_primitive() || status.resources.is_bundled(rsc) {
            let kind = if status[rsc].is_group() { "group" } else { "bundled" };
            return Err(self.output.refuse(
                exit::UNIMPLEMENTED,
                format_args!("Sorry, the {command} option doesn't support {kind} resources"),
            ));
        }
        let definition = status.resources.definition(rsc);
        let mut parameters = status.parameters(rsc, self.node()).into_owned();
        let meta =
            definition.meta.iter().map(|(name, value)| (core_cib_model::values::meta_parameter(name), value.clone()));
        parameters
            .extend(meta.chain(status[rsc].instance.map(|number| ("CRM_meta_clone".to_owned(), number.to_string()))));
        // the name by which the cluster calls the agent
        let resource = Some(if status[rsc].is(RscFlags::UNIQUE) { status[rsc].id.as_str() } else { &definition.id });
        let [class, kind] = [&definition.class, &definition.agent].map(|part| part.as_deref().unwrap_or_default());
        let run = Run {
            call,
            options,
            resource,
            class,
            provider: definition.provider.as_deref(),
            kind,
            release: status.input.release,
        };
        run.perform(parameters, timeout(status, rsc, &Task::of(action)), self.output)
    }
}

/// A run of an agent.
struct Run<'a> {
    call: AgentCall,
    options: &'a Options,
    resource: Option<&'a str>,
    class: &'a str,
    provider: Option<&'a str>,
    kind: &'a str,
    release: Release,
}

impl Run<'_> {
    fn perform(&self, mut parameters: BTreeMap<String, String>, timeout: Duration, output: &mut Output) -> Outcome {
        let (AgentCall { command, action, .. }, timeout) = (self.call, self.options.timeout.unwrap_or(timeout));
        parameters.insert("CRM_meta_timeout".to_owned(), timeout.as_millis().to_string());
        parameters.insert("crm_feature_set".to_owned(), self.release.feature_set().to_string());
        parameters.extend(self.options.overrides.clone());
        let class = class_of(self.class, self.kind);
        let agent = Agent {
            resource: self.resource.unwrap_or("test"),
            class: Some(class.name()),
            provider: self.provider,
            kind: Some(self.kind),
        };
        let report = match (class, agent.select_backend(action, false, &parameters)) {
            (Class::Ocf | Class::Lsb, Ok(Backend::Process(_, mut invocation))) => {
                invocation.environment.extend(self.variables(output));
                let mut report = agents::run(class, action, &invocation, Input::Nothing, timeout);
                report.outcome.code = class.to_ocf(action, report.outcome.code);
                report
            }
            (Class::Ocf | Class::Lsb, Err(outcome)) => outcome.into(),
            _ => {
                let reason = format!("Manual execution of the {} standard is unsupported", class.name());
                core_agents::Outcome::with_reason(ocf::UNIMPLEMENTED, ExecStatus::Error, reason).into()
            }
        };
        self.show(command, &report, output);
        if report.outcome.code == ocf::OK {
            Ok(())
        } else {
            Err(Failure::silent(report.outcome.code.try_into().unwrap_or(exit::ERROR)))
        }
    }

    /// Returns the variables that tell an agent how much to check and to show.
    fn variables(&self, output: &Output) -> impl Iterator<Item = (String, String)> + use<> {
        let variables = [
            ("OCF_CHECK_LEVEL", self.call.level.map(|level| level.to_string())),
            ("HA_debug", Some(output.verbosity.min(1).to_string())),
            ("OCF_TRACE_RA", (output.verbosity > 1).then(|| "1".to_owned())),
            ("OCF_TRACE_FILE", sys_os::variable("OCF_TRACE_FILE").or_else(|| Some("/dev/stderr".to_owned()))),
            ("OCF_OUTPUT_FORMAT", Some(if output.is_xml() { "xml" } else { "text" }.to_owned())),
        ];
        variables.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?)))
    }

    fn show(&self, command: &str, Report { outcome, stdout, stderr }: &Report, output: &mut Output) {
        let Run { resource, class, provider, kind, .. } = *self;
        let (code, meaning, status) = (outcome.code, ocf::describe_in(self.release, outcome.code), outcome.status);
        output.xml(|markup| {
            markup
                .begin("resource-agent-action")
                .attribute("action", command)
                .attribute("class", class)
                .attribute("type", kind);
            markup.optional("rsc", resource).optional("provider", provider).begin("overrides");
        });
        for (name, value) in in_hash_order(&self.options.overrides) {
            let owner = resource.map_or_default(|id| format!(" for '{id}'"));
            output.line(format_args!("Overriding the cluster configuration{owner} with '{name}' = '{value}'"));
            output.xml(|markup| {
                markup
                    .begin("override")
                    .attribute("name", name)
                    .attribute("value", value)
                    .optional("rsc", resource)
                    .end();
            });
        }
        output.xml(|markup| {
            markup.end();
            markup
                .begin("agent-status")
                .attribute("code", code)
                .attribute("message", meaning)
                .attribute("execution_code", status as i32);
            markup
                .attribute("execution_message", status.name_in(self.release))
                .optional("reason", outcome.reason.as_ref())
                .end();
        });
        let [owner, provider, reason] = [(" for ", resource), (":", provider), (": ", outcome.reason.as_deref())]
            .map(|(before, text)| text.map_or_default(|text| [before, text].concat()));
        let operation = format!("Operation {command}{owner} ({class}{provider}:{kind})");
        if status == ExecStatus::Done {
            output.remark(format_args!("{operation} returned {code} ({meaning}{reason})"));
        } else if !output.is_xml() {
            output.error(format_args!("{operation} could not be executed ({}{reason})", status.name_in(self.release)));
        }
        if stdout.trim_start().starts_with('<') && Document::parse(stdout, Limits::default()).is_ok() {
            output.verbatim("command", stdout);
        } else if !stdout.is_empty() || !stderr.is_empty() {
            write_streams(code, [stdout, stderr], output);
        }
        output.xml(Markup::end);
    }
}
