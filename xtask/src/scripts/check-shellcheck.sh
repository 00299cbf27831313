is_script='{ if (FILENAME ~ /\.sh$/ || /^#!.*\/(ba)?sh/) print FILENAME; nextfile }'
shellcheck --severity=warning --format=gcc $(find .ci capi-tests packaging src tests xtask -type f ! -name '*.rs' -exec awk "$is_script" {} +) >&2
