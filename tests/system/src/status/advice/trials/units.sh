# Advice about systemd's units. `make status ONLY=service` runs it on a node with the packages.

rm /etc/default/sbd
cat > /etc/corosync/corosync.conf << END
totem {
  version: 2
  cluster_name: advice
}
quorum {
  provider: corosync_votequorum
}
nodelist {
  node {
    name: $(uname -n)
    nodeid: 1
    ring0_addr: 127.0.0.1
  }
}
END

follow 'To keep one, run: ' 'systemctl enable --now cluster-status' cluster-status incidents
systemctl start corosync pacemaker
eventually crm_attribute --name dc-deadtime --update 2s
eventually cluster-status incidents

printf '[Service]\nExecStart=/bin/sleep 1h\n[Install]\nWantedBy=multi-user.target\n' > /etc/systemd/system/job.service
systemctl enable job
crm_attribute --name stonith-enabled --update false
cibadmin --create --scope resources --xml-text '<primitive id="job" class="systemd" type="job"/>'
crm_resource --wait

# The timer would wait for up to twelve minutes.
systemctl stop cluster-status-verify.timer
mkdir /etc/systemd/system/cluster-status-verify.timer.d
printf '[Timer]\nOnActiveSec=1\nAccuracySec=1\nRandomizedDelaySec=0\n' > /etc/systemd/system/cluster-status-verify.timer.d/soon.conf
systemctl daemon-reload
follow 'Or: ' 'systemctl enable --now cluster-status-verify.timer' cluster-status check
eventually not says 'were not tested' cluster-status check

follow 'Run there: ' 'systemctl disable -- *' cluster-status check
eventually says 'Readiness\|ready' cluster-status verify
not says 'at boot' cluster-status check
