//go:build full

package databases

import (
	"strconv"
	"strings"

	"alsbot/test/system/hostbed"
)

// This file lays out the stacks whose backups are hard to get right, and sets their writers to work.

// startChat starts a stack with MongoDB, which has a health check.
func startChat(n *hostbed.Node) {
	n.AddMongoDB()
	n.Write("/opt/chat/compose.yaml", `services:
  db:
    image: mongo:8
    command: [--wiredTigerCacheSizeGB, "0.25", --syncdelay, "1"]
    ports: ["127.0.0.1:27017:27017"]
    volumes: ["data:/data/db"]
    healthcheck: {test: [CMD, /bin/sh, -c, ":"], interval: 30s}
volumes: {data: {}}
`)
	n.Run("cd /opt/chat; docker compose up -d")
	n.Run(`seq 20000 | sed 's/.*/{"_id":&,"text":"message &"}/' | mongoimport --quiet -d chat -c messages`)
}

// writeToChat adds messages with ascending numbers, until the unit chat-writer is stopped.
func writeToChat(n *hostbed.Node) {
	n.Run(`systemd-run -q -u chat-writer sh -c 'n=$(mongoexport --quiet -d chat -c messages -f _id | wc -l)
		while n=$((n + 1)); do echo "{\"_id\":$n}"; [ $((n % 20)) != 0 ] || sleep 0.02; done |
			mongoimport --quiet --maintainInsertionOrder --batchSize 20 -d chat -c messages'`)
}

// messagesOf returns how many messages the chat has, and fails if one is missing between them.
func messagesOf(n *hostbed.Node) int {
	count, _ := strconv.Atoi(n.Run(`mongoexport --quiet -d chat -c messages -f _id --type csv --noHeaderLine --sort '{_id: 1}' |
		awk '$1 != NR { exit 1 } END { print NR }'`))
	return count
}

// bankSchema has accounts in tables of three engines, with a total of 3000000. It also has values that a plain dump changes.
const bankSchema = `
	create table cash (id int primary key, amount int, note char(100) default 'x') engine myisam;
	insert into cash (id, amount) select seq, 20 from seq_1_to_50000;
	create table savings (id int primary key, amount int, rate float) engine aria;
	insert into savings select seq, 1000, 1234567 + seq from seq_1_to_1000;
	create table loans (id int primary key, amount int) engine innodb; insert into loans select seq, 1000 from seq_1_to_1000;
	create table places (id int primary key, latitude float, raw blob, flags bit(5), twice int as (id * 2), hidden int invisible default 7);
	insert into places (id, latitude, raw, flags) select seq, 52 + seq / 7919, unhex('00ff0a'), seq % 32 from seq_1_to_2000;
	create table visits (n int); create trigger visited after insert on places for each row insert into visits values (new.id);
	create view north as select max(latitude) l from places;
	create table prices (id int primary key, price int) with system versioning;
	insert into prices values (1, 10); update prices set price = 11; update prices set price = 12;`

// bankState prints the total, and all that no writer changes.
const bankState = `select (select sum(amount) from cash) + (select sum(amount) from savings) + (select sum(amount) from loans);
	checksum table places; select count(*) from visits; select cast(sum(cast(rate as double)) as unsigned) from savings;
	select cast(l as double) from north; select price from prices for system_time all order by row_start;
	select trigger_name from information_schema.triggers where trigger_schema = database()`

// transfers returns the script of a writer that moves money for ever. It locks its tables, as an application of MyISAM has to.
func transfers(client string) string {
	return `while :; do
		echo 'lock tables cash write, loans write; update cash set amount = amount - 1 where id = 1;
			update cash set amount = amount + 2 where id = 50000; update loans set amount = amount - 1 where id = 7; unlock tables;
			update savings set amount = amount + if(id = 1, 1, -1) where id in (1, 1000); do sleep(0.002);'
	done | ` + client
}

var inBank = mariaIn("bank-db-1", onMariaDB)

func startBank(n *hostbed.Node) {
	n.Write("/opt/bank/compose.yaml", `services:
  db:
    image: mariadb:10.11
    environment: {MYSQL_DATABASE: bank, MYSQL_ROOT_PASSWORD_FILE: /run/secret}
    volumes: ["./db:/var/lib/mysql", "./secret:/run/secret:ro"]
`)
	n.Run("cd /opt/bank; install -d -o 999 -g 999 db; cp /etc/secret .; docker compose up -d")
	n.AwaitDatabase("bank-db-1")
	inBank.run(n, "bank", bankSchema)
}

func writeToBank(n *hostbed.Node) {
	n.Write("/root/transfers", transfers(`docker exec -i -e "MYSQL_PWD=$(cat /etc/secret)" bank-db-1 mariadb -h localhost bank`))
	n.Run("systemd-run -q -u bank-writer sh /root/transfers")
}

// startHomelab lets the user ann start a stack without sudo. Its files depend on her home, her directory and a profile.
func startHomelab(n *hostbed.Node) {
	n.Run(`useradd -m -u 2001 -G docker ann; chmod 750 /home/ann`)
	n.Write("/tmp/compose.yaml", `services:
  app: {image: app, stop_grace_period: 0s, user: "2001", volumes: ["~/appdata:/config", "${PWD}/data:/data"]}
  worker: {image: "app:${TAG:-latest}", stop_grace_period: 0s, profiles: [prod]}
  debug: {image: app, stop_grace_period: 0s, profiles: [dev]}
`)
	n.Run(`runuser -l ann -c 'umask 027; mkdir -p appdata homelab/notes/data; cd homelab/notes; cp /tmp/compose.yaml .
		echo theme >~/appdata/settings; for n in $(seq 30); do echo "note $n" >data/$n; done
		docker compose --profile prod up -d --scale worker=2'`)
}

// rewriter rewrites one data file in place, with the number of its generation in each line. It rests between two generations.
const rewriter = `import os, sys, time
generation = 0
while True:
    generation += 1
    with open(sys.argv[1], "r+b" if os.path.exists(sys.argv[1]) else "wb") as file:
        for _ in range(200):
            file.write((b"%09d " % generation + os.urandom(24000).hex().encode() + b"\n"))
    time.sleep(float(sys.argv[2]))
`

func rewrite(n *hostbed.Node, file, rest string) {
	n.Write("/root/rewriter.py", rewriter)
	n.Run(`mkdir -p "${1%/*}"; systemd-run -q -u file-writer python3 /root/rewriter.py "$1" "$2"
		until [ "$(cat "$1" | wc -l)" = 200 ]; do sleep 0.1; done 2>/dev/null`, file, rest)
}

// generationsIn returns how many lines each generation has in the rewriter's file. A whole one has "200".
func generationsIn(n *hostbed.Node, file string) string {
	return strings.TrimSpace(n.Run(`cut -b 1-9 "$1" | uniq -c | awk '{ print $1 }' | xargs`, file))
}

// runningContainers lists the containers that run, with their images and the sources of their bind mounts.
func runningContainers(n *hostbed.Node) string {
	return n.Run(`for name in $(docker ps --format '{{.Names}}' | sort); do
		docker inspect -f '{{.Name}} {{.Config.Image}}{{range .Mounts}}{{if eq .Type "bind"}}{{println}} {{.Source}}{{end}}{{end}}' $name | sort
	done`)
}
