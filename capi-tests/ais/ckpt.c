/* libSaCkpt on one node. */
#include "ais.h"

#include <saCkpt.h>

#define ALL (SA_CKPT_CHECKPOINT_READ | SA_CKPT_CHECKPOINT_WRITE | SA_CKPT_CHECKPOINT_CREATE)
#define ID(text) (&(SaCkptSectionIdT){ strlen(text), (SaUint8T *)(text) })

typedef SaCkptCheckpointCreationAttributesT attributes_t;

/* Four sections of 16 bytes, with ids of 8 bytes and no retention. */
static const attributes_t SMALL = { SA_CKPT_WR_ALL_REPLICAS, 64, 0, 4, 16, 8 };
static SaCkptHandleT handle;
static SaCkptCheckpointHandleT checkpoint;

static void initialize(void)
{
	OK(saCkptInitialize(&handle, &(SaCkptCallbacksT){ on_open, on_result }, &(SaVersionT){ 'B', 1, 1 }));
}

/* Like the programs that were written for openais, this passes the timeout 0. */
static SaAisErrorT create(const SaNameT *name, const attributes_t *attributes)
{
	return saCkptCheckpointOpen(handle, name, attributes, ALL, 0, &checkpoint);
}

static int exists(const SaNameT *name)
{
	SaCkptCheckpointHandleT found;
	SaAisErrorT error = saCkptCheckpointOpen(handle, name, NULL, SA_CKPT_CHECKPOINT_READ, 0, &found);

	if (error == SA_AIS_ERR_NOT_EXIST)
		return 0;
	OK(error);
	OK(saCkptCheckpointClose(found));
	return 1;
}

static SaAisErrorT add(SaCkptSectionIdT *id, const char *text)
{
	return saCkptSectionCreate(checkpoint, &(SaCkptSectionCreationAttributesT){ id, SA_TIME_END }, text, strlen(text));
}

static int holds(const SaCkptSectionIdT *id, const char *text)
{
	SaCkptIOVectorElementT element = { *id };

	OK(saCkptCheckpointRead(checkpoint, &element, 1, NULL));
	int is_equal = is_text(element.dataBuffer, element.readSize, text);
	free(element.dataBuffer);
	return is_equal;
}

static int count_sections(SaCkptSectionsChosenT chosen, SaTimeT time)
{
	SaCkptSectionIterationHandleT iteration;
	SaCkptSectionDescriptorT section;
	int count = 0;

	OK(saCkptSectionIterationInitialize(checkpoint, chosen, time, &iteration));
	while (saCkptSectionIterationNext(iteration, &section) == SA_AIS_OK)
		count++;
	FAILS(NO_SECTIONS, saCkptSectionIterationNext(iteration, &section));
	OK(saCkptSectionIterationFinalize(iteration));
	return count;
}

static void creating_again_needs_equal_attributes(void)
{
	attributes_t other = SMALL;

	other.maxSections++;
	OK(create(NAME("twice"), &SMALL));
	OK(create(NAME("twice"), &SMALL));
	FAILS(EXIST, create(NAME("twice"), &other));
	FAILS(INVALID_PARAM, create(NAME("twice"), NULL));
	FAILS(INVALID_PARAM, create(NULL, &SMALL));
	FAILS(INVALID_PARAM, create(&(SaNameT){ SA_MAX_NAME_LENGTH + 1 }, &SMALL));
	FAILS(BAD_FLAGS, saCkptCheckpointOpen(handle, NAME("twice"), NULL, 8, 0, &checkpoint));
}

static void each_limit_can_be_reached_but_not_passed(void)
{
	SaCkptIOVectorElementT last = { *ID("a"), "x", 1, 15 }, beyond = { *ID("a"), "x", 1, 16 };
	SaCkptCheckpointDescriptorT status;
	attributes_t large = SMALL;

	large.checkpointSize++;
	FAILS(INVALID_PARAM, create(NAME("limits"), &large));
	OK(create(NAME("limits"), &SMALL));
	FAILS(INVALID_PARAM, add(ID("123456789"), ""));
	OK(add(ID("12345678"), ""));
	FAILS(INVALID_PARAM, add(ID("a"), "0123456789abcdefg"));
	OK(add(ID("a"), "0123456789abcdef"));
	FAILS(EXIST, add(ID("a"), ""));
	OK(saCkptCheckpointWrite(checkpoint, &last, 1, NULL));
	FAILS(INVALID_PARAM, saCkptCheckpointWrite(checkpoint, &beyond, 1, NULL));
	OK(add(ID("b"), ""));
	OK(add(ID("c"), ""));
	FAILS(NO_SPACE, add(ID("d"), ""));
	OK(saCkptSectionDelete(checkpoint, ID("c")));
	FAILS(NOT_EXIST, saCkptSectionDelete(checkpoint, ID("c")));
	OK(saCkptCheckpointStatusGet(checkpoint, &status));
	EQUAL(status.numberOfSections, 3);
	EQUAL(status.memoryUsed, 16);
	EQUAL(status.checkpointCreationAttributes.maxSectionIdSize, 8);
}

