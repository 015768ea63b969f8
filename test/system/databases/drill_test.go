//go:build full

package databases

import (
	"bytes"
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"filippo.io/age"
	"github.com/minio/minio-go/v7"

	"alsbot/internal/backup/copies/s3test"
	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/store/etcdtest"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

var earlier = flag.String("earlier", "", "the program of 1.3.0, which then writes the copies of its drill itself")

// drill is a site whose machine and whose database host get lost. web1 has the databases, and web2 only files.
type drill struct {
	site
	options hostbot.Options
	dir     string
	s3      *s3test.Server
}

const drillSources = `sources: [{postgresql: all, on: web1}, {mariadb: [wiki], on: web1}, {paths: [/srv/site]}]`

// newDrill has encrypted copies in a directory and in S3. change may alter the options.
func newDrill(t *testing.T, withSnapshots bool, change func(*hostbot.Options)) drill {
	t.Helper()
	t.Parallel()
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	d := drill{dir: t.TempDir(), s3: s3test.Start(t)}
	keys := fmt.Sprintf("age_recipients: [%s], age_identity: %s", key.Recipient(), key)
	d.options = options(2, fmt.Sprintf("%s, fetch: [%q, s3://als/web], %s", drillSources, d.dir, keys))
	d.options.Program = hostbot.Program(t)
	d.options.Config = fmt.Sprintf("s3: {endpoint: %q, region: %q, access_key: %q, secret_key: %q, path_style: true}\n"+
		`schedules: [{name: nightly, cluster: web, cron: "0 3 29 2 *", command: backup}]`,
		d.s3.Config.Endpoint, d.s3.Config.Region, d.s3.Config.AccessKey.Reveal(), d.s3.Config.SecretKey.Reveal())
	if withSnapshots {
		d.options.Store = fmt.Sprintf("snapshots: {to: [%q, s3://als/store], %s}", d.dir, keys)
	}
	change(&d.options)
	bot := hostbot.Start(t, d.options)
	d.site = site{bot, t, bot.Nodes[0]}
	stock(d.web1)
	bot.Nodes[1].Run(`mkdir /srv/site; echo second >/srv/site/page`)
	return d
}

// night takes a backup, and waits for its copies.
func (d drill) night() {
	d.t.Helper()
	backup := d.do("backup", runs.Succeeded)
	d.ends(runs.NewID(backup.ID+"/backups fetch"), runs.Succeeded)
}

// lose takes away alsbot's machine, and all that web1 had. It returns the databases as they were.
func (d drill) lose(program string) (shop, wiki string) {
	shop, wiki = shopOf(d.web1), wikiOf(d.web1)
	d.LoseMachine(program)
	psql(d.web1, "postgres", `drop database shop; drop role "Shop App"; drop role clerks`)
	mariadb(d.web1, "mysql", `drop database wiki; drop user app@localhost; drop role editors`)
	d.web1.Run(`rm -rf /srv/site /var/backups/alsbot "/home/$1/.alsbot"`, hostbed.User)
	return shop, wiki
}

// recover runs `alsbot recover`, which has to succeed, and to print what matches some patterns.
func (d drill) recover(patterns ...string) {
	d.t.Helper()
	said, err := d.Command("recover", "--yes").CombinedOutput()
	d.t.Logf("alsbot recover:\n%s", said)
	if err != nil {
		d.t.Fatal(err)
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).Match(said) {
			d.t.Errorf("nothing matches %s", pattern)
		}
	}
}

