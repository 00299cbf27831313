# Writes the package $1 from the tree $2 into the directory $3. The other arguments are for dpkg-gencontrol.
pack() (
  name=$1 tree=$2 output=$3
  shift 3
  dpkg-gencontrol -fdebian/files -Tsubstvars -p"$name" -P"$tree" "$@"
  cd "$tree"
  find . -type d -exec chmod 00755 {} +
  find * -path DEBIAN -prune -o -type f -print0 | LC_ALL=C sort -z | xargs -0 md5sum > DEBIAN/md5sums
  chmod 644 DEBIAN/md5sums DEBIAN/control
  dpkg-deb --root-owner-group -z$LEVEL --build . "$output"
)

# Debuggers find a file's symbols by its build id.
ids=
for file in "$@"; do
  if [ -n "$SYMBOLS" ]; then
    id=$(LC_ALL=C readelf --notes "$file" | sed -n 's/.*Build ID: //p')
    ids="$ids ${id:?$file has no build id}"
    rest=${id#??}
    objcopy --only-keep-debug "$file" symbols.debug
    install -D -m 644 symbols.debug "symbols/usr/lib/debug/.build-id/${id%"$rest"}/$rest.debug"
  fi
  strip --strip-unneeded --remove-section=.comment "$file"
done

# hard links, because `dpkg --verify` would compare a symbolic one with the checksum of Debian's diverted file
# shellcheck disable=SC2044 # no path in a package has a space
for link in $(find tree -path '*/sbin/*' -type l -xtype f); do ln -f $(realpath $link) $link; done

# A library of this package needs no package for its siblings. The first line for a library counts.
if [ -e tree/DEBIAN/shlibs ]; then
  cut -d ' ' -f 1,2 tree/DEBIAN/shlibs | cat - debian/shlibs.local > shlibs.local
  mv shlibs.local debian
fi
# The building system need not have Corosync's and Pacemaker's libraries, which are in the stage.
[ $# = 0 ] || dpkg-shlibdeps --ignore-missing-info -l"$STAGED" -l"$STAGED_STANDALONE" -Tsubstvars "$@"
gzip -9n $(find tree -path '*/man/man?/*') tree/usr/share/doc/*/changelog
touch substvars
pack "$NAME" tree "$0"

if [ -n "$ids" ]; then
  mkdir -p "$SYMBOLS" symbols/DEBIAN symbols/usr/share/doc
  ln -s "$NAME" "symbols/usr/share/doc/$NAME-dbgsym"
  cat >> debian/control <<END

Package: $NAME-dbgsym
Architecture: any
Section: debug
Depends: $NAME (= \${binary:Version})
Description: debug symbols for $NAME
END
  # They are many times as large as the programs, and few nodes install them.
  LEVEL=1
  pack "$NAME-dbgsym" symbols "$SYMBOLS" -DAuto-Built-Package=debug-symbols -DBuild-Ids="${ids# }"
fi
