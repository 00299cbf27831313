/* libSaLck on one node, with two handles for one resource. Each test leaves it without locks. */
#include "ais.h"

#include <saLck.h>

#define SHARED SA_LCK_PR_LOCK_MODE
#define EXCLUSIVE SA_LCK_EX_LOCK_MODE
#define SIGNAL 77

static SaLckHandleT handle;
static SaLckResourceHandleT ours, theirs;
static SaLckLockIdT held, other;
static SaLckLockStatusT granted;
static int waiters;

static void on_grant(SaInvocationT invocation, SaLckLockStatusT status, SaAisErrorT error)
{
	granted = status;
	on_result(invocation, error);
}

static void on_waiter(SaLckWaiterSignalT signal, SaLckLockIdT id, SaLckLockModeT mode, SaLckLockModeT requested)
{
	CHECK(signal == SIGNAL && id == held && mode == SHARED && requested == EXCLUSIVE);
	waiters++;
}

static void initialize(void)
{
	OK(saLckInitialize(&handle, &(SaLckCallbacksT){ on_open, on_grant, on_waiter, on_result }, &(SaVersionT){ 'B', 3, 1 }));
	OK(saLckResourceOpen(handle, NAME("disk"), SA_LCK_RESOURCE_CREATE, 0, &ours));
}

static SaLckLockStatusT lock(SaLckResourceHandleT resource, SaLckLockIdT *id, SaLckLockModeT mode, SaLckLockFlagsT flags)
{
	SaLckLockStatusT status;

	OK(saLckResourceLock(resource, id, mode, flags, SIGNAL, LONG, &status));
	return status;
}

static void refused_requests_have_a_status(void)
{
	EQUAL(lock(ours, &held, EXCLUSIVE, 0), SA_LCK_LOCK_GRANTED);
	EQUAL(lock(ours, &other, EXCLUSIVE, 0), SA_LCK_LOCK_DUPLICATE_EX);
	EQUAL(lock(theirs, &other, SHARED, SA_LCK_LOCK_NO_QUEUE), SA_LCK_LOCK_NOT_QUEUED);
	FAILS(NOT_EXIST, saLckResourceUnlock(other, LONG));
	FAILS(TIMEOUT, saLckResourceLock(theirs, &other, SHARED, 0, 0, SHORT, &granted));
	FAILS(INVALID_PARAM, saLckResourceLock(theirs, &other, 3, 0, 0, LONG, &granted));
	FAILS(BAD_FLAGS, saLckResourceLock(theirs, &other, SHARED, 4, 0, LONG, &granted));
	OK(saLckResourceUnlock(held, LONG));
	FAILS(NOT_EXIST, saLckResourceUnlock(held, LONG));
}

static void *wait_for_lock(void *unused)
{
	EQUAL(lock(theirs, &other, EXCLUSIVE, 0), SA_LCK_LOCK_GRANTED);
	EQUAL(waiters, 1);
	OK(saLckResourceUnlock(other, LONG));
	return NULL;
}

static void the_holder_dispatches_while_another_thread_waits(void)
{
	EQUAL(lock(ours, &held, SHARED, 0), SA_LCK_LOCK_GRANTED);
	pthread_t thread = start_thread(wait_for_lock);
	OK(saLckDispatch(handle, SA_DISPATCH_ONE));
	OK(saLckResourceUnlock(held, LONG));
	pthread_join(thread, NULL);
}

static void a_withdrawn_request_is_never_reported_as_granted(void)
{
	OK(saLckResourceLockAsync(ours, 2, &held, SHARED, 0, 0));
	COMPLETES(saLckDispatch, handle, 2, SA_AIS_OK);
	EQUAL(granted, SA_LCK_LOCK_GRANTED);
	OK(saLckResourceLockAsync(theirs, 3, &other, EXCLUSIVE, 0, SIGNAL));
	OK(saLckResourceUnlock(other, LONG));
	OK(saLckDispatch(handle, SA_DISPATCH_ALL));
	EQUAL(result.invocation, 2);
	OK(saLckResourceLockAsync(theirs, 4, &other, SHARED, 0, 0));
	OK(saLckResourceUnlock(other, LONG));
	COMPLETES(saLckDispatch, handle, 4, SA_AIS_ERR_NOT_EXIST);
	OK(saLckResourceUnlockAsync(5, held));
	COMPLETES(saLckDispatch, handle, 5, SA_AIS_OK);
	FAILS(NOT_EXIST, saLckResourceUnlockAsync(6, held));
}

