# Virtual hosts have neither systemd nor ssh. These functions do what the manual's calls of them would do.
systemctl() {
	case $* in
	"restart corosync pacemaker") corosync && setsid --fork pacemakerd ;;
	"disable --now heartbeat") /usr/libexec/heartbeat/heartbeat -k ;;
	"enable corosync pacemaker") ;;
	"disable --now pacemaker corosync") pacemakerd --shutdown && pkill -x corosync ;;
	"enable --now heartbeat") /usr/libexec/heartbeat/heartbeat ;;
	*) false ;;
	esac >>/var/lib/heartbeat/log 2>&1
}
scp() { cp "$1" "$2" "$DISK_OF_N2/${3#n2:}"; }
