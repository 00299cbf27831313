# Runs Debian's stonith_admin and crm_mon on a host with a CIB manager and a fencer. Leaves out what differs in each run.
export TZ=Asia/Kolkata LC_ALL=C
run() {
  echo "\$ $*"
  timeout 60 "$@" 2>&1
  echo "= $?"
}
admin() { run stonith_admin "$@"; }
session() {
  for format in text xml html; do
    admin --output-as $format -I
    for agent in fence_test fence_plug fence_text fence_silent fence_none null external/ssh; do
      admin --output-as $format -M -a $agent
    done
    admin --output-as $format -K -a fence_test -o ip=1
    admin --output-as $format -K -a fence_test -o mode=fail -v device
    admin --output-as $format -K -a fence_none
  done
  admin -q -K -a fence_test -o mode=fail
  # liblrmd uses libstonithd, too
  run crm_resource --list-standards
  run crm_resource --list-agents stonith
  run crm_resource --show-metadata stonith:fence_test
  run crm_resource --show-metadata stonith:null
  admin -H '*'
  admin -h t1
  admin -R d1 -a fence_test -o 'pcmk_host_list=t1 t2' -o port=1
  admin -R d2 -a fence_test -o pcmk_host_list=t3 -o mode=fail -o pcmk_off_retries=1
  admin -R d3 -a null -o hostlist=t4
  admin -r t1 -i 1 -v d1
  admin -r @t.* -i 2 -v d1 -v d2
  admin -r rack=1 -i 3 -v d1
  admin -r t1 -i 77 -v d1
  admin -d t1 -i 1
  admin -d @t.* -i 2
  admin -F t1
  admin -B t2 -T tag
  admin -U t1 --tolerance 5s
  admin -F t3 -t 5
  admin -F t9 -t 5
  admin -C t5
  for format in text xml html; do
    admin --output-as $format -L
    admin --output-as $format -l t1
    admin --output-as $format -s d1
    admin --output-as $format -Q d1
    admin --output-as $format -Q d2
    admin --output-as $format -Q none
    admin --output-as $format -h t1
    admin --output-as $format -h t9
    admin --output-as $format -H t1
    admin --output-as $format -H '*' -V
    admin --output-as $format -H t3 -q
    run crm_mon -1 --include=none,fencing --output-as $format
    for detail in 0 1 2 3; do
      run crm_mon -1 --include=none,fencing --fence-history=$detail --output-as $format
    done
    run crm_mon -1 --include=none,fencing-failed,failures --output-as $format --show-detail
    run crm_mon -1 --include=none,fencing --node=t1 --output-as $format
  done
  admin -H '*' -b
  admin -H t1 -c
  admin -D d1
  admin -D d1
  admin
  admin -M
}
session | sed -E -e 's/[0-9]{4}-[0-9]{2}-[0-9]{2} [0-9:]{8} \+05:30/TIME/g' -e 's/[A-Z][a-z]{2} [A-Z][a-z]{2} +[0-9]+ [0-9:]{8} 20[0-9]{2}/TIME/g' \
  -e 's/(stonith_admin|tag)\.[0-9]+/\1.PID/g' -e 's/^[0-9]{10}$/SECONDS/'
