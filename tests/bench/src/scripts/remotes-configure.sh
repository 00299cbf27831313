# Adds the hosts 4 to $0 as remote nodes, and three services that run on each of them.
{
  echo '<configuration><resources>'
  for host in $(seq 4 "$0"); do
    echo "<primitive id='n$host' class='ocf' provider='pacemaker' type='remote'>
      <instance_attributes id='n$host-parameters'><nvpair id='n$host-server' name='server' value='10.77.0.$host'/></instance_attributes>
      <operations><op id='n$host-monitor' name='monitor' interval='10s' timeout='30s'/></operations></primitive>"
  done
  for service in a b c; do
    echo "<clone id='all-$service'><primitive id='$service' class='ocf' provider='pacemaker' type='Dummy'>
      <operations><op id='$service-monitor' name='monitor' interval='60s' timeout='30s'/></operations></primitive></clone>"
  done

  echo '</resources><constraints>'
  for member in n1 n2 n3; do
    echo "<rsc_location id='not-on-$member' rsc-pattern='^all-' node='$member' score='-INFINITY'/>"
  done
  echo '</constraints></configuration>'
} | cibadmin --modify --allow-create --scope configuration --xml-pipe
