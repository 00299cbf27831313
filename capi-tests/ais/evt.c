/* libSaEvt on one node. */
#include "ais.h"

#include <saEvt.h>

#define ALL (SA_EVT_CHANNEL_PUBLISHER | SA_EVT_CHANNEL_SUBSCRIBER | SA_EVT_CHANNEL_CREATE)
#define PATTERN(text) { 0, strlen(text), (SaUint8T *)(text) }

static SaEvtHandleT handle;
static SaEvtChannelHandleT channel;
static SaEvtEventHandleT event;
static SaEvtEventIdT published;
/* The callbacks of the latest receive(). Like Asterisk, this program leaves most events to saEvtChannelClose(). */
static struct {
	SaEvtEventHandleT event;
	SaEvtSubscriptionIdT subscription;
	SaSizeT size;
} received[3002];
static int count;

static void on_event(SaEvtSubscriptionIdT subscription, SaEvtEventHandleT delivered, SaSizeT size)
{
	received[count].event = delivered;
	received[count].subscription = subscription;
	received[count++].size = size;
}

static int receive(void)
{
	count = 0;
	OK(saEvtDispatch(handle, SA_DISPATCH_ALL));
	return count;
}

static void open_channel(const SaNameT *name)
{
	OK(saEvtChannelOpen(handle, name, ALL, 0, &channel));
	OK(saEvtEventAllocate(channel, &event));
}

static SaAisErrorT subscribe(SaEvtSubscriptionIdT id, SaEvtEventFilterTypeT type, const char *text)
{
	return saEvtEventSubscribe(channel, &(SaEvtEventFilterArrayT){ 1, &(SaEvtEventFilterT){ type, PATTERN(text) } }, id);
}

static void publish(const char *topic, SaEvtEventPriorityT priority, SaTimeT retention)
{
	SaEvtEventPatternT patterns[] = { PATTERN(topic), PATTERN("second") };

	OK(saEvtEventAttributesSet(event, &(SaEvtEventPatternArrayT){ 0, 2, patterns }, priority, retention, NAME("me")));
	OK(saEvtEventPublish(event, "data", 4, &published));
}

/* Checks an event's id and first pattern, in memory that the library allocates. */
static void check_event(SaEvtEventHandleT delivered, SaEvtEventIdT id, const char *topic)
{
	SaEvtEventPatternArrayT array = { 0 };
	SaEvtEventIdT found;

	OK(saEvtEventAttributesGet(delivered, &array, NULL, NULL, NULL, NULL, &found));
	EQUAL(found, id);
	CHECK(is_text(array.patterns->pattern, array.patterns->patternSize, topic));
	for (SaSizeT n = 0; n < array.patternsNumber; n++)
		free(array.patterns[n].pattern);
	free(array.patterns);
}

static void two_matching_subscriptions_give_one_delivery(void)
{
	open_channel(NAME("filters"));
	OK(subscribe(1, SA_EVT_PREFIX_FILTER, "disk"));
	OK(subscribe(2, SA_EVT_SUFFIX_FILTER, "full"));
	OK(subscribe(3, SA_EVT_EXACT_FILTER, "fan"));
	FAILS(EXIST, subscribe(3, SA_EVT_EXACT_FILTER, ""));
	FAILS(INVALID_PARAM, subscribe(4, 5, ""));
	publish("disk full", 1, 0);
	publish("full disk", 1, 0);
	publish("fans", 1, 0);
	EQUAL(receive(), 1);
	OK(saEvtEventUnsubscribe(channel, 1));
	FAILS(NOT_EXIST, saEvtEventUnsubscribe(channel, 1));
	publish("disk", 1, 0);
	publish("log full", 1, 0);
	publish("fan", 1, 0);
	EQUAL(receive(), 2);
	CHECK(received[0].subscription == 2 && received[1].subscription == 3);
}

