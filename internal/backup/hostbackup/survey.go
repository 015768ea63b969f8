package hostbackup

import (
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

// surveyLimit is longer than the script's own time limits, so that those take effect first. They lose less of the survey.
const surveyLimit = 45 * time.Second

// SurveyProbes returns the read-only commands that search some hosts for data that may need a backup. ReadSurveys reads their results.
// terms contains each host's entries of backup.sources and backup.ignore. A host whose data is all ignored gets no command.
func SurveyProbes(hosts []string, terms map[string]coverage.Terms) (probes []model.Step) {
	for _, host := range hosts {
		if terms[host].IgnoresAll() {
			continue
		}

		paths := slices.Concat(terms[host].Paths(), mailDirectories, systemMailboxes)
		args := strings.Fields(placeWords("path", paths))
		args = append(args, keyed("root", coverage.Roots)...)
		args = append(args, "services")

		// A login to a container takes time, and matters only if its source leaves out some databases.
		for _, s := range terms[host].Sources {
			selectsDatabases := len(s.Names) > 0 || len(s.Exclude) > 0
			if s.Container != "" && selectsDatabases {
				args = append(args, containerWord(s.Scope()))
			}
		}

		step := probeSurvey.Probe(host, surveyScript.Command(prose.Unique(args)...)).Tolerated()
		step.Limit = surveyLimit
		probes = append(probes, step)
	}

	return probes
}

// ReadSurveys returns the survey of each host that has a result.
func ReadSurveys(rs model.Results) map[string]coverage.Survey {
	surveys := map[string]coverage.Survey{}
	for _, res := range rs {
		if res.Key == probeSurvey.Key {
			surveys[res.Node] = readSurvey(res)
		}
	}
	return surveys
}

// readSurvey turns the result of survey.sh into the list of a host's databases and folders that may need a backup.
// If that list may be incomplete, it says why.
func readSurvey(res model.Result) coverage.Survey {
	f := readFacts(res)
	f.addServers()
	f.addContainers()
	f.addProcesses()
	f.addFiles()
	f.assignStacks()

	switch {
	case res.Unreachable:
		return coverage.Unreachable
	case res.Trouble == "" && res.Exit == exitKilled:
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

// exitKilled is the exit status of a command that SIGKILL ended, as the script's own time limit does.
const exitKilled = 137

// facts contains the lines of survey.sh, and the survey that is made of them. The inspection of a host for a backup of files prints
// most of those lines too.
type facts struct {
	coverage.Survey
	dockerFacts
	host            host
	stores          []serverStore // stores has an entry for each of the host's servers, in the same order.
	processes       []process
	projects        map[string]source.Project // projects contains the files of each stack.
	services        map[string]string         // services maps a directory to the systemd unit that works in it.
	places          map[string]placeState     // places contains the state of each path that the script examined.
	dataDirectories []process                 // dataDirectories contains those that the script recognized by the names of their files.
	// isPlaced is true if an inspection examined all places, and isComplete if the whole script ran to its end.
	isPlaced, isComplete bool
}

// placeState is what places.pl says of a path. An empty place has no data of its own, and a special one is a socket or a device.
type placeState string

const (
	placeData    placeState = "data"
	placeShare   placeState = "share"
	placeEmpty   placeState = "empty"
	placeSpecial placeState = "special"
)

// readFacts parses the output of a survey or of an inspection. It doesn't fill in the survey's items.
func readFacts(res model.Result) *facts {
	f := &facts{Links: map[string]string{}, networks: map[string]string{},
		places: map[string]placeState{}, projects: map[string]source.Project{}, services: map[string]string{}}
	for _, line := range printed.Lines(res.Output) {
		f.read(line)
	}
	return f
}

// decodedWords returns the first six words of a line's value, with "" for those that it lacks. The Perl programs and Docker encode
// each word as in the query of a URL.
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

// process is a running database server. where is "host", "guest", or the name of a container after a slash.
type process struct {
	product, where, directory string
	isReplica                 bool // The server is a member of a replica set of MongoDB.
}

// read adds one KEY=VALUE line of a host's inspection to the facts about its containers, database servers and paths.
// A line about a server's data directory (its store) belongs to the last server before it.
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
	// This is the number of tables in the database postgres.
	case "count":
		store.hasEmptyDefault = value == "0"
	// The script recognized a data directory by its files.
	case "store":
		f.dataDirectories = append(f.dataDirectories, process{product: words[1], directory: words[0]})
	case "stackfile":
		f.addStackFile(words[0], words[1], words[2])
	case "service":
		f.services[words[1]] = words[0]
	// The script has examined all paths.
	case "placed":
		f.isPlaced = true
	case "process":
		if product := productOfProcess[words[0]]; product != "" {
			f.processes = append(f.processes, process{product: product, where: words[1], directory: words[2],
				isReplica: words[3] == "replica"})
		}
	// The words are a path, its real path, and what is there, such as "data" or "empty".
	case "place":
		place, realPath := words[0], words[1]
		f.places[place] = placeState(words[2])
		if place != realPath {
			f.Links[place] = realPath
		}
	case "complete":
		f.isComplete = true
	default:
		f.host.read(line)
		if len(f.host.servers) > len(f.stores) { // The line began a new server.
			f.stores = append(f.stores, serverStore{})
		}
	}
}

// addStackFile records a file that Compose reads for a stack. role is "compose" for a Compose file, "env" for a file of variables,
// and anything else for a further file.
func (f *facts) addStackFile(stack, role, file string) {
	project := f.projects[stack]
	switch role {
	case "compose":
		project.Files = append(project.Files, file)
	case "env":
		project.EnvFiles = append(project.EnvFiles, file)
	default:
		project.Further = append(project.Further, file)
	}
	f.projects[stack] = project
}
