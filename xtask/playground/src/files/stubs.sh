# Replaces every installed agent, and those at the paths in the arguments, by a stub. So a resource that the user adds later is a
# stub, too. Removes the other programs that Pacemaker could run.
umask 022
set -- "$@" /usr/lib/ocf/resource.d/*/* /usr/sbin/fence_*

# The stubs ask these copies for their metadata, and for nothing else.
mkdir -p /playground/real/usr/lib /playground/real/usr/sbin
cp -a /usr/lib/ocf /playground/real/usr/lib
for agent in /usr/sbin/fence_*; do
  [ "$agent" = /usr/sbin/fence_playground ] || [ ! -f "$agent" ] || cp "$agent" /playground/real/usr/sbin
done

rm -rf /usr/lib/ocf/resource.d /etc/init.d/* /usr/lib/nagios /usr/lib/stonith /usr/lib/*/stonith /usr/sbin/stonith /usr/sbin/sbd \
  /usr/sbin/pacemaker-remoted /usr/share/pacemaker/alerts

for agent; do
  [ -d "${agent%/*}" ] || mkdir -p "${agent%/*}"
  case $agent in
  /usr/sbin/*) ln -sf /playground/fence "$agent" ;;
  *) ln -sf /playground/agent "$agent" ;;
  esac
done
