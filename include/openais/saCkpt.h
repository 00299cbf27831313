/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* See ais_overview(3). Generated from src/capi/ais/ckpt by tests/conventions/tests/ais_headers.rs. */

#ifndef SYSTOLE_SA_CKPT_H
#define SYSTOLE_SA_CKPT_H

#include "saAis.h"

/* Initializes the id of the only section of a checkpoint whose `maxSections` is 1. */
#define SA_CKPT_DEFAULT_SECTION_ID { 0, 0 }

/* Initializes an id that saCkptSectionCreate() replaces by a new one. */
#define SA_CKPT_GENERATED_SECTION_ID { 0, 0 }

/**
 * Asks for synchronous replication, which Systole gives every checkpoint.
 */
#define SA_CKPT_WR_ALL_REPLICAS 1

/**
 * Allows asynchronous replication.
 */
#define SA_CKPT_WR_ACTIVE_REPLICA 2

/**
 * Allows asynchronous replication that is not atomic.
 */
#define SA_CKPT_WR_ACTIVE_REPLICA_WEAK 4

/**
 * The program chooses the active replica with saCkptActiveReplicaSet().
 */
#define SA_CKPT_CHECKPOINT_COLLOCATED 8

/**
 * Allows reading.
 */
#define SA_CKPT_CHECKPOINT_READ 1

/**
 * Allows changes.
 */
#define SA_CKPT_CHECKPOINT_WRITE 2

/**
 * Creates the checkpoint unless it exists.
 */
#define SA_CKPT_CHECKPOINT_CREATE 4

/**
 * The sections that an iteration returns.
 */
typedef enum {
    SA_CKPT_SECTIONS_FOREVER = 1,
    SA_CKPT_SECTIONS_LEQ_EXPIRATION_TIME = 2,
    SA_CKPT_SECTIONS_GEQ_EXPIRATION_TIME = 3,
    SA_CKPT_SECTIONS_CORRUPTED = 4,
    SA_CKPT_SECTIONS_ANY = 5,
} SaCkptSectionsChosenT;

/**
 * Whether a section is intact. Systole's always are.
 */
typedef enum {
    SA_CKPT_SECTION_VALID = 1,
    SA_CKPT_SECTION_CORRUPTED = 2,
} SaCkptSectionStateT;

/**
 * A handle from saCkptInitialize().
 */
typedef SaUint64T SaCkptHandleT;

/**
 * An open checkpoint.
 */
typedef SaUint64T SaCkptCheckpointHandleT;

/**
 * Receives the result of saCkptCheckpointOpenAsync().
 */
typedef void (*SaCkptCheckpointOpenCallbackT)(SaInvocationT invocation,
                                              SaCkptCheckpointHandleT checkpointHandle,
                                              SaAisErrorT error);

/**
 * Receives the result of saCkptCheckpointSynchronizeAsync().
 */
typedef void (*SaCkptCheckpointSynchronizeCallbackT)(SaInvocationT invocation,
                                                     SaAisErrorT error);

/**
 * The callbacks of a handle. Each may be null. Their pointer arguments are valid until they return.
 */
typedef struct {
    SaCkptCheckpointOpenCallbackT saCkptCheckpointOpenCallback;
    SaCkptCheckpointSynchronizeCallbackT saCkptCheckpointSynchronizeCallback;
} SaCkptCallbacksT;

/**
 * SA_CKPT_WR_ALL_REPLICAS, SA_CKPT_WR_ACTIVE_REPLICA or SA_CKPT_WR_ACTIVE_REPLICA_WEAK, and optionally
 * SA_CKPT_CHECKPOINT_COLLOCATED.
 */
typedef SaUint32T SaCkptCheckpointCreationFlagsT;

/**
 * A checkpoint's limits in bytes, and how long it stays after its last close.
 */
typedef struct {
    SaCkptCheckpointCreationFlagsT creationFlags;
    SaSizeT checkpointSize;
    SaTimeT retentionDuration;
    SaUint32T maxSections;
    SaSizeT maxSectionSize;
    SaSizeT maxSectionIdSize;
} SaCkptCheckpointCreationAttributesT;

/**
 * Any of SA_CKPT_CHECKPOINT_READ, SA_CKPT_CHECKPOINT_WRITE and SA_CKPT_CHECKPOINT_CREATE.
 */
typedef SaUint32T SaCkptCheckpointOpenFlagsT;

/**
 * The status of a checkpoint.
 */
typedef struct {
    SaCkptCheckpointCreationAttributesT checkpointCreationAttributes;
    SaUint32T numberOfSections;
    SaUint32T memoryUsed;
} SaCkptCheckpointDescriptorT;

