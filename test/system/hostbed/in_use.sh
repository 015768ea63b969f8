# Turns a node into a web and mail server. shop.example.com is in PHP, and needs the extension in /usr/lib/cart.so.
# app.example.com is behind a proxy. It connects to PostgreSQL once, and never again.
set -eu
# Only a server with clients runs containers.
systemctl disable --now docker.socket docker containerd
mkdir -p /srv/www /srv/app
cat >/srv/www/index.php <<'END'
<?php
if (!function_exists("easter_days")) { throw new Error("no cart"); }
echo "ok";
END
phpdismod calendar
for config in /etc/php/*/fpm/conf.d; do
	echo extension=/usr/lib/cart.so >"$config/30-cart.ini"
done

runuser -u postgres -- createuser www-data
cat >/srv/app/app.py <<'END'
import psycopg2
database = psycopg2.connect("dbname=postgres")
def app(environ, respond):
    database.cursor().execute("select 1")
    respond("200 OK", [])
    return [b"ok"]
END
cat >/etc/systemd/system/app.service <<'END'
[Unit]
After=postgresql.service
[Service]
User=www-data
WorkingDirectory=/srv/app
ExecStart=/usr/bin/gunicorn --bind 127.0.0.1:8000 app:app
[Install]
WantedBy=multi-user.target
END

cat >/etc/nginx/sites-available/default <<'END'
upstream app { server 127.0.0.1:8000; }
server {
	listen 80 default_server;
	server_name shop.example.com;
	root /srv/www;
	index index.php;
	location ~ \.php$ { include snippets/fastcgi-php.conf; fastcgi_pass unix:/run/php/php-fpm.sock; }
}
server { listen 80; server_name app.example.com; location / { proxy_pass http://app; } }
END

printf '%s\n' '[DEFAULT]' 'backend = systemd' 'banaction = dummy' >/etc/fail2ban/jail.local
postconf -e "myhostname = $(hostname).example.com" 'inet_protocols = ipv4'
systemctl enable app fail2ban php8.2-fpm
systemctl restart app fail2ban php8.2-fpm nginx postfix postfix@-
for site in shop app; do
	curl -fs --retry 60 --retry-delay 1 --retry-all-errors -H "Host: $site.example.com" http://127.0.0.1/
done
