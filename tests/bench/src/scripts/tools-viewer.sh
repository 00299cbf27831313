set -e
begin=$(date +%s)
"$0" check > /dev/null || [ $? -le 2 ] # 1 and 2 are verdicts
echo "cluster-status_check,_s 0 $(($(date +%s) - begin))"
"$0" --serve --journal=/run/journal > /dev/null &
server=$!
curl -sf --retry 30 --retry-delay 1 --retry-all-errors http://127.0.0.1:9665/ > /dev/null
# As an open page does, each viewer asks every second whether its version is still the newest.
for viewer in $(seq 50); do
  tag=/run/viewer-$viewer
  while curl -s --etag-compare "$tag" --etag-save "$tag.new" http://127.0.0.1:9665/; do
    [ ! -s "$tag.new" ] || mv "$tag.new" "$tag"
    sleep 1
  done > /dev/null 2>&1 &
done
ticks() { awk '{ print $14 + $15 }' "/proc/$server/stat"; }
before=$(ticks) begin=$(date +%s)
for i in $(seq 20); do
  cibadmin --modify --scope nodes --xml-text "<node id='0' description='$i'/>"
  sleep 1
done
echo "cluster-status_with_50_pages,_CPU_% 0 $((($(ticks) - before) / ($(date +%s) - begin)))"
awk '/^VmRSS/ { print "cluster-status_with_50_pages,_KiB 0", $2 }' "/proc/$server/status"
kill $server
