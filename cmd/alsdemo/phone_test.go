//go:build full

package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/runs"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
	"alsbot/store"
)

var shots = flag.String("shots", "", "a directory for a picture of each request and form")

// phone is a scene in which every change needs approval and has something to do, in a browser.
type phone struct {
	film
	*scene.Scene
	backup string // its ID
}

func (p phone) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

// ask types a command and returns its run, which has to end or wait in a state.
func (p phone) ask(command, state string) (run string, ok bool) {
	p.t.Helper()
	earlier := p.Workspace.Messages(scene.Prod)
	ack, err := p.Workspace.Say(p.ctx, scene.Ann, scene.Prod, "/als "+command)
	p.must(err)
	runID := regexp.MustCompile(`[Rr]un \W?(\w{10})\b`)
	if ack.Text == "" { // A run has no answer but its own message.
		m, err := p.Workspace.WaitMessage(p.ctx, scene.Prod, func(m workspace.Message) bool {
			isEarlier := slices.ContainsFunc(earlier, func(old workspace.Message) bool { return old.TS == m.TS })
			return !isEarlier && strings.Contains(m.Fallback, strings.Fields(command)[0]) && runID.MatchString(m.Fallback)
		})
		p.must(err)
		ack.Text = m.Fallback
	}
	id := runID.FindStringSubmatch(ack.Text)
	if id == nil {
		p.t.Errorf("%s: %s", command, ack.Text)
		return "", false
	}
	settled := regexp.MustCompile(`(Awaiting approval|Succeeded|Failed|Unconfirmed): .*run ` + id[1])
	m, err := p.Workspace.WaitMessage(p.ctx, scene.Prod, func(m workspace.Message) bool { return settled.MatchString(m.Fallback) })
	p.must(err)
	if ok = strings.Contains(m.Fallback, state+":"); !ok {
		p.t.Errorf("%s: %s", command, m.Fallback)
	}
	return id[1], ok
}

func newPhone(t *testing.T) phone {
	t.Helper()
	d := &director{dir: t.TempDir()}
	p := phone{t: t}
	var err error
	d.scene, err = scene.Start(scene.Options{Dir: d.dir, Profile: node.ALS13, Extra: monitoring, Patience: patience})
	p.must(err)
	t.Cleanup(func() { d.kill(); p.must(d.scene.Close()) })
	p.must(d.start(t.Context()))
	p.must(d.scene.Workspace.Wait(t.Context(), func() bool { return d.scene.Workspace.Sockets() > 0 }))
	p.must(errors.Join(d.setPace(0), d.installPatch(t.Context())))
	p.Scene, p.film = d.scene, browse(t, strings.Trim(strings.TrimPrefix(d.scene.Workspace.URL(), "http://"), "/"))
	p.ask("export cluster", "Succeeded")
	p.backup, _ = p.ask("export cluster", "Succeeded")
	d.kill()
	p.ageFirstBackup()
	d.bot.env = []string{
		"ALSBOT_APPROVAL__EFFECTS=change,restart,destroy", "ALSBOT_CLUSTERS__0__BACKUP__FETCH=" + t.TempDir(),
		"ALSBOT_CLUSTERS__0__BACKUP__ENCRYPT=false",
		"ALSBOT_CLUSTERS__0__BACKUP__KEEP__DAILY=1", "ALSBOT_CLUSTERS__0__BACKUP__KEEP__WEEKLY=0", "ALSBOT_CLUSTERS__0__BACKUP__KEEP__MONTHLY=0",
	}
	p.must(p.Workspace.Wait(p.ctx, func() bool { return p.Workspace.Sockets() == 0 }))
	p.must(d.start(t.Context()))
	p.must(p.Workspace.Wait(p.ctx, func() bool { return p.Workspace.Sockets() > 0 }))
	return p
}

// ageFirstBackup gives retention something to remove.
func (p phone) ageFirstBackup() {
	db, err := store.OpenBolt(filepath.Join(p.Dir, "alsbot.db"), store.Ballast(0), store.Migrations(runs.Migrations()...))
	p.must(err)
	records := store.Bucket[runs.Backup]{Name: "backups"}
	p.must(errors.Join(db.Update(p.ctx, func(tx store.Tx) error {
		var key string
		var b runs.Backup
		err := records.Scan(tx, store.Range{}, func(k string, first runs.Backup) bool { key, b = k, first; return false })
		b.Begun, b.At = b.Begun.AddDate(0, 0, -2), b.At.AddDate(0, 0, -2)
		return errors.Join(err, records.Put(tx, key, b))
	}), db.Close()))
}

// volume mounts a filesystem on a node and returns a directory on it.
func (p phone) volume(ip string) string {
	dir := p.Cluster.Path(ip, "/mnt/ebs/data")
	p.must(p.Cluster.Mount(ip, "/mnt/ebs", &node.Mount{Device: "/dev/vdb", Type: "ext4", Options: "rw"}))
	p.must(os.MkdirAll(dir, 0o755))
	return dir
}

