storage=$0/$(uname -n).database
rm -rf $storage
install -d -o postgres -m 700 $storage /run/database
install -d -o postgres /run/postgresql
mount --bind $storage /run/database
