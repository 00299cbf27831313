# Runs `verify` ($0) with an agent that hangs, beside a CIB manager and an attribute daemon.
set -ex
mount -t tmpfs tmpfs /usr/lib/ocf/resource.d
mkdir /usr/lib/ocf/resource.d/test
cat > /usr/lib/ocf/resource.d/test/Slow <<'END'
#!/bin/sh
[ "$1" = meta-data ] || { [ "$1 $OCF_CHECK_LEVEL $OF_USER." = 'validate-all 10 .' ] && sleep 654; }
END
chmod +x /usr/lib/ocf/resource.d/test/Slow
cibadmin --modify --allow-create --scope nodes --xml-text "<node id='1' uname='$(uname -n)'/>"
cibadmin --create --scope resources --xml-text '<primitive id="slow" class="ocf" provider="test" type="Slow">
  <operations><op id="start" name="start" interval="0" timeout="100s"/></operations></primitive>'
until attrd_updater --private --name ready --update 1; do sleep 0.1; done
is_alive() { pgrep --full '^sleep 654'; }

# A second run is refused, and a signal also ends the agent's children.
OF_USER=1 "$0" verify 2> /run/said &
until is_alive; do sleep 0.1; done
"$0" verify 2>&1 | grep 'already running'
kill $!
wait $! || grep interrupted /run/said
while is_alive; do sleep 0.1; done

cibadmin --modify --xml-text '<op id="start" timeout="1s"/>'
"$0" verify > /run/said || echo "status $?" >> /run/said
grep 'broken *slow: the agent Slow timed out after 1 s' /run/said
grep -x 'status 2' /run/said
while is_alive; do sleep 0.1; done

# A list of defects that cannot be read is not an empty one.
mkdir /run/unreadable
mkfifo /run/unreadable/cluster-status-defects
"$0" verify --journal /run/unreadable | grep 'known defects cannot be read.*not a regular file'
