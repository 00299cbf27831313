# Uses corosync's tools on n1, and prints what they say. n2 runs, n3 does not. The state is as before at the end.

cfgtool() {
  for options in -s -sb '--status --brief' '-i 0 -s' -n '-s -n' '-a 1' '--address=2' '-a 9' -R -L '-k 9'; do
    run corosync-cfgtool $options
  done
  for options in '' -h -r '-k 0' '-a x' -z; do status corosync-cfgtool $options; done
}

quorumtool() {
  for options in '' -s -p -sp -l -lp '-l -s' -H -lH -i -a -ai '-o i' '-l -oa' '-v 1 -n 9' '-e 9' -f -V; do
    run corosync-quorumtool $options
  done
  run corosync-quorumtool -v 1 -n 2
  run corosync-quorumtool -e 3
  stdbuf -oL corosync-quorumtool -m > /run/followed &
  await 'grep -q beta /run/followed'
  kill $!; wait; run head -n 22 /run/followed; rm /run/followed
  for options in -h '-e 0' '-v -1' '-n 0' '-o x' -z; do status corosync-quorumtool $options; done
}

# with a quorum device and two groups
client() {
  for vote in 0 1; do
    /run/client $vote > /run/ready &
    await 'grep -q ready /run/ready && [ $(corosync-cpgtool -n | wc -l) = 2 ]'
    await "corosync-quorumtool -l | grep -q ' A,'"
    for options in -s -l -lH; do run corosync-quorumtool $options; done
    for options in '' -n -e '-d ,' '-n -d:'; do run corosync-cpgtool $options | sed "s/ *\b$!\b/PID/" | tr '\0' @; done
    run corosync-quorumtool -f
    await '! corosync-quorumtool -l | grep -q Qdevice'
    run corosync-quorumtool -l
    kill $!; wait; rm /run/ready
    await '[ -z "$(corosync-cpgtool -n)" ]'
  done
}

cmapctl() {
  for kind in i8 u8 i16 u16 i32 u32 i64 u64 flt dbl str; do
    for value in 7 300 70000 5000000000 x; do run corosync-cmapctl -s t.$kind.$value $kind $value; done
  done
  printf 'a\\\0\n~' > /run/binary
  printf '# remark\n\n  t.loaded u8 1\nt.text str one two\n^t.i8.7\n^t.missing\n^^t.u\n' > /run/changes
  run corosync-cmapctl -s t.spaces str "a b$(printf '\374')"
  run corosync-cmapctl -s t.empty str ''
  run corosync-cmapctl -s t.longest str "$(printf %16384s x)"
  run corosync-cmapctl -s t.input bin - < /run/binary
  for options in '-s -- t.minus i16 -5' '-s t.half dbl 0.5' '-s t.nan flt nan' '-s t.file bin /run/binary' '-s t.odd what 1' \
    '-s t.few u8' '-s runtime.config.x u8 1' -g -d t. '-b t.' '-q t.s t.m' 'none t.half' none '-g t.half none t.minus' \
    '-qg t.half' '-bg t.file' '-d t.half none' '-p /run/changes' t. '-D t.' t. nodelist '-m default totem.' \
    '-m stats -g stats.knet.node2.link1.enabled' '-C all'; do
    run corosync-cmapctl $options
  done
  corosync-cmapctl | cut -d= -f1
  for option in -t -T; do
    {
      await 'grep -q finish /run/followed'
      corosync-cmapctl -s t.a u8 1; corosync-cmapctl -s t.ab str x; corosync-cmapctl -s t.a u8 2; corosync-cmapctl -D t.
      await 'grep -q "delete> t.a " /run/followed'; sleep 0.2
      echo q
    } | stdbuf -oL corosync-cmapctl $option t.a > /run/followed
    echo "= $?"; cat /run/followed; rm /run/followed
  done
  for options in -h '-C x' '-m x' -z '-s t.a bin /missing'; do status corosync-cmapctl $options; done
}

keygen() {
  seq 2000 > /run/random
  for options in '' '-l -s 128' '--size=4096 --less-secure' '-k /missing/key' '-r /missing'; do
    run corosync-keygen -r /run/random -k /run/key $options
    stat -c '%a %s' /run/key; md5sum /run/key
  done
  run corosync-keygen -l --key-file /run/key
  for options in -h '-s 127' '-s 4097' '-s 200x' -z; do status corosync-keygen -k /run/key $options; done
}

no_daemon() {
  for command in 'cfgtool -s' 'cfgtool -R' 'cfgtool -L' 'cfgtool -H' 'cfgtool -a 1' 'cfgtool -k 1' cmapctl cpgtool quorumtool; do
    run corosync-$command
  done
}
