//! Checks and converts arguments of a fixed size: pointers to one value, error codes, flags and names.

use crate::types::{SaAisErrorT, SaNameT};
use capi_ffi::{Enum, In};
use core_ais_messages::Name;
use core_types::CsError;

/// Returns a pointer's target, or `InvalidParam` for null.
pub fn required<T>(pointer: Option<T>) -> Result<T, CsError> {
    pointer.ok_or(CsError::InvalidParam)
}

/// `SA_AIS_OK`.
pub const OK: Enum<SaAisErrorT> = Enum::new(SaAisErrorT::SA_AIS_OK as u32);

/// Returns the code of a result.
pub fn code_of<T>(result: &Result<T, CsError>) -> Enum<SaAisErrorT> {
    result.as_ref().map_or_else(|&error| Enum::new(error as u32), |_| OK)
}

/// Returns for each known flag whether it is set. `BadFlags` if any other is.
pub fn check_flags<T: Into<u32>, const N: usize>(flags: T, known: [T; N]) -> Result<[bool; N], CsError> {
    let flags = flags.into();
    let known = known.map(T::into);
    match known.iter().fold(flags, |rest, flag| rest & !flag) {
        0 => Ok(known.map(|flag| flags & flag != 0)),
        _ => Err(CsError::BadFlags),
    }
}

/// Copies a caller's name. `InvalidParam` for null or an impossible length.
pub fn read_name(name: In<SaNameT>) -> Result<Name, CsError> {
    required(name.and_then(|name| Name::new(name.value.get(..name.length.into())?).ok()))
}

/// Returns the bytes that fit into an array, padded with NULs, and their number.
#[must_use]
pub fn to_array<const N: usize>(bytes: &[u8]) -> ([u8; N], u16) {
    let mut array = [0; N];
    let length = bytes.len().min(N);
    array[..length].copy_from_slice(&bytes[..length]);
    (array, length as u16)
}

impl From<&Name> for SaNameT {
    fn from(name: &Name) -> SaNameT {
        let (value, length) = to_array(name.as_bytes());
        SaNameT { length, value }
    }
}