static void a_vector_stops_at_its_first_bad_element(void)
{
	char buffer[] = "--------";
	SaCkptIOVectorElementT writes[] = { { *ID("a"), "XYZ", 3, 2 }, { *ID("none"), "x", 1 }, { *ID("a"), "!", 1 } };
	SaCkptIOVectorElementT reads[] = { { *ID("a"), buffer, 8, 1 }, { *ID("none"), buffer, 8 } };
	SaUint32T bad_write = 9, bad_read = 9;

	OK(create(NAME("vector"), &SMALL));
	OK(add(ID("a"), "abc"));
	FAILS(NOT_EXIST, saCkptCheckpointWrite(checkpoint, writes, 3, &bad_write));
	CHECK(bad_write == 1 && holds(ID("a"), "abXYZ"));
	FAILS(NOT_EXIST, saCkptCheckpointRead(checkpoint, reads, 2, &bad_read));
	CHECK(bad_read == 1 && reads[0].readSize == 4 && is_text(buffer, 8, "bXYZ----"));
	FAILS(INVALID_PARAM, saCkptCheckpointWrite(checkpoint, NULL, 1, NULL));
}

/* This is cmirrord's sequence. */
static void an_unlinked_checkpoint_stays_readable(void)
{
	OK(create(NAME("bitmaps"), &SMALL));
	OK(saCkptCheckpointRetentionDurationSet(checkpoint, SA_TIME_MAX));
	OK(add(ID("sync"), "bits"));
	OK(saCkptCheckpointClose(checkpoint));
	OK(saCkptCheckpointOpen(handle, NAME("bitmaps"), NULL, SA_CKPT_CHECKPOINT_READ, 0, &checkpoint));
	OK(saCkptCheckpointUnlink(handle, NAME("bitmaps")));
	CHECK(!exists(NAME("bitmaps")) && holds(ID("sync"), "bits"));
	EQUAL(count_sections(SA_CKPT_SECTIONS_ANY, 0), 1);
	FAILS(ACCESS, add(ID("more"), ""));
	FAILS(BAD_OPERATION, saCkptCheckpointRetentionDurationSet(checkpoint, 0));
	FAILS(NOT_EXIST, saCkptCheckpointUnlink(handle, NAME("bitmaps")));
	OK(create(NAME("bitmaps"), &SMALL));
	EQUAL(count_sections(SA_CKPT_SECTIONS_ANY, 0), 0);
}

static void hold_brief(void)
{
	initialize();
	OK(create(NAME("brief"), &SMALL));
}

static void without_retention_a_checkpoint_ends_with_its_last_user(void)
{
	OK(create(NAME("brief"), &SMALL));
	OK(saCkptCheckpointClose(checkpoint));
	FAILS(BAD_HANDLE, saCkptCheckpointClose(checkpoint));
	CHECK(!exists(NAME("brief")));
	pid_t child = start_child(hold_brief);
	CHECK(exists(NAME("brief")));
	kill_child(child);
	UNTIL(!exists(NAME("brief")));
}

static void generated_ids_differ_and_can_be_read(void)
{
	SaCkptSectionIdT first = SA_CKPT_GENERATED_SECTION_ID, second = SA_CKPT_GENERATED_SECTION_ID;

	OK(create(NAME("generated"), &SMALL));
	OK(add(&first, "one"));
	OK(add(&second, "two"));
	CHECK(holds(&first, "one") && holds(&second, "two"));
	free(first.id);
	free(second.id);
}

