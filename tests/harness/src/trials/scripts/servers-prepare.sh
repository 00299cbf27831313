mkdir -p /run/database /run/site
install -d -o postgres /run/postgresql
mount --bind $0/database /run/database
cat > /run/site/nginx.conf <<end
pid /run/nginx.pid;
error_log /run/site/error.log;
events {}
http {
  access_log off;
  server { listen 80; location / { return 200 "page of $(uname -n)\n"; } }
}
end
