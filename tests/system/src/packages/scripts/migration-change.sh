rm -f /run/load-end
number=0
while [ ! -e /run/load-end ]; do
  number=$((number + 1))
  until attrd_updater --name load --update $number; do sleep 0.1; done
  until crm_attribute --type crm_config --name load --update $number; do sleep 0.1; done
  echo $number > /run/load
  sleep 1
done > /dev/null 2>&1 &
read end || touch /run/load-end
wait
cat /run/load
