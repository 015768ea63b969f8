package hostbackup_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
)

// crowdedHost is a cluster of one host with many series, and what an inspection of that host prints.
type crowdedHost struct {
	model.Cluster
	facts string
}

// newCrowdedHost returns a host with a number of each of these: sources of one folder, databases, and stacks. Each stack has a volume,
// a PostgreSQL that is dumped, and a MongoDB that is paused.
func newCrowdedHost(number int) crowdedHost {
	c := model.Cluster{Name: "web", Kind: model.HostsCluster, Run: "now", Asked: requestTime, BackupDir: "/backups",
		MaxPause: time.Minute, Keep: backups.Keep{Last: 2}, Nodes: []kato.Node{{IP: "db1"}},
		Sources: []source.Source{{Kind: source.PostgreSQL}, {Kind: source.Compose}}}

	const stack = `volume=/var/lib/docker/volumes/appN_db/_data
owner=appN db
container=/appN-db-1 7 postgres running
stack=appN db False /opt/appN
mount=/var/lib/docker/volumes/appN_db/_data /data volume true
container=/appN-chat-1 8 mongo running
stack=appN chat False /opt/appN
stackfile=appN compose /opt/appN/compose.yaml
process=postgres /appN-db-1 /data
process=mongod /appN-chat-1 /
place=/opt/appN /opt/appN data
place=/opt/appN/compose.yaml /opt/appN/compose.yaml data
place=/var/lib/docker/volumes/appN_db/_data /var/lib/docker/volumes/appN_db/_data data
server=postgresql docker/appN-db-1 online 900000
login=full - - - postgres
database=617070 true
`
	var stacks, databases strings.Builder
	for n := range number {
		c.Sources = append(c.Sources, source.Source{Kind: source.Paths, Names: []string{fmt.Sprint("/srv/site", n)}})
		stacks.WriteString(strings.ReplaceAll(stack, "appN", fmt.Sprint("app", 1000+n)))
		fmt.Fprintf(&databases, "database=%x true\n", fmt.Sprint("shop", n))
	}

	return crowdedHost{c, "real=/backups\nlocal=/backups\nroom=900000\nhomeroom=900000\n" + stacks.String() +
		"server=postgresql 15/main online 900000\n" + databases.String() + "placed=yes\ncomplete=yes\n"}
}

// plan returns the plan of a command.
func (h crowdedHost) plan(t testing.TB, command string) model.Plan {
	t.Helper()
	catalogue := ops.Operations.For(model.HostsCluster)
	r, err := grammar.Parse(command+" @web", catalogue)
	if err != nil {
		t.Fatal(err)
	}
	operation, _ := catalogue.Find(r.Operation)
	checks, err := operation.Checks(r, h.Cluster)
	if err != nil {
		t.Fatal(err)
	}

	p, err := operation.Plan(r, h.Cluster, h.answers(checks))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// answers returns the results of some probes on a host that has all its backups.
func (h crowdedHost) answers(probes []model.Step) (results model.Results) {
	files := "dir=/backups\n"
	for n := range 200 {
		files += fmt.Sprintf("f%d=1000\n", n)
	}

	for _, probe := range probes {
		result := probe.Result()
		result.Output = []byte(files)
		if probe.Key == "sources" {
			result.Output = []byte(h.facts)
		}
		results = append(results, result)
	}
	return results
}

// withNights returns the host with the records of some nightly backups of all its series.
func (h crowdedHost) withNights(t testing.TB, nights int) crowdedHost {
	t.Helper()
	series := h.plan(t, "backup").Series
	for night := 1; night <= nights; night++ {
		for n, work := range series {
			h.History.Archives = append(h.History.Archives, backupOf(fmt.Sprintf("night%d-%d", night, n), work.Part, night))
		}
	}
	return h
}

// argumentsOf returns how many arguments the steps of a plan have in all, and how many its longest step has.
func argumentsOf(p model.Plan) (all, longest int) {
	for _, step := range p.Steps {
		all += len(step.Argv)
		longest = max(longest, len(step.Argv))
	}
	return all, longest
}

func TestPlansGrowInProportionToTheirSeries(t *testing.T) {
	few, many := newCrowdedHost(4).withNights(t, 3), newCrowdedHost(40).withNights(t, 3)
	for _, command := range []string{"backup", "backups rehearse latest"} {
		small, _ := argumentsOf(few.plan(t, command))
		large, _ := argumentsOf(many.plan(t, command))
		if small == 0 || large > 12*small {
			t.Errorf("the steps of `%s` have %d arguments, and %d for ten times as many series", command, small, large)
		}
	}
}

func TestAPruneOfManySeriesFitsIntoCommandLines(t *testing.T) {
	h := newCrowdedHost(60).withNights(t, 3)
	p := h.plan(t, "backups prune")

	// A command line has 100 KiB, and a file's path, size and checksum may take 300 bytes of it.
	const mostFiles = 100 << 10 / 300
	if _, longest := argumentsOf(p); longest == 0 || longest/3 > mostFiles {
		t.Errorf("the longest step has %d arguments", longest)
	}

	// Each step still checks the two newest backups of each series that it removes from. A path ends with the number of its series.
	for _, step := range p.Steps {
		for _, word := range step.Argv {
			series, isRemoved := strings.CutPrefix(word, "/backups/night3-")
			isGuarded := slices.Contains(step.Argv, "/backups/night1-"+series) && slices.Contains(step.Argv, "/backups/night2-"+series)
			if isRemoved && !isGuarded {
				t.Fatalf("%s removes %s without a look at the newer backups", step.Key, word)
			}
		}
	}
}
