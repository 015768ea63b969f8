package hostbackup_test

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/opstest"
)

// FuzzBackupsAndRestores adds any lines to the inspection of a host with folders, databases, a stack and restic, and answers every step
// with one text. The findings and the verdict are printable, and a run whose steps all failed is no success.
func FuzzBackupsAndRestores(f *testing.F) {
	const spots = "free=2f 900000\nspot=/srv/site0 absent / / 0\nspot=/opt/app1000 empty / / 0\ndockerroot=/var/lib/docker\n" +
		"dir=/backups\nstate=writable\ntarget=absent\ntemp=absent\n"
	id := strings.Repeat("ab", 32)
	taken := "sha256=" + id + "\nsize=1000\ncount=3\nsnapshot=" + id + "\nrepository=" + id + "\nsnapshots=" + id[:16] + "\nchecked=yes\n"
	f.Add(spots, taken+"place=/srv/site0 d 3 900 / 7\nstarted=- - -\nput=/srv/site0\ndone=yes\n", uint8(0))
	f.Add(spots, "problem=dump\nwhy=\x1b[31mpg_dump: error\nnote=torn /srv/site0/a.db\noverrun=app1000-chat-1 90000\n", uint8(1))
	f.Add(spots+"spot=/srv/site0 files / / 0\nsize=/srv/site0 1 10 8\n", "put=/srv/site0\nstate=app1000-db-1 exited\n", uint8(0))
	f.Add("container=/odd-a-1 9 a%1B running\nstack=odd a False /opt/a%0Ab\nmount=/srv/a%0Ab /a%1B bind true\n"+
		"stackfile=odd compose /opt/a%0Ab/compose.yaml\nplace=/srv/a%0Ab /srv/a%0Ab data\nspot=/srv/site0 absent /a%0Ab / 0\n",
		taken+"unset=A%0AB\nrefused=1%0A\nput=/srv/a%0Ab\nstate=a%0Ab exited\n", uint8(0))
	f.Add("docker=silent\n", "", uint8(137))

	host := newCrowdedHost(1).withNights(f, 1)
	host.Sources = append(host.Sources, source.Source{Kind: source.Paths, Names: []string{"/srv/photos"}, Incremental: true,
		Repository: "/mnt/nas/restic"})
	catalogue := ops.Operations.For(model.HostsCluster)
	commands := []string{"backup", "backups rehearse latest", "restore latest --missing"}
	for _, a := range host.History.Archives {
		commands = append(commands, "restore "+a.Run, "restore "+a.Run+" --replace", "restore "+a.Run+" --file /srv/site0/a")
	}

	f.Fuzz(func(t *testing.T, facts, output string, exit uint8) {
		for _, command := range commands {
			r, err := grammar.Parse(command+" @web", catalogue)
			opstest.Must(t, err)
			op, _ := catalogue.Find(r.Operation)
			checks, err := op.Checks(r, host.Cluster)
			if isRefusal(err) { // Not each flag fits each kind of backup.
				continue
			}
			opstest.Must(t, err)

			rs := host.answers(checks)
			for i := range rs {
				rs[i].Output = append(rs[i].Output, facts...)
			}

			p, err := op.Plan(r, host.Cluster, rs)
			if err != nil {
				continue
			}
			for _, finding := range p.Findings {
				opstest.CheckPrintable(t, finding.Text+finding.Fix.Text)
			}
			if _, isStopped := p.Stopped(); isStopped || p.Nothing != "" {
				continue
			}

			rs = host.answers(slices.Concat(p.Steps, p.Verify))
			for i := range rs {
				rs[i].Output, rs[i].Exit = []byte(output), int(exit)
			}

			v := op.Judge(r, host.Cluster, p, rs)
			opstest.CheckPrintable(t, v.Summary+v.Next.Text+strings.ReplaceAll(v.Report, "\n", ""))
			if exit != 0 && v.Outcome == model.Succeeded {
				t.Errorf("each step of %s ended with %d, and the verdict is: %s", command, exit, v.Summary)
			}
		}
	})
}
