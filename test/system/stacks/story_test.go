//go:build full

package stacks

import (
	"encoding/base64"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
	"alsbot/test/system/hostbed"
)

// This file has the main story: a schedule updates five stacks on two hosts for four weeks.

const (
	// storyApp is a stack with one service. Its name and its image's name are the argument.
	storyApp = `services: {app: {image: "REGISTRY/%s:1", restart: unless-stopped, volumes: ["data:/data"]}}
volumes: {data: {}}`

	storyShop = `services:
  app: {image: "REGISTRY/shop:1", restart: unless-stopped, env_file: .env, volumes: ["data:/data"], depends_on: [db]}
  db:
    image: REGISTRY/postgres:15
    restart: unless-stopped
    environment: {POSTGRES_USER: app, POSTGRES_PASSWORD: "${PASSWORD:?}"}
    volumes: ["db:/var/lib/postgresql/data"]
volumes: {data: {}, db: {}}`

	// These are programs of images. The first doesn't start with the data that the second leaves.
	refusesMigratedData = "[ ! -e /data/migrated ] || exit 1; serve"
	migratesAndFails    = "rm -f /data/invoice; touch /data/migrated; exit 1"
	crashesAfterStart   = "serve & sleep 2; exit 1"
)

// story is a site with five stacks. Those on web1 belong to an ordinary user, who has that host's only login for the registry.
type story struct {
	site
	options options

	blog1, notes, blog2, shop, wiki hostbed.Stack
	// digests has the digest of each published version, such as "blog 2.0".
	digests map[string]string
	// gets counts the GETs of each repository's manifests that the test has accounted for.
	gets map[string]int
}

func TestFiveStacksHaveFourWeeksOfUpdates(t *testing.T) {
	s := newStory(t)

	// In the first week all is well, and PostgreSQL gets a new image too.
	s.release("blog", "2.0", "")
	s.release("notes", "2.0", "")
	s.release("shop", "2.0", refusesMigratedData)
	s.releaseDatabase("15.2")
	s.week(runs.Succeeded)
	s.wasAskedOnce("blog", "notes", "blog", "shop", "postgres")
	s.hasCreated(s.web1, "blog/app 2.0", "notes/app 2.0")
	s.hasCreated(s.web2, "blog/app 2.0", "shop/app 2.0", "shop/db 15.2")
	s.isServing("2.0", s.blog1, s.blog2, s.notes, s.shop)
	s.web2.AwaitDatabase("shop-db-1")
	s.hasSales("1", "first")

	// alsbot looks for expired images at each start. None has expired yet.
	s.Restart()

	// In the second week the blog crashes on the first host. The notes keep their good update, and the second host isn't touched.
	s.release("blog", "3.0", crashesAfterStart)
	s.release("notes", "3.0", "")
	s.release("wiki", "2.0", "")
	crashed := s.week(runs.Failed)
	s.wasAskedOnce("blog", "notes")
	s.Shown(crashed.ID, `blog.*undone`)
	s.hasCreated(s.web1, "blog/app 2.0", "blog/app 3.0", "notes/app 3.0")
	s.hasCreated(s.web2)
	s.isServing("2.0", s.blog1, s.blog2)
	s.isServing("3.0", s.notes)

	// In the third week that image is still held back, on both hosts.
	s.week(runs.Succeeded, `blog/app.*held back`)
	s.wasAskedOnce("wiki")
	s.hasCreated(s.web1)
	s.hasCreated(s.web2, "wiki/app 2.0")
	s.isServing("2.0", s.wiki)

	// In the fourth week the blog gets its fix. The shop spoils its data, which has grown since the last backup.
	s.sell("2", "second")
	s.release("blog", "3.1", "")
	s.release("shop", "3.0", migratesAndFails)
	spoiled := s.week(runs.Failed)
	s.wasAskedOnce("blog", "blog", "shop")
	s.hasCreated(s.web1, "blog/app 3.1")
	s.hasCreated(s.web2, "blog/app 3.1", "shop/app 2.0", "shop/app 3.0")
	s.web2.Run(`cd /var/lib/docker/volumes/shop_data/_data; test -e migrated; test ! -e invoice`)
	s.inShop("drop table sales") // The image has no client with which it could spoil the database itself.

	call := s.awaitCall(spoiled.ID, "shop")
	s.Prints(" web2:", "problems")
	s.followFirstButton(call)
	s.isServing("2.0", s.shop)
	s.isServing("3.1", s.blog1, s.blog2)
	s.hasSales("1 2", "second")
	s.hasNoProblemWith("web2")

	s.losesOnlyItsOldImages()
	s.keepsItsSecrets()
}

