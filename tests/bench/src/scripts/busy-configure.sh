# Adds $0 resources, of which the first $1 have a frequent monitor, and the resource web, which can only run on the node $2.
primitive() {
  echo "<primitive id='$1' class='ocf' provider='pacemaker' type='Dummy'>
    <operations><op id='$1-monitor' name='monitor' interval='$2' timeout='90s'/></operations></primitive>"
}

crm_attribute --name stonith-enabled --update false
crm_attribute --type rsc_defaults --name resource-stickiness --update 100
crm_attribute --type op_defaults --name timeout --update 90s
# Each node would take the load of all hosts for its own.
crm_attribute --name load-threshold --update 0%

{
  echo '<configuration><resources>'
  for number in $(seq "$0"); do
    if [ "$number" -le "$1" ]; then primitive "r$number" 10s; else primitive "r$number" 60s; fi
  done
  primitive web 250ms

  echo "</resources><constraints><rsc_location id='web-home' rsc='web'><rule id='web-rule' score='-INFINITY'>
    <expression id='web-elsewhere' attribute='#uname' operation='ne' value='$2'/></rule></rsc_location></constraints></configuration>"
} | cibadmin --modify --allow-create --scope configuration --xml-pipe
