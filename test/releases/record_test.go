//go:build record && full

package releases

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"alsbot/sim/faraway"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// TestRecord makes the fixture of a release. It builds the release at its commit, and has it live
// through everything that a later release must take over. CONTRIBUTING.md has the command.
func TestRecord(t *testing.T) {
	release, commit := os.Getenv("RELEASE"), os.Getenv("COMMIT")
	if release == "" || commit == "" {
		t.Fatal("set RELEASE and COMMIT: CONTRIBUTING.md says how")
	}
	old := build(t, commit)
	write := func(t *testing.T, name string, content []byte) {
		t.Helper()
		if err := errors.Join(os.MkdirAll(release, 0o755), os.WriteFile(filepath.Join(release, name), content, 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	committed := func(t *testing.T, file string) []byte {
		t.Helper()
		content, err := exec.CommandContext(t.Context(), "git", "show", commit+":"+file).Output()
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		return content
	}
	t.Run("store", func(t *testing.T) {
		takePlace(t)
		s := &stage{t: t, program: old}
		var err error
		s.Scene, err = scene.Start(scene.Options{Dir: place, Profile: node.ALS13, Patience: patience, Fresh: true,
			Web: true, Sources: true, Stacks: true})
		s.check(err)
		t.Cleanup(s.close)
		for _, c := range []*node.Cluster{s.Cluster, s.Fresh} {
			s.check(c.Update(func(st *node.State) { st.ExportSize = 2 << 10 }))
		}
		s.live()
		messages, err := json.MarshalIndent(s.messages(), "", "\t")
		s.check(err)
		s.check(os.WriteFile(s.path("messages.json"), messages, 0o600))
		config, err := os.ReadFile(s.Config)
		s.check(err)
		write(t, "config.yaml", config)
		write(t, "config.example.yaml", committed(t, "config.example.yaml"))
		s.check(s.Close())
		s.pack(filepath.Join(release, "store.tgz"))
	})
	t.Run("outside", func(t *testing.T) {
		s := play(t, release)
		s.program = old
		s.start()
		f := s.outside()
		for _, section := range strings.Split(string(committed(t, "docs/reference/commands.md")), "\n### ")[1:] {
			name, _, _ := strings.Cut(section, "\n")
			help, _ := s.cli("do", "help "+name) // the reference prints what commands share only once
			f.catalogue(name, section+help)
		}
		manifest, _ := s.cli("manifest")
		f.installed(committed(t, "deploy/alsbot.service"), []byte(manifest))
		write(t, "outside.txt", f.sorted())
	})
	t.Run("behaviour", func(t *testing.T) {
		example := string(committed(t, "config.example.yaml"))
		defaults, f := defaultsAt(t, commit, example), behaviourOf(t, old, example)
		f.defaults(t, defaults)
		write(t, "behaviour.txt", f.sorted())
	})
}

func (f facts) sorted() []byte { return []byte(strings.Join(slices.Sorted(maps.Keys(f)), "\n") + "\n") }

// printsConfig is a program that prints a config as the package config beside it understands it.
const printsConfig = `package main

import ("fmt"; "os"; "alsbot/internal/config")

func main() {
	cfg, err := config.LoadWithoutSecrets(os.Args[1], nil)
	if err != nil {
		panic(err)
	}
	text, err := cfg.Masked()
	if err != nil {
		panic(err)
	}
	fmt.Print(text)
}
`

// defaultsAt is todaysDefaults for the source of a commit.
func defaultsAt(t *testing.T, commit, example string) string {
	t.Helper()
	file := writeLeastConfig(t, example)
	const script = `git archive "$1" | tar -x -C "$2"; cd "$2"; mkdir printer; cat >printer/main.go; go run ./printer "$3"`
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script, "sh", commit, t.TempDir(), file)
	cmd.Dir, cmd.Stdin, cmd.Stderr = "../..", strings.NewReader(printsConfig), t.Output()
	printed, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(printed), filepath.Dir(file), "DIR")
}

// build returns the program of a commit.
func build(t *testing.T, commit string) string {
	t.Helper()
	if program := os.Getenv("PROGRAM"); program != "" { // it is built already
		return program
	}
	tree, program := filepath.Join(t.TempDir(), "tree"), filepath.Join(t.TempDir(), "alsbot")
	run := func(dir, name string, args ...string) {
		cmd := exec.CommandContext(t.Context(), name, args...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
		}
	}
	run(".", "git", "worktree", "add", "--detach", tree, commit)
	t.Cleanup(func() { _ = exec.Command("git", "worktree", "remove", "--force", tree).Run() })
	run(tree, "go", "build", "-ldflags", "-X alsbot/app.version="+commit, "-o", program, "./cmd/alsbot")
	return program
}

// configure writes the release's config: what the scene has, and more lines for prod and for all.
func (s *stage) configure(plain, prod, keep, all string) {
	copies := scene.WithAgeKey(`age_recipients: [age1…], age_identity: "file:/etc/alsbot/backup.key", fetch: `) + s.path("copies")
	text := strings.Replace(plain, "  - name: prod\n", "  - name: prod\n"+prod, 1)
	text = strings.Replace(text, "/mnt/nas}", "/mnt/nas, "+copies+", keep: {daily: "+keep+", weekly: 0, monthly: 0}}", 1)
	text = strings.Replace(text, "{compose: all}]", "{compose: all}], "+copies, 1)
	text = strings.ReplaceAll(text, "    reads: channel\n", "") // a key that the first release doesn't have
	s.check(os.WriteFile(s.Config, []byte(text+all), 0o600))
}

// more has what a release may find in its config besides the cluster. The licence key is invented.
var more = fmt.Sprintf(`
groups: {als: [prod, fresh]}
monitoring: {newrelic: {license_key: 0123456789abcdef0123456789abcdef01234567}}
schedules:
  - {name: pulse, cluster: prod, cron: "*/10 * * * * *", timezone: Europe/Berlin, command: version}
  - {name: nightly, cluster: prod, cron: "0 %d * * *", timezone: UTC, command: export cluster, catch_up: 6h}
  - {name: paused, cluster: prod, cron: "*/10 * * * * *", timezone: UTC, command: patch status}
`, faraway.Hour())

// live is the life of a release until its last moment.
func (s *stage) live() {
	plain, err := os.ReadFile(s.Config)
	s.check(err)
	s.check(os.Mkdir(s.path("copies"), 0o700))
	s.configure(string(plain), "", "0", more)
	s.start()
	s.past()
	s.pastOnGroups()
	s.pastOnStacks()
	s.pastOnHosts()
	s.kill()
	s.configure(string(plain), "    windows: [\"Sun 04:00-04:01\"]\n", "1", "approval: {effects: [change, restart, destroy], expires_after: 24h}\n"+more)
	s.start()
	s.requests()
	s.reaches(s.firstMember(s.ann(scene.Prod, "patch update @als")), "awaiting_approval")
	s.lastMoment()
}

// ann types a command in a channel; it becomes a run.
func (s *stage) ann(channel, text string) (id string) {
	s.t.Helper()
	return s.say(scene.Ann, channel, "/als "+text)
}

// tell types a command that becomes no run.
func (s *stage) tell(text string) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	_, err := s.Workspace.Say(ctx, scene.Ann, scene.Prod, "/als "+text)
	s.check(err)
}

