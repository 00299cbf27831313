set -e
mkdir -p /run/agents/new /run/agents/work
mount -t overlay overlay -o lowerdir=/usr/sbin,upperdir=/run/agents/new,workdir=/run/agents/work /usr/sbin
cat > /usr/sbin/fence_test <<'END'
#!/bin/sh
while IFS= read -r line; do
  case $line in action=*) action=${line#action=} ;; esac
  [ "$action" = metadata ] || echo "$line" >> /run/input
done
case $action in
  metadata) echo '<resource-agent name="fence_test"><parameters><parameter name="port"/></parameters><actions>
    <action name="on"/><action name="off"/><action name="reboot"/><action name="monitor"/><action name="status"/>
    </actions></resource-agent>' ;;
esac
exit 0
END
chmod 755 /usr/sbin/fence_test
