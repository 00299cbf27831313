//! Lists that need no cluster: result codes, options and agents.

use crate::report::{INVALID, Outcome, Place, Report};
use capi_ffi::{Text, entry};
use core_admin::report::write_code;
use core_messages::results::{Family, RC_ERROR, RC_UNDETERMINED};
use pacemaker_admin::agent_list::AgentList;
use pacemaker_admin::options::Owner;
use std::ffi::{c_int, c_uint};

/// The bits of `enum pcmk_rc_disp_flags` that affect XML.
const SHOW_NAME: u32 = 1 << 1;
const SHOW_DESCRIPTION: u32 = 1 << 2;

fn add_code(report: &mut Report, family: Family, code: c_int, flags: u32) {
    let name = (flags & SHOW_NAME != 0).then(|| family.name(code, report.release));
    let description = (flags & SHOW_DESCRIPTION != 0).then(|| family.describe(code, report.release));
    write_code(code, name, description, &mut report.markup);
}

fn list_options(place: Place<'_>, owner: Owner) -> c_int {
    place.fill(|report| {
        owner.write(report.release, &mut report.markup);
        Ok(())
    })
}

fn list_names(report: &mut Report, list: AgentList<'_>) -> Outcome {
    let names = list.find(report.release).map_err(|(code, reason)| report.fail(code.standard(), reason))?;
    list.write(&names, &mut report.markup);
    Ok(())
}

/// Explains a result code.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_show_result_code(place: Place, code: c_int, kind: c_uint, flags: u32) -> c_int {
    place.fill(|report| {
        let Some(family) = Family::of(kind) else {
            return Err(report.fail(RC_UNDETERMINED, format_args!("Error looking up result code {code}")));
        };
        add_code(report, family, code, flags);
        Ok(())
    })
}

/// Explains all result codes of a kind.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_list_result_codes(place: Place, kind: c_uint, flags: u32) -> c_int {
    place.fill(|report| {
        let Some(family) = Family::of(kind) else {
            // the stray x is upstream's
            let message = format!("Failed to get result code bounds for result code type {kind:#010x}x");
            return Err(report.fail(RC_UNDETERMINED, message));
        };
        family.codes(report.release).for_each(|code| add_code(report, family, code, flags));
        Ok(())
    })
}

/// Describes the cluster's options.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_list_cluster_options(place: Place, _all: bool) -> c_int {
    list_options(place, Owner::Cluster)
}

/// Describes the parameters that all fence devices have.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_list_fencing_params(place: Place, _all: bool) -> c_int {
    list_options(place, Owner::FenceDevice)
}

/// Describes the meta-attributes of primitives.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_list_primitive_meta(place: Place, _all: bool) -> c_int {
    list_options(place, Owner::Primitive)
}

/// Lists the standards of agents.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_list_standards(place: Place) -> c_int {
    place.fill(|report| list_names(report, AgentList::Standards))
}

/// Lists the OCF providers: all, or those with an agent.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_list_providers(place: Place, name: Text) -> c_int {
    place.fill(|report| list_names(report, AgentList::Providers(name.decoded().as_deref())))
}

/// Lists the OCF providers with an agent.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_list_alternatives(place: Place, name: Text) -> c_int {
    place.fill(|report| list_names(report, AgentList::Alternatives(&name.decoded().ok_or(INVALID)?)))
}

/// Lists the agents of a standard or a provider.
#[entry(on_panic = RC_ERROR)]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pcmk_list_agents(place: Place, name: Text) -> c_int {
    place.fill(|report| list_names(report, AgentList::agents_of(&name.decoded().ok_or(INVALID)?)))
}
