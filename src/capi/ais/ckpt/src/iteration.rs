//! Iterations over sections.

use crate::cursor::Cursor;
use crate::session::{ITERATIONS, query};
use crate::types::*;
use capi_ais::required;
use capi_ais::types::*;
use capi_ffi::{Enum, Lock, Out, guard};
use core_ais_messages::ckpt::Chosen;
use core_types::CsError;
use std::sync::Arc;

/// Starts an iteration over sections, in the order of their ids. It may miss changes that are made meanwhile.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptSectionIterationInitialize(
    checkpoint: SaCkptCheckpointHandleT,
    chosen: Enum<SaCkptSectionsChosenT>,
    expiration: SaTimeT,
    iteration: Out<SaCkptSectionIterationHandleT>,
) -> u32 {
    guard(|| {
        let iteration = required(iteration)?;
        let mut cursor = Cursor::new(match chosen.get()? {
            SaCkptSectionsChosenT::SA_CKPT_SECTIONS_FOREVER => Chosen::Forever,
            SaCkptSectionsChosenT::SA_CKPT_SECTIONS_LEQ_EXPIRATION_TIME => Chosen::ExpiringUntil(expiration),
            SaCkptSectionsChosenT::SA_CKPT_SECTIONS_GEQ_EXPIRATION_TIME => Chosen::ExpiringFrom(expiration),
            SaCkptSectionsChosenT::SA_CKPT_SECTIONS_CORRUPTED => Chosen::Corrupted,
            SaCkptSectionsChosenT::SA_CKPT_SECTIONS_ANY => Chosen::Any,
        });
        cursor.refill(|page| query(checkpoint, page))?;
        iteration.write(ITERATIONS.insert(checkpoint, Arc::new(Lock::new(cursor))));
        Ok(())
    })
}

/// Describes the next section. The bytes of its id are valid until the iteration ends.
///
/// SA_AIS_ERR_NO_SECTIONS: no section is left.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptSectionIterationNext(
    iteration: SaCkptSectionIterationHandleT,
    section: Out<SaCkptSectionDescriptorT>,
) -> u32 {
    guard(|| {
        let section = required(section)?;
        let cursor = ITERATIONS.get(iteration)?;
        let mut cursor = cursor.lock();
        cursor.refill(|page| query(ITERATIONS.parent(iteration)?, page))?;
        section.write(cursor.advance().ok_or(CsError::NoSections)?);
        Ok(())
    })
}

/// Ends an iteration.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptSectionIterationFinalize(iteration: SaCkptSectionIterationHandleT) -> u32 {
    guard(|| ITERATIONS.remove(iteration).map(drop))
}
