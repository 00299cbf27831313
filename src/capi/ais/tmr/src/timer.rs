//! Timers and the clock.

use crate::session::{LIBRARY, with_timers};
use crate::types::*;
use ais_client::tmr::{First, Schedule};
use capi_ais::required;
use capi_ais::types::*;
use capi_ffi::{Enum, In, Out, guard};
use core_types::CsError;
use std::ffi::c_void;

/// Converts a caller's attributes. `InvalidParam` for a negative time.
fn read_schedule(attributes: In<SaTmrTimerAttributesT>) -> Result<Schedule, CsError> {
    let attributes = required(attributes)?;
    let unsigned = |time| u64::try_from(time).map_err(|_| CsError::InvalidParam);
    let time = unsigned(attributes.initialExpirationTime)?;
    let first = match attributes.r#type.get()? {
        SaTmrTimeTypeT::SA_TIME_ABSOLUTE => First::At(time),
        SaTmrTimeTypeT::SA_TIME_DURATION => First::After(time),
    };
    Ok(Schedule { first, period: unsigned(attributes.timerPeriodDuration)? })
}

fn to_time(nanoseconds: u64) -> SaTimeT {
    nanoseconds.try_into().unwrap_or(SA_TIME_MAX)
}

/// Starts a timer. Its callback gets `data`. `now` is set to the time of the call.
///
/// Setting the system's clock does not move a running timer. A timer without a period ends with its callback.
///
/// SA_AIS_ERR_INIT: the handle has no callback.
/// SA_AIS_ERR_INVALID_PARAM: a time is negative.
#[capi_ffi::symbol_version("OPENAIS_TMR_A.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saTmrTimerStart(
    handle: SaTmrHandleT,
    attributes: In<SaTmrTimerAttributesT>,
    data: *const c_void,
    timer: Out<SaTmrTimerIdT>,
    now: Out<SaTimeT>,
) -> u32 {
    guard(|| {
        let schedule = read_schedule(attributes)?;
        let (timer, now) = required(timer.zip(now))?;
        LIBRARY.session(handle)?.callbacks.saTmrTimerExpiredCallback.ok_or(CsError::Init)?;
        with_timers(handle, |timers, clocks| {
            timer.write(timers.start(schedule, data.expose_provenance(), clocks));
            now.write(to_time(clocks.wall));
            Ok(())
        })
    })
}

/// Gives a timer new attributes. `now` is set to the time of the call.
///
/// SA_AIS_ERR_INVALID_PARAM: the time has passed, or the timer would gain or lose its period.
/// SA_AIS_ERR_NOT_EXIST: the timer has ended.
#[capi_ffi::symbol_version("OPENAIS_TMR_A.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saTmrTimerReschedule(
    handle: SaTmrHandleT,
    timer: SaTmrTimerIdT,
    attributes: In<SaTmrTimerAttributesT>,
    now: Out<SaTimeT>,
) -> u32 {
    guard(|| {
        let schedule = read_schedule(attributes)?;
        with_timers(handle, |timers, clocks| {
            required(now)?.write(to_time(clocks.wall));
            timers.reschedule(timer, schedule, clocks)
        })
    })
}

/// Ends a timer and returns its data. A pending callback is dropped.
///
/// SA_AIS_ERR_NOT_EXIST: the timer has ended.
#[capi_ffi::symbol_version("OPENAIS_TMR_A.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saTmrTimerCancel(
    handle: SaTmrHandleT,
    timer: SaTmrTimerIdT,
    data: Out<*mut c_void>,
) -> u32 {
    guard(|| {
        let data = required(data)?;
        data.write(std::ptr::with_exposed_provenance_mut(with_timers(handle, |timers, _| timers.cancel(timer))?));
        Ok(())
    })
}

/// Leaves out the next expiration of a periodic timer.
///
/// SA_AIS_ERR_NOT_EXIST: the timer has ended or has no period.
#[capi_ffi::symbol_version("OPENAIS_TMR_A.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saTmrPeriodicTimerSkip(handle: SaTmrHandleT, timer: SaTmrTimerIdT) -> u32 {
    guard(|| with_timers(handle, |timers, _| timers.skip(timer)))
}

/// Returns the time until a timer's next callback is due.
#[capi_ffi::symbol_version("OPENAIS_TMR_A.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saTmrTimerRemainingTimeGet(
    handle: SaTmrHandleT,
    timer: SaTmrTimerIdT,
    remaining: Out<SaTimeT>,
) -> u32 {
    guard(|| {
        required(remaining)?.write(to_time(with_timers(handle, |timers, clocks| timers.remaining(timer, clocks))?));
        Ok(())
    })
}

/// Returns a timer's attributes as they were set.
#[capi_ffi::symbol_version("OPENAIS_TMR_A.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saTmrTimerAttributesGet(
    handle: SaTmrHandleT,
    timer: SaTmrTimerIdT,
    attributes: Out<SaTmrTimerAttributesT>,
) -> u32 {
    guard(|| {
        let attributes = required(attributes)?;
        let schedule = with_timers(handle, |timers, _| timers.schedule(timer))?;
        let (kind, time) = match schedule.first {
            First::At(time) => (SaTmrTimeTypeT::SA_TIME_ABSOLUTE, time),
            First::After(time) => (SaTmrTimeTypeT::SA_TIME_DURATION, time),
        };
        attributes.write(SaTmrTimerAttributesT {
            r#type: Enum::new(kind as u32),
            initialExpirationTime: to_time(time),
            timerPeriodDuration: to_time(schedule.period),
        });
        Ok(())
    })
}

/// Returns the time since 1970.
#[capi_ffi::symbol_version("OPENAIS_TMR_A.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saTmrTimeGet(handle: SaTmrHandleT, now: Out<SaTimeT>) -> u32 {
    guard(|| {
        LIBRARY.session(handle)?;
        required(now)?.write(to_time(ais_client::read_clocks()?.wall));
        Ok(())
    })
}

/// Returns the resolution of timers.
#[capi_ffi::symbol_version("OPENAIS_TMR_A.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saTmrClockTickGet(handle: SaTmrHandleT, tick: Out<SaTimeT>) -> u32 {
    guard(|| {
        LIBRARY.session(handle)?;
        required(tick)?.write(to_time(ais_client::clock_resolution()?));
        Ok(())
    })
}
