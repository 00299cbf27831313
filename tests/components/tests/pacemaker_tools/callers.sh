# Lets crmsh and pcs run crm_simulate, and prints what they make of it. $1 is a file with a CIB.
exec 2>&1
export CIB_file="$1" CIB_shadow_dir=/run HOME=/run TERM=dumb PAGER=cat
printf '%s\n' "cibstatus load $1" 'cibstatus run nograph' 'cibstatus simulate nograph scores utilization' \
    'cibstatus node node1 offline' 'cibstatus simulate nograph' 'ptest nograph scores utilization' | crm configure
crm resource scores
/usr/bin/python3 - "$1" <<'PYTHON'
import subprocess, sys
from lxml import etree
from pcs.lib.pacemaker import live, simulate

class Runner:
    def run(self, arguments, stdin_string=None):
        result = subprocess.run(arguments, input=stdin_string, capture_output=True, text=True)
        return result.stdout, result.stderr, result.returncode

text, transitions, cib = live.simulate_cib(Runner(), etree.parse(sys.argv[1]).getroot())
operations = simulate.get_operations_from_transitions(transitions)
print(text, *operations, simulate.get_resources_left_stopped(operations), len(cib.findall(".//lrm_rsc_op")), sep="\n")
PYTHON
