mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' | grep -m 1 '/debian/$' || true)
root=$1 script=$2 suite=$3
shift 3
rm -rf "$root.new"
debootstrap --variant=minbase "$@" "$suite" "$root.new" $mirror > "$root.log" 2>&1 ||
  { tail -n 1 "$root.log" >&2; exit 1; }
cd "$root.new"
eval "$script"
rm -rf "$root.log" var/cache/apt/archives/*.deb var/lib/apt/lists/*
mv "$root.new" "$root"
