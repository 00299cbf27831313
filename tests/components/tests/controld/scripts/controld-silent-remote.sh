head --bytes=4096 /dev/urandom > /run/key
install --group=haclient --mode=640 /run/key /etc/pacemaker/authkey
python3 -c 'import socket, time; server = socket.create_server(("127.0.0.1", 3121)); time.sleep(90)' > /dev/null 2>&1 &
for try in $(seq 100); do ss --no-header --listening --tcp 'sport = 3121' | grep -q . && break; sleep 0.1; done
cibadmin --create --scope resources --xml-text '<primitive id="far" class="ocf" provider="pacemaker" type="remote">
  <instance_attributes id="i"><nvpair id="s" name="server" value="127.0.0.1"/></instance_attributes>
  <operations><op id="t" name="start" interval="0" timeout="15s"/></operations></primitive>'
for try in $(seq 200); do cibadmin --query --xpath '//lrm_rsc_op[@id="far_last_failure_0"]' && break; sleep 0.3; done
