/* T_VARIANTS native file */
#include "common.h"

#define NODE(id) { "nodes", "<node id=\"" id "\" uname=\"n" id "\" type=\"member\"/>" }

/* Makes the same changes with each option: some options leave the CIB unchanged, and some return output. */
int main(int argc, char **argv)
{
	/* not cib_discard_reply: the reference's manager then sends no reply, and the client waits for two minutes */
	static const int options[] = {
		cib_verbose, cib_multiple, cib_can_create, cib_no_children, cib_xpath_address, IN_2_1(cib_mixed_update,)
		cib_scope_local, cib_dryrun, cib_no_mtime, IN_2_1(cib_zero_copy,) cib_inhibit_notify, IN_2_1(cib_inhibit_bcast,)
		cib_force_diff, cib_dryrun | cib_can_create, cib_scope_local | cib_inhibit_notify, (int) 0x40000000,
	};
	cib_t *cib = started(argc, argv);

	for (size_t i = 0; i < sizeof(options) / sizeof(*options); i++) {
		struct change change = NODE("7");

#ifndef PACEMAKER_3
		/* the reference frees the CIB that it returns, and then continues to use it */
		if (options[i] == cib_zero_copy && cib->variant == cib_file)
			continue;
#endif
		printf("options %#x\n", options[i]);
		try_changes(cib, cib->cmds->create, &change, 1, options[i]);
		try_changes(cib, cib->cmds->modify, &change, 1, options[i]);
		try_changes(cib, cib->cmds->remove, &change, 1, options[i]);
	}
	return ended(cib);
}
