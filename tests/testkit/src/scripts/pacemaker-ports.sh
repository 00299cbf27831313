set -e
cibadmin --empty > /run/empty.xml
sed 's/<cib /<cib remote-clear-port="1234" remote-tls-port="1235" /' /run/empty.xml > /var/lib/pacemaker/cib/cib.xml
chown hacluster:haclient /var/lib/pacemaker/cib/cib.xml
chmod 600 /var/lib/pacemaker/cib/cib.xml
cp -p /etc/shadow /run/shadow
sed -i '/^hacluster:/d' /run/shadow
hash='$6$systole$FlNCakoeh9.z2BEtFUySpqCf7Pin1UfTCCJeTB71QW3jB7jAagNnYT8cORGtVQa3AJYhFZgsPvURmHOy4Mf2T1'
echo "hacluster:$hash:19000:0:99999:7:::" >> /run/shadow
mount --bind /run/shadow /etc/shadow
