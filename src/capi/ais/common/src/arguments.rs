//! Arguments of a fixed size: pointers to one value, enumerations, flags and names.

use crate::types::{SaAisErrorT, SaNameT};
use core_ais_messages::Name;
use core_types::CsError;
use std::marker::PhantomData;
use std::mem::MaybeUninit;
use zerocopy::TryFromBytes;

/// A `const T *` that may be null.
pub type In<'a, T> = Option<&'a T>;
/// A `T *` for a result. It may be null.
pub type Out<'a, T> = Option<&'a mut MaybeUninit<T>>;
/// A `T *` that a function reads and changes. It may be null.
pub type InOut<'a, T> = Option<&'a mut T>;

/// Returns a pointer's target, or `InvalidParam` for null.
pub fn required<T>(pointer: Option<T>) -> Result<T, CsError> {
    pointer.ok_or(CsError::InvalidParam)
}

/// Stores a result unless the pointer is null.
pub fn write_optional<T>(pointer: Out<T>, value: T) {
    if let Some(place) = pointer {
        place.write(value);
    }
}

/// A value of the C enumeration `E`, in which a program may have stored any number.
#[repr(transparent)]
#[derive(Clone, Copy)]
pub struct Enum<E>(u32, PhantomData<E>);

impl<E> Enum<E> {
    /// Wraps a number.
    #[must_use]
    pub fn new(number: u32) -> Self {
        Enum(number, PhantomData)
    }
}

impl<E: TryFromBytes> Enum<E> {
    /// Returns the value, or `InvalidParam` if the enumeration has none with this number.
    pub fn get(self) -> Result<E, CsError> {
        E::try_read_from_bytes(&self.0.to_ne_bytes()).map_err(|_| CsError::InvalidParam)
    }
}

impl Enum<SaAisErrorT> {
    /// `SA_AIS_OK`.
    pub const OK: Self = Enum(SaAisErrorT::SA_AIS_OK as u32, PhantomData);

    /// Returns the code of a result.
    pub fn of<T>(result: &Result<T, CsError>) -> Self {
        result.as_ref().map_or_else(|&error| Enum::new(error as u32), |_| Self::OK)
    }

    /// Returns whether this is `SA_AIS_OK`.
    #[must_use]
    pub fn is_ok(self) -> bool {
        self.0 == Self::OK.0
    }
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
