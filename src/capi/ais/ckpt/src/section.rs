//! Sections and their data.

use crate::session::{query, update};
use crate::types::*;
use capi_ais::types::*;
use capi_ais::{allocate, convert_error, expect_reply, fill, read_bytes, read_list, required};
use capi_ffi::{In, Out, guard, write_optional};
use core_ais_messages::ckpt::{Query, Read, SectionId, Update, Write};
use core_ais_messages::limits::FRAME_MAX;
use core_ais_messages::{Error, Reply};
use core_types::CsError;
use std::ffi::c_void;

/// Copies a caller's section id.
///
/// # Safety
/// Its pointer is null or has `idLen` bytes.
unsafe fn read_id(id: In<SaCkptSectionIdT>) -> Result<SectionId, CsError> {
    let id = required(id)?;
    // SAFETY: the caller's contract, passed on
    unsafe { read_bytes(id.id.cast(), id.idLen.into()) }
}

/// Returns a pointer, or `InvalidParam` for null. This library refuses null even for empty data.
fn non_null<T>(pointer: *const T) -> Result<*const T, CsError> {
    if pointer.is_null() { Err(CsError::InvalidParam) } else { Ok(pointer) }
}

/// Returns the error of a vector's first bad element, and stores its index.
fn report_failure(failure: Option<(u32, Error)>, failed: Out<SaUint32T>) -> Result<(), CsError> {
    let Some((index, error)) = failure else { return Ok(()) };
    write_optional(failed, index);
    Err(convert_error(error))
}

impl SaCkptIOVectorElementT {
    /// Copies the element of a write. `InvalidParam` if it has no data.
    ///
    /// # Safety
    /// Its pointers are null or valid for their sizes.
    unsafe fn prepare_write(&self) -> Result<Write, CsError> {
        // SAFETY: the caller's contract, passed on
        let (id, data) = unsafe { (read_id(Some(&self.sectionId))?, read_bytes(self.dataBuffer, self.dataSize)?) };
        if data.is_empty() { Err(CsError::InvalidParam) } else { Ok(Write { id, offset: self.dataOffset, data }) }
    }

    /// Copies the element of a read.
    ///
    /// # Safety
    /// As for [`read_id`].
    unsafe fn prepare_read(&self) -> Result<Read, CsError> {
        let size = (!self.dataBuffer.is_null()).then_some(self.dataSize);
        // SAFETY: the caller's contract, passed on
        Ok(Read { id: unsafe { read_id(Some(&self.sectionId)) }?, offset: self.dataOffset, size })
    }

    /// Stores what was read. Allocates the buffer if it is null.
    ///
    /// # Safety
    /// The buffer is null or has `dataSize` bytes.
    unsafe fn store(&mut self, data: &[u8]) -> Result<(), CsError> {
        self.readSize = data.len() as u64;
        if self.dataBuffer.is_null() {
            self.dataBuffer = allocate(data)?.cast();
            self.dataSize = self.readSize;
            return Ok(());
        }
        // SAFETY: the caller's contract, passed on
        unsafe { fill(self.dataBuffer.cast(), self.dataSize, data) }
    }
}

/// Creates a section with its first data, which must not be null.
///
/// An id of SA_CKPT_GENERATED_SECTION_ID is replaced by a new one; release its bytes with free().
///
/// SA_AIS_ERR_EXIST: the id is in use, or the checkpoint has only its default section.
/// SA_AIS_ERR_NO_SPACE: the checkpoint has `maxSections` sections.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptSectionCreate(
    checkpoint: SaCkptCheckpointHandleT,
    attributes: *mut SaCkptSectionCreationAttributesT,
    data: *const c_void,
    size: SaUint32T,
) -> u32 {
    guard(|| {
        // SAFETY: ais_overview(3): null or a structure
        let attributes = *unsafe { capi_ffi::input(attributes) }?;
        // SAFETY: ais_overview(3): the id and the data have their sizes
        let (id, data) =
            unsafe { (read_id(attributes.sectionId.as_ref())?, read_bytes(non_null(data)?, size.into())?) };
        let is_generated = id.is_empty();
        let request = Update::Create { id, expiration: attributes.expirationTime, data };
        let id = expect_reply!(SectionId, update(checkpoint, request)?);
        if is_generated {
            // SAFETY: saCkptSectionCreate(3): such an id is replaced
            unsafe { attributes.sectionId.write(SaCkptSectionIdT { idLen: id.len() as u16, id: allocate(&id)? }) };
        }
        Ok(())
    })
}

