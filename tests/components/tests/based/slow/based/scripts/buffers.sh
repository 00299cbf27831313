set -e
sleeps='exec(open("/run/primary.py").read()); import time; print("on", flush=True); time.sleep(600)'
mkfifo /run/on-$0
python3 -c "$sleeps" 2> /dev/null > /run/on-$0 &
read on < /run/on-$0
stat -c %s /dev/shm/qb-*/qb-response-cib_*-data | sort -n | tail -1
