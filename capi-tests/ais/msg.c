/* libSaMsg on one node. Each test leaves the queue "inbox" empty. */
#include "ais.h"

#include <saMsg.h>

#define INBOX NAME("inbox")
#define GROUP NAME("group")
#define MESSAGE(text, priority) (&(SaMsgMessageT){ 5, 6, strlen(text), NAME("me"), text, priority })

static const SaMsgQueueCreationAttributesT ATTRIBUTES = { 0, { 8 << 20, 100, 100, 4 }, 0 };
static SaMsgHandleT handle;
static SaMsgQueueHandleT inbox, notified;
static SaMsgSenderIdT sender;
static SaMsgQueueGroupNotificationT change;

static void on_group(const SaNameT *name, const SaMsgQueueGroupNotificationBufferT *list, SaUint32T members,
		     SaAisErrorT error)
{
	OK(error);
	CHECK(is_name(name, "group") && list->numberOfItems == 1 && members == 1);
	change = list->notification[0];
}

static void on_message(SaMsgQueueHandleT queue)
{
	notified = queue;
}

/* Takes a message, in memory that the library allocates. Returns whether it has this text. */
static int takes(SaMsgQueueHandleT queue, const char *text)
{
	SaMsgMessageT message = { 0 };

	OK(saMsgMessageGet(queue, &message, NULL, &sender, LONG));
	int is_equal = is_text(message.data, message.size, text);
	OK(saMsgMessageDataFree(handle, message.data));
	return is_equal;
}

static SaUint64T limit(SaMsgLimitIdT id)
{
	SaLimitValueT value;

	OK(saMsgLimitGet(handle, id, &value));
	return value.uint64Value;
}

static void messages_come_by_priority_and_wait_for_enough_room(void)
{
	char text[8];
	SaNameT name;
	SaMsgMessageT message = { .size = 3, .senderName = &name, .data = text };
	SaMsgQueueStatusT status;
	SaTimeT sent;

	OK(saMsgMessageSend(handle, INBOX, MESSAGE("slow", 3), LONG));
	FAILS(QUEUE_FULL, saMsgMessageSend(handle, INBOX, MESSAGE("x", 3), LONG));
	FAILS(INVALID_PARAM, saMsgMessageSend(handle, INBOX, MESSAGE("x", 4), LONG));
	OK(saMsgMessageSend(handle, INBOX, MESSAGE("urgent", 1), LONG));
	OK(saMsgQueueStatusGet(handle, INBOX, &status));
	SaMsgQueueUsageT usage = status.saMsgQueueUsage[1];
	CHECK(usage.queueSize == 100 && usage.queueUsed == 6 && usage.numberOfMessages == 1);
	CHECK(takes(inbox, "urgent"));
	FAILS(NO_SPACE, saMsgMessageGet(inbox, &message, &sent, &sender, LONG));
	EQUAL(message.size, 4);
	OK(saMsgMessageGet(inbox, &message, &sent, &sender, 0));
	CHECK(is_text(text, message.size, "slow") && message.type == 5 && message.version == 6 && message.priority == 3);
	CHECK(is_name(&name, "me") && is_recent(sent) && sender == 0);
	FAILS(TIMEOUT, saMsgMessageGet(inbox, &message, NULL, &sender, SHORT));
}

static void the_reported_limits_are_the_real_ones(void)
{
	SaMsgQueueCreationAttributesT large = { 0, { limit(SA_MSG_MAX_PRIORITY_AREA_SIZE_ID) + 1 } };
	SaSizeT most = limit(SA_MSG_MAX_MESSAGE_SIZE_ID);
	char *text = memset(calloc(most + 2, 1), 'x', most + 1);
	SaMsgQueueHandleT queue;
	SaUint32T metadata;

	CHECK(most >= 1 << 20);
	FAILS(TOO_BIG, saMsgMessageSend(handle, INBOX, MESSAGE(text, 0), LONG));
	OK(saMsgMessageSend(handle, INBOX, MESSAGE(text + 1, 0), LONG));
	CHECK(takes(inbox, text + 1));
	free(text);
	FAILS(TOO_BIG, saMsgQueueOpen(handle, NAME("large"), &large, SA_MSG_QUEUE_CREATE, LONG, &queue));
	large.size[0]--;
	OK(saMsgQueueOpen(handle, NAME("large"), &large, SA_MSG_QUEUE_CREATE, LONG, &queue));
	OK(saMsgMetadataSizeGet(handle, &metadata));
	EQUAL(metadata, 128);
}

