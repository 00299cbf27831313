/* What the programs for results, strings, operations and times share. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <crm/crm.h>
#include <crm/common/util.h>

/* Runs a statement for each element of an array. */
#define EACH(index, array) for (size_t index = 0; index < G_N_ELEMENTS(array); index++)

static inline const char *shown(const char *text)
{
    return text == NULL ? "(null)" : text;
}

/* Prints a string after a blank, and frees it. */
static inline void take(char *text)
{
    printf(" [%s]", shown(text));
    free(text);
}
