[ $# = 0 ] || strip --strip-unneeded --remove-section=.comment "$@"
# hard links, because `dpkg --verify` would compare a symbolic one with the checksum of Debian's diverted file
# shellcheck disable=SC2044 # no path in a package has a space
for link in $(find tree -path '*/sbin/*' -type l -xtype f); do ln -f $(realpath $link) $link; done
[ $# = 0 ] || dpkg-shlibdeps --ignore-missing-info -Tsubstvars "$@"
gzip -9n $(find tree -path '*/man/man?/*') tree/usr/share/doc/*/changelog
touch substvars
dpkg-gencontrol -fdebian/files -Tsubstvars -Ptree
cd tree
find . -type d -exec chmod 00755 {} +
find * -path DEBIAN -prune -o -type f -print0 | LC_ALL=C sort -z | xargs -0 md5sum > DEBIAN/md5sums
chmod 644 DEBIAN/md5sums DEBIAN/control
dpkg-deb --root-owner-group -z$LEVEL --build . "$0"
