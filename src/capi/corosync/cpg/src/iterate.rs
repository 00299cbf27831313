//! Iterates over groups and their members.

use crate::handle::{ITERATIONS, Iteration, connection};
use crate::types::{CpgIterationDescription, CpgName, read_group_name};
use capi_ffi::guard;
use core_corosync_messages::cpg::ipc::iteration;
use core_types::CsError;
use std::sync::Arc;

/// Starts an iteration over the groups and members that exist now.
///
/// # Safety
/// `name` is null or a valid `cpg_name`. `iteration` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CPG_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_iteration_initialize(
    handle: u64,
    kind: u32,
    name: *const CpgName,
    iteration: *mut u64,
) -> u32 {
    guard(|| {
        // SAFETY: null or valid by this function's contract
        let group = if name.is_null() { None } else { Some(unsafe { read_group_name(name) }?) };
        let one_group = kind == iteration::ONE_GROUP;
        if iteration.is_null() || one_group != group.is_some() {
            return Err(CsError::InvalidParam);
        }
        if !matches!(kind, iteration::NAME_ONLY | iteration::ONE_GROUP | iteration::ALL) {
            return Err(CsError::InvalidParam);
        }
        let connection = connection(handle)?;
        capi_ffi::check_memory()?;
        let daemon_handle = connection.cpg.iteration_initialize(kind, group)?;
        let new = ITERATIONS.insert(Arc::new(Iteration { connection: connection.clone(), handle: daemon_handle }));
        connection.iterations.lock().push(new);
        // SAFETY: valid for a write by this function's contract
        unsafe { capi_ffi::set(iteration, new) };
        Ok(())
    })
}

/// Gets the next group or member. Returns CS_ERR_NO_SECTIONS after the last one.
///
/// # Safety
/// `description` is null or valid for a write.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CPG_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_iteration_next(handle: u64, description: *mut CpgIterationDescription) -> u32 {
    guard(|| {
        if description.is_null() {
            return Err(CsError::InvalidParam);
        }
        let iteration = ITERATIONS.get(handle)?;
        let (group, nodeid, pid) = iteration.connection.cpg.iteration_next(iteration.handle)?;
        // SAFETY: valid for a write by this function's contract
        unsafe { capi_ffi::set(description, CpgIterationDescription { group: (&group).into(), nodeid, pid }) };
        Ok(())
    })
}

/// Ends an iteration.
///
/// # Safety
/// None.
#[cfg_attr(all_functions_versioned, capi_ffi::symbol_version("COROSYNC_CPG_1.0"))]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn cpg_iteration_finalize(handle: u64) -> u32 {
    guard(|| {
        let iteration = ITERATIONS.get(handle)?;
        iteration.connection.cpg.iteration_finalize(iteration.handle)?;
        ITERATIONS.remove(handle)?;
        iteration.connection.iterations.lock().retain(|&other| other != handle);
        Ok(())
    })
}
