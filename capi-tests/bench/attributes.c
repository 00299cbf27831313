/*
 * Changes transient attributes of the local node at a steady rate, until it is killed. Each change has its own connection, as
 * with attrd_updater, which would need too much CPU time to start. Prints a line for each change that was accepted.
 *
 *   attributes MILLISECONDS BYTES
 */
#include <crm/crm.h>
#include <glib.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

/* The attribute daemon merges the changes of one attribute while it writes. */
#define NAMES 10

/* libcrmcommon has no public function for this. */
#define UPDATE_VALUE (1 << 3)
int pcmk__attrd_api_update(void *api, const char *node, const char *name, const char *value, const char *dampen,
			   const char *set, const char *user, uint32_t options);

int main(int argc, char **argv)
{
	if (argc != 3)
		return 2;
	crm_xml_init();

	for (gint64 change = 0, due = g_get_monotonic_time();; change++) {
		char *name = g_strdup_printf("load%d", (int)(change % NAMES));
		char *value = g_strdup_printf("%0*" G_GINT64_FORMAT, atoi(argv[2]), due);

		if (pcmk__attrd_api_update(NULL, NULL, name, value, NULL, NULL, NULL, UPDATE_VALUE) == pcmk_rc_ok)
			puts("changed");
		fflush(stdout);
		g_free(name);
		g_free(value);

		due += atoi(argv[1]) * 1000;
		gint64 left = due - g_get_monotonic_time();
		if (left > 0)
			g_usleep(left);
	}
}
