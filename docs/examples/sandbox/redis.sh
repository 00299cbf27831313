# Configures Redis. A user's sandbox can't read the machine's configuration.
printf '%s\n' 'protected-mode no' 'dir /var/lib/redis' 'logfile /var/log/redis/redis.log' 'repl-diskless-sync-delay 0' >/etc/redis/sandbox.conf
chown redis /etc/redis/sandbox.conf
