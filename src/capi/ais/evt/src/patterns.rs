//! Patterns and filters in a caller's memory.

use crate::types::*;
use capi_ais::{allocate, fill, free, read_bytes, read_list};
use core_ais_messages::evt::Filter;
use core_types::CsError;

/// Copies a caller's patterns.
///
/// # Safety
/// The array and each pattern are null or have their sizes.
pub(crate) unsafe fn read_patterns(array: &SaEvtEventPatternArrayT) -> Result<Vec<Vec<u8>>, CsError> {
    // SAFETY: the caller's contract, passed on
    unsafe {
        let patterns = read_list(array.patterns, array.patternsNumber)?;
        patterns.iter().map(|pattern| read_bytes(pattern.pattern.cast(), pattern.patternSize)).collect()
    }
}

/// Copies a caller's filters.
///
/// # Safety
/// The array and the pattern of each filter that compares are null or have their sizes.
pub(crate) unsafe fn read_filters(array: &SaEvtEventFilterArrayT) -> Result<Vec<Filter>, CsError> {
    let convert = |given: &SaEvtEventFilterT| {
        let kind = match given.filterType.get()? {
            SaEvtEventFilterTypeT::SA_EVT_PREFIX_FILTER => Filter::Prefix,
            SaEvtEventFilterTypeT::SA_EVT_SUFFIX_FILTER => Filter::Suffix,
            SaEvtEventFilterTypeT::SA_EVT_EXACT_FILTER => Filter::Exact,
            SaEvtEventFilterTypeT::SA_EVT_PASS_ALL_FILTER => return Ok(Filter::PassAll),
        };
        // SAFETY: the caller's contract, passed on
        unsafe { read_bytes(given.filter.pattern.cast(), given.filter.patternSize) }.map(kind)
    };
    // SAFETY: the caller's contract, passed on
    unsafe { read_list(array.filters, array.filtersNumber) }?.iter().map(convert).collect()
}

/// Stores what fits of the patterns, and their real number and sizes. `NoSpace` unless all fits. Allocates a null array.
///
/// # Safety
/// The array and each pattern in it are null or have their allocated sizes.
pub(crate) unsafe fn store_patterns(array: &mut SaEvtEventPatternArrayT, patterns: &[Vec<u8>]) -> Result<(), CsError> {
    array.patternsNumber = patterns.len() as u64;
    if array.patterns.is_null() {
        array.patterns = allocate_patterns(patterns)?;
        array.allocatedNumber = array.patternsNumber;
        return Ok(());
    }
    let mut result = if array.allocatedNumber < array.patternsNumber { Err(CsError::NoSpace) } else { Ok(()) };
    for (index, pattern) in (0..array.allocatedNumber).zip(patterns) {
        // SAFETY: an element of the array, by the caller's contract
        let place = unsafe { &mut *array.patterns.add(index as usize) };
        place.patternSize = pattern.len() as u64;
        // SAFETY: the caller's contract, passed on
        result = result.and(unsafe { fill(place.pattern, place.allocatedSize, pattern) });
    }
    result
}

/// Returns copies that the program releases with free(3). Leaves nothing allocated if it fails.
fn allocate_patterns(patterns: &[Vec<u8>]) -> Result<*mut SaEvtEventPatternT, CsError> {
    let copy = |pattern: &Vec<u8>| {
        let size = pattern.len() as u64;
        Some(SaEvtEventPatternT { allocatedSize: size, patternSize: size, pattern: allocate(pattern).ok()? })
    };
    let copies: Vec<_> = patterns.iter().map_while(copy).collect();
    let array = if copies.len() == patterns.len() { allocate(&copies) } else { Err(CsError::NoMemory) };
    if array.is_err() {
        // SAFETY: allocated above, and not returned
        copies.iter().try_for_each(|copy| unsafe { free(copy.pattern) })?;
    }
    array
}