static void thresholds_must_fit_the_queue(void)
{
	SaMsgQueueThresholdsT set = { { 9, 8, 7, 4 }, { 4, 3, 2, 1 } }, found;

	OK(saMsgQueueCapacityThresholdsSet(inbox, &set));
	OK(saMsgQueueCapacityThresholdsGet(inbox, &found));
	EQUAL(memcmp(&set, &found, sizeof set), 0);
	set.capacityReached[3]++;
	FAILS(INVALID_PARAM, saMsgQueueCapacityThresholdsSet(inbox, &set));
}

static void *wait_in_vain(void *unused)
{
	FAILS(INTERRUPT, saMsgMessageGet(inbox, &(SaMsgMessageT){ 0 }, NULL, &sender, SA_TIME_MAX));
	return NULL;
}

static void cancelling_ends_the_wait_of_another_thread(void)
{
	FAILS(NOT_EXIST, saMsgMessageCancel(inbox));
	pthread_t thread = start_thread(wait_in_vain);
	UNTIL(saMsgMessageCancel(inbox) == SA_AIS_OK);
	pthread_join(thread, NULL);
}

static void *ask_twice(void *unused)
{
	char text[] = "ping";
	SaMsgMessageT *both = MESSAGE(text, 0), reply = { 0 };
	SaTimeT sent;

	OK(saMsgMessageSendReceive(handle, INBOX, both, both, &sent, LONG));
	CHECK(is_text(text, both->size, "ok") && is_recent(sent));
	OK(saMsgMessageSendReceive(handle, INBOX, MESSAGE("again", 0), &reply, NULL, LONG));
	CHECK(is_text(reply.data, reply.size, "any length"));
	OK(saMsgMessageDataFree(handle, reply.data));
	return NULL;
}

static void a_waiting_sender_gets_one_reply(void)
{
	pthread_t thread = start_thread(ask_twice);

	CHECK(takes(inbox, "ping"));
	FAILS(NO_SPACE, saMsgMessageReply(handle, MESSAGE("too long", 0), &sender, LONG));
	OK(saMsgMessageReply(handle, MESSAGE("ok", 0), &sender, LONG));
	FAILS(NOT_EXIST, saMsgMessageReply(handle, MESSAGE("ok", 0), &sender, LONG));
	CHECK(takes(inbox, "again"));
	OK(saMsgMessageReplyAsync(handle, 1, MESSAGE("any length", 0), &sender, SA_MSG_MESSAGE_DELIVERED_ACK));
	COMPLETES(saMsgDispatch, handle, 1, SA_AIS_OK);
	pthread_join(thread, NULL);
}

static void a_queue_has_one_receiver_and_keeps_messages_for_the_next(void)
{
	SaMsgQueueHandleT queue;

	OK(saMsgQueueOpenAsync(handle, 2, NAME("kept"), &ATTRIBUTES, SA_MSG_QUEUE_CREATE | SA_MSG_QUEUE_RECEIVE_CALLBACK));
	COMPLETES(saMsgDispatch, handle, 2, SA_AIS_OK);
	FAILS(BUSY, saMsgQueueOpen(handle, NAME("kept"), NULL, 0, LONG, &queue));
	OK(saMsgMessageSendAsync(handle, 3, NAME("kept"), MESSAGE("note", 0), 0));
	OK(saMsgDispatch(handle, SA_DISPATCH_ONE));
	EQUAL(notified, result.handle);
	OK(saMsgQueueRetentionTimeSet(notified, &(SaTimeT){ SA_TIME_ONE_HOUR }));
	OK(saMsgQueueClose(notified));
	OK(saMsgQueueOpen(handle, NAME("kept"), NULL, 0, LONG, &queue));
	OK(saMsgQueueUnlink(handle, NAME("kept")));
	CHECK(takes(queue, "note"));
	OK(saMsgMessageSendAsync(handle, 4, NAME("kept"), MESSAGE("late", 0), SA_MSG_MESSAGE_DELIVERED_ACK));
	COMPLETES(saMsgDispatch, handle, 4, SA_AIS_ERR_NOT_EXIST);
}

