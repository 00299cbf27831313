# Builds the packages of the commit $0 into the directory $1. Optimising them would take three times as long.
unset CARGO_TARGET_DIR MAKEFLAGS SYSTOLE_XTASK
export CARGO_PROFILE_DEV_OPT_LEVEL=0 CARGO_PROFILE_RELEASE_OPT_LEVEL=0 CARGO_PROFILE_RELEASE_LTO=off

rm -rf "$1.build"
git clone --quiet --no-checkout . "$1.build"
git -C "$1.build" checkout --quiet "$0"
nice make -C "$1.build" deb
mv "$1.build/target/deb" "$1"
rm -rf "$1.build"
