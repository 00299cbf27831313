set -e
hash=$(printf 's\374\337' | openssl passwd -6 -stdin)
sed "s#^hacluster:[^:]*#hacluster:$hash#" /run/shadow >/run/shadow.new
cat /run/shadow.new >/run/shadow