/**
 * An iteration over sections.
 */
typedef SaUint64T SaCkptSectionIterationHandleT;

/**
 * The name of a section: `idLen` bytes.
 */
typedef struct {
    SaUint16T idLen;
    SaUint8T *id;
} SaCkptSectionIdT;

/**
 * The status of a section.
 */
typedef struct {
    SaCkptSectionIdT sectionId;
    SaTimeT expirationTime;
    SaSizeT sectionSize;
    SaCkptSectionStateT sectionState;
    SaTimeT lastUpdate;
} SaCkptSectionDescriptorT;

/**
 * A new section's id, and the time at which it is deleted, or SA_TIME_END.
 */
typedef struct {
    SaCkptSectionIdT *sectionId;
    SaTimeT expirationTime;
} SaCkptSectionCreationAttributesT;

/**
 * A position in a section, in bytes.
 */
typedef SaUint64T SaOffsetT;

/**
 * A range of a section and its buffer. A read stores the number of bytes in `readSize`.
 */
typedef struct {
    SaCkptSectionIdT sectionId;
    void *dataBuffer;
    SaSizeT dataSize;
    SaOffsetT dataOffset;
    SaSizeT readSize;
} SaCkptIOVectorElementT;

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Creates a handle. `callbacks` may be null. `version` names the wanted version, and is set to the library's.
 *
 * SA_AIS_ERR_VERSION: the library has another release letter, or a lower major version.
 */
SaAisErrorT saCkptInitialize(SaCkptHandleT *handle,
                             const SaCkptCallbacksT *callbacks,
                             SaVersionT *version);

/**
 * Returns the descriptor that is readable while a callback is pending.
 */
SaAisErrorT saCkptSelectionObjectGet(SaCkptHandleT handle,
                                     SaSelectionObjectT *object);

/**
 * Calls the pending callbacks of a handle. SA_DISPATCH_ONE waits for one.
 */
SaAisErrorT saCkptDispatch(SaCkptHandleT handle, SaDispatchFlagsT flags);

/**
 * Ends a handle and closes its checkpoints.
 */
SaAisErrorT saCkptFinalize(SaCkptHandleT handle);

/**
 * Opens or creates a checkpoint. `attributes` is null without SA_CKPT_CHECKPOINT_CREATE. A `timeout` of 0 waits.
 *
 * SA_AIS_ERR_EXIST: the checkpoint exists with other attributes.
 * SA_AIS_ERR_INVALID_PARAM: `checkpointSize` is more than `maxSections` times `maxSectionSize`.
 * SA_AIS_ERR_NOT_EXIST: no checkpoint has this name.
 */
SaAisErrorT saCkptCheckpointOpen(SaCkptHandleT handle,
                                 const SaNameT *name,
                                 const SaCkptCheckpointCreationAttributesT *attributes,
                                 SaCkptCheckpointOpenFlagsT flags,
                                 SaTimeT timeout,
                                 SaCkptCheckpointHandleT *checkpoint);

/**
 * Opens a checkpoint with the result in a callback. See saCkptCheckpointOpen().
 */
SaAisErrorT saCkptCheckpointOpenAsync(SaCkptHandleT handle,
                                      SaInvocationT invocation,
                                      const SaNameT *name,
                                      const SaCkptCheckpointCreationAttributesT *attributes,
                                      SaCkptCheckpointOpenFlagsT flags);

/**
 * Closes a checkpoint and ends its iterations. The last close in the cluster starts the retention time.
 */
SaAisErrorT saCkptCheckpointClose(SaCkptCheckpointHandleT checkpoint);

/**
 * Frees a checkpoint's name. Open handles go on working, and the checkpoint ends with the last of them.
 */
SaAisErrorT saCkptCheckpointUnlink(SaCkptHandleT handle,
                                   const SaNameT *name);

/**
 * Sets how long a checkpoint stays after its last close.
 *
 * SA_AIS_ERR_BAD_OPERATION: the checkpoint is unlinked.
 */
SaAisErrorT saCkptCheckpointRetentionDurationSet(SaCkptCheckpointHandleT checkpoint,
                                                 SaTimeT retention);

/**
 * Gives a collocated checkpoint an active replica. Every node keeps all data regardless.
 *
 * SA_AIS_ERR_BAD_OPERATION: the checkpoint is not collocated and asynchronous.
 */
SaAisErrorT saCkptActiveReplicaSet(SaCkptCheckpointHandleT checkpoint);

