/* The four functions that every library has. Each header also works with its folder in front. */
#include "ais.h"

#include <openais/saAmf.h>
#include <openais/saCkpt.h>
#include <openais/saClm.h>
#include <openais/saEvt.h>
#include <openais/saLck.h>
#include <openais/saMsg.h>
#include <openais/saTmr.h>

typedef SaAisErrorT initialize_t(SaUint64T *, const void *, SaVersionT *);

#define FUNCTIONS(x) (initialize_t *)x##Initialize, x##SelectionObjectGet, x##Dispatch, x##Finalize

static const struct {
	SaVersionT version;
	initialize_t *initialize;
	SaAisErrorT (*select)(SaUint64T, SaSelectionObjectT *);
	SaAisErrorT (*dispatch)(SaUint64T, SaDispatchFlagsT);
	SaAisErrorT (*finalize)(SaUint64T);
} libraries[] = {
	{ { 'B', 1, 1 }, FUNCTIONS(saAmf) }, { { 'B', 1, 1 }, FUNCTIONS(saCkpt) }, { { 'B', 1, 1 }, FUNCTIONS(saClm) },
	{ { 'B', 1, 1 }, FUNCTIONS(saEvt) }, { { 'B', 3, 1 }, FUNCTIONS(saLck) },  { { 'B', 3, 1 }, FUNCTIONS(saMsg) },
	{ { 'A', 1, 1 }, FUNCTIONS(saTmr) },
}, *library;

static SaUint64T handle;

/* Initializes with a version, which must come back as the library's own. */
static SaAisErrorT initialize(int release, int major)
{
	SaVersionT version = { release, major, 9 };
	SaAisErrorT error = library->initialize(&handle, NULL, &version);

	EQUAL(memcmp(&version, &library->version, sizeof version), 0);
	return error;
}

static void *dispatch_until_finalized(void *unused)
{
	SaAisErrorT error = library->dispatch(handle, SA_DISPATCH_BLOCKING);

	/* on a busy machine, this thread may start after the handle's end */
	CHECK(error == SA_AIS_OK || error == SA_AIS_ERR_BAD_HANDLE);
	return NULL;
}

int main(void)
{
	for (library = libraries; library < libraries + 7; library++) {
		SaVersionT own = library->version;
		SaSelectionObjectT fd;

		FAILS(INVALID_PARAM, library->initialize(NULL, NULL, &own));
		FAILS(INVALID_PARAM, library->initialize(&handle, NULL, NULL));
		FAILS(VERSION, initialize(own.releaseCode - 1, 1));
		FAILS(VERSION, initialize(own.releaseCode + 1, 1));
		FAILS(VERSION, initialize(own.releaseCode, own.majorVersion + 1));
		OK(initialize(own.releaseCode, 1));

		FAILS(INVALID_PARAM, library->select(handle, NULL));
		OK(library->select(handle, &fd));
		CHECK(!t_readable(fd, 0));
		FAILS(INVALID_PARAM, library->dispatch(handle, 4));
		OK(library->dispatch(handle, SA_DISPATCH_ALL));

		pthread_t thread = start_thread(dispatch_until_finalized);
		t_sleep(10);
		OK(library->finalize(handle));
		pthread_join(thread, NULL);
		EQUAL(close(fd), -1);
		FAILS(BAD_HANDLE, library->select(handle, &fd));
		FAILS(BAD_HANDLE, library->dispatch(handle, SA_DISPATCH_ALL));
		FAILS(BAD_HANDLE, library->finalize(handle));
	}
	return T_END();
}
