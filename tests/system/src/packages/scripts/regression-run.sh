cd /tmp
sed -i 's/BuildOptions._BUILD_DIR/None/' /usr/share/pacemaker/tests/${0%% *}
sed -i 's/proc.kill()/subprocess.run(["kill", "-9", str(proc.pid)])/' \
  /usr/lib/python3/dist-packages/pacemaker/_cts/process.py
/usr/share/pacemaker/tests/$0 2>&1 || true
