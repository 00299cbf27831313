dpkg --audit
packages=$(dpkg-query --show --showformat '${db:Status-Abbrev}${source:Package} ${binary:Package}
' |
  sed -nE 's/^ii +(corosync|pacemaker|heartbeat|systole) //p')
dpkg --verify $packages | grep -v ' c /' || true
