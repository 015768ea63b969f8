package main

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/testscript"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

// The gallery of bad days has the message of every change on each kind of bad day, as the channel shows it. Read it after
// a change of wording, as somebody who was just woken:
//
//	go test ./cmd/alsbot -run TestGallery -update-gallery

var updateGallery = flag.Bool("update-gallery", false, "write test/testdata/gallery.golden anew")

const galleryFile = "../../test/testdata/gallery.golden"

// exhibit is a change, and what goes wrong for it.
type exhibit struct {
	command string
	prepare string // lines of a script
	// work is the command of kato, or with tool of the node, that fails, lies or hangs; "" if it has none.
	work string
	tool bool
	node string // the node that becomes unreachable; "" if the change needs only the core
	role string // the role that stays down; "" if the change starts none
}

func exhibits() []exhibit {
	const (
		fix       = "dea-memory-usage-reporting"
		installed = "exec $N10/home/bin/kato patch install\n"
		exported  = "say ann '/als export cluster'\nended succeeded\nenv ID=$RUN\n"
		mounted   = "add-mount 10.0.0.12 /mnt/disk /dev/vdc ext4\n"
		data, dea = "10.0.0.11", "10.0.0.13"
	)
	relocate := func(what, ip, role string) exhibit {
		dir := "$N" + ip[len(ip)-2:]
		return exhibit{command: "relocate " + what + " " + dir + "/mnt/ebs/new --node " + ip, work: "relocate", role: role,
			node:    strings.TrimPrefix(ip, "10.0.0.10"),
			prepare: "add-mount " + ip + " /mnt/ebs /dev/vdb ext4\nmkdir " + dir + "/mnt/ebs/new\nexec touch " + dir + "/var/helion/" + what + "/db\n"}
	}
	return []exhibit{
		{command: "patch install " + fix, work: "patch install", node: dea, role: "dea"},
		{command: "patch install " + fix + " --first", work: "patch install", node: "10.0.0.12", role: "dea"},
		{command: "patch reinstall " + fix, prepare: installed, work: "patch reinstall", node: dea, role: "dea"},
		{command: "patch revert " + fix, prepare: installed, work: "patch revert", node: dea, role: "dea"},
		{command: "patch update", work: "patch update", node: dea},
		{command: "patch reset", prepare: installed, work: "patch reset"},
		{command: "start dea", prepare: "set-role 10.0.0.13 dea STOPPED\n", work: "start", node: dea, role: "dea"},
		{command: "stop dea", work: "stop", node: dea},
		{command: "restart dea", work: "restart", node: dea, role: "dea"},
		{command: "role add router --node " + dea, work: "role add", node: dea, role: "router"},
		{command: "role remove dea --node " + dea, work: "role remove", node: dea},
		{command: "maintenance on", work: "config set"},
		{command: "maintenance off", prepare: "set-config cloud_controller_ng maintenance_mode true\n", work: "config set"},
		{command: "export cluster", work: "data export", node: data},
		{command: "export node --node " + data, work: "data export", node: data},
		{command: "import cluster $ID", prepare: exported, work: "data import", node: data},
		{command: "import node $ID --node " + data, prepare: exported, work: "data import", node: data},
		{command: "backups verify $ID", prepare: exported},
		{command: "backups put $ID --to $N13/home/b.tgz --node " + dea, prepare: exported, node: dea},
		{command: "upgrade cluster", work: "node upgrade --cluster", node: dea, role: "dea"},
		{command: "upgrade node --node " + dea, work: "node upgrade --node", node: dea, role: "dea"},
		relocate("services", data, "mysql"), relocate("droplets", "10.0.0.10", "router"), relocate("containers", dea, "dea"),
		{command: "quota enable $N12/mnt/disk --node 10.0.0.12", prepare: mounted, work: "quotaon -v", tool: true, node: "10.0.0.12"},
		{command: "storage prepare $N12/mnt/data --device /dev/vdf --node 10.0.0.12", prepare: "add-device 10.0.0.12 /dev/vdf\n",
			work: "mkfs.ext4", tool: true, node: "10.0.0.12"},
		{command: "monitor newrelic install", work: "apt-get install", tool: true, node: dea},
		{command: "ssh setup", prepare: "ssh-trust 10.0.0.10 no\n", node: dea},
	}
}

// hostExhibits returns the changes of plain hosts, with the faults of their bad days: a title, a name and a value each.
func hostExhibits() map[string][][3]string {
	both := [][3]string{
		{"a host is unreachable", "down@web2", "yes"},
		{"shutdown fails", "exit@web2", "1:shutdown"},
		{"a host comes back unhealthy", "boot@web2", "unhealthy"},
	}
	return map[string][][3]string{
		"os reboot --all": both,
		"os patch": append(slices.Clip(both), [3]string{"apt fails", "apt@web2", "fails"}, [3]string{"apt lies", "apt@web2", "pretends"},
			[3]string{"the archive is unreachable", "apt@web2", "offline"}),
	}
}

