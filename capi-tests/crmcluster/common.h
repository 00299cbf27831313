/* What the programs share. They print each line at once, because the test waits for some. */
#include <crm_config.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <corosync/cpg.h>
#include <crm/cluster.h>
#include <crm/crm.h>

/* Runs the main loop until a condition holds. */
#define UNTIL(condition) while (!(condition)) g_main_context_iteration(NULL, TRUE)

static inline const char *shown(const char *text)
{
    return text == NULL ? "(null)" : text;
}

static inline void begin(const char *name)
{
    setvbuf(stdout, NULL, _IOLBF, 0);
    crm_system_name = strdup(name);
}
