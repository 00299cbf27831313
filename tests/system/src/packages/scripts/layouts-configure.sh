# Adds a resource, and a fence device that only leaves a file.

cat > /usr/sbin/fence_switch <<'END'
#!/bin/sh
case $(sed -n 's/^action=//p') in
metadata) echo '<resource-agent name="fence_switch"><parameters/><actions><action name="off"/></actions></resource-agent>' ;;
off) touch /run/switched ;;
esac
END
chmod 755 /usr/sbin/fence_switch

crm configure primitive switch stonith:fence_switch params pcmk_host_list=other
crm configure primitive service ocf:pacemaker:Dummy params state=/run/service.state
crm_resource --wait