static void a_closed_resource_has_no_callbacks(void)
{
	SaLckResourceHandleT brief;
	SaLckLockIdT granted_id, released, waiting;

	OK(saLckResourceOpen(handle, NAME("brief"), SA_LCK_RESOURCE_CREATE, LONG, &brief));
	OK(saLckResourceLockAsync(brief, 20, &granted_id, SHARED, 0, 0));
	OK(saLckResourceLockAsync(brief, 21, &released, SHARED, 0, 0));
	OK(saLckResourceUnlockAsync(22, released));
	OK(saLckResourceLockAsync(brief, 23, &waiting, EXCLUSIVE, 0, 0));
	OK(saLckResourceClose(brief));
	result.invocation = 0;
	OK(saLckDispatch(handle, SA_DISPATCH_ALL));
	EQUAL(result.invocation, 0);
}

/* Takes the lock or waits for it. */
static void request_lock(void)
{
	initialize();
	OK(saLckResourceLockAsync(ours, 0, &held, EXCLUSIVE, 0, 0));
}

static void the_next_waiter_follows_a_killed_holder_and_a_killed_waiter(void)
{
	pid_t holder = start_child(request_lock), waiter = start_child(request_lock);

	OK(saLckResourceLockAsync(ours, 7, &held, EXCLUSIVE, 0, 0));
	kill_child(waiter);
	EQUAL(lock(theirs, &other, SHARED, SA_LCK_LOCK_NO_QUEUE), SA_LCK_LOCK_NOT_QUEUED);
	OK(saLckDispatch(handle, SA_DISPATCH_ALL));
	CHECK(result.invocation != 7);
	kill_child(holder);
	COMPLETES(saLckDispatch, handle, 7, SA_AIS_OK);
	EQUAL(granted, SA_LCK_LOCK_GRANTED);
	OK(saLckResourceUnlock(held, LONG));
}

static void *take_turns(void *unused)
{
	static _Atomic int inside;
	SaLckResourceHandleT own;
	SaLckLockIdT id;

	OK(saLckResourceOpen(handle, NAME("disk"), 0, LONG, &own));
	for (int turn = 0; turn < 25; turn++) {
		EQUAL(lock(own, &id, EXCLUSIVE, 0), SA_LCK_LOCK_GRANTED);
		EQUAL(++inside, 1);
		usleep(100);
		inside--;
		OK(saLckResourceUnlock(id, LONG));
	}
	return NULL;
}

static void threads_that_share_a_handle_get_their_own_answers(void)
{
	pthread_t threads[6];

	for (int n = 0; n < 6; n++)
		threads[n] = start_thread(take_turns);
	for (int n = 0; n < 6; n++)
		pthread_join(threads[n], NULL);
}

static void an_orphan_lock_stays_until_it_is_purged(void)
{
	EQUAL(lock(theirs, &other, EXCLUSIVE, SA_LCK_LOCK_ORPHAN), SA_LCK_LOCK_GRANTED);
	OK(saLckResourceClose(theirs));
	FAILS(NOT_EXIST, saLckResourceUnlock(other, LONG));
	FAILS(BAD_HANDLE, saLckLockPurge(theirs));
	EQUAL(lock(ours, &held, SHARED, 0), SA_LCK_LOCK_ORPHANED);
	OK(saLckLockPurge(ours));
	EQUAL(lock(ours, &held, SHARED, SA_LCK_LOCK_NO_QUEUE), SA_LCK_LOCK_GRANTED);
	OK(saLckResourceClose(ours));
}

int main(void)
{
	SaLckOptionsT options;
	SaLimitValueT limit;

	initialize();
	OK(saLckOptionCheck(handle, &options));
	EQUAL(options, SA_LCK_OPT_ORPHAN_LOCKS);
	OK(saLckLimitGet(handle, SA_LCK_MAX_NUM_LOCKS_ID, &limit));
	EQUAL(limit.uint64Value, 65536);
	FAILS(INVALID_PARAM, saLckLimitGet(handle, 2, &limit));
	FAILS(NOT_EXIST, saLckResourceOpen(handle, NAME("none"), 0, LONG, &theirs));
	OK(saLckResourceOpenAsync(handle, 1, NAME("disk"), 0));
	COMPLETES(saLckDispatch, handle, 1, SA_AIS_OK);
	theirs = result.handle;

	refused_requests_have_a_status();
	the_holder_dispatches_while_another_thread_waits();
	a_withdrawn_request_is_never_reported_as_granted();
	a_closed_resource_has_no_callbacks();
	the_next_waiter_follows_a_killed_holder_and_a_killed_waiter();
	threads_that_share_a_handle_get_their_own_answers();
	an_orphan_lock_stays_until_it_is_purged();
	OK(saLckFinalize(handle));
	return T_END();
}
