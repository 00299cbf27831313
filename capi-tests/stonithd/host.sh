# Adds fence agents to the system's.
set -e
here=$(dirname "$0")
mkdir -p /run/agents
for name in test plug bare stopping text failing refusing slow silent; do
	cp "$here/agent.sh" /run/agents/fence_$name
	chmod 755 /run/agents/fence_$name
done
cp "$here/agent.sh" /run/agents/fence_plain
chmod 644 /run/agents/fence_plain
printf '#!/no/such/interpreter\n' >/run/agents/fence_interpreter
chmod 755 /run/agents/fence_interpreter
mkdir /run/agents/fence_folder
ln -s fence_test /run/agents/fence_link
ln -s nowhere /run/agents/fence_dangling
[ -d /var/lib/systole/sandbox ] || exec mount -t overlay overlay -o lowerdir=/run/agents:/usr/sbin /usr/sbin

# A sandbox's node has its own /usr/sbin.
cp -a --remove-destination /run/agents/. /usr/sbin
