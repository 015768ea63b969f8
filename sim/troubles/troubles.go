package troubles

import (
	"os"

	"alsbot/sim/node"
	"alsbot/sim/postgres"
)

// Trouble is something that happens to a team.
type Trouble struct {
	Name    string
	Options Options
	// Mornings is how many daily reports pass before anybody looks.
	Mornings int
	// Begin causes the trouble, and End removes its cause. End is nil if the cause stays.
	Begin, End func(*Team)
}

var onlyPatches = Options{NoBackups: true}

var checksImages = Options{NoBackups: true, Edits: []string{`(?m)^schedules:\n`, "$0" + ImagesSchedule}}

func fault(name, value string) func(*Team) {
	return func(m *Team) { m.Must(m.Web.Fault(name, value)) }
}

func down(host string, is bool) func(*Team) { return func(m *Team) { m.Web.SetDown(host, is) } }

func release(name, harm string) func(*Team) { return func(m *Team) { m.Release(name, harm) } }

func put(path, text string) func(*Team) { return func(m *Team) { m.Put("web1", path, text) } }

// All has the troubles.
var All = []Trouble{
	{"host", Options{}, 1, down("web1", true), down("web1", false)},
	{"disk", Options{}, 1, func(m *Team) { m.Fill("db1", 98) }, func(m *Team) { m.Fill("db1", 50) }},
	{"nas", Options{}, 1,
		func(m *Team) { m.Must(os.Rename(m.NAS, m.NAS+".away")) }, func(m *Team) { m.Must(os.Rename(m.NAS+".away", m.NAS)) }},
	{"postgres", Options{}, 1,
		func(m *Team) { m.Must(m.Web.PostgreSQL("db1").Stop()) }, func(m *Team) { m.Must(m.Web.PostgreSQL("db1").Start()) }},
	{"dropped", Options{}, 1, func(m *Team) { m.Must(m.Web.DropDatabase("db1", "shop")) },
		func(m *Team) { m.Must(m.Web.SetDatabase("db1", "shop", postgres.Tables{"orders": {"tea", "cups"}})) }},
	{"newdb", Options{}, 1, func(m *Team) { m.Must(m.Web.SetDatabase("web1", "wiki", postgres.Tables{"pages": {"home"}})) }, nil},
	{"uploads", Options{}, 3, put("/var/www/uploads/1.jpg", "picture"), nil},
	{"paused", Options{}, 1, func(m *Team) { m.Do("schedule pause backup") }, func(m *Team) { m.Do("schedule resume backup") }},
	{"onplan", onlyPatches, 1, release("curl", ""), nil},
	{"unrated", onlyPatches, 1, func(m *Team) { m.ReleaseAsVendor("curl") }, nil},
	{"image", checksImages, 1, func(m *Team) { m.StartShop(); m.PublishShop(node.Image{Version: "2"}) }, nil},
	{"registry", checksImages, 3, func(m *Team) { m.StartShop(); fault("registry", "denied")(m) }, nil},
	{"nginx", onlyPatches, 1,
		func(m *Team) { m.Must(m.Web.StopService("web1", "nginx")) }, func(m *Team) { m.Must(m.Web.StartService("web1", "nginx")) }},
	{"crash", onlyPatches, 1, fault("unhealthy@web1", "yes"), fault("unhealthy@web1", "")},
	{"site", onlyPatches, 1, fault("site@web1", "500"), fault("site@web1", "")},
	{"apt", onlyPatches, 1, fault("apt", "offline"), fault("apt", "")},
	{"eol", onlyPatches, 1, put("/etc/os-release", "ID=debian\nVERSION_ID=\"11\"\n"), nil},
	{"reboot", onlyPatches, 1, put("/var/run/reboot-required", ""), nil},
	{"bad", onlyPatches, 1, release("nginx", "breaks=nginx"), release("nginx", "")},
	{"unapproved", onlyPatches, 3, release("curl", ""), nil},
	{"exclude", Options{NoBackups: true, Edits: []string{"on_failure: undo", `$0, exclude: ["postgresql*"]`}}, 1, release(Postgres, ""), nil},
	{"mail", onlyPatches, 2, func(m *Team) { m.Post.Refuse(true) }, func(m *Team) { m.Post.Refuse(false) }},
	{"stagingdown", onlyPatches, 1, down("stage1", true), down("stage1", false)},
}
