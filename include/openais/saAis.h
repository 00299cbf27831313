/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* See ais_overview(3). Generated from src/capi/ais/common by tests/conventions/tests/ais_headers.rs. */

#ifndef SYSTOLE_SA_AIS_H
#define SYSTOLE_SA_AIS_H

#include <stdint.h>

/**
 * The earliest time.
 */
#define SA_TIME_BEGIN 0ull

/**
 * The value of a time that is not known.
 */
#define SA_TIME_UNKNOWN 9223372036854775808ull

#define SA_TIME_ONE_MICROSECOND 1000ull

#define SA_TIME_ONE_MILLISECOND 1000000ull

#define SA_TIME_ONE_SECOND 1000000000ull

#define SA_TIME_ONE_MINUTE 60000000000ull

#define SA_TIME_ONE_HOUR 3600000000000ull

#define SA_TIME_ONE_DAY 86400000000000ull

/**
 * Maximum length of a name in bytes.
 */
#define SA_MAX_NAME_LENGTH 256

/**
 * Reports the members once, now.
 */
#define SA_TRACK_CURRENT 1

/**
 * Reports all members after each change.
 */
#define SA_TRACK_CHANGES 2

/**
 * Reports the changed members after each change.
 */
#define SA_TRACK_CHANGES_ONLY 4

/**
 * A value that no handle has.
 */
#define SA_HANDLE_INVALID 0ull

/**
 * A truth value.
 */
typedef enum {
    SA_FALSE = 0,
    SA_TRUE = 1,
} SaBoolT;

/**
 * When a dispatch returns: after one callback, when none is pending, or when the handle is finalized.
 */
typedef enum {
    SA_DISPATCH_ONE = 1,
    SA_DISPATCH_ALL = 2,
    SA_DISPATCH_BLOCKING = 3,
} SaDispatchFlagsT;

/**
 * The result of a call.
 */
typedef enum {
    SA_AIS_OK = 1,
    SA_AIS_ERR_LIBRARY = 2,
    SA_AIS_ERR_VERSION = 3,
    SA_AIS_ERR_INIT = 4,
    SA_AIS_ERR_TIMEOUT = 5,
    SA_AIS_ERR_TRY_AGAIN = 6,
    SA_AIS_ERR_INVALID_PARAM = 7,
    SA_AIS_ERR_NO_MEMORY = 8,
    SA_AIS_ERR_BAD_HANDLE = 9,
    SA_AIS_ERR_BUSY = 10,
    SA_AIS_ERR_ACCESS = 11,
    SA_AIS_ERR_NOT_EXIST = 12,
    SA_AIS_ERR_NAME_TOO_LONG = 13,
    SA_AIS_ERR_EXIST = 14,
    SA_AIS_ERR_NO_SPACE = 15,
    SA_AIS_ERR_INTERRUPT = 16,
    SA_AIS_ERR_NAME_NOT_FOUND = 17,
    SA_AIS_ERR_NO_RESOURCES = 18,
    SA_AIS_ERR_NOT_SUPPORTED = 19,
    SA_AIS_ERR_BAD_OPERATION = 20,
    SA_AIS_ERR_FAILED_OPERATION = 21,
    SA_AIS_ERR_MESSAGE_ERROR = 22,
    SA_AIS_ERR_QUEUE_FULL = 23,
    SA_AIS_ERR_QUEUE_NOT_AVAILABLE = 24,
    SA_AIS_ERR_BAD_FLAGS = 25,
    SA_AIS_ERR_TOO_BIG = 26,
    SA_AIS_ERR_NO_SECTIONS = 27,
    SA_AIS_ERR_SECURITY = 100,
} SaAisErrorT;

typedef int64_t SaInt64T;

/**
 * A duration, or a time since 1970, in nanoseconds.
 */
typedef SaInt64T SaTimeT;

typedef int8_t SaInt8T;

typedef int16_t SaInt16T;

typedef int32_t SaInt32T;

typedef uint8_t SaUint8T;

typedef uint16_t SaUint16T;

typedef uint32_t SaUint32T;

typedef uint64_t SaUint64T;

typedef float SaFloatT;

typedef double SaDoubleT;

/**
 * A string that ends with NUL.
 */
typedef char *SaStringT;

/**
 * A name: the first `length` bytes of `value`. It needs no NUL.
 */
typedef struct {
    SaUint16T length;
    SaUint8T value[SA_MAX_NAME_LENGTH];
} SaNameT;

/**
 * A version of an interface, such as B.1.1.
 */
typedef struct {
    char releaseCode;
    uint8_t majorVersion;
    uint8_t minorVersion;
} SaVersionT;

/**
 * The id of a notification. Systole has no notification service and ignores it.
 */
typedef SaUint64T SaNtfIdentifierT;

/**
 * The value of a limit. All of Systole's limits use `uint64Value`.
 */
typedef union {
    SaInt64T int64Value;
    SaUint64T uint64Value;
    SaTimeT timeValue;
    SaFloatT floatValue;
    SaDoubleT doubleValue;
} SaLimitValueT;

/**
 * A file descriptor that is readable while a callback is pending.
 */
typedef SaUint64T SaSelectionObjectT;

/**
 * A number that links a callback to its call or its response.
 */
typedef SaUint64T SaInvocationT;

/**
 * A number of bytes or of elements.
 */
typedef SaUint64T SaSizeT;

/**
 * A time that never comes.
 */
#define SA_TIME_END 9223372036854775807

/**
 * A duration without an end.
 */
#define SA_TIME_MAX SA_TIME_END

#endif  /* SYSTOLE_SA_AIS_H */
