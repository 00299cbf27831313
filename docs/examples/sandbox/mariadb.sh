# Creates a database on n1, with a user for replication, and copies it to the other nodes.
data=/srv/mariadb
node=$(uname -n)
cat >/etc/mysql/sandbox.cnf <<END
[mysqld]
datadir = $data
server_id = ${node#n}
log_bin = binary
relay_log = relay
log_slave_updates
skip_name_resolve
innodb_log_file_size = 8M
innodb_buffer_pool_size = 32M
END
install -d -o mysql -g mysql /var/log/mysql
cd /

if [ "$node" != n1 ]; then
  systole-sandbox run n1 tar -cP $data | tar -xP
  exit
fi

printf '%s\n' 'FLUSH PRIVILEGES;' "GRANT ALL ON *.* TO replica@'%' IDENTIFIED BY 'replica';" >/run/users.sql
mariadb-install-db --defaults-file=/etc/mysql/sandbox.cnf --user=mysql --skip-test-db --skip-log-bin --extra-file=/run/users.sql
