# Adds the service $0 to this host, and kills it early in, halfway through and late in its monitor's interval.
case $0 in
nginx)
  echo 'pid /run/nginx.pid; error_log /run/nginx.log; events {} http { access_log off; server { return 200; } }' >/run/nginx.conf
  agent='class="ocf" provider="heartbeat" type="nginx"' parameters=configfile=/run/nginx.conf
  interval=10 watched=/run/nginx.pid
  processes='^nginx:'
  serves() { curl --silent --fail --noproxy '*' localhost; }
  ;;
Redis)
  mkdir /run/redis
  mount -t tmpfs tmpfs /var/log/redis
  echo 'dir /run/redis' >/run/redis.conf
  agent='class="ocf" provider="heartbeat" type="redis"' parameters='config=/run/redis.conf user=root'
  interval=45 watched=/run/redis/redis-server.pid
  processes='redis-server .*:6379$'
  serves() { redis-cli ping; }
  ;;
systemd_unit)
  # systemd has its own root directory.
  run=/proc/$(cat /run/machine)/root/run
  ln -s "$run/dbus" "$run/systemd" /run
  printf '[Service]\nExecStart=/usr/bin/redis-server --port 6380 --dir /run\n' >/run/systemd/system/cache.service
  agent='class="systemd" type="cache"' parameters=''
  interval=60 watched=true
  processes='redis-server .*:6380$'
  serves() { redis-cli -p 6380 ping; }
  ;;
esac

nvpair() { echo "<nvpair id='$0-$1' name='$1' value='$2'/>"; }

await_service() {
  until serves >/dev/null 2>&1; do sleep 0.02; done
}

crm_attribute --name stonith-enabled --update false
cibadmin --modify --allow-create --scope configuration --xml-pipe <<END
<configuration>
  <resources><primitive id="$0" $agent>
    <instance_attributes id="$0-parameters">$(for pair in $parameters; do nvpair "${pair%%=*}" "${pair#*=}"; done)</instance_attributes>
    <meta_attributes id="$0-meta">$(nvpair monitor-on-exit "$watched")</meta_attributes>
    <operations><op id="$0-monitor" name="monitor" interval="${interval}s" timeout="100s"/></operations>
  </primitive></resources>
  <constraints><rsc_location id="$0-home" rsc="$0" node="$(uname -n)" score="INFINITY" resource-discovery="exclusive"/></constraints>
</configuration>
END
await_service

for sixths in 1 3 5; do
  sleep "$((interval * sixths * 1000 / 6))e-3"
  begin=$(date +%s%3N)
  pkill -KILL --full "$processes"
  sleep 0.02
  await_service
  echo "$0,_monitored_every_${interval}_s:_downtime,_s 0 $(($(date +%s%3N) - begin))e-3"
done