// past makes runs of every end.
func (s *stage) past() {
	s.check(s.Cluster.Publish(node.Patch{Name: "router-fix", Description: "A fix.", Severity: "recommended", Roles: []string{"router"}}))
	for _, text := range []string{"status", "patch status", "history", "export cluster", "export cluster", "maintenance on", "maintenance off"} {
		s.reaches(s.ann(scene.Prod, text), "succeeded")
	}
	id := s.ann(scene.Prod, "patch install router-fix --reason \"release day\"")
	s.approve(id)
	s.reaches(id, "succeeded")
	id = s.ann(scene.Prod, "restart dea")
	s.reaches(id, "awaiting_approval")
	s.tell("cancel " + id)
	s.reaches(id, "cancelled")
	s.check(s.Cluster.Fault("exit", "3:data export"))
	s.reaches(s.ann(scene.Prod, "export cluster"), "failed")
	s.check(s.Cluster.Fault("exit", ""))
	s.reject(s.ann(scene.Prod, "restart router"))
	s.lose()
	s.tell("schedule pause paused")
	s.await("a schedule's run", func() bool {
		return slices.ContainsFunc(s.runs(), func(r record) bool { return r.By.Source == "schedule" && r.ended() })
	})
}

// pastOnGroups makes a read on a group, sequences that succeed, and a sequence that stops.
func (s *stage) pastOnGroups() {
	for _, text := range []string{"patch status @als", "maintenance on @als", "maintenance off @als"} {
		s.reaches(s.ann(scene.Prod, text), "succeeded")
	}
	stopped := s.ann(scene.Prod, "restart controller @als")
	s.reject(s.firstMember(stopped))
	s.reaches(stopped, "failed")
}

