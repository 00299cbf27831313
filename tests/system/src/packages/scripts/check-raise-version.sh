mkdir "$0"
for package in "$@"; do
  dpkg-deb --raw-extract "$package" "$0/tree"
  sed -i 's/^Version: .*/&.1/; s/(= [^)]*/&.1/' "$0/tree/DEBIAN/control"
  dpkg-deb -Znone --root-owner-group --build "$0/tree" "$0/$(basename "$package")"
  rm -r "$0/tree"
done
