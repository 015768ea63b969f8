package hostbackup

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file runs survey.sh, and reads the facts that it prints.

var (
	surveyScript = nodescript.Load("backup/survey.sh")
	probeSurvey  = model.StepID{Key: "survey", Label: "look for data without a backup"}
)

// surveyLimit leaves room for the script's own limits, which lose less.
const surveyLimit = 45 * time.Second

// SurveyProbes returns the probes whose results ReadSurveys reads.
func SurveyProbes(hosts []string, terms map[string]coverage.Terms) (probes []model.Step) {
	for _, host := range hosts {
		asked := slices.Concat(terms[host].Paths(), mailDirectories, systemMailboxes)
		args := slices.Concat(strings.Fields(placeWords("path", asked)), keyed("root", coverage.Roots), []string{"services"})
		for _, s := range terms[host].Sources { // A login takes time, and matters only if a source leaves out some databases.
			if s.Container != "" && len(s.Names)+len(s.Exclude) > 0 {
				args = append(args, containerWord(s.Scope()))
			}
		}

		step := probeSurvey.Probe(host, surveyScript.Command(prose.Unique(args)...)).Tolerated()
		step.Limit = surveyLimit
		if !terms[host].IgnoresAll() {
			probes = append(probes, step)
		}
	}

	return probes
}

// ReadSurveys returns the survey of each host that has a result.
func ReadSurveys(rs model.Results) map[string]coverage.Survey {
	all := map[string]coverage.Survey{}
	for _, res := range rs {
		if res.Key == probeSurvey.Key {
			all[res.Node] = readSurvey(res)
		}
	}
	return all
}

func readSurvey(res model.Result) coverage.Survey {
	f := readFacts(res)
	f.addServers()
	f.addContainers()
	f.addProcesses()
	f.addFiles()
	f.addStacks()

	switch {
	case res.Unreachable:
		return coverage.Unreachable
	case res.Trouble == "" && res.Exit == killed:
		f.WhyIncomplete = "a disk didn't answer in 10 s"
	case !res.OK():
		f.WhyIncomplete = blockerOf(res).why
	case res.Cut || !f.isComplete:
		f.WhyIncomplete = "its answer couldn't be read"
	case f.docker == dockerSilent:
		f.WhyIncomplete = "Docker doesn't answer"
	case len(f.Items) > coverage.MaxItems:
		f.WhyIncomplete = fmt.Sprintf("it has more than %d databases and directories", coverage.MaxItems)
	}

	return f.Survey
}

const killed = 137

// facts has the lines of survey.sh, and the survey that is made of them. A look at a host with stacks prints most of those lines too.
type facts struct {
	coverage.Survey
	dockerFacts
	host      host
	stores    []serverStore // stores has an entry for each of the host's servers.
	processes []process
	projects  map[string]source.Project // projects has the files of each stack.
	services  map[string]string         // services has the unit that works in a directory.
	places    map[string]placeState     // places has the state of each path that the script has judged.
	marked    []process                 // marked has the data directories that the script knows by the names of their files.
	// isPlaced is true if a look has judged all places, and isComplete if the whole script has ended.
	isPlaced, isComplete bool
}

// placeState is what places.pl says of a path. An empty one has no data of its own, and a special one is a socket or a device.
type placeState string

const (
	placeData    placeState = "data"
	placeShare   placeState = "share"
	placeEmpty   placeState = "empty"
	placeSpecial placeState = "special"
)

func readFacts(res model.Result) *facts {
	f := &facts{Links: map[string]string{}, networks: map[string]string{},
		places: map[string]placeState{}, projects: map[string]source.Project{}, services: map[string]string{}}
	for _, line := range printed.Lines(res.Output) {
		f.read(line)
	}
	return f
}

// decodedWords returns the first words of a line's value. The Perl programs and Docker encode them as in the query of a URL.
func decodedWords(value string) (words [6]string) {
	for i, word := range strings.SplitN(value, " ", len(words)) {
		words[i], _ = url.QueryUnescape(strings.TrimSpace(word)) // Only the lines that host.read takes aren't encoded.
	}
	return words
}

// serverStore is where a server keeps its data.
type serverStore struct {
	directory    string
	hasDatabases bool
	// hasEmptyDefault is true if the database postgres has no tables.
	hasEmptyDefault bool
}

// process is a database server at work. where is "host", "guest", or the name of a container after a slash.
type process struct {
	product, where, directory string
	isReplica                 bool // The server is a member of a replica set of MongoDB.
}

func (f *facts) read(line string) {
	key, value, _ := strings.Cut(line, "=")
	words := decodedWords(value)
	if f.readDocker(key, words) {
		return
	}

	store := new(serverStore)
	if len(f.stores) > 0 {
		store = &f.stores[len(f.stores)-1]
	}

	switch key {
	case "directory":
		store.directory = words[0]
	case "stored":
		store.hasDatabases = true
	case "count":
		store.hasEmptyDefault = value == "0"
	case "store":
		f.marked = append(f.marked, process{product: words[1], directory: words[0]})
	case "stackfile":
		p := f.projects[words[0]]
		files := cmp.Or(map[string]*[]string{"compose": &p.Files, "env": &p.EnvFiles}[words[1]], &p.Further)
		*files = append(*files, words[2])
		f.projects[words[0]] = p
	case "service":
		f.services[words[1]] = words[0]
	case "placed":
		f.isPlaced = true
	case "process":
		if product := productOfProcess[words[0]]; product != "" {
			f.processes = append(f.processes, process{product, words[1], words[2], words[3] == "replica"})
		}
	case "place":
		f.places[words[0]] = placeState(words[2])
		if words[0] != words[1] {
			f.Links[words[0]] = words[1]
		}
	case "complete":
		f.isComplete = true
	default:
		f.host.read(line)
		if len(f.host.servers) > len(f.stores) {
			f.stores = append(f.stores, serverStore{})
		}
	}
}
