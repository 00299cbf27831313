unset LD_LIBRARY_PATH; exec >/run/said 2>&1
there() { nsenter -t $(pgrep -x pacemaker-remot) -n -- timeout 60 "$@"; end=$?; echo "$1: $end"; return $end; }
there cibadmin -Q -o nodes
there cibadmin -C -o resources -X '<primitive id="a" class="ocf" provider="heartbeat" type="Dummy"/>'
there cibadmin -C -o resources -X '<primitive id="a" class="ocf" provider="heartbeat" type="Dummy"/>'
there cibadmin -Q -o resources
there crm_attribute -n x -v y
there crm_attribute -n x -q -G
there cibadmin -D -o resources -X '<primitive id="a"/>'
# the controller isn't running; crmadmin notices this sooner or later
there crmadmin -S n1 >/dev/null 2>&1 || echo crmadmin failed
kill $(pgrep -x pacemaker-remot)