// getBack starts alsbot, restores both databases, and plays the next night.
func (d drill) getBack(shop, wiki string) {
	d.t.Helper()
	d.Restart()
	d.do("backups", runs.Succeeded, `web1 +shop \(PostgreSQL \d+/main\)`, `web2 +/srv/site`)
	d.do("restore latest --of shop", runs.Succeeded, "^Restored shop .*was adopted from")
	d.do("restore latest --of wiki", runs.Succeeded)
	d.equal("shop", shopOf(d.web1), shop)
	d.equal("wiki", wikiOf(d.web1), wiki)
	d.do("restore latest --of /srv/site --node web1", runs.Succeeded)
	d.web1.Run(`cp -a /var/backups/alsbot/restored-*/srv/site /srv/; test -f /srv/site/picture`)
	d.do("schedule run nightly", runs.Succeeded, "7 of 7 backups verified")
	d.says("verified|intact|entries", "audit", "verify")
}

func (d drill) twoNightsWithASnapshotBetween() {
	d.night()
	d.says("Written and read back: s3://als/store/", "snapshot")
	psql(d.web1, "shop", `insert into orders (note) values ('after the snapshot')`)
	d.night()
}

func TestDrillWithASnapshot(t *testing.T) {
	d := newDrill(t, true, func(*hostbot.Options) {})
	d.twoNightsWithASnapshotBetween()
	shop, wiki := d.lose(d.options.Program)
	d.recover("Restored the snapshot", "Adopted 7 backups and 14 copies", "Took over 1 node")
	d.getBack(shop, wiki)
}

func TestDrillWithoutASnapshotAndWithOnlyS3(t *testing.T) {
	sweep.Nightly(t)
	d := newDrill(t, false, func(*hostbot.Options) {})
	d.night()
	shop, wiki := d.lose(d.options.Program)
	if err := cmp.Or(os.RemoveAll(d.dir), os.Mkdir(d.dir, 0o700)); err != nil {
		t.Fatal(err)
	}
	d.recover("Snapshot: none", "Adopted 7 backups and 7 copies", "Took over 1 node")
	d.getBack(shop, wiki)
}

// asOf130 gives the copies the names of 1.3.0, and removes their records.
func (d drill) asOf130() {
	longer := regexp.MustCompile(`(alsbot-backup-web)-web\d-.*(-[a-z0-9]{10}-\d{8}T)`)
	for key, content := range d.s3.Objects(d.t) {
		err := d.s3.Client.RemoveObject(d.t.Context(), "als", key, minio.RemoveObjectOptions{})
		if err == nil && !strings.Contains(key, "/.alsbot/") {
			old := longer.ReplaceAllString(key, "$1$2")
			_, err = d.s3.Client.PutObject(d.t.Context(), "als", old, bytes.NewReader(content), int64(len(content)),
				minio.PutObjectOptions{})
			name := filepath.Join(d.dir, filepath.Base(key))
			err = cmp.Or(err, os.Rename(name, longer.ReplaceAllString(name, "$1$2")), os.RemoveAll(d.dir+"/.alsbot"))
		}
		if err != nil {
			d.t.Fatal(err)
		}
	}
}

func TestDrillWithCopiesOf130(t *testing.T) {
	sweep.Nightly(t)
	d := newDrill(t, false, func(o *hostbot.Options) { o.Program = cmp.Or(*earlier, o.Program) })
	d.night()
	shop, wiki := d.lose(hostbot.Program(t))
	if *earlier == "" {
		d.asOf130()
	}
	d.recover(`web +web1 +shop \(PostgreSQL \d+/main\)`, `web1 +roles of PostgreSQL \d+/main`, `web1 +users of MariaDB`,
		`web1 +/srv/site`, `web2 +/srv/site`, "Adopted 7 backups and 14 copies", "Took over 1 node")
	d.getBack(shop, wiki)
	d.Await("the records of the old copies", func() bool {
		records, _ := filepath.Glob(d.dir + "/.alsbot/*.json")
		return len(records) == 14
	})
}

