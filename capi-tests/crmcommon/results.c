/* Prints the names, descriptions and conversions of all result codes. */
/* T_STORED */
#include "values.h"
#ifndef PACEMAKER_3
#include <crm/common/results_compat.h>
#endif

static void show(int code)
{
    /* The text for an unknown errno only lasts until the next one. */
    printf("%d: %s; %s;", code, pcmk_rc_name(code), pcmk_rc_str(code));
    printf(" %s; %s;", pcmk_errorname(code), pcmk_strerror(code));
    printf(" %s; %s;", crm_exit_name(code), crm_exit_str(code));
    printf(" %d %d %d %d", pcmk_rc2exitc(code), pcmk_rc2ocf(code), pcmk_rc2legacy(code), pcmk_legacy2rc(code));
#ifndef PACEMAKER_3
    printf(" %d; %s", crm_errno2exit(code), bz2_strerror(code));
#endif
    printf("; %s\n", pcmk_exec_status_str(code));
    for (int kind = 0; kind < 5; kind++) {
        const char *name = "unset", *description = "unset";
        int without = pcmk_result_get_strings(code, kind, NULL, NULL);
        int result = pcmk_result_get_strings(code, kind, &name, &description);

        printf("  %d %d %s; %s\n", without, result, name, description);
    }
}

int main(void)
{
    const char *early = pcmk_rc_str(pcmk_rc_no_quorum);

    for (int code = -1045; code <= -995; code++) {
        show(code);
    }
    for (int code = -260; code <= 260; code++) {
        show(code);
    }
    printf("still valid: %s\n", early);
    return 0;
}