func newStory(t *testing.T) *story {
	t.Helper()
	o := options{hosts: 2, login: true, cluster: "roll: {observe: 5s}\nos: {on_failure: undo}\n"}
	s := &story{site: newSite(t, o), options: o, digests: map[string]string{}, gets: map[string]int{}}
	s.web1.LogIn("alice", s.registry)
	s.web2.LogIn("root", s.registry)

	for _, name := range []string{"blog", "notes", "wiki"} {
		s.release(name, "1.0", "")
	}
	s.release("shop", "1.0", refusesMigratedData)
	s.web2.BuildImage("postgres:15")
	s.web2.Run(`docker tag postgres:15 "$1"; docker rmi postgres:15; docker push "$1"`, s.registry.Name("postgres:15"))

	s.web2.Write("/srv/shop/.env", "PASSWORD="+hostbed.StackSecret+"\n")
	s.shop = s.start(s.web2, "root", "shop", storyShop)
	s.blog1 = s.start(s.web1, "alice", "blog", fmt.Sprintf(storyApp, "blog"))
	s.notes = s.start(s.web1, "alice", "notes", fmt.Sprintf(storyApp, "notes"))
	s.blog2 = s.start(s.web2, "root", "blog", fmt.Sprintf(storyApp, "blog"))
	s.wiki = s.start(s.web2, "root", "wiki", fmt.Sprintf(storyApp, "wiki"))

	s.web2.AwaitDatabase("shop-db-1")
	s.inShop("create table sales (n int)")
	s.sell("1", "first")

	// These images are somebody else's: one without a tag, one that no container uses, and an old image with a tag of its own.
	s.web1.AddApplication()
	s.web1.Run(`docker tag "$1" notes:mine; tar -c -T /dev/null | docker import -`, s.registry.Name("notes:1"))

	for _, repository := range []string{"blog", "notes", "postgres", "shop", "wiki"} {
		s.gets[repository] = s.registry.ManifestRequests(http.MethodGet, repository)
	}
	noteCreations(s.web1)
	noteCreations(s.web2)
	return s
}

// release publishes a version of an application under the tag 1.
func (s *story) release(name, version, program string) {
	s.t.Helper()
	image := hostbed.Image{Version: version, Script: program, Env: []string{"APP=" + name}}
	s.digests[name+" "+version] = s.registry.Publish(name+":1", image)
}

// releaseDatabase publishes PostgreSQL with another label. web2 makes that image, and doesn't keep it.
func (s *story) releaseDatabase(version string) {
	s.t.Helper()
	s.web2.Run(`old=$(docker image inspect -f '{{.Id}}' "$1"); container=$(docker create "$1")
		new=$(docker commit -c "LABEL org.opencontainers.image.version=$2" "$container" "$1"); docker rm -v "$container"
		docker push "$1"; docker tag "$old" "$1"; docker rmi "$new"`, s.registry.Name("postgres:15"), version)
}

// week lets the schedule have one slot, and waits for its run and for any undo. The schedule is paused between the weeks.
func (s *story) week(state runs.State, patterns ...string) runs.Run {
	s.t.Helper()
	earlier := s.Runs()
	if s.options.config == "" {
		s.options.config = `schedules: [{name: weekly, cluster: web, cron: "*/10 * * * * *", command: stacks update}]`
		s.Reconfigure(s.options.forBot())
	} else {
		s.Say("schedule resume weekly")
	}

	id := s.awaitNewRun(earlier, func(r runs.Run) bool { return r.By.Source == runs.FromSchedule })
	s.Say("schedule pause weekly")
	s.Ends(id, state, patterns...)
	return s.awaitRepair(id)
}

// wasAskedOnce checks the registry's log since the last call. Each tag may cost one GET of a manifest, and each pull one more.
// pulled has a repository for each pull.
func (s *story) wasAskedOnce(pulled ...string) {
	s.t.Helper()
	want := map[string]int{"blog": 1, "notes": 1, "postgres": 1, "shop": 1, "wiki": 1}
	for _, repository := range pulled {
		want[repository]++
	}

	got := map[string]int{}
	for repository := range want {
		total := s.registry.ManifestRequests(http.MethodGet, repository)
		got[repository], s.gets[repository] = total-s.gets[repository], total
	}
	if !maps.Equal(got, want) {
		s.t.Errorf("the GETs of manifests are %v, and should be %v", got, want)
	}
}