// arguments returns what follows the names of operations that need something, or have several cases.
func (p phone) arguments() map[string][]string {
	const patch = "dea-memory-usage-reporting"
	p.must(p.Cluster.AddDevice(worker, "/dev/vdf", node.Device{Size: 100 << 30}))
	onWorker := " --node " + worker
	return map[string][]string{
		"patch install": {"", `--at "in 2h"`}, "patch reinstall": {patch}, "patch revert": {patch},
		"import cluster": {p.backup}, "import node": {p.backup + " --node " + scene.Filesystem},
		"backups fetch": {p.backup}, "backups put": {p.backup + onWorker + " --to " + p.volume(worker) + "/backup.tgz"},
		"upgrade node":        {"", onWorker},
		"relocate services":   {p.volume(scene.Filesystem)},
		"relocate droplets":   {p.volume(core)},
		"relocate containers": {p.volume(worker) + onWorker},
		"storage prepare":     {p.Cluster.Path(worker, "/mnt/new") + " --device /dev/vdf" + onWorker},
		"quota enable":        {p.volume(worker) + onWorker},
		"restart":             {"", "dea"}, "stop": {"", "mysql"},
		"role add": {"memcached" + onWorker}, "role remove": {"dea" + onWorker},
		"os reboot": {"--all"},
	}
}

// prepare leaves an operation something to do.
func (p phone) prepare(operation string) {
	p.must(p.Cluster.SetRole(worker, "dea", map[bool]string{true: "STOPPED", false: "RUNNING"}[operation == "start"]))
	p.must(p.Cluster.Update(func(s *node.State) {
		s.Config["cloud_controller_ng"].(map[string]any)["maintenance_mode"] = operation == "maintenance off"
		s.Nodes[core].Trust = operation != "ssh setup"
	}))
}

// measure returns the height and the text of an element.
func (p phone) measure(selector, name string) (px int, text string) {
	p.t.Helper()
	element := "document.querySelector(" + quote(selector) + ")"
	p.until("Boolean(" + element + ")")
	// A simulated node has its root in a directory of the test, which no real path begins with.
	p.until("(" + element + ".querySelectorAll('*').forEach((e) => e.childNodes.forEach((n) => " +
		`n.data &&= n.data.replace(/\/\S*\/nodes\/[0-9.]+/g, ''))), true)`)
	px, err := chromedp.Run(p.ctx, chromedp.Evaluate[int](element+".offsetHeight"))
	p.must(err)
	text, err = chromedp.Run(p.ctx, chromedp.Evaluate[string](element+".innerText"))
	p.must(err)
	if *shots != "" {
		p.until("(document.querySelectorAll('article').forEach((a) => a.style.display = a === " + element + " ? '' : 'none'), true)")
		p.until("document.getAnimations().every((a) => (a.finish(), true))")
		png, err := chromedp.Run(p.ctx, chromedp.CaptureScreenshot())
		p.must(errors.Join(err, os.WriteFile(filepath.Join(*shots, name+".png"), png, 0o644)))
	}
	return px, text
}

// Every request can be read and decided on a phone without scrolling: who is on call has ten seconds.
// An operation that comes to no request here fails the test.
func TestRequestsFitOnAPhone(t *testing.T) {
	p := newPhone(t)
	p.become(scene.Bob, inApprove)
	arguments := p.arguments()
	for _, op := range ops.Operations {
		if op.Builtin || op.Scratch || op.Effect(model.Request{Operation: op.Name}) == model.Read { // never a request
			continue
		}
		if op.Name == "undrain" { // It needs a drained host. TestADrainedHostStaysVisibleUntilItIsBack has one.
			continue
		}
		if op.Name == "os undo" { // ALS nodes keep no old packages. TestABadUpdateIsUndone has the request on plain hosts.
			continue
		}
		if op.Kinds == model.OnHosts { // This scene has no hosts. The conversation hosts_backup counts the words of a restore's request.
			continue
		}
		p.prepare(op.Name)
		cases := arguments[op.Name]
		if cases == nil {
			cases = []string{""}
		}
		for i, words := range cases {
			run, ok := p.ask(op.Name+" "+words+` --reason "agreed for tonight"`, "Awaiting approval")
			if !ok {
				continue
			}
			m, err := p.Workspace.WaitMessage(p.ctx, scene.Approve, func(m workspace.Message) bool {
				return strings.Contains(m.Fallback, run) && slices.Contains(m.Buttons(), "Approve")
			})
			p.must(err)
			px, text := p.measure(fmt.Sprintf(`article[data-ts="%s"][data-edits="%d"]`, m.TS, m.Edits), fmt.Sprint(op.Name, " ", i))
			t.Logf("%s %s: %d px, %d words\n%s", op.Name, words, px, len(strings.Fields(text)), text)
			if px == 0 || px > 700 {
				t.Errorf("%s %s takes %d px", op.Name, words, px)
			}
		}
	}
	t.Run("forms", func(t *testing.T) { p.t = t; p.forms() })
}

// forms holds that each form names its cluster and no flag, and that a restore lists the backups.
func (p phone) forms() {
	p.become(scene.Ann, inProd)
	p.say("/als")
	for _, name := range []string{"patch install", "patch revert", "export cluster", "upgrade node", "backups put", "import cluster"} {
		op, _ := ops.Operations.Find(name)
		p.choose(name)
		p.until("document.querySelector('dialog[open]')?.innerText.includes(" + quote(op.Summary[1:]+".") + ")")
		_, text := p.measure("dialog[open]", "form "+name)
		if !strings.Contains(text, "@prod") || strings.Contains(text, "--") {
			p.t.Errorf("the form of %s:\n%s", name, text)
		}
	}
	p.until("Boolean(document.querySelector('dialog option[value=" + quote(p.backup) + "]'))")
}
