/* Lists the cluster's nodes with libpacemaker, whose functions report in XML. Usage: nodes */
#include <crm/crm.h>
#include <pacemaker.h>
#include <stdio.h>

int main(int argc, char **argv)
{
    xmlNodePtr report = NULL;

    crm_log_preinit("nodes", argc, argv);
    int result = pcmk_list_nodes(&report, NULL);
    if (result != pcmk_rc_ok) {
        fprintf(stderr, "Cannot list the nodes: %s\n", pcmk_rc_str(result));
        return 1;
    }

    xmlDocFormatDump(stdout, report->doc, 1);
    return 0;
}