// isServing checks that the applications of some stacks run the digest of a version, and answer.
func (s *story) isServing(version string, stacks ...hostbed.Stack) {
	s.t.Helper()
	for _, stack := range stacks {
		s.answersAs(stack, version, s.digests[stack.Name+" "+version])
	}
}

func (s *story) inShop(sql string) string {
	s.t.Helper()
	return s.web2.Run(`docker exec shop-db-1 psql -h /run/postgresql -U app -XAtqc "$1" app`, sql)
}

// sell adds a row to the shop's database, and replaces the invoice in its volume.
func (s *story) sell(row, invoice string) {
	s.t.Helper()
	s.inShop("insert into sales values (" + row + ")")
	s.shop.Compose("exec", "-T", "app", "sh", "-c", "echo "+invoice+" >/data/invoice")
}

func (s *story) hasSales(rows, invoice string) {
	s.t.Helper()
	if got := s.inShop("select string_agg(n::text, ' ' order by n) from sales"); got != rows {
		s.t.Errorf("the database has the rows %q, and should have %q", got, rows)
	}
	if got := s.shop.Compose("exec", "-T", "app", "cat", "/data/invoice"); got != invoice {
		s.t.Errorf("the invoice is %q, and should be %q", got, invoice)
	}
}

// losesOnlyItsOldImages lets os.undo_within pass. Each host then has the images that run, and those that are somebody else's.
func (s *story) losesOnlyItsOldImages() {
	s.t.Helper()
	const listVersions = `docker image inspect -f '{{with .Config.Labels}}{{index . "org.opencontainers.image.version"}}{{end}}
		{{- range .RepoDigests}} {{.}}{{end}}' $(docker images -q | sort -u) | sed -E 's|^([^ ]*) [^/]*/([^@]*).*|\2 \1|; s/^$/unknown/'`
	has := func(n *hostbed.Node, want string) {
		s.t.Helper()
		if got := n.Run(listVersions + ` | sed 's/ $//' | sort | paste -sd ,`); got != want {
			s.t.Errorf("%s has the images %s, and should have %s:\n%s", n.Name, got, want, strings.Join(n.Images(), "\n"))
		}
	}
	has(s.web1, "blog 1.0,blog 2.0,blog 3.0,blog 3.1,notes 1.0,notes 2.0,notes 3.0,unknown,unknown")
	has(s.web2, "blog 1.0,blog 2.0,blog 3.1,postgres,postgres 15.2,shop 1.0,shop 2.0,shop 3.0,wiki 1.0,wiki 2.0")

	s.options.cluster = strings.Replace(s.options.cluster, "on_failure: undo", "on_failure: undo, undo_within: 1s", 1)
	s.Reconfigure(s.options.forBot())
	s.Await("the removal of alsbot's tags", func() bool {
		return !strings.Contains(fmt.Sprint(s.web1.Images(), s.web2.Images()), ":alsbot-")
	})

	// The image notes:mine stays. Docker forgets its repository with the last tag from there, so only its version shows.
	has(s.web1, "1.0,blog 3.1,notes 3.0,unknown,unknown")
	has(s.web2, "blog 3.1,postgres 15.2,shop 2.0,wiki 2.0")
	s.hasCreated(s.web1)
}

// keepsItsSecrets looks for the registry's login and the shop's password in all that alsbot has sent, stored and logged.
func (s *story) keepsItsSecrets() {
	s.t.Helper()
	var said strings.Builder
	for _, call := range s.Slack.Record() {
		fmt.Fprintln(&said, call.Params)
	}
	for _, r := range s.Runs() {
		said.WriteString(s.Prints(".", "do", "output", r.ID))
	}

	login := base64.StdEncoding.EncodeToString([]byte(hostbed.RegistryUser + ":" + hostbed.RegistryPassword))
	for _, secret := range []string{hostbed.RegistryPassword, login, hostbed.StackSecret} {
		places := s.Having(secret)
		if strings.Contains(said.String(), secret) {
			places = append(places, "a call of Slack, or the output of a run")
		}
		for _, n := range s.Nodes {
			places = append(places, strings.Fields(n.Run(`cd "/home/$1/.alsbot"; grep -rlF "$2" . || true`, hostbed.User, secret))...)
		}

		if len(places) > 0 {
			s.t.Errorf("%s is in %q", secret, places)
		}
	}
}

