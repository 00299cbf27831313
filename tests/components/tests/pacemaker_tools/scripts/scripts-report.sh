# Calls crm_report, which is $report, as sos and other users of upstream's options do.

cd /run || exit
mkdir logs other default
mount --bind default /etc/default
printf 'PCMK_logfile = "/run/logs/\\\ncluster.log"\n' > /etc/default/pacemaker
printf 'totem {\n  key: very secret\n}\nlogging {\n  logfile: /run/other/cluster.log\n}\n' > /etc/corosync/corosync.conf
for age in 90 30; do
  date -d "$age minutes ago" "+%b %d %T pacemaker-$age" >> logs/cluster.log
  date -d "$age minutes ago" "+%FT%T.000000%:z corosync-$age" >> other/cluster.log
done
logged() { cat $1/n1/cluster.log* | grep -oE '[a-z]+-[39]0$' | sort | xargs; }

crm_resource -r db -p snmp_priv_passwd -v 'very secret' > said
${report:?} --sos-mode -p 'passw.*' -d --dest /run/sos/new/report --from "$(date -d '-1 hour' '+%F %T')" > said
ls sos/new/report
logged sos/new/report
grep -r 'very secret' sos

crm_resource -r db -p pin -v 'also secret' > said
$report -f '1 hour ago' -d --node n1 -M -l logs/cluster.log -L 'maker-3' -p 'code pin' -s -V -C -c corosync -D 2 --max-depth 2 chosen > said
logged chosen
grep -c pacemaker-30 chosen/n1/analysis.txt
grep -r 'also secret' chosen

date -d '100 minutes ago' '+%b %d %T Running test Flip (n1) [  1]' > cts.log
date -d '60 minutes ago' '+%b %d %T Running test Restart (n1) [  2]' >> cts.log
for tests in 1 2 1-2; do $report -S -d --cts $tests --cts-log cts.log test$tests > said; logged test$tests; done
run $report -S -T 3 --cts-log cts.log
$report --features | grep -c '^2\.1\.5-.*: .*corosync-ge-2'
