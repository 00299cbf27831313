for package in "$0" "$@"; do
  case "$package" in *-libs_* | *-dev_*) continue ;; esac
  dpkg-deb --raw-extract "$package" /run/tree
  dpkg-deb -Znone --root-owner-group --build /run/tree /run/damaged.deb
  truncate --size=-100000 /run/damaged.deb
  ! dpkg --install /run/damaged.deb
  rm -r /run/tree
done
