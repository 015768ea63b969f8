# Makes an image of the archive on its input and of busybox. The arguments are its name, the folder of its server, and its entrypoint.
set -eu
root=$(mktemp -d)
cd "$root"
tar -x
mkdir -p etc opt root usr/local/bin run/postgresql run/mysqld var/lib/postgresql/data var/lib/mysql tmp
chmod 755 .
chmod 1777 tmp run/*
ln -s ../run var/run
cp /bin/busybox bin
for name in $(busybox --list); do [ -e "bin/$name" ] || ln -s busybox "bin/$name"; done
case $2 in /opt/*) mv "${2%/bin}" opt ;; esac

# sh is busybox in Alpine, dash in Ubuntu, and bash in Oracle Linux.
account=mysql data=/var/lib/mysql
case $1 in
postgres:*) account=postgres data=/var/lib/postgresql/data server=postgres ;;
mariadb:*) server=mariadbd && ln -sf dash bin/sh ;;
mysql:*) server=mysqld && ln -sf bash bin/sh ;;
esac
printf '%s\n' root:x:0:0::/root:/bin/sh "$account:x:999:999::/:/bin/sh" nobody:x:65534:65534::/nonexistent:/bin/false >etc/passwd
printf '%s\n' root:x:0: "$account:x:999:" nogroup:x:65534: >etc/group
printf '%s\n' '[client]' socket=/run/mysqld/mysqld.sock '[mysqld]' socket=/run/mysqld/mysqld.sock datadir=/var/lib/mysql \
	skip-name-resolve innodb-log-file-size=16M '[mysqld-8.0]' secure-file-priv=NULL '[mysqld-8.4]' secure-file-priv=NULL >etc/my.cnf
printf %s "$3" >usr/local/bin/docker-entrypoint.sh
chmod 755 usr/local/bin/*
chown 999:999 ".$data"
tar -c . | docker import -c "ENV PATH=/usr/local/bin:/usr/bin:/bin:$2 PGDATA=$data LANG=C.UTF-8" -c "VOLUME $data" \
	-c 'ENTRYPOINT ["docker-entrypoint.sh"]' -c "CMD [\"$server\"]" - "$1"
cd /
rm -r "$root"
