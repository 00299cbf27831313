cd "$0"
ln -f "$@" .
dpkg-scanpackages . > Packages
printf 'Origin: Systole\nDate: %s\nSHA256:\n %s %s Packages\n' "$(date -uR)" "$(sha256sum < Packages | cut -d ' ' -f 1)" "$(wc -c < Packages)" > Release