static void a_retained_event_reaches_later_subscribers_with_its_attributes(void)
{
	SaUint8T text[] = "-----";
	SaEvtEventPatternArrayT small = { 1, 0, &(SaEvtEventPatternT){ 2, 0, text } };
	SaEvtEventPriorityT priority;
	SaTimeT retention, time;
	SaSizeT size = 3;
	SaNameT publisher;

	open_channel(NAME("retained"));
	publish("cleared", 2, SA_TIME_ONE_HOUR);
	OK(saEvtEventRetentionTimeClear(channel, published));
	FAILS(NOT_EXIST, saEvtEventRetentionTimeClear(channel, published));
	FAILS(INVALID_PARAM, saEvtEventRetentionTimeClear(channel, SA_EVT_EVENTID_LOST));
	publish("kept", 2, SA_TIME_ONE_HOUR);
	OK(subscribe(1, SA_EVT_PASS_ALL_FILTER, ""));
	EQUAL(receive(), 1);

	SaEvtEventHandleT got = received[0].event;
	check_event(got, published, "kept");
	FAILS(NO_SPACE, saEvtEventAttributesGet(got, &small, &priority, &retention, &publisher, &time, NULL));
	CHECK(small.patternsNumber == 2 && small.patterns->patternSize == 4 && is_text(text, 5, "ke---"));
	CHECK(priority == 2 && retention == SA_TIME_ONE_HOUR && is_name(&publisher, "me") && is_recent(time));
	FAILS(NO_SPACE, saEvtEventDataGet(got, text, &size));
	CHECK(size == 4 && is_text(text, 5, "dat--"));
	OK(saEvtEventDataGet(got, text, &size));
	CHECK(is_text(text, size, "data"));
	FAILS(BAD_HANDLE, saEvtEventDataGet(event, text, &size));
	FAILS(ACCESS, saEvtEventAttributesSet(got, NULL, 0, 0, NULL));
	FAILS(INVALID_PARAM, saEvtEventAttributesSet(event, NULL, 4, 0, NULL));
	OK(saEvtEventFree(got));
	FAILS(BAD_HANDLE, saEvtEventFree(got));
	OK(saEvtChannelUnlink(handle, NAME("retained")));
	FAILS(NOT_EXIST, saEvtChannelOpen(handle, NAME("retained"), 0, LONG, &channel));
}

static void data_ends_at_64_kilobytes(void)
{
	static char data[SA_EVT_DATA_MAX_LEN + 1];

	open_channel(NAME("large"));
	OK(subscribe(1, SA_EVT_PASS_ALL_FILTER, ""));
	FAILS(TOO_BIG, saEvtEventPublish(event, data, sizeof data, &published));
	OK(saEvtEventPublish(event, data, sizeof data - 1, &published));
	EQUAL(receive(), 1);
	EQUAL(received[0].size, 65536);
}

static void a_slow_subscriber_loses_low_priorities_and_is_told(void)
{
	open_channel(NAME("flood"));
	OK(subscribe(1, SA_EVT_PASS_ALL_FILTER, ""));
	for (int n = 0; n < 3000; n++)
		publish("noise", SA_EVT_LOWEST_PRIORITY, 0);
	publish("alarm", SA_EVT_HIGHEST_PRIORITY, 0);
	EQUAL(receive(), 1 + 1000);
	check_event(received[0].event, SA_EVT_EVENTID_LOST, SA_EVT_LOST_EVENT);
	check_event(received[1].event, published, "alarm");
	publish("unread", 0, 0);
	OK(saEvtChannelClose(channel));
	FAILS(BAD_HANDLE, saEvtEventFree(received[1].event));
	EQUAL(receive(), 0);
}

static void a_handle_has_only_the_rights_of_its_flags(void)
{
	FAILS(BAD_FLAGS, saEvtChannelOpenAsync(handle, 5, NAME("rights"), 8));
	OK(saEvtChannelOpenAsync(handle, 5, NAME("rights"), SA_EVT_CHANNEL_CREATE));
	COMPLETES(saEvtDispatch, handle, 5, SA_AIS_OK);
	channel = result.handle;
	FAILS(ACCESS, subscribe(1, SA_EVT_PASS_ALL_FILTER, ""));
	OK(saEvtEventAllocate(channel, &event));
	FAILS(ACCESS, saEvtEventPublish(event, NULL, 0, &published));
}

int main(void)
{
	OK(saEvtInitialize(&handle, &(SaEvtCallbacksT){ on_open, on_event }, &(SaVersionT){ 'B', 1, 1 }));
	two_matching_subscriptions_give_one_delivery();
	a_retained_event_reaches_later_subscribers_with_its_attributes();
	data_ends_at_64_kilobytes();
	a_slow_subscriber_loses_low_priorities_and_is_told();
	a_handle_has_only_the_rights_of_its_flags();
	OK(saEvtFinalize(handle));
	FAILS(BAD_HANDLE, saEvtEventFree(event));
	return T_END();
}
