mkdir /run/kept && cp -a /var/lib/corosync/. /run/kept
    mount -t tmpfs -o size=64k full /var/lib/corosync && cp -a /run/kept/. /var/lib/corosync
    cat /dev/zero > /var/lib/corosync/filler 2>/dev/null
    test -s /var/lib/corosync/filler
