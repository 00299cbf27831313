# Configures a web server that answers with its node's name.
cat >/etc/nginx/sandbox.conf <<END
user www-data;
pid /run/nginx.pid;
error_log /var/log/nginx/error.log;
events {}
http { server { listen 80; return 200 "$(uname -n)\n"; } }
END