/**
 * Returns a checkpoint's attributes and size.
 */
SaAisErrorT saCkptCheckpointStatusGet(SaCkptCheckpointHandleT checkpoint,
                                      SaCkptCheckpointDescriptorT *status);

/**
 * Waits until earlier writes to an asynchronous checkpoint are replicated.
 *
 * SA_AIS_ERR_BAD_OPERATION: the checkpoint is not asynchronous.
 * SA_AIS_ERR_TIMEOUT: `timeout` is 0 or has passed.
 */
SaAisErrorT saCkptCheckpointSynchronize(SaCkptCheckpointHandleT checkpoint,
                                        SaTimeT timeout);

/**
 * Synchronizes a checkpoint with the result in a callback. See saCkptCheckpointSynchronize().
 */
SaAisErrorT saCkptCheckpointSynchronizeAsync(SaCkptCheckpointHandleT checkpoint,
                                             SaInvocationT invocation);

/**
 * Starts an iteration over sections, in the order of their ids. It may miss changes that are made meanwhile.
 */
SaAisErrorT saCkptSectionIterationInitialize(SaCkptCheckpointHandleT checkpoint,
                                             SaCkptSectionsChosenT chosen,
                                             SaTimeT expiration,
                                             SaCkptSectionIterationHandleT *iteration);

/**
 * Describes the next section. The bytes of its id are valid until the iteration ends.
 *
 * SA_AIS_ERR_NO_SECTIONS: no section is left.
 */
SaAisErrorT saCkptSectionIterationNext(SaCkptSectionIterationHandleT iteration,
                                       SaCkptSectionDescriptorT *section);

/**
 * Ends an iteration.
 */
SaAisErrorT saCkptSectionIterationFinalize(SaCkptSectionIterationHandleT iteration);

/**
 * Creates a section with its first data, which must not be null.
 *
 * An id of SA_CKPT_GENERATED_SECTION_ID is replaced by a new one; release its bytes with free().
 *
 * SA_AIS_ERR_EXIST: the id is in use, or the checkpoint has only its default section.
 * SA_AIS_ERR_NO_SPACE: the checkpoint has `maxSections` sections.
 */
SaAisErrorT saCkptSectionCreate(SaCkptCheckpointHandleT checkpoint,
                                SaCkptSectionCreationAttributesT *attributes,
                                const void *data,
                                SaUint32T size);

/**
 * Deletes a section other than the default section.
 */
SaAisErrorT saCkptSectionDelete(SaCkptCheckpointHandleT checkpoint,
                                const SaCkptSectionIdT *id);

/**
 * Sets the time at which a section is deleted. With SA_TIME_END it stays.
 */
SaAisErrorT saCkptSectionExpirationTimeSet(SaCkptCheckpointHandleT checkpoint,
                                           const SaCkptSectionIdT *id,
                                           SaTimeT expiration);

/**
 * Writes to ranges of sections, which grow as needed.
 *
 * The write stops at the first bad element and keeps the earlier ones. `failed` gets its index, unless it is null.
 *
 * SA_AIS_ERR_ACCESS: the checkpoint is not open for writing.
 * SA_AIS_ERR_NOT_EXIST: a section does not exist.
 */
SaAisErrorT saCkptCheckpointWrite(SaCkptCheckpointHandleT checkpoint,
                                  const SaCkptIOVectorElementT *vector,
                                  SaUint32T count,
                                  SaUint32T *failed);

/**
 * Reads ranges of sections. It sees every write that has returned on a member of the cluster.
 *
 * If a `dataBuffer` is null, the library allocates one for the rest of the section; release it with free(). The
 * read stops at the first bad element. `failed` gets its index, unless it is null.
 *
 * SA_AIS_ERR_ACCESS: the checkpoint is not open for reading.
 * SA_AIS_ERR_NOT_EXIST: a section does not exist.
 */
SaAisErrorT saCkptCheckpointRead(SaCkptCheckpointHandleT checkpoint,
                                 SaCkptIOVectorElementT *vector,
                                 SaUint32T count,
                                 SaUint32T *failed);

/**
 * Replaces all data of a section. A checkpoint whose `maxSections` is 1 has SA_CKPT_DEFAULT_SECTION_ID from the
 * start.
 */
SaAisErrorT saCkptSectionOverwrite(SaCkptCheckpointHandleT checkpoint,
                                   const SaCkptSectionIdT *id,
                                   const void *data,
                                   SaSizeT size);

#ifdef __cplusplus
}
#endif

#endif  /* SYSTOLE_SA_CKPT_H */
