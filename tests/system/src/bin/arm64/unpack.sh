for package in var/cache/apt/archives/*.deb; do dpkg -x "$package" .; done
find usr/lib/aarch64-linux-gnu -maxdepth 1 -lname '/*' | while read -r link; do
  ln -sfr ".$(readlink "$link")" "$link"
done
