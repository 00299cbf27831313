mkdir /run/tools; cat > /run/tools/systemctl <<'end'
#!/bin/sh
for unit; do :; done
pidof ${unit%.service} > /dev/null && echo active
end
chmod 755 /run/tools/systemctl
