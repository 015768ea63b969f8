//go:build full

package databases

import "alsbot/test/system/hostbed"

// Debian has no MySQL, and only one PostgreSQL in each release. These functions lay out conda-forge's servers as packages do.

// useMySQL replaces a host's MariaDB by a version of MySQL. As on Ubuntu, root logs in through the socket without a password.
func useMySQL(n *hostbed.Node, version string) {
	if version == "5.7" {
		n.AddPrograms("mysql5.7", "mysql=5.7")
	} else {
		n.AddPrograms("mysql"+version, "mysql-server="+version, "mysql-client="+version)
	}
	n.Write("/etc/systemd/system/mysql.service", "[Service]\nUser=mysql\nRuntimeDirectory=mysqld\nExecStart=/usr/sbin/mysqld\n")
	n.Run(`systemctl disable --now mariadb.socket mariadb 2>/dev/null;
		rm -rf /usr/bin/mysql* /usr/bin/mariadb* /usr/sbin/mysqld /usr/sbin/mariadbd /var/lib/mysql/*
		ln -s /opt/mysql$1/bin/mysql /opt/mysql$1/bin/mysqldump /opt/mysql$1/bin/mysqladmin /usr/bin
		ln -s /opt/mysql$1/bin/mysqld /usr/sbin; rm /etc/mysql/my.cnf
		printf '%s\n' '[client]' socket=/run/mysqld/mysqld.sock '[mysqld]' socket=/run/mysqld/mysqld.sock datadir=/var/lib/mysql \
			bind-address=127.0.0.1 loose-mysqlx=OFF basedir=/opt/mysql$1 lc-messages-dir=/opt/mysql$1/share/mysql secure-file-priv=NULL \
			plugin-dir=/opt/mysql$1/lib/plugin >/etc/mysql/my.cnf
		mysqld --initialize-insecure --user=mysql 2>/dev/null; systemctl daemon-reload; systemctl start mysql
		until mysql -e 'do 1' 2>/dev/null; do systemctl is-active -q mysql || { journalctl -u mysql -g ERROR; false; }; sleep 0.2; done
		mysql -e "install plugin auth_socket soname 'auth_socket.so'; alter user root@localhost identified with auth_socket"`, version)
}

// addPostgreSQL starts the cluster main of another version of PostgreSQL on a host.
func addPostgreSQL(n *hostbed.Node, version string) {
	n.AddPrograms("postgresql"+version, "postgresql="+version)
	n.Run(`mkdir /usr/lib/postgresql/$1; ln -s /opt/postgresql$1/bin /usr/lib/postgresql/$1;
		pg_createcluster --start $1 main -- --no-sync`, version)
}
