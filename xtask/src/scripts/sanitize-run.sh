#!/bin/sh
# Runs a C program with the sanitized builds of the Systole libraries that it would load.
# Usage: run [LOADER --library-path PATH] PROGRAM ARGUMENT...
here=${0%/*}
case $1 in
*/ld-linux*) loader=$1 search=$3 && shift 3 ;;
*) loader=/usr/bin/ld.so search=$LD_LIBRARY_PATH ;;
esac

# Unlike LD_PRELOAD, the loader's option does not reach the agents that the program starts.
preload=$here/libasan.so
for library in $("$loader" --library-path "$search" --list "$1" | awk '$2 == "=>" { print $3 }'); do
  if sanitized=$(readlink "$here/sonames/${library##*/}") && grep -qF /rustc/ "$library"; then
    preload=$preload:$here/$sanitized
    echo "$sanitized" >> "$here/loaded"
  fi
done

# The programs do not free everything, and some provoke faults that they or the libraries handle.
export ASAN_OPTIONS="log_path=$here/reports/report:detect_leaks=0:handle_segv=0:handle_sigbus=0:allocator_may_return_null=1"
# Each library has its own copy of the crates' variables, and stdbuf preloads a library of its own.
ASAN_OPTIONS=$ASAN_OPTIONS:detect_odr_violation=0:verify_asan_link_order=0
exec "$loader" --library-path "$search" --preload "$preload" "$@"
