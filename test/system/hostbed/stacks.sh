# Lays out five stacks of Docker Compose. The argument is image, start, fill or read. Each application is a container that only sleeps.
#
#   shop     in /opt, with .env, a bind mount, an anonymous volume that its image fills, and PostgreSQL in a named volume
#   blog     like WordPress: in /srv, with a named volume, and MariaDB with a random password of root
#   forge    like Gitea: in a user's folder, with SQLite in a bind mount, the host's time zone, and an env_file outside its folder
#   paper    like Paperless: with another name than its folder, an override, an inbox, and PostgreSQL in a bind mount under its own user
#   proxy    like Traefik: in root's home, with Docker's socket, the whole host, an external network, and a volume that shop uses too
set -eu
app='image: app, stop_grace_period: 0s'
in_postgresql() { docker exec "$1" psql -h /run/postgresql -U app -XAtqc "$2" app; }
# shellcheck disable=SC2016 # The container has the variable.
in_blog() { docker exec blog-db-1 sh -c 'MYSQL_PWD=$MYSQL_PASSWORD exec mariadb -h localhost -u wordpress -NBe "$0" wordpress' "$1"; }

image() {
	cd "$(mktemp -d)"
	mkdir -p bin uploads && cp /bin/busybox bin && chmod 755 . && echo 'of the image' >uploads/README && chown -R 33:33 uploads
	for name in sh sleep find stat md5sum sort env cat grep mkdir head; do ln -s busybox "bin/$name"; done
	tar -c . | docker import -c 'CMD ["/bin/sleep", "30d"]' - app
}

start() {
	mkdir -p /opt/shop/media /srv/blog /home/deploy/forge/data /opt/documents/consume /opt/documents/db
	echo "PASSWORD=shop-$1" >/opt/shop/.env
	cat >/opt/shop/compose.yaml <<YAML
services:
  app: {$app, user: "33:33", env_file: .env, volumes: [./media:/media, /uploads, "certs:/certs:ro"], networks: [default, web], depends_on: [db]}
  db:
    image: postgres:15
    environment: {POSTGRES_USER: app, POSTGRES_PASSWORD: "\${PASSWORD:?}"}
    volumes: [db:/var/lib/postgresql/data]
volumes: {db: {}, certs: {external: true}}
networks: {web: {external: true}}
YAML
	cat >/srv/blog/docker-compose.yml <<YAML
services:
  app: {$app, volumes: [html:/var/www/html]}
  db:
    image: mariadb:10.11
    environment: {MYSQL_DATABASE: wordpress, MYSQL_USER: wordpress, MYSQL_PASSWORD: blog-$1, MYSQL_RANDOM_ROOT_PASSWORD: "1"}
    volumes: [db:/var/lib/mysql]
volumes: {db: {}, html: {}}
YAML
	echo "PASSWORD=forge-$1" >/home/deploy/forge.env
	cat >/home/deploy/forge/compose.yml <<YAML
services:
  app:
    image: app
    stop_grace_period: 0s
    user: "1000:1000"
    env_file:
      - ../forge.env   # It is kept out of the repository.
    volumes: [./data:/data, "/etc/localtime:/etc/localtime:ro"]
YAML
	printf '%s\n' COMPOSE_PROJECT_NAME=paper "PASSWORD=paper-$1" >/opt/documents/.env
	cat >/opt/documents/docker-compose.yml <<YAML
services:
  app: {$app, volumes: [./consume:/consume, media:/media]}
  db:
    image: postgres:15
    user: "999:999"
    environment: {POSTGRES_USER: app, POSTGRES_PASSWORD: "\${PASSWORD:?}"}
    volumes: [./db:/var/lib/postgresql/data]
volumes: {media: {}}
YAML
	echo 'services: {app: {environment: {PASSWORD: of-the-override}}}' >/opt/documents/docker-compose.override.yml
	cat >/root/compose.yaml <<YAML
name: proxy
services:
  app: {$app, volumes: [certs:/certs, /var/run/docker.sock:/var/run/docker.sock, "/:/host:ro"], networks: [web]}
volumes: {certs: {external: true}}
networks: {web: {external: true}}
YAML
	echo private >/root/notes
	chmod 600 /opt/*/.env /home/deploy/forge.env
	chown 33:33 /opt/shop/media && chown 1000:1000 /home/deploy/forge/data && chown 999:999 /opt/documents/db
	docker network create web && docker volume create certs
	for folder in /opt/shop /srv/blog /home/deploy/forge /opt/documents /root; do (cd "$folder" && docker compose up -d); done
}

fill() {
	docker exec shop-app-1 sh -c 'echo logo >/media/logo; head -c 30000 /dev/urandom >/uploads/photo; echo edited >/uploads/README'
	docker exec blog-app-1 sh -c 'umask 027; mkdir /var/www/html/wp-content; echo theme >/var/www/html/wp-content/style.css'
	docker exec forge-app-1 sh -c 'umask 077; echo repository >/data/git'
	docker exec paper-app-1 sh -c 'head -c 60000 /dev/urandom >/media/scan; head -c 9000 /dev/urandom >/consume/letter'
	docker exec proxy-app-1 sh -c 'umask 077; echo certificate >/certs/acme.json'
	python3 -c 'import sqlite3, sys; sqlite3.connect(sys.argv[1]).executescript("create table issues as select 7 n")' /tmp/forge.db
	install -o 1000 -g 1000 -m 600 /tmp/forge.db /home/deploy/forge/data/
	in_postgresql shop-db-1 'create table orders as select generate_series(1, 100) n'
	in_postgresql paper-db-1 'create table documents as select generate_series(1, 20) n'
	in_blog 'create table posts (n int primary key); insert into posts values (1), (2); create view total as select sum(n) from posts'
}

read_all() {
	for stack in shop blog forge paper proxy; do
		docker exec -u 0 "$stack-app-1" sh -c 'env | grep PASSWORD
			find /media /uploads /certs /var/www/html /data /consume 2>/dev/null | sort | while read -r file; do
				stat -c "%n %u:%g %a" "$file"; [ -d "$file" ] || [ "$file" = /data/forge.db ] || md5sum "$file"
			done'
	done
	python3 -c 'import sqlite3; print(sqlite3.connect("/home/deploy/forge/data/forge.db").execute("select n from issues").fetchall())'
	stat -c '%n %a' /opt/*/.env /home/deploy/forge.env
	in_postgresql shop-db-1 'select sum(n) from orders'
	in_postgresql paper-db-1 'select sum(n) from documents'
	in_blog 'select * from total; show tables'
}

case $1 in
read) read_all ;;
*) "$1" "${2-}" ;;
esac