// noteCreations has a host note each container that Compose creates from now on, for hasCreated.
func noteCreations(n *hostbed.Node) {
	const format = `{{with .Actor.Attributes}}{{index . "com.docker.compose.project"}}/{{index . "com.docker.compose.service"}} ` +
		`{{index . "org.opencontainers.image.version"}}{{end}}`
	n.Run(`systemd-run --unit creations -p StandardOutput=append:/var/log/creations \
		docker events --since "$(date +%s.%N)" -f event=create -f label=com.docker.compose.service --format "$1"`, format)
}

// hasCreated checks which containers a host has created since the last call. Each is a service and a version, and their order is sorted.
func (s site) hasCreated(n *hostbed.Node, want ...string) {
	s.t.Helper()
	if got := n.Run(`sort /var/log/creations; : >/var/log/creations`); got != strings.Join(want, "\n") {
		s.t.Fatalf("%s has created the containers\n%s\nand should have created %q", n.Name, got, want)
	}
}

// answersAs checks that the service app of a stack runs a digest, and serves its version.
func (s site) answersAs(stack hostbed.Stack, version, digest string) {
	s.t.Helper()
	if served, err := stack.Served("app"); err != nil || served != version {
		s.t.Fatalf("%s serves %q, and should serve %s: %v", stack.Name, served, version, err)
	}
	if container := stack.Container("app"); !container.Runs(digest) {
		s.t.Fatalf("%s should run %s: %+v", stack.Name, digest, container)
	}
}

// awaitNewRun returns the ID of a run that meets a condition, and isn't among some earlier ones.
func (s site) awaitNewRun(earlier []runs.Run, fits func(runs.Run) bool) (id string) {
	s.t.Helper()
	s.Await("a new run", func() bool {
		for _, r := range s.Runs() {
			if fits(r) && !slices.ContainsFunc(earlier, func(old runs.Run) bool { return old.ID == r.ID }) {
				id = r.ID
			}
		}
		return id != ""
	})
	return id
}

// awaitRepair waits until an update and its automatic undo have ended, and returns the update.
func (s site) awaitRepair(id string) (r runs.Run) {
	s.t.Helper()
	s.Await("the end of the automatic undo", func() bool {
		r = s.End(id)
		return !r.Repair.InProgress()
	})
	return r
}

// awaitCall returns the message that calls people to a stack which a run has left down. Its first button has to be a restore.
func (s site) awaitCall(id, stack string) (call workspace.Message) {
	s.t.Helper()
	s.Await("a call with a restore as its first button", func() bool {
		for _, call = range s.Slack.Messages(scene.Prod) {
			text, buttons := call.Text(), call.Buttons()
			headline, _, _ := strings.Cut(text, "\n")
			callsPeople := strings.Contains(headline, "@leads") || strings.Contains(headline, "@bob")
			isAboutStack := strings.Contains(text, id) && strings.Contains(text, stack)
			if callsPeople && isAboutStack && len(buttons) > 0 && strings.Contains(buttons[0], "restore") {
				return true
			}
		}
		return false
	})
	return call
}

// followFirstButton has Ann press the first button of a call, and Bob approve her request to replace data. That run has to succeed.
func (s site) followFirstButton(call workspace.Message) {
	s.t.Helper()
	earlier := s.Runs()
	if _, err := s.Slack.Press(s.t.Context(), scene.Ann, call.Channel, call.TS, call.Buttons()[0]); err != nil {
		s.t.Fatal(err)
	}

	id := s.awaitNewRun(earlier, func(r runs.Run) bool { return r.By.ID == scene.Ann })
	s.Confirm(id, "web")
	s.Ends(id, runs.Succeeded)
}

// hasNoProblemWith checks that no problem in the list has a host as its subject.
func (s site) hasNoProblemWith(host string) {
	s.t.Helper()
	if list := s.Prints(".", "problems"); strings.Contains(list, " "+host+":") {
		s.t.Errorf("the list has a problem with %s:\n%s", host, list)
	}
}
