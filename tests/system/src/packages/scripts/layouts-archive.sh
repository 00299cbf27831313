# Empties the directory $0, and makes $0/archive a repository with Debian's packages of Corosync and Pacemaker.

rm -rf "$0"
mkdir -p "$0/archive"
cd "$0/archive"
installed=$(dpkg-query --show --showformat '${db:Status-Abbrev}${source:Package} ${Package}\n' | sed -nE 's/^ii +(corosync|pacemaker) //p')
apt-get download -q $installed pacemaker-remote
dpkg-scanpackages . > Packages
