package mask_test

import (
	"strings"
	"testing"

	"alsbot/internal/present/mask"
)

// The secret of each line contains hunter2. The tokens are put together here, so that no scanner takes them for real ones.
func TestEachKindOfSecretInALogIsMasked(t *testing.T) {
	t.Parallel()
	long := "hunter2" + strings.Repeat("Ab3", 12)
	for _, line := range []string{
		"Error connecting to redis://:hunter2@cache:6379/0", "rediss://default:hunter2@cache", "amqp://app:hunter2/x+y==@mq/vhost",
		"cloning https://" + long + "@git.example.com/shop", "GET /maps?q=x&key=hunter2hunter2 200",
		"https://bucket.example.com/a?X-Amz-Signature=hunter2hunter2", "posting to https://hooks.slack.com/services/T00/B00/" + long,

		"SECRET_KEY_BASE=hunter2", "APP_KEY=base64:hunter2+/=", "export RAILS_MASTER_KEY='hunter2 x'", "DB_PASSWORD_PROD=hunter2",
		"MYSQL_PWD=hunter2", "ADMIN_PW: hunter2", "AUTH_SALT=hunter2", "BASIC_AUTH=ann:hunter2", "JWT_SECRET_2=hunter2",
		"Environment=HOME=/ N8N_ENCRYPTION_KEY=hunter2 PORT=80", `{"secret_key_base":"hunter2"}`, `{\"signingKey\":\"hunter2\"}`,
		"privateKey: hunter2", "app.encryption-key = hunter2", `'SECRET_KEY': b'hunter2'`, "X-Api-Key: hunter2", "[db_password] => hunter2",
		"password_hash=hunter2", "\x1b[2mapp_key\x1b[0m\x1b[2m=\x1b[0mhunter2",

		"shop:hunter2@tcp(db)/shop", `dsn="shop:hun@ter:hunter2@tcp(db:3306)/shop?tls=true"`, "open shop:hunter2@unix(/run/mysqld.sock)/shop",
		"shop:hunter2@/shop", "dialing shop:hunter2@db.internal:5432", "jdbc:oracle:thin:scott/hunter2@//db:1521/x",
		"Server=db;User Id=sa;Password=hunter2;",

		"mysql -phunter2", "+ mysqldump -u shop -p'hunter2 x' shop", "CMD (/usr/bin/mariadb-dump --quick -uroot -phunter2 shop)",
		`["mysql", "-uroot", "-phunter2"]`, "mongodump -u root -p hunter2", "redis-cli -h cache -a hunter2 ping", "sshpass -p hunter2 ssh x",
		"docker login -u ci -p hunter2", "ldapsearch -x -w hunter2", "curl --user ann:hunter2 https://x", "app --db-password hunter2",
		"app --api-key hunter2", "redis-server --requirepass hunter2", "machine x login ann password hunter2",

		"STRIPE_KEY=sk_" + "live_hunter2", "Invalid API Key provided: sk_" + "live_hunter2abc", "whsec" + "_hunter2abc", "ghp" + "_" + long,
		"glpat" + "-" + long, "sk" + "-proj-" + long, "SG." + long + "." + long, "AGE-SECRET-KEY-1" + strings.Repeat("Q", 20) + "HUNTER2",
		"jwt eyJ" + long + ".eyJ" + long + "." + long, "root:$y$j9T$" + long + ":19000:0", "$2b$12$" + long,

		"Cookie: theme=dark; sid=hunter2", "Authorization: Token hunter2", "<db-password>hunter2</db-password>",
		"define( 'DB_PASSWORD', 'hunter2' );", "#0 db.php(3): PDO->__construct('mysql:host=db', 'shop', 'hunter2', Array)",
		"ALTER USER a IDENTIFIED WITH caching_sha2_password BY 'hunter2'",
	} {
		entry := "Jan 05 03:00:01 web1 shop[812]: " + line
		for _, got := range []string{mask.Cleaner{}.Text(entry), mask.Cleaner{}.Secrets(entry)} {
			if strings.Contains(strings.ToLower(got), "hunter2") || !strings.HasPrefix(got, "Jan 05 03:00:01 web1 shop[812]: ") {
				t.Errorf("%q becomes %q", line, got)
			}
		}
	}
}

func TestOrdinaryLinesOfALogStayReadable(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		"Failed password for invalid user admin from 203.0.113.9 port 51234 ssh2",
		"Accepted publickey for deploy from 10.0.0.5 port 40022 ssh2: ED25519 SHA256:icIeEQO8uVgS3UgBUi6LaW37NJpMGernYlkRt+/RflU",
		"pam_unix(sshd:auth): authentication failure; logname= uid=0 euid=0 tty=ssh ruser= rhost=203.0.113.9",
		"Unable to load host key: /etc/ssh/ssh_host_dsa_key", "/etc/ssl/private/shop.key: Permission denied",
		"/etc/ssh/ssh_host_rsa_key: No such file or directory", "KeyError: 'cart'", "PasswordAuthentication=no",
		"ERROR 1062 (23000): Duplicate entry '7' for key 'PRIMARY'", "Access denied for user 'shop'@'localhost' (using password",
		`level=info msg="miss" cache_key=products:7 key=cart primary_key=id sortKey=name token_count=12 tokens=3`,
		"DB_PASSWORD_FILE=/run/secrets/db SSH_AUTH_SOCK=/run/agent TOKEN_TTL=3600 AUTH_METHOD=ldap GPG_KEY=A035C8C1",
		"django.contrib.auth: loaded", "dovecot-auth: pam is ready", "proxy_pass http://127.0.0.1:8080;",
		"mysqld --port=3306 --pid-file=/run/mysqld/mysqld.pid", "mysql -P3306 -u shop -p", "mkdir -p /var/lib/mysql && cp -pr a b",
		"mariadbd: ready for connections on port 3306", "docker run -p 8080:80 nginx", "ssh -p 2222 deploy@web1",
		"Pulling nginx:1.25@sha256:0123456789abcdef0123456789abcdef", "to=<ann@example.com>, relay=mail.example.com:25, status=sent",
		"GET http://shop:8080/people/ann@example.com 200", "mailto:ann@example.com", "git@git.example.com:shop/shop.git",
		"Started postgresql@15-main.service - PostgreSQL Cluster 15-main.", "Executing: deploy@web1:22", "task-queue risk-free sk-learn costs $1",
		"\tat com.shop.Cart.total(Cart.java:42)\r",
	} {
		if got := (mask.Cleaner{}).Secrets(line); got != line {
			t.Errorf("%q becomes %q", line, got)
		}
	}
}
