mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' | grep -m 1 '/debian/$' || true)
root=$1 script=$2 suite=$3
shift 3
rm -rf "$root.new"
# All releases have the script of sid, and debootstrap may be too old to know this one by name.
debootstrap --variant=minbase "$@" "$suite" "$root.new" ${mirror:+"$mirror" sid} > "$root.log" 2>&1 ||
  { tail -n 1 "$root.log" >&2; exit 1; }
cd "$root.new"
# The system has this machine's mirror, so it also follows this machine in whether that may be a snapshot.
apt-config dump Acquire::Check-Valid-Until > etc/apt/apt.conf.d/50mirror
eval "$script"
rm -rf "$root.log" var/cache/apt/archives/*.deb var/lib/apt/lists/*
mv "$root.new" "$root"