static void iterations_choose_sections_over_several_replies(void)
{
	SaTimeT tomorrow = time_of_day() + SA_TIME_ONE_DAY;
	SaCkptSectionIterationHandleT iteration;
	SaCkptSectionDescriptorT first, second;
	char id[16];

	OK(create(NAME("many"), &(attributes_t){ SA_CKPT_WR_ALL_REPLICAS, 0, 0, 300, 16, 8 }));
	for (int n = 0; n < 257; n++) {
		sprintf(id, "%03d", n);
		OK(add(ID(id), "data"));
	}
	OK(saCkptSectionExpirationTimeSet(checkpoint, ID("000"), tomorrow));
	EQUAL(count_sections(SA_CKPT_SECTIONS_FOREVER, 0), 256);
	EQUAL(count_sections(SA_CKPT_SECTIONS_LEQ_EXPIRATION_TIME, tomorrow), 1);
	EQUAL(count_sections(SA_CKPT_SECTIONS_GEQ_EXPIRATION_TIME, tomorrow), 257);
	EQUAL(count_sections(SA_CKPT_SECTIONS_CORRUPTED, 0), 0);
	OK(saCkptSectionExpirationTimeSet(checkpoint, ID("001"), time_of_day() + SHORT));
	UNTIL(count_sections(SA_CKPT_SECTIONS_ANY, 0) == 256);

	OK(saCkptSectionOverwrite(checkpoint, ID("000"), "later", 5));
	FAILS(INVALID_PARAM, saCkptSectionIterationInitialize(checkpoint, 6, 0, &iteration));
	OK(saCkptSectionIterationInitialize(checkpoint, SA_CKPT_SECTIONS_ANY, 0, &iteration));
	OK(saCkptSectionIterationNext(iteration, &first));
	OK(saCkptSectionIterationNext(iteration, &second));
	CHECK(is_text(first.sectionId.id, first.sectionId.idLen, "000"));
	CHECK(first.sectionSize == 5 && first.expirationTime == tomorrow && first.sectionState == SA_CKPT_SECTION_VALID);
	CHECK(is_recent(first.lastUpdate) && first.lastUpdate > second.lastUpdate);
	OK(saCkptCheckpointClose(checkpoint));
	FAILS(BAD_HANDLE, saCkptSectionIterationFinalize(iteration));
}

static void a_collocated_checkpoint_needs_an_active_replica(void)
{
	attributes_t collocated = SMALL;

	collocated.creationFlags = SA_CKPT_WR_ACTIVE_REPLICA | SA_CKPT_CHECKPOINT_COLLOCATED;
	OK(saCkptCheckpointOpenAsync(handle, 1, NAME("near"), NULL, SA_CKPT_CHECKPOINT_READ));
	COMPLETES(saCkptDispatch, handle, 1, SA_AIS_ERR_NOT_EXIST);
	OK(saCkptCheckpointOpenAsync(handle, 2, NAME("near"), &collocated, ALL));
	COMPLETES(saCkptDispatch, handle, 2, SA_AIS_OK);
	checkpoint = result.handle;
	OK(add(ID("a"), ""));
	FAILS(NOT_EXIST, saCkptSectionOverwrite(checkpoint, ID("a"), "x", 1));
	OK(saCkptActiveReplicaSet(checkpoint));
	OK(saCkptSectionOverwrite(checkpoint, ID("a"), "x", 1));
	OK(saCkptCheckpointSynchronize(checkpoint, LONG));
	FAILS(TIMEOUT, saCkptCheckpointSynchronize(checkpoint, 0));
	OK(saCkptCheckpointSynchronizeAsync(checkpoint, 3));
	COMPLETES(saCkptDispatch, handle, 3, SA_AIS_OK);
	OK(create(NAME("everywhere"), &SMALL));
	FAILS(BAD_OPERATION, saCkptActiveReplicaSet(checkpoint));
	FAILS(BAD_OPERATION, saCkptCheckpointSynchronize(checkpoint, LONG));
}

static void the_default_section_holds_16_megabytes(void)
{
	enum { SIZE = 16 << 20 };
	static char text[3 * SIZE];
	SaCkptSectionIdT id = SA_CKPT_DEFAULT_SECTION_ID;

	for (int at = 0; at < SIZE; at++)
		text[at] = 1 + at % 251;
	OK(create(NAME("large"), &(attributes_t){ SA_CKPT_WR_ALL_REPLICAS, 0, 0, 1, sizeof text, 0 }));
	OK(saCkptSectionOverwrite(checkpoint, &id, text, SIZE));
	FAILS(TOO_BIG, saCkptSectionOverwrite(checkpoint, &id, text, sizeof text));
	CHECK(holds(&id, text));
}

int main(void)
{
	initialize();
	creating_again_needs_equal_attributes();
	each_limit_can_be_reached_but_not_passed();
	a_vector_stops_at_its_first_bad_element();
	an_unlinked_checkpoint_stays_readable();
	without_retention_a_checkpoint_ends_with_its_last_user();
	generated_ids_differ_and_can_be_read();
	iterations_choose_sections_over_several_replies();
	a_collocated_checkpoint_needs_an_active_replica();
	the_default_section_holds_16_megabytes();
	OK(saCkptFinalize(handle));
	FAILS(BAD_HANDLE, saCkptCheckpointClose(checkpoint));
	return T_END();
}
