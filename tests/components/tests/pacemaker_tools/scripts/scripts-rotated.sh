# Calls crm_report, which is $report, with logs that were rotated and compressed in several ways.

cd /run || exit
mount -t tmpfs tmpfs /var/log
age=50
for packer in cat gzip bzip2 xz lzma; do
  age=$((age - 1))
  date -d "$age minutes ago" "+%b %d %T pacemaker $packer" | $packer > /var/log/messages-$age.gz
  touch -d "$age minutes ago" /var/log/messages-$age.gz
done
date '+%b %d %T cron today' > /var/log/messages
echo lost | xz | head -c 20 > /var/log/messages-cut.xz

${report:?} -S -d -f '1 hour ago' rotated 2>&1 | grep -c 'lacks lines of /var/log/messages-cut.xz'
awk '{ print $NF }' rotated/n1/messages | xargs
