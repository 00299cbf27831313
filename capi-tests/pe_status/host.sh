# Puts the CIB where the programs with a stored output read it.
set -e
cp "$(dirname "$0")/cluster.xml" /run
