# Prepares cts-cli from the sources in $2 as pacemaker's build does, runs it in the folder $1, and prints the differences.
cp -r "$2/cts/cli" "$1" && cd "$1" || exit
sed -e 's|@BASH_PATH@|/bin/bash|; s|@PYTHON@|/usr/bin/python3|' \
  -e 's|@CRM_DAEMON_DIR@|/usr/lib/pacemaker|g; s|@CRM_SCHEMA_DIRECTORY@|/usr/share/pacemaker|' "$2/cts/cts-cli.in" > cts-cli
chmod +x cts-cli

# 2.1.5 has typing errors in three inputs, and guesses what they mean. Systole refuses such XML, as 3.0 does.
sed -i -e 's|type="Dummy"\\/>|type="Dummy"/>|' -e "s|'<group id=\"dummy-group\">'|'<group id=\"dummy-group\"/>'|" cts-cli
sed -i -e 's|expected="member"$|&>|; s|remote_node="true">$|remote_node="true"/>|' cli/crm_mon-feature_set.xml

# the lowest priority leaves the processors to other tests
nice -n 19 timeout 1200 ./cts-cli -s > summary 2>&1 < /dev/null || { grep -v '^\* \(Passed\|Running\)' summary; exit 1; }

comparable() {
  sed -E '/Begin test: Get .* metadata/,/End test/{/<(long|short)desc/d}' "$1" |
    sed '/<parameter name="disabled-safeguards"/,/<.parameter>/d' |
    if [ -n "$LD_LIBRARY_PATH" ]; then cat; else without_own_words; fi
}
without_own_words() {
  sed -E '
    # lines of the log, which name the functions of the reference
    /^[^ ]+ +\t(trace|debug|info|warning|error): /d
    /Begin test: Run crm_simulate with .* CIB/,/End test/{/validity error|^Schema validation/d;s/^crm_simulate: //}
    /Begin test: Make resulting CIB invalid, and without validate-with/,/End test/{/validity error/d}
    # descriptions of options. The tests of the tools compare the rest of these lists
    /Begin test: List (non-advanced|all available) /,/End test/{/^=#=/!d}
    # the causes of errors, which Systole adds
    /^Cause: /d
    s/(No such device or address): .*\(os error 2\)/\1/
    /Begin test: crm_rule given invalid input/,/End test/{s/(parse input).*/\1/;/^$|^<.error>$/d}
    # 3.0 raises the epoch if an element is replaced by an equal one
    /Begin test: Set an existent attribute for a resource element/,$s/ epoch="[0-9]+"//
    # 3.0 does not count the members before the first one that it shows
    /Begin test: Output filtered by group resource member/,/End test/s/ number_resources="[12]"//
  '
}
for output in cli/regression.*.exp; do
  diff -wu --label "$output" --label Systole <(comparable "$2/cts/$output") <(comparable "$output") | head -n 60
done | grep . && exit 1
tail -n 1 summary