/// Deletes a section other than the default section.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptSectionDelete(checkpoint: SaCkptCheckpointHandleT, id: In<SaCkptSectionIdT>) -> u32 {
    guard(|| {
        // SAFETY: ais_overview(3): the id has its length
        update(checkpoint, Update::Delete(unsafe { read_id(id) }?)).map(drop)
    })
}

/// Sets the time at which a section is deleted. With SA_TIME_END it stays.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptSectionExpirationTimeSet(
    checkpoint: SaCkptCheckpointHandleT,
    id: In<SaCkptSectionIdT>,
    expiration: SaTimeT,
) -> u32 {
    guard(|| {
        // SAFETY: ais_overview(3): the id has its length
        update(checkpoint, Update::SetExpiration(unsafe { read_id(id) }?, expiration)).map(drop)
    })
}

/// Writes to ranges of sections, which grow as needed.
///
/// The write stops at the first bad element and keeps the earlier ones. `failed` gets its index, unless it is null.
///
/// SA_AIS_ERR_ACCESS: the checkpoint is not open for writing.
/// SA_AIS_ERR_NOT_EXIST: a section does not exist.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptCheckpointWrite(
    checkpoint: SaCkptCheckpointHandleT,
    vector: *const SaCkptIOVectorElementT,
    count: SaUint32T,
    failed: Out<SaUint32T>,
) -> u32 {
    guard(|| {
        // SAFETY: ais_overview(3): the vector has `count` elements
        let elements = unsafe { read_list(non_null(vector)?, count.into()) }?;
        if elements.iter().map(|element| element.dataSize).fold(0, u64::saturating_add) > FRAME_MAX as u64 {
            return Err(CsError::TooBig);
        }
        // SAFETY: ais_overview(3): ids and buffers have their sizes
        let writes = elements.iter().map(|element| unsafe { element.prepare_write() }).collect::<Result<_, _>>()?;
        let Reply::Vector { failure, .. } = update(checkpoint, Update::Write(writes))? else {
            return Err(CsError::Library);
        };
        report_failure(failure, failed)
    })
}

/// Reads ranges of sections. It sees every write that has returned on a member of the cluster.
///
/// If a `dataBuffer` is null, the library allocates one for the rest of the section; release it with free(). The
/// read stops at the first bad element. `failed` gets its index, unless it is null.
///
/// SA_AIS_ERR_ACCESS: the checkpoint is not open for reading.
/// SA_AIS_ERR_NOT_EXIST: a section does not exist.
#[capi_ffi::symbol_version("OPENAIS_CKPT_B.01.01")]
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptCheckpointRead(
    checkpoint: SaCkptCheckpointHandleT,
    vector: *mut SaCkptIOVectorElementT,
    count: SaUint32T,
    failed: Out<SaUint32T>,
) -> u32 {
    guard(|| {
        // SAFETY: ais_overview(3): the vector has `count` elements
        let elements = unsafe { read_list(non_null(vector)?, count.into()) }?;
        // SAFETY: ais_overview(3): the ids have their lengths
        let reads = elements.iter().map(|element| unsafe { element.prepare_read() }).collect::<Result<_, _>>()?;
        let Reply::Vector { data, failure } = query(checkpoint, Query::Read(reads))? else {
            return Err(CsError::Library);
        };
        for (index, data) in data.iter().enumerate().take(count as usize) {
            // SAFETY: ais_overview(3): an element of the vector, whose buffer has its size
            unsafe { (*vector.add(index)).store(data) }?;
        }
        report_failure(failure, failed)
    })
}

// openais exports the following functions without a version node.

/// Replaces all data of a section. A checkpoint whose `maxSections` is 1 has SA_CKPT_DEFAULT_SECTION_ID from the
/// start.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn saCkptSectionOverwrite(
    checkpoint: SaCkptCheckpointHandleT,
    id: In<SaCkptSectionIdT>,
    data: *const c_void,
    size: SaSizeT,
) -> u32 {
    guard(|| {
        // SAFETY: ais_overview(3): the id and the data have their sizes
        let request = unsafe { Update::Overwrite(read_id(id)?, read_bytes(non_null(data)?, size)?) };
        update(checkpoint, request).map(drop)
    })
}
