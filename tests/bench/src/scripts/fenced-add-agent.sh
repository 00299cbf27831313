set -e
mkdir /run/agents
cp "$0" /run/agents/fence_bench
mount -t overlay overlay -o lowerdir=/run/agents:/usr/sbin /usr/sbin