static void without_an_acknowledgement_the_call_reports_a_loss(void)
{
	FAILS(NOT_EXIST, saMsgMessageSendAsync(handle, 0, NAME("none"), MESSAGE("lost", 0), 0));
	OK(saMsgMessageSendAsync(handle, 0, INBOX, MESSAGE("full", 3), 0));
	FAILS(QUEUE_FULL, saMsgMessageSendAsync(handle, 0, INBOX, MESSAGE("lost", 3), 0));
	CHECK(takes(inbox, "full"));
	FAILS(NOT_EXIST, saMsgMessageReplyAsync(handle, 0, MESSAGE("lost", 0), &(SaMsgSenderIdT){ 1 }, 0));
}

static void a_group_spreads_messages_and_reports_its_members(SaMsgQueueGroupPolicyT policy)
{
	SaMsgQueueGroupNotificationBufferT all = { 0 }, small = { 1, &change };
	SaMsgQueueHandleT second;

	OK(saMsgQueueOpen(handle, NAME("second"), &ATTRIBUTES, SA_MSG_QUEUE_CREATE, LONG, &second));
	OK(saMsgQueueGroupCreate(handle, GROUP, policy));
	FAILS(QUEUE_NOT_AVAILABLE, saMsgMessageSend(handle, GROUP, MESSAGE("job", 1), LONG));
	OK(saMsgQueueGroupInsert(handle, GROUP, INBOX));
	FAILS(EXIST, saMsgQueueGroupInsert(handle, GROUP, INBOX));
	OK(saMsgQueueGroupInsert(handle, GROUP, NAME("second")));
	for (int n = policy == SA_MSG_QUEUE_GROUP_BROADCAST ? 1 : 2; n > 0; n--)
		OK(saMsgMessageSend(handle, GROUP, MESSAGE("job", 1), LONG));
	CHECK(takes(inbox, "job") && takes(second, "job"));

	FAILS(NO_SPACE, saMsgQueueGroupTrack(handle, GROUP, SA_TRACK_CURRENT, &small));
	EQUAL(small.numberOfItems, 2);
	OK(saMsgQueueGroupTrack(handle, GROUP, SA_TRACK_CURRENT | SA_TRACK_CHANGES_ONLY, &all));
	CHECK(all.numberOfItems == 2 && all.queueGroupPolicy == policy);
	CHECK(is_name(&all.notification[1].member.queueName, "second"));
	OK(saMsgQueueGroupNotificationFree(handle, all.notification));
	OK(saMsgQueueGroupRemove(handle, GROUP, INBOX));
	OK(saMsgDispatch(handle, SA_DISPATCH_ONE));
	CHECK(change.change == SA_MSG_QUEUE_GROUP_REMOVED && is_name(&change.member.queueName, "inbox"));
	OK(saMsgQueueGroupTrackStop(handle, GROUP));
	FAILS(NOT_EXIST, saMsgQueueGroupTrackStop(handle, GROUP));
	OK(saMsgQueueGroupDelete(handle, GROUP));
	FAILS(NOT_EXIST, saMsgQueueGroupDelete(handle, GROUP));
	OK(saMsgQueueClose(second));
}

int main(void)
{
	OK(saMsgInitialize(&handle, &(SaMsgCallbacksT){ on_open, on_group, on_result, on_message }, &(SaVersionT){ 'B', 3, 1 }));
	FAILS(INVALID_PARAM, saMsgQueueOpen(handle, INBOX, NULL, SA_MSG_QUEUE_CREATE, 0, &inbox));
	OK(saMsgQueueOpen(handle, INBOX, &ATTRIBUTES, SA_MSG_QUEUE_CREATE, 0, &inbox));
	messages_come_by_priority_and_wait_for_enough_room();
	the_reported_limits_are_the_real_ones();
	thresholds_must_fit_the_queue();
	cancelling_ends_the_wait_of_another_thread();
	a_waiting_sender_gets_one_reply();
	a_queue_has_one_receiver_and_keeps_messages_for_the_next();
	without_an_acknowledgement_the_call_reports_a_loss();
	for (int policy = SA_MSG_QUEUE_GROUP_ROUND_ROBIN; policy <= SA_MSG_QUEUE_GROUP_BROADCAST; policy++)
		a_group_spreads_messages_and_reports_its_members(policy);
	OK(saMsgFinalize(handle));
	return T_END();
}
