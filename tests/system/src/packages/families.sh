# Uses the installed packages of Heartbeat and AIS. corosync runs.
await() {
  timeout 120 sh -c "until $1; do sleep 0.2; done" > /dev/null 2>&1 || { echo "not in time: $1" >&2; tail /run/*.log >&2; exit 1; }
}

# Builds /run/user from a pkg-config module, a header, declarations and a condition. The condition decides the exit code.
build() {
  printf '#include <%s>\nint main(void) { %s; return !(%s); }\n' "$2" "$3" "$4" |
    cc -Wall -Werror -xc - -o /run/user $(pkg-config --cflags --libs "$1")
}

for program in heartbeat ccm; do
  test -x /usr/libexec/heartbeat/$program.debian
  cmp -s /usr/libexec/heartbeat/$program /usr/libexec/heartbeat/$program.debian && exit 1
done
for library in hbclient ccmclient clm; do
  ldd /usr/bin/cl_status /usr/libexec/heartbeat/clmtest | grep -q "/systole/lib$library.so.1"
done
for agent in /usr/lib/ocf/resource.d/systole/*; do
  OCF_ROOT=/usr/lib/ocf "$agent" meta-data | grep -q '<resource-agent'
done
heartbeat-convert --help

cp -a /etc/ha.d /run/ha.d
mount --bind /run/ha.d /etc/ha.d
mount -t tmpfs -o mode=755 tmpfs /var/lib/heartbeat
install -d -m 750 -o hacluster -g haclient /run/heartbeat /run/heartbeat/ccm
printf '%s\n' 'logfile /run/heartbeat.log' 'realtime off' 'keepalive 200ms' 'ucast lo 127.0.0.1' "node $(hostname)" \
  'auto_failback off' 'respawn hacluster /usr/libexec/heartbeat/ccm' > /etc/ha.d/ha.cf
printf 'auth 1\n1 sha1 key\n' | install -m 600 /dev/stdin /etc/ha.d/authkeys
: > /etc/ha.d/haresources
/usr/libexec/heartbeat/heartbeat -f >> /run/heartbeat.log 2>&1 &
await "cl_status nodestatus $(hostname) | grep -x active"
build hbclient hb_api.h 'll_cluster_t *c = ll_cluster_new("heartbeat")' 'c->llc_ops->signon(c, NULL) == HA_OK'
await 'setpriv --regid haclient --clear-groups /run/user'
build ccmclient ocf/oc_event.h 'oc_ev_t *token' 'oc_ev_register(&token) == 0'
/run/user
build clm saf/ais.h "SaClmHandleT h; SaClmCallbacksT c = {0}; SaVersionT v = {'A', 1, 1}" 'saClmInitialize(&h, &c, &v) == SA_OK'
await /run/user
timeout 120 /usr/libexec/heartbeat/heartbeat -k
umount --lazy /etc/ha.d /var/lib/heartbeat

# shellcheck disable=SC2091 # the command of the unit
$(sed -n 's/^ExecStart=\([^$]*\).*/\1/p' /lib/systemd/system/aisd.service) > /run/aisd.log 2>&1 &
for service in Amf:B:1 Ckpt:B:1 Clm:B:1 Evt:B:1 Lck:B:3 Msg:B:3 Tmr:A:1; do
  set -- $(echo $service | tr : ' ')
  build libSa$1 sa$1.h "Sa$1HandleT h; SaVersionT v = {'$2', $3, 1}" "sa$1Initialize(&h, 0, &v) == SA_AIS_OK"
  await /run/user
done
kill $!
