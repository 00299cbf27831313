set -e
all=$(findmnt --noheadings --types cgroup2 --output TARGET | head -n 1)
groups=$(mktemp --directory "$all/systole-$(hostname)-XXXXXX")
chmod 755 "$groups"
echo $$ > "$groups/cgroup.procs"
unshare --mount --pid --cgroup --fork --kill-child sh -ec "$0" "$1" &
until first=$(cat /proc/$!/task/$!/children) && [ -n "$first" ]; do sleep 0.05; done
echo $first > /run/machine
wait || true
echo $$ > "$all/cgroup.procs"
find "$groups" -depth -type d -exec rmdir {} \;