// pastOnHosts backs up @web, and installs a good update there. Then a bad one leaves web1 drained, with its nginx down.
func (s *stage) pastOnHosts() {
	offer := func(packages ...node.Package) {
		for host := range s.Web.Addresses() {
			s.check(s.Web.SetPackages(host, packages))
		}
	}
	patch := func(state string) {
		id := s.ann(scene.Web, "os patch")
		s.approve(id)
		s.reaches(id, state)
	}
	backup := s.ann(scene.Web, "backup")
	s.reaches(backup, "succeeded")
	s.await("the copies of the backup", func() bool {
		return slices.ContainsFunc(s.runs(), func(r record) bool { return strings.Contains(r.Text, "fetch "+backup) && r.ended() })
	})
	offer(node.Package{Name: "nginx", Installed: "1", Candidate: "1"},
		node.Package{Name: "openssl", Installed: "1", Candidate: "2", Security: true, CVEs: []string{"CVE-2026-1234"}})
	patch("succeeded")
	offer(node.Package{Name: "nginx", Installed: "1", Candidate: "2", Security: true, Bad: "2", Harm: "breaks=nginx"},
		node.Package{Name: "openssl", Installed: "2", Candidate: "2"})
	patch("failed")
	s.tell("mute web3 --for 14d @web")
}

// pastOnStacks gives the wiki a new image, and takes that back on web2. So the image is held back, and web1 keeps the old one for an undo.
func (s *stage) pastOnStacks() {
	s.check(s.PublishImage(node.Image{Tag: scene.WikiImage, Version: newWiki, Schema: scene.WikiSchema}))
	s.onWeb("stacks update", "succeeded", newWiki)
	s.onWeb("stacks undo "+s.runThat("stacks update @web", "succeeded")+" --node web2", "succeeded", scene.FirstWiki)
}

// firstMember waits for the first run of a sequence, and returns its ID.
func (s *stage) firstMember(sequence string) (id string) {
	s.await("the first run of sequence "+sequence, func() bool {
		id = s.run(sequence).Members[0].Run
		return id != ""
	})
	return id
}

// reject has Bob reject a request.
func (s *stage) reject(id string) {
	s.reaches(id, "awaiting_approval")
	var m workspace.Message
	s.await("the request", func() (ok bool) {
		m, ok = s.offering(id, "reject")
		return ok
	})
	_, err := s.Workspace.Press(s.t.Context(), scene.Bob, m.Channel, m.TS, "reject")
	s.check(err)
	asked := false
	s.await("the rejection", func() bool {
		if _, open := s.Workspace.Modal(scene.Bob); open && !asked {
			_, err := s.Workspace.Submit(s.t.Context(), scene.Bob, nil)
			s.check(err)
			asked = true
		}
		return s.run(id).State == "rejected"
	})
}

// lose cuts the core's power while a command runs there.
func (s *stage) lose() {
	s.check(s.Cluster.Fault("silent", "yes:restart"))
	id := s.ann(scene.Prod, "restart router")
	s.approve(id)
	s.await("the restart", func() bool {
		calls, err := s.Cluster.Called("restart")
		return err == nil && len(calls) > 0
	})
	s.check(s.Cluster.Die(s.Cluster.Core))
	s.check(errors.Join(s.Cluster.Fault("silent", ""), s.Cluster.Fault("down@"+s.Cluster.Core, "")))
	s.reaches(id, "lost")
	s.tell("acknowledge " + id)
}

