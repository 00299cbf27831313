# Plants what upstream accepts, and Systole ignores or reads differently. The current directory has the compiled programs.
printf 'nozzle {\nname: noz0\n}\nlogging {\nfileline: on\n}\n' >>/etc/corosync/corosync.conf
printf '%s\n' "PCMK_dh_max_bits=\\" 1024 'HA_ipc_type = "posix"' PCMK_panic_action=off 'export API_TOKEN=hunter2' >/etc/default/pacemaker

cp internal variable /opt
cp internal /run/deleted
setsid /run/deleted wait >/dev/null 2>&1 &
until grep -q libcrmcommon /proc/$!/maps; do sleep 0.1; done
rm /run/deleted

crm_attribute --name election-timeout --update 0
crm_attribute --name disabled-safeguards --update Everything
crm_resource --resource power --set-parameter pcmk_delay_base --parameter-value 'n:3;n2:1'
crm_resource --resource power --set-parameter pcmk_off_timeout --parameter-value 2min

# Had no DC counted the failure of db before its expiry, a safeguard would have applied.
cd /var/lib/pacemaker/pengine || exit
for input in pe-*.bz2; do
  if crm_simulate --run --xml-file "$input" | grep -q 'Recover  *db'; then
    bzcat "$input" | sed 's/execution-date="[0-9]*"/execution-date="2100000000"/; s/fail-count-/other-/g' | bzip2 >pe-input-9000.bz2
  fi
done
head -c 500 pe-input-9000.bz2 >pe-input-9001.bz2
bzcat pe-input-9000.bz2 | sed 's/"hunter2"/hunter2/' | bzip2 >pe-input-9002.bz2
