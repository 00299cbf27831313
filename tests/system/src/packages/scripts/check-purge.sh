mkdir -p /var/lib/cluster-status
(until [ -e /run/purged ]; do
  for program in "$0" "$@"; do [ -x $program ] || echo $program is missing; done
  sleep 0.01
done) > /run/gaps &
apt-get purge -qy 'systole-*' || echo the purge has failed > /run/failure
touch /run/purged
wait
! sort -u /run/gaps | grep . >&2 && [ ! -e /run/failure ] && [ ! -e /var/lib/cluster-status ]
