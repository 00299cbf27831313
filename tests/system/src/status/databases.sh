# Sets up and breaks a pair of databases on the virtual hosts n1 and n2. The caller appends the name of a function.
# $PRIMARY is the address of n1. Each `break_` function has a `repair_` function, and both run on n2.
data=/run/db/data
cd /

prepare() {
  mkdir -p /run/db
  mount -t tmpfs -o size=400m,mode=755 tmpfs /run/db
  install -d -o "$1" -m 700 $data
}
await_score() { until [ "$(crm_attribute -Gq -N n2 -n master-db -l "$1")" -gt 0 ]; do sleep 1; done; }
# With no byte left, PostgreSQL would crash at some point, and the cluster would notice that by itself.
break_space() { fallocate --length $(($(df -k --output=avail /run/db | tail -n 1) - 2048))K /run/db/filler; }
repair_space() { rm /run/db/filler; }

pg() { runuser -u postgres -- "/usr/lib/postgresql/15/bin/$1" "${@:2}"; }
pg_set() { pg psql -qc "alter system $1" -c 'select pg_reload_conf()'; }
postgresql_create() {
  prepare postgres
  install -d -o postgres /run/postgresql
  echo "primary_conninfo = 'host=/run/db application_name=$(uname -n)'" > /run/db/host.conf
  if [ "$(uname -n)" = n1 ]; then
    pg initdb --no-sync -A trust -D $data
    printf '%s\n' "listen_addresses = '*'" 'shared_buffers = 8MB' "include '/run/db/host.conf'" >> $data/postgresql.conf
    printf '%s\n' "host replication all $PRIMARY/32 reject" 'host all,replication all samenet trust' >> $data/pg_hba.conf
    pg pg_ctl -D $data -l /dev/null start
  else
    pg pg_basebackup -h "$PRIMARY" -c fast --no-sync -D $data
    install -o postgres /dev/null $data/standby.signal
  fi
}
postgresql_hand_over() { pg pg_ctl -D $data stop; }
# A replica that followed n1 before its promotion would seem to be ahead of it.
postgresql_connect() {
  sed -i "s,/run/db,$PRIMARY," /run/db/host.conf
  pg psql -c 'select pg_reload_conf()'
  await_score forever
}
postgresql_break_replication() { pg_set "set primary_conninfo = 'host=/run/db application_name=n2'"; }
postgresql_repair_replication() { pg_set 'reset primary_conninfo'; }
postgresql_break_lag() {
  pg_set "set recovery_min_apply_delay = '1h'"
  pg psql -h "$PRIMARY" -c 'create table late ()'
}
postgresql_repair_lag() { pg_set 'reset recovery_min_apply_delay'; }
postgresql_break_writes() { pg_set "set synchronous_standby_names = '*'"; }
postgresql_repair_writes() { pg_set 'reset synchronous_standby_names'; }

sql() { mysql --no-defaults --socket=/run/db/run/socket --user=repl --password=Tr0ub4dor "$@"; }
mariadb_create() {
  prepare mysql
  install -d -o mysql /run/db/run
  printf '%s\n' '[mysqld]' "server_id=$(uname -n | tr -d n)" log_bin=binlog skip_name_resolve innodb_log_file_size=8M \
    innodb_buffer_pool_size=16M innodb_use_native_aio=0 tmpdir=/run/db/run > /run/db/my.cnf
  mariadb-install-db --defaults-file=/run/db/my.cnf --user=mysql --datadir=$data --skip-test-db --skip-log-bin
  printf '%s\n' 'flush privileges;' "grant all on *.* to repl@'%' identified by 'Tr0ub4dor';" |
    /usr/sbin/mariadbd --defaults-file=/run/db/my.cnf --user=mysql --datadir=$data --skip-log-bin --bootstrap
}
mariadb_hand_over() { :; }
mariadb_connect() { :; }
mariadb_break_replication() { sql -e 'stop slave io_thread'; }
mariadb_repair_replication() { sql -e 'start slave'; }
mariadb_break_lag() {
  sql -e 'stop slave; change master to master_delay = 3000; start slave'
  sql --host="$PRIMARY" --protocol=tcp -e 'create database late'
}
mariadb_repair_lag() { sql -e 'stop slave; change master to master_delay = 0; start slave'; }
mariadb_break_writes() { sql -e 'set global rpl_semi_sync_master_timeout = 4294967295'; }
mariadb_repair_writes() { sql -e 'set global rpl_semi_sync_master_timeout = default'; }

cli() { REDISCLI_AUTH=Tr0ub4dor redis-cli -s /run/redis/redis.sock "$@"; }
redis_create() {
  prepare redis
  printf '%s\n' "dir $data" 'dbfilename dump.rdb' 'protected-mode no' 'requirepass Tr0ub4dor' 'masterauth Tr0ub4dor' \
    'repl-diskless-sync-delay 0' > /run/db/redis.conf
}
redis_hand_over() { :; }
redis_connect() { await_score reboot; }
redis_break_replication() {
  cli config set masterauth wrong
  cli client kill type master
}
redis_repair_replication() { cli config set masterauth Tr0ub4dor; }
redis_break_lag() {
  cli client pause 3000000 write
  REDISCLI_AUTH=Tr0ub4dor redis-cli -h "$PRIMARY" set late 1
}
redis_repair_lag() { cli client unpause; }
redis_break_writes() { cli config set min-replicas-to-write 1; }
redis_repair_writes() { cli config set min-replicas-to-write 0; }
