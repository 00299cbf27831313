/* libSaTmr. */
#include "ais.h"

#include <saTmr.h>

#define HOUR ((SaTimeT)SA_TIME_ONE_HOUR)
#define AFTER(first, period) (&(SaTmrTimerAttributesT){ SA_TIME_DURATION, first, period })
#define AT(first) (&(SaTmrTimerAttributesT){ SA_TIME_ABSOLUTE, first, 0 })

static SaTmrHandleT handle;
static SaTmrTimerIdT timer;
static SaSelectionObjectT fd;
static SaUint64T count;
static SaTimeT now;

static void on_expired(SaTmrTimerIdT id, const void *data, SaUint64T expirations)
{
	EQUAL(id, timer);
	CHECK(data == &count);
	count = expirations;
}

static void a_single_timer_ends_with_its_callback(void)
{
	OK(saTmrTimerStart(handle, AFTER(SA_TIME_MAX, 0), &count, &timer, &now));
	CHECK(is_recent(now) && !t_readable(fd, 0));
	FAILS(NOT_EXIST, saTmrPeriodicTimerSkip(handle, timer));
	FAILS(INVALID_PARAM, saTmrTimerReschedule(handle, timer, AT(1), &now));
	FAILS(INVALID_PARAM, saTmrTimerReschedule(handle, timer, AFTER(1, 1), &now));
	OK(saTmrTimerReschedule(handle, timer, AFTER(SHORT, 0), &now));
	OK(saTmrDispatch(handle, SA_DISPATCH_ONE));
	EQUAL(count, 1);
	CHECK(!t_readable(fd, 0));
	FAILS(NOT_EXIST, saTmrTimerRemainingTimeGet(handle, timer, &now));
}

static void a_cancelled_timer_has_no_callback(void)
{
	void *data;

	OK(saTmrTimerStart(handle, AT(now + SHORT), &fd, &timer, &now));
	CHECK(t_readable(fd, 60000));
	FAILS(INVALID_PARAM, saTmrTimerCancel(handle, timer, NULL));
	OK(saTmrTimerCancel(handle, timer, &data));
	CHECK(data == &fd && !t_readable(fd, 0));
	OK(saTmrDispatch(handle, SA_DISPATCH_ALL));
	FAILS(NOT_EXIST, saTmrTimerCancel(handle, timer, &data));
}

static void a_periodic_timer_counts_and_skips(void)
{
	SaTmrTimerAttributesT set;
	SaTimeT left;

	OK(saTmrTimerStart(handle, AFTER(HOUR, 2 * HOUR), &count, &timer, &now));
	OK(saTmrTimerAttributesGet(handle, timer, &set));
	CHECK(set.type == SA_TIME_DURATION && set.initialExpirationTime == HOUR && set.timerPeriodDuration == 2 * HOUR);
	OK(saTmrPeriodicTimerSkip(handle, timer));
	OK(saTmrTimerRemainingTimeGet(handle, timer, &left));
	CHECK(left > 2 * HOUR && left <= 3 * HOUR);
	OK(saTmrTimerReschedule(handle, timer, AFTER(0, SHORT), &now));
	OK(saTmrDispatch(handle, SA_DISPATCH_ONE));
	OK(saTmrDispatch(handle, SA_DISPATCH_ONE));
	CHECK(count >= 3);
}

int main(void)
{
	SaVersionT version = { 'A', 1, 1 };
	SaTimeT tick;

	OK(saTmrInitialize(&handle, NULL, &version));
	FAILS(INIT, saTmrTimerStart(handle, AFTER(1, 0), NULL, &timer, &now));
	OK(saTmrTimeGet(handle, &now));
	CHECK(is_recent(now));
	OK(saTmrClockTickGet(handle, &tick));
	CHECK(tick > 0 && tick <= SHORT);
	OK(saTmrFinalize(handle));

	OK(saTmrInitialize(&handle, &(SaTmrCallbacksT){ on_expired }, &version));
	OK(saTmrSelectionObjectGet(handle, &fd));
	FAILS(INVALID_PARAM, saTmrTimerStart(handle, AFTER(-1, 0), NULL, &timer, &now));
	FAILS(INVALID_PARAM, saTmrTimerStart(handle, &(SaTmrTimerAttributesT){ 3 }, NULL, &timer, &now));
	a_single_timer_ends_with_its_callback();
	a_cancelled_timer_has_no_callback();
	a_periodic_timer_counts_and_skips();
	OK(saTmrFinalize(handle));
	return T_END();
}
