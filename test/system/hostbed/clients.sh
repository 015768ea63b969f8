# Gives a server in use the services that its clients ask. The node has the links lan0 and vpn0, which lead only to the clients.
# The address of vpn0 and the share come late at a boot if /etc/late names them.
set -eu
unit() { # NAME LINE...
	file=/etc/systemd/system/$1
	shift
	printf '%s\n' "$@" '[Install]' WantedBy=multi-user.target >"$file"
}
once() { # NAME LINE...
	name=$1
	shift
	unit "$name.service" '[Service]' Type=oneshot RemainAfterExit=yes "$@"
}
cat >/usr/local/bin/late <<'END'
#!/bin/sh
! grep -qsw "$1" /etc/late || sleep 15
END
chmod +x /usr/local/bin/late

# systemd-nspawn makes all settings of the kernel read-only. Those of the network belong to the node's own namespace.
once own-network 'ExecStart=mount --bind /proc/sys/net /proc/sys/net' 'ExecStart=mount -o remount,bind,rw /proc/sys/net' \
	'[Unit]' Before=docker.service
# Like the daemon of a VPN, this counts as started before it has its address.
unit vpn.service '[Service]' "ExecStart=sh -c 'late vpn; ip address add 198.51.100.1/24 dev vpn0; exec sleep infinity'" \
	'ExecStopPost=ip -4 address flush dev vpn0'
# A tmpfs that gets its files at each boot stands for the share of a file server.
mkdir -p /srv/share /srv/data /srv/agent/cgi-bin
once file-server 'ExecStart=late share'
unit srv-share.mount '[Unit]' DefaultDependencies=no After=file-server.service '[Mount]' What=share Where=/srv/share Type=tmpfs
once share-files "ExecStart=sh -c 'echo shared >/srv/share/index.html'" '[Unit]' After=srv-share.mount
systemctl enable --now own-network vpn file-server srv-share.mount share-files
until ip address show vpn0 | grep -q 198.51; do sleep 0.1; done

echo "listen_addresses = 'localhost,192.0.2.1,198.51.100.1'" >/etc/postgresql/15/main/conf.d/clients.conf
echo 'host postgres postgres all trust' >>/etc/postgresql/15/main/pg_hba.conf
# The app follows its database, so that no test has to wait for the probation of its site.
mkdir /etc/systemd/system/app.service.d
printf '%s\n' '[Unit]' PartOf=postgresql@15-main.service After=postgresql@15-main.service '[Service]' Restart=always \
	>/etc/systemd/system/app.service.d/database.conf
runuser -u postgres -- psql -qc "create table orders as select 'ordered' as state"
printf '%s\n' 'bind 198.51.100.1' 'protected-mode no' >>/etc/redis/redis.conf

echo booked >/srv/data/index.html
unit ledger.service '[Service]' 'ExecStart=busybox httpd -f -p 8085 -h /srv/data'
unit prices.service '[Service]' User=nobody 'ExecStart=gunicorn --bind :8086 prices:app'

echo '{"storage-driver": "vfs", "live-restore": true}' >/etc/docker/daemon.json
systemctl enable --now ledger prices containerd docker.socket docker
systemctl restart postgresql redis-server app
redis-cli -h 198.51.100.1 set session open
redis-cli -h 198.51.100.1 save

mkdir -p /tmp/box/bin /tmp/box/var /tmp/box/run
cp /bin/busybox /tmp/box/bin
ln -s busybox /tmp/box/bin/sh
ln -s /run /tmp/box/var/run
tar -C /tmp/box -c . | docker import - box
serve() { # NAME ARGUMENT...
	name=$1
	shift
	docker run -d --name "$name" --restart unless-stopped --stop-timeout 1 "$@" box busybox httpd -f -h /www
}
serve files -p 8081:80 -v /srv/share:/www
mkdir /srv/intranet
echo internal >/srv/intranet/index.html
serve intranet -p 198.51.100.1:8082:80 -v /srv/intranet:/www
printf '%s\n' '#!/bin/sh' 'echo' 'exec /usr/bin/curl -s --unix-socket /var/run/docker.sock http://docker/_ping' >/srv/agent/cgi-bin/index.cgi
chmod +x /srv/agent/cgi-bin/index.cgi
serve agent -p 8083:80 -v /srv/agent:/www -v /var/run/docker.sock:/var/run/docker.sock -v /usr:/usr:ro -v /lib:/lib:ro -v /lib64:/lib64:ro