// Each recovery begins on an empty machine, is killed at one place, and is run again.
func TestDrillKilledAtEachStep(t *testing.T) {
	sweep.Nightly(t)
	for _, engine := range []string{"bolt", "etcd"} {
		t.Run(engine, func(t *testing.T) {
			d := newDrill(t, true, func(o *hostbot.Options) {
				if engine == "etcd" {
					o.Etcd = etcdtest.Start(t, 1).Endpoints()
				}
			})
			d.twoNightsWithASnapshotBetween()
			shop, wiki := d.lose(hostbot.Mortal(t))
			web2, owner := d.Nodes[1], "/home/"+hostbed.User+"/.alsbot/runs/.owner"
			lost := web2.Run(`cat "$1"`, owner)
			kills := 0
			for _, point := range []string{"recovery-step", "before-commit", "after-commit"} {
				for nth, isKilled := 1, true; isKilled; nth++ {
					d.LoseMachine(hostbot.Mortal(t))
					web2.Run(`echo "$2" >"$1"`, owner, strings.TrimSpace(lost))
					killed := d.Command("recover", "--yes")
					killed.Env = append(killed.Env, fmt.Sprintf("ALSBOT_CRASH=%s#%d", point, nth), "ALSBOT_STORE__ETCD__LEASE=3s")
					said, err := killed.CombinedOutput()
					if isKilled = err != nil; isKilled && killed.ProcessState.Exited() {
						t.Fatalf("%s#%d: %v: %s", point, nth, err, said)
					}
					kills++
					d.recover("(?s)(Restored the snapshot|an earlier recovery has restored).*Next, start alsbot")
					d.recover("no backup to adopt")
					if web2.Run(`cat "$1"`, owner) == lost {
						t.Errorf("after %s#%d, web2 still belongs to the lost installation", point, nth)
					}
				}
			}
			if kills < 12 {
				t.Errorf("only %d recoveries were tried", kills)
			}
			d.getBack(shop, wiki)
		})
	}
}

func TestRecoverLeavesALivingAlsbotItsNodes(t *testing.T) {
	sweep.Nightly(t)
	d := newDrill(t, false, func(*hostbot.Options) {})
	d.night()
	second := d.Command("recover")
	second.Env = append(second.Env, "ALSBOT_STORE__PATH="+t.TempDir()+"/second.db")
	answer, _ := second.StdinPipe()
	var said syncBuffer
	second.Stdout, second.Stderr = &said, &said
	if err := second.Start(); err != nil {
		t.Fatal(err)
	}
	d.Await("the question", func() bool { return strings.Contains(said.String(), "Is the old alsbot off") })
	d.do("backup --node web2", runs.Succeeded)
	fmt.Fprintln(answer, "yes")
	err := second.Wait()
	if !errors.As(err, new(*exec.ExitError)) || !regexp.MustCompile(`(?s)web2.*still runs`).MatchString(said.String()) {
		t.Errorf("%v: %s", err, said.String())
	}
	d.do("backup", runs.Succeeded)
}

type syncBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *syncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *syncBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

func TestAnAdoptedFileIsApprovedLikeARestore(t *testing.T) {
	sweep.Nightly(t)
	d := newDrill(t, false, func(*hostbot.Options) {})
	d.night()
	d.LoseMachine(d.options.Program)
	d.recover("Adopted 7 backups")
	d.options.Cluster = strings.Replace(d.options.Cluster, "effects: []", "effects: [destroy]", 1)
	d.options.Config = strings.Replace(d.options.Config, `"0 3 29 2 *", command: backup`,
		`"*/5 * * * * *", command: backups rehearse latest`, 1)
	d.Reconfigure(d.options)
	d.Await("the schedule's refusal", func() bool {
		return slices.ContainsFunc(d.Runs(), func(r runs.Run) bool { return strings.Contains(r.Why(), "no schedule loads such a file") })
	})
	d.Say("schedule pause nightly")
	for _, command := range []string{"restore latest --of shop --beside", "backups rehearse latest --node web2"} {
		id := d.Ask(command)
		if text := d.Request(id).Text(); !strings.Contains(text, "was adopted from") {
			t.Errorf("the request doesn't say where the file is from: %s", text)
		}
		t.Log(d.Request(id).Text())
		d.Say("cancel " + id)
	}
}
