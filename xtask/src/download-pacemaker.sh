# Puts pacemaker's sources from Debian's suite $2 into the folder $1, and its built schemas into $1/schemas.
# They come from this machine's Debian mirror, whichever suite the machine itself runs.

mirror=$(grep -hoE '[a-z+]+://[^ ]*/debian/?( |$)' /etc/apt/sources.list /etc/apt/sources.list.d/*.sources \
  /etc/apt/sources.list.d/*.list 2> /dev/null | head -n 1)
[ -n "$mirror" ] || { echo "apt has no Debian mirror in /etc/apt" >&2; exit 1; }

rm -rf "$1.new"
mkdir -p "$1.new/lists/partial"
cd "$1.new"
for type in deb deb-src; do
  echo "$type [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $2 main"
done > sources.list
apt="apt-get -q -o Dir::Etc::sourcelist=$PWD/sources.list -o Dir::Etc::sourceparts=/dev/null -o Dir::State::lists=$PWD/lists
  -o Dir::State::status=/dev/null -o Dir::Cache=$PWD"
$apt update
$apt source pacemaker
$apt download pacemaker-common
mv pacemaker-*/ source
dpkg-deb --extract pacemaker-common_*.deb common
mv common/usr/share/pacemaker source/schemas
rm -rf "$1"
mv source "$1"
cd /
rm -rf "$1.new"
