# Configures a web server that answers with its node's name. nginx takes over its temporary directories, which it could not do with
# those that this machine's nginx has created.
cat >/etc/nginx/sandbox.conf <<END
user www-data;
pid /run/nginx.pid;
error_log /var/log/nginx/error.log;
events {}
http {
  $(for use in client_body fastcgi proxy scgi uwsgi; do echo "${use}_temp_path /run/nginx-$use;"; done)
  server { listen 80; return 200 "$(uname -n)\n"; }
}
END
