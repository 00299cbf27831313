# Runs crmsh's regression tests. Keeps the differences from the expected output in the new folder $0, and prints how many cases pass.
mkdir "$0"
cp -r /usr/share/crmsh/tests /run/home
cd /run/home || exit
# the other host saves a history session of the same name at the same time
mount -t tmpfs cache /var/cache || exit
# two documented differences: a cleanup of a shadow CIB is a dry run, and the fencer describes its parameters in other words
echo '^Dry run' >> tests/testcases/common.excl
cat > tests/testcases/ra.filter <<'END'
#!/bin/sh
sed -E '/^( |$)/d; s/\): .*/)/'
END
# errors take the same pipe as other output, and so keep their places
sed -i -E 's/^(\s*"crm_.cmd") \|/\1 2>\&1 |/' tests/evaltest.sh
tests/regression.sh -m buildbot
for difference in crmtestout/*.diff; do
  # without the names of temporary files, and the heads of the hunks
  sed -E '/^(---|\+\+\+|@@)/d; s|/tmp/[^ ]*|FILE|g' "$difference" > "$0/${difference##*/}"
done
grep -c PASS crmtestout/crm.out