// writeHostExhibits writes a conversation for each bad day of plain hosts, because a roll leaves hosts changed. It returns the
// operations.
func writeHostExhibits(t *testing.T, dir string) (operations []string) {
	for command, days := range hostExhibits() {
		operation, _, _ := strings.Cut(command, " --")
		operations = append(operations, operation)
		for i, day := range days {
			script := fmt.Sprintf("scene hosts\nstart\nfault %s %s\nsay ann /als %s\nexhibit '%[3]s' '%s'\n",
				day[1], day[2], command, day[0])
			name := fmt.Sprintf("%s_%d.txtar", strings.ReplaceAll(operation, " ", "_"), i)
			if err := os.WriteFile(filepath.Join(dir, name), []byte(script), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	for i, day := range undrainDays {
		script := "scene hosts\nstart\nfault boot@web2 unhealthy\nsay ann /als os reboot --all\npress bob Approve\nended failed\n" +
			"fault unhealthy@web2\n" + fmt.Sprintf("fault %s %s\nsay ann /als undrain web2\nexhibit 'undrain web2' '%s'\n", day[1], day[2], day[0])
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("undrain_%d.txtar", i)), []byte(script), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for i, day := range undoDays {
		script := "scene hosts size=2\nstart\nsay ann /als os patch openssl\npress bob Approve\nended succeeded\n" +
			fmt.Sprintf("fault %s %s\nsay ann /als os undo $RUN\nexhibit 'os undo' '%s'\n", day[1], day[2], day[0])
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("os_undo_%d.txtar", i)), []byte(script), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for i, command := range []string{"backup", "restore latest --node web2"} {
		script := "scene hosts sources\nstart\nsay ann /als backup\nended succeeded\n" +
			fmt.Sprintf("fault down@web2 yes\nsay ann /als %s\nexhibit '%[1]s' 'a host is unreachable'\n", command)
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("sources_%d.txtar", i)), []byte(script), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	writeStackExhibits(t, dir)
	return append(operations, "undrain", "os undo", "backups take", "backups restore", "stacks update", "stacks undo")
}

// writeStackExhibits writes a conversation for each bad day of `stacks update` and `stacks undo`.
func writeStackExhibits(t *testing.T, dir string) {
	const (
		update  = "say ann /als stacks update\n"
		updated = "publish-wiki 2.4.1\n" + update + "press bob Approve\nended succeeded\n"
		undo    = "say ann /als stacks undo $RUN\n"
	)
	for i, day := range []struct{ operation, title, script string }{
		{"stacks update", "a host is unreachable", "publish-wiki 2.4.1\nfault down@web2 yes\n" + update},
		{"stacks update", "the registry refuses", "fault registry denied\n" + update},
		{"stacks update", "the pull fails", "publish-wiki 2.4.1\nfault registry@web2 limit\n" + update},
		{"stacks update", "the image crashes", "publish-wiki 2.4.1 crashes\n" + update},
		{"stacks update", "Docker lies", "publish-wiki 2.4.1\nfault pretend@web2 'yes:docker tag'\n" + update},
		{"stacks undo", "a host is unreachable", updated + "fault down@web2 yes\n" + undo},
		{"stacks undo", "the old image refuses the data", updated + "cp schema $W1/opt/stacks/wiki/app/schema\n" + undo},
	} {
		script := fmt.Sprintf("scene hosts stacks size=2\nstart\n%sexhibit '%s' '%s'\n-- schema --\n8\n",
			day.script, day.operation, day.title)
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("stacks_%d.txtar", i)), []byte(script), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// undrainDays are the bad days of `undrain`, after a roll has left web2 drained.
var undrainDays = [][3]string{{"the host is unhealthy", "unhealthy@web2", "yes"}, {"the host is unreachable", "down@web2", "yes"}}

// undoDays are the bad days of `os undo`, after an update that has succeeded.
var undoDays = [][3]string{{"a host is unreachable", "down@web2", "yes"}, {"apt fails", "apt@web2", "fails"}, {"apt lies", "apt@web2", "pretends"}}

// notExhibited need a second cluster or places for copies. They fail in the words of an import, and of `backups verify` and `put`.
var notExhibited = []string{"backups rehearse", "backups fetch", "backups prune", "backups accept"}

// script returns the conversation of an exhibit. The days on which the change takes effect come last.
func (e exhibit) script() string {
	var b strings.Builder
	b.WriteString("bot-env ALSBOT_MONITORING__NEWRELIC__LICENSE_KEY=0123456789abcdef0123456789abcdef01234567\nstart\n" + e.prepare + "keep-state\n")
	day := func(name string, applies bool, faults ...string) {
		if !applies {
			return
		}
		for fault := range slices.Chunk(faults, 2) {
			fmt.Fprintf(&b, "fault %s '%s'\n", fault[0], fault[1])
		}
		fmt.Fprintf(&b, "say ann /als %s\nexhibit '%s' '%s'\n", e.command, e.command, name)
		for fault := range slices.Chunk(faults, 2) {
			fmt.Fprintf(&b, "fault %s\n", fault[0])
		}
		b.WriteString("restore-state\n")
	}
	fails, hangs := []string{"crash", "yes:" + e.work, "pretend", "yes:" + e.work}, []string{"slow", "1h:" + e.work}
	if e.tool {
		fails, hangs = []string{"exit", "1:" + e.work}, nil
	} else if e.work == "config set" || e.work == "patch reset" { // These print no second line at which to crash.
		fails, hangs = []string{"exit", "1:" + e.work, "pretend", "yes:" + e.work}, []string{"silent", "yes:" + e.work}
	}
	day("the core is unreachable", true, "down@10.0.0.10", "yes")
	who := map[bool]string{false: "kato", true: e.work}[e.tool]
	day(who+" fails", e.work != "", fails...)
	day(who+" lies", e.work != "", "pretend", "yes:"+e.work)
	day(cancelled+e.work, e.work != "" && hangs != nil, hangs...)
	day("a node is unreachable", e.node != "", "down@"+e.node, "yes")
	day("a role stays down", e.role != "", "fatal", e.role)
	return b.String()
}

const cancelled = "cancelled during kato "

// gallery collects the messages, by command and day.
type gallery struct {
	mu       sync.Mutex
	messages map[string]string
	kept     map[*stage]*node.State
}

func (g *gallery) words() map[string]func(*testscript.TestScript, bool, []string) {
	words := scriptWords()
	words["exhibit"] = g.exhibit
	words["keep-state"] = func(ts *testscript.TestScript, _ bool, _ []string) {
		s, err := stageOf(ts).cluster().State()
		ts.Check(err)
		g.mu.Lock()
		defer g.mu.Unlock()
		g.kept[stageOf(ts)] = s
	}
	words["restore-state"] = func(ts *testscript.TestScript, _ bool, _ []string) {
		g.mu.Lock()
		defer g.mu.Unlock()
		ts.Check(stageOf(ts).cluster().Update(func(s *node.State) { *s = *g.kept[stageOf(ts)] }))
	}
	return words
}

// exhibit sees the run requested last through to its end, and keeps its message.
func (g *gallery) exhibit(ts *testscript.TestScript, _ bool, args []string) {
	st := stageOf(ts)
	id, day := st.run, args[1]
	var r runs.Run
	st.await(ts, "the plan", func() bool { r = st.record(ts); return r.State != runs.Planned })
	work, cancels := strings.CutPrefix(day, cancelled)
	atWork := func() bool {
		calls, _ := st.cluster().Called(strings.Fields(work)...)
		return slices.ContainsFunc(calls, func(c node.Call) bool { return c.At.After(r.Asked) })
	}
	if r.State == runs.Awaiting {
		cmdPress(ts, false, []string{"bob", "Approve"})
	}
	if cancels {
		st.await(ts, "kato to be at work", atWork)
		cmdSay(ts, false, []string{"ann", "/als", "cancel", id})
		st.run = id
	}
	st.await(ts, "the run to end", func() bool { r = st.record(ts); return r.State.Final() })
	cmdAllSent(ts, false, nil)
	messages := st.scene.Workspace.Messages(channel(ts))
	m := messages[slices.IndexFunc(messages, func(m workspace.Message) bool { return strings.Contains(m.Text(), "run "+id) })]
	text := strings.ReplaceAll(m.Text(), st.dir+"/nodes/", "")
	for _, problem := range hardToRead(text, m.Buttons()) {
		ts.Logf("%s, %s: %s:\n%s", args[0], day, problem, text)
		text += "\nPROBLEM: " + problem
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.messages[regexp.MustCompile(`\$N\d\d`).ReplaceAllString(args[0], "")+": "+day] = withoutWhatVaries(text)
}

// hardToRead returns what keeps a tired reader from taking a message in at once.
func hardToRead(text string, buttons []string) (problems []string) {
	first, _, _ := strings.Cut(text, "\n")
	if n := len(strings.Fields(first)) - 1; n > 20 { // The icon is no word.
		problems = append(problems, fmt.Sprintf("the first line has %d words", n))
	}
	if len(buttons) > 3 {
		problems = append(problems, fmt.Sprintf("there are %d buttons", len(buttons)))
	}
	if strings.Contains(text, " But ") {
		problems = append(problems, "a But is appended")
	}
	said := map[string]bool{}
	for _, fact := range facts(text) {
		if said[fact] {
			problems = append(problems, "it says twice: "+fact)
		}
		said[fact] = true
	}
	return problems
}

var (
	clauses      = regexp.MustCompile(`[.;:] |\n`)
	quotations   = regexp.MustCompile(`“[^”]{12,}”`)
	roleStates   = regexp.MustCompile(`(?i)(\w+) (?:didn't (?:come back|start) on (\S+) \((\w+)\)|on (\S+) is (FATAL|stopped|starting))`)
	unreachables = regexp.MustCompile(`(?i)(\d+\.\d+\.\d+\.\d+|@\w+) is unreachable`)
)

// facts returns what a message states: its clauses of more than three words, its quotations, and the states of roles and
// nodes in whichever words. Commands and buttons state nothing, and details are folded away.
func facts(text string) (all []string) {
	text, _, _ = strings.Cut(text, "\nDetails\n")
	text = regexp.MustCompile(`(?m)^(Next|\[).*$`).ReplaceAllString(text, "")
	for _, clause := range clauses.Split(quotations.ReplaceAllString(text, "…"), -1) {
		if len(strings.Fields(clause)) > 3 {
			all = append(all, strings.ToLower(strings.Trim(clause, ". ❌⚠️")))
		}
	}
	for _, m := range roleStates.FindAllStringSubmatch(text, -1) {
		all = append(all, strings.ToLower(m[1]+" "+m[2]+m[4]+" "+m[3]+m[5]))
	}
	for _, m := range unreachables.FindAllStringSubmatch(text, -1) {
		all = append(all, "no contact with "+m[1])
	}
	return append(all, quotations.FindAllString(text, -1)...)
}

var varying = [][2]string{
	{`\b(run|backup|retry|output|cluster|node|verify|put|acknowledge) [0-9a-hjkmnp-tv-z]{10}\b`, "$1 ID"},
	{`alsbot-[0-9a-z]{10}\b`, "alsbot-ID"},
	{`127\.\d+\.\d+\.\d+(:\d+)?`, "ADDRESS"},
	{`(\d{4}-\d\d-\d\d |today |yesterday )?(at )?\d\d?:\d\d(:\d\d)?( [AP]M)?( UTC)?|\d{8}T\d{6}Z`, "TIME"},
	{`took (under )?[\d.]+ ?\w+( \d+ ?s)?`, "took …"},
	{`[\d.]+ [KM]iB( \([\d,]+ bytes\))?`, "SIZE"},
	{`, \d+ B\b`, ", SIZE"},
	{`(backups restore|os undo|stacks undo) \w{10}`, "$1 ID"},
	{`\b[0-9a-f]{64}\b`, "SUM"},
	{`(under a minute|\d+ (min|s)) old`, "… old"},
}

func withoutWhatVaries(text string) string {
	for _, v := range varying {
		text = regexp.MustCompile(v[0]).ReplaceAllString(text, v[1])
	}
	return text
}

func TestGallery(t *testing.T) {
	sweep.Nightly(t)
	g, dir := &gallery{messages: map[string]string{}, kept: map[*stage]*node.State{}}, t.TempDir()
	shown := append(writeHostExhibits(t, dir), notExhibited...)
	for i, e := range exhibits() {
		req, err := grammar.Parse(strings.NewReplacer("$ID", "k3v9t2k3v9", "$N", "/n").Replace(e.command), ops.Operations)
		if err != nil {
			t.Fatal(err)
		}
		shown = append(shown, req.Operation)
		name := fmt.Sprintf("%s_%d.txtar", strings.ReplaceAll(req.Operation, " ", "_"), i)
		if err := os.WriteFile(filepath.Join(dir, name), []byte(e.script()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, op := range ops.Operations {
		if !op.Builtin && op.Effect(model.Request{}) != model.Read && !slices.Contains(shown, op.Name) {
			t.Errorf("%s isn't in the gallery", op.Name)
		}
	}
	t.Run("exhibits", func(t *testing.T) {
		play(t, testscript.Params{Files: scriptsIn(t, dir), Setup: setUp, Cmds: g.words()})
	})
	var got strings.Builder
	for _, title := range slices.Sorted(maps.Keys(g.messages)) {
		fmt.Fprintf(&got, "== %s\n%s\n\n", title, g.messages[title])
		if _, problem, has := strings.Cut(g.messages[title], "PROBLEM: "); has {
			t.Errorf("%s: %s", title, problem)
		}
	}
	if *updateGallery {
		if err := os.WriteFile(galleryFile, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(galleryFile)
	if diff := cmp.Diff(string(want), got.String()); err != nil || diff != "" {
		t.Errorf("%v: the gallery has changed (run the test with -update-gallery to accept):\n%s", err, diff)
	}
}
