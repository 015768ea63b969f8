package hostbackup

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine/coverage"
	"alsbot/internal/model"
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
		var args []string
		add := func(key string, values []string) {
			for _, value := range values {
				args = append(args, key+"="+url.QueryEscape(value))
			}
		}
		add("root", coverage.Roots)
		add("path", terms[host].Paths())
		add("process", slices.Sorted(maps.Keys(productOfProcess)))
		for _, s := range terms[host].Sources { // A login takes time, and matters only if a source leaves out some databases.
			if s.Container != "" && len(s.Names)+len(s.Exclude) > 0 {
				args = append(args, containerWord(s.Named()[0]))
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
	f := facts{Survey: coverage.Survey{Links: map[string]string{}}, places: map[string]string{}, devices: map[string]string{}}
	for _, line := range printed.Lines(res.Output) {
		f.read(line)
	}
	f.addServers()
	f.addContainers()
	f.addProcesses()
	f.addFiles()
	switch {
	case res.Unreachable:
		return coverage.Unreachable
	case res.Trouble == "" && res.Exit == killed:
		f.Doubt = "a disk didn't answer in 10 s"
	case !res.OK():
		f.Doubt = obstacleOf(res).why
	case res.Cut || !f.isComplete:
		f.Doubt = "its answer couldn't be read"
	case f.docker == dockerSilent:
		f.Doubt = "Docker doesn't answer"
	case len(f.Items) > coverage.MaxItems:
		f.Doubt = fmt.Sprintf("it has more than %d databases and directories", coverage.MaxItems)
	}
	return f.Survey
}

const killed = 137

// facts has the lines of survey.sh, and the survey that is made of them.
type facts struct {
	coverage.Survey
	host       host
	stores     []serverStore // stores has an entry for each of the host's servers.
	processes  []process
	docker     containerState
	containers []container
	volumes    []string
	devices    map[string]string // devices has the directory that a volume stands for, if it has one.
	places     map[string]string // places has "data", "share" or "empty" for each path that the script has judged.
	marked     []process         // marked has the data directories that the script knows by the names of their files.
	isComplete bool
}

// serverStore is where a server keeps its data.
type serverStore struct {
	directory    string
	hasDatabases bool
	// hasEmptyDefault is true if the database postgres has no tables.
	hasEmptyDefault bool
}

// process is a database server at work. where is "host", "guest", or the name of a container after a slash.
type process struct{ product, where, directory string }

type container struct {
	name, image string
	mounts      []containerMount
}

type containerMount struct {
	source, target     string
	isBind, isWritable bool
}

func (f *facts) read(line string) {
	key, value, _ := strings.Cut(line, "=")
	var words [4]string
	for i, word := range strings.SplitN(value, " ", len(words)) {
		words[i], _ = url.QueryUnescape(word) // Only the lines that host.read takes aren't encoded.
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
	case "docker":
		f.docker = containerState(value)
	case "volume":
		f.volumes = append(f.volumes, words[0])
	case "device":
		if len(f.volumes) > 0 && path.IsAbs(words[0]) && !strings.HasPrefix(words[0], "//") && !ofSystem.MatchString(words[0]) {
			f.devices[f.volumes[len(f.volumes)-1]] = words[0]
		}
	case "store":
		f.marked = append(f.marked, process{product: words[1], directory: words[0]})
	case "container":
		f.containers = append(f.containers, container{name: strings.TrimPrefix(words[0], "/"), image: words[2]})
	case "mount":
		if len(f.containers) > 0 && path.IsAbs(words[0]) {
			last := &f.containers[len(f.containers)-1]
			from := cmp.Or(f.devices[words[0]], words[0])
			last.mounts = append(last.mounts, containerMount{from, words[1], words[2] == "bind", words[3] == "true"})
		}
	case "process":
		if product := productOfProcess[words[0]]; product != "" {
			f.processes = append(f.processes, process{product, words[1], words[2]})
		}
	case "place":
		f.places[words[0]] = words[2]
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
