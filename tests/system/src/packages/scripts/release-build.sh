# Builds the packages of the commit $0 into the directory $1. Optimising them would take three times as long.
unset CARGO_TARGET_DIR MAKEFLAGS SYSTOLE_XTASK
export CARGO_PROFILE_DEV_OPT_LEVEL=0 CARGO_PROFILE_RELEASE_OPT_LEVEL=0 CARGO_PROFILE_RELEASE_LTO=off

rm -rf "$1.build"
git clone --quiet --no-checkout . "$1.build"
git -C "$1.build" checkout --quiet "$0"
nice make -C "$1.build" deb

# apt ignores an index that is older than the one it has, and the new release was built first.
sed -i "s/^Date: .*/Date: $(date -Ru -d "@$(git log -1 --format=%ct "$0")")/" "$1.build"/target/deb/apt/*/Release
mv "$1.build/target/deb" "$1"
rm -rf "$1.build"
