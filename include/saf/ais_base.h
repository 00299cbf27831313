/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Basic types of AIS A.01.01, for libclm. They conflict with those of later versions in saAis.h.
 */
#ifndef _AIS_BASE_H_
#define _AIS_BASE_H_

typedef char SaInt8T;
typedef unsigned char SaUint8T;
typedef short SaInt16T;
typedef unsigned short SaUint16T;
/* Despite their names, these two have 64 bits on 64-bit machines. */
typedef long SaInt32T;
typedef unsigned long SaUint32T;
typedef long long SaInt64T;
typedef unsigned long long SaUint64T;

typedef enum { SA_FALSE, SA_TRUE } SaBoolT;

#define OPAQUE_TYPE int
/* A number of the caller's choice, which its callback gets back. */
typedef OPAQUE_TYPE SaInvocationT;
/* A file descriptor. */
typedef OPAQUE_TYPE SaSelectionObjectT;
typedef OPAQUE_TYPE SaSizeT;
typedef OPAQUE_TYPE SaOffsetT;

/* Nanoseconds. */
typedef SaInt64T SaTimeT;
#define SA_TIME_END ((SaTimeT)0x7fffffffffffffffLL)
#define SA_TIME_BEGIN (-SA_TIME_END)

#define SA_MAX_ID_LENGTH 128
#define SA_MAX_NAME_LENGTH 32

/* A name. libclm ends it with a NUL, which length does not count. */
typedef struct {
	SaUint16T length;
	char value[SA_MAX_NAME_LENGTH];
} SaNameT;

typedef struct {
	char releaseCode;
	unsigned char major;
	unsigned char minor;
} SaVersionT;

/* Report the members now. */
#define SA_TRACK_CURRENT 1
/* At each change, report the members and the nodes that have left. */
#define SA_TRACK_CHANGES 2
/* At each change, report the nodes that have joined or left. */
#define SA_TRACK_CHANGES_ONLY 4

typedef enum { SA_DISPATCH_ONE = 1, SA_DISPATCH_ALL, SA_DISPATCH_BLOCKING } SaDispatchFlagsT;

/* The result of every function. Success is not 0. */
typedef enum {
	SA_OK = 1,
	SA_ERR_LIBRARY = 2,
	SA_ERR_VERSION = 3,
	SA_ERR_INIT = 4,
	SA_ERR_TIMEOUT = 5,
	SA_ERR_TRY_AGAIN = 6,
	SA_ERR_INVALID_PARAM = 7,
	SA_ERR_NO_MEMORY = 8,
	SA_ERR_BAD_HANDLE = 9,
	SA_ERR_BUSY = 10,
	SA_ERR_ACCESS = 11,
	SA_ERR_NOT_EXIST = 12,
	SA_ERR_NAME_TOO_LONG = 13,
	SA_ERR_EXIST = 14,
	SA_ERR_NO_SPACE = 15,
	SA_ERR_INTERRUPT = 16,
	SA_ERR_SYSTEM = 17,
	SA_ERR_NAME_NOT_FOUND = 18,
	SA_ERR_NO_RESOURCES = 19,
	SA_ERR_NOT_SUPPORTED = 20,
	SA_ERR_BAD_OPERATION = 21,
	SA_ERR_FAILED_OPERATION = 22,
	SA_ERR_MESSAGE_ERROR = 23,
	SA_ERR_NO_MESSAGE = 24,
	SA_ERR_QUEUE_FULL = 25,
	SA_ERR_QUEUE_NOT_AVAILABLE = 26,
	SA_ERR_BAD_CHECKPOINT = 27,
	SA_ERR_BAD_FLAGS = 28
} SaErrorT;

#endif
