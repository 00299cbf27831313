dpkg-deb --field $0/systole-standalone-corosync_*.deb Depends | grep -qw libqb-tools
dpkg-deb --extract $0/systole-standalone-clients_*.deb $0/clients
nm -D $0/clients/usr/lib/*/libstonithd.so.26 | grep -qw stonith_api_kick
rm -r $0/clients