// requests asks for one thing of every kind, and for one that is approved and waits for its
// window. {11} is the root of that node. Exports have a name: the default has the time of the
// request in it, which moves when the fixture is played.
func (s *stage) requests() {
	for _, ip := range []string{"10.0.0.11", "10.0.0.12"} {
		s.check(os.MkdirAll(s.Cluster.Path(ip, "/mnt/ebs/data"), 0o755))
	}
	s.mountAtBoot()
	s.check(s.Fresh.SetRole("10.0.1.12", "dea", "STOPPED"))
	s.reaches(s.ann(scene.Fresh, "start dea"), "awaiting_approval")
	archives, err := filepath.Glob(s.Cluster.Path("10.0.0.11", "/mnt/nas") + "/*.tgz")
	s.check(err)
	archive, err := os.Open(archives[0])
	s.check(err)
	defer archive.Close()
	content, err := gzip.NewReader(archive)
	s.check(err)
	another := new(bytes.Buffer) // packed anew, it is none that the release knows and dates
	packed, err := gzip.NewWriterLevel(another, gzip.HuffmanOnly)
	s.check(err)
	_, err = io.Copy(packed, content)
	s.check(errors.Join(err, packed.Close()))
	backup := filepath.Join(s.Cluster.Home("10.0.0.11"), "backup.tgz")
	s.check(os.WriteFile(backup, another.Bytes(), 0o600))
	places := strings.NewReplacer("{BACKUP}", backup, "{11}", s.Cluster.Path("10.0.0.11", ""), "{12}", s.Cluster.Path("10.0.0.12", ""))
	for _, text := range []string{
		"restart router", "stop mysql", "patch install", "patch reinstall router-fix", "patch revert router-fix", "patch reset",
		"import node {BACKUP} --node 10.0.0.11", "upgrade cluster", "upgrade node --node 10.0.0.12",
		"relocate services {11}/mnt/ebs/data", "relocate containers {12}/mnt/ebs/data --node 10.0.0.12",
		"patch update", "patch install --no-restart", "export cluster {11}/mnt/nas/cluster.tgz", "export node {11}/mnt/nas/node.tgz", "quota enable {11}/mnt/ebs --node 10.0.0.11",
		"monitor newrelic install", "maintenance on",
	} {
		s.reaches(s.ann(scene.Prod, places.Replace(text)), "awaiting_approval")
	}
	id := s.ann(scene.Prod, "restart dea --node 10.0.0.13")
	s.approve(id)
	s.reaches(id, "queued")
}

// lastMoment ends the bot while a command runs, an approved one waits for it, and Slack takes no
// messages. The command goes on to its end.
func (s *stage) lastMoment() {
	s.check(s.Fresh.Fault("slow", "200ms:data export"))
	export := s.ann(scene.Fresh, "export cluster "+filepath.Join(s.Fresh.Home("10.0.1.11"), "cluster.tgz"))
	s.approve(export)
	steps := filepath.Join(s.Fresh.Home("10.0.1.11"), ".alsbot/runs", export+"-*")
	commands := func(file, text string) int {
		dirs, err := filepath.Glob(steps)
		s.check(err)
		return len(slices.DeleteFunc(dirs, func(dir string) bool {
			b, err := os.ReadFile(filepath.Join(dir, file))
			return err != nil || !strings.HasPrefix(string(b), text)
		}))
	}
	s.await("the export to run", func() bool { return commands("inner", "") > 0 })
	next := s.ann(scene.Fresh, "restart router")
	s.approve(next)
	s.reaches(next, "queued")
	for _, method := range []string{"chat.postMessage", "chat.update"} {
		s.Workspace.Fail(method, 1e6, workspace.Status(http.StatusServiceUnavailable))
	}
	s.reaches(s.ann(scene.Prod, "status"), "succeeded")
	if s.run(export).State != "running" {
		s.t.Fatal("the export has ended too early")
	}
	s.kill()
	s.await("the end of the export on its node", func() bool { return commands("exit", "exit ") == commands("claim", "run") })
}
