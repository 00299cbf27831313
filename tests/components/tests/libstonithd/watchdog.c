/* Shows which nodes fence themselves by their watchdog. */
#include <glib.h>
#include <stdio.h>

extern gboolean stonith__watchdog_fencing_enabled_for_node(const char *node);

int main(int argc, char **argv)
{
	for (int i = 1; i < argc; i++)
		printf("%s: %d\n", argv[i], stonith__watchdog_fencing_enabled_for_node(argv[i]));
	return 0;
}
