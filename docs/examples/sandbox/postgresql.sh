# Creates a database on n1, and copies it to the other nodes. Each replicates from whichever node has the address 10.77.0.100.
data=/var/lib/postgresql/data
node=$(uname -n)
ln -s "$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1)" /usr/local/lib/pgbin
cd /

if [ "$node" = n1 ]; then
  runuser -u postgres -- /usr/local/lib/pgbin/initdb --no-sync --auth trust --locale C.UTF-8 --wal-segsize 1 $data
else
  systole-sandbox run n1 tar -cP $data | tar -xP
fi

cat >$data/postgresql.auto.conf <<END
listen_addresses = '*'
wal_keep_size = 16MB
wal_retrieve_retry_interval = 1s
wal_receiver_timeout = 10s
primary_conninfo = 'host=10.77.0.100 application_name=$node connect_timeout=3'
END
cat >$data/pg_hba.conf <<END
local all all trust
host replication all 10.77.0.100/32 reject
host replication all 10.77.0.${node#n}/32 reject
host replication all samenet trust
host all all samenet trust
END
