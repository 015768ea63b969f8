package releases

import (
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/health/daily"
	"alsbot/internal/health/report"
	"alsbot/internal/present/runjson"
)

// coverDocuments fails the test for whatever the documents promise and the suite doesn't observe. Such a promise would be missing
// from the record of the next release, and could then be broken unnoticed.
func (f facts) coverDocuments(t *testing.T) {
	t.Helper()
	observed := strings.Join(slices.Collect(maps.Keys(f)), "\n") + "\n"
	observed += text(t, filepath.Join(lastRelease, "outside.txt")) // TestOutsideStays observes these facts.
	for _, promises := range []map[string]string{documentedFields(t), documentedStatuses(t), documentedRoutes(t), documentedKeys(t)} {
		for _, promise := range slices.Sorted(maps.Keys(promises)) {
			if !regexp.MustCompile("(?m)^" + promises[promise] + "$").MatchString(observed) {
				t.Errorf("the documents promise %s, but the suite doesn't observe it. If alsbot has it, extend behaviour_test.go", promise)
			}
		}
	}
}

// text returns the content of a file.
func text(t *testing.T, file string) string {
	t.Helper()
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// lines returns the lines of a file that has at least one.
func lines(t *testing.T, file string) []string {
	t.Helper()
	return find(t, `(?m)^(.+)$`, text(t, file))
}

// find returns the first group of every match. No match fails the test: a document that was rewritten must not end a check silently.
func find(t *testing.T, pattern, in string) (all []string) {
	t.Helper()
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(in, -1) {
		all = append(all, m[1])
	}
	if all == nil {
		t.Fatalf("nothing matches %s in:\n%.300s", pattern, in)
	}
	return all
}

// section returns the part of a document below a heading.
func section(t *testing.T, file, heading string) string {
	t.Helper()
	return find(t, `(?s)\n## `+heading+`(.*?)(?:\n## |$)`, text(t, file))[0]
}

// jsonPage documents the fields of --json.
const jsonPage = "../../docs/reference/json.md"

// quotedWord matches the name of a field, or one of its values, in a document.
const quotedWord = "`([a-z_]+)`"

// listedValues are the quoted words of jsonPage that are values, and not names of fields.
var listedValues = strings.Fields(`ok warn bad trusted unknown changed read change restart destroy slack schedule local
	planned awaiting_approval queued running succeeded unconfirmed failed cancelled lost rejected expired void`)

// jsonWords returns the quoted words that the documents have for each subcommand's JSON. Those of a run are under "runs".
func jsonWords(t *testing.T) map[string][]string {
	t.Helper()
	observed, _, _ := strings.Cut(text(t, jsonPage), comingHeading)
	commands, run, _ := strings.Cut(observed, "A run has:")
	all := map[string][]string{"runs": find(t, quotedWord, strings.Join(find(t, `(?m)^(\|.*)`, run), "\n"))}
	for _, row := range find(t, "(?m)^\\| `(.*)", commands) {
		command := find(t, `^(\w+)`, row)[0]
		if _, prints, _ := strings.Cut(row, "|"); command != "runs" {
			all[command] = append(all[command], find(t, quotedWord, prints)...)
		}
	}
	return all
}

// comingHeading begins the tables of jsonPage whose fields never occur all at once.
const comingHeading = "An entry of `coming`"

func TestAnEntryOfComingHasItsDocumentedFields(t *testing.T) {
	_, table, _ := strings.Cut(text(t, jsonPage), comingHeading)
	table, _, _ = strings.Cut(table, "\n## ")
	documented := find(t, quotedWord, strings.Join(find(t, `(?m)^\|([^|]*)`, table), "\n"))
	var fields []string
	for field := range reflect.TypeFor[report.Event]().Fields() {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); field.IsExported() && name != "-" {
			fields = append(fields, name)
		}
	}
	slices.Sort(documented)
	if slices.Sort(fields); !slices.Equal(documented, fields) {
		t.Errorf("the documents have the fields %v, and an entry has %v", documented, fields)
	}
}

func TestTheJSONHasOnlyDocumentedFields(t *testing.T) {
	documented := find(t, "`([a-z_0-9]+)`", text(t, jsonPage))

	var check func(reflect.Type)
	check = func(of reflect.Type) {
		switch {
		case of.Kind() == reflect.Pointer, of.Kind() == reflect.Slice:
			check(of.Elem())
		case of.Kind() == reflect.Struct && of != reflect.TypeFor[time.Time]():
			for field := range of.Fields() {
				name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
				if !field.IsExported() || name == "-" {
					continue
				}
				if !slices.Contains(documented, name) {
					t.Errorf("%s has the field %q, which %s lacks", of, name, jsonPage)
				}
				check(field.Type)
			}
		}
	}

	check(reflect.TypeFor[runjson.Run]())
	check(reflect.TypeFor[daily.Figures]())
}

// documentedWords returns the quoted words for the JSON of one subcommand.
func documentedWords(t *testing.T, command string) []string {
	t.Helper()
	all := jsonWords(t)
	if command == "do" {
		return append(all["do"], all["runs"]...)
	}
	return all[command]
}

// documentedErrorWords returns the fields of the object that a failed command prints.
func documentedErrorWords(t *testing.T) []string {
	t.Helper()
	return find(t, quotedWord, find(t, `stderr has one object:([^.]*)`, text(t, jsonPage))[0])
}

// The functions below return the promises of one kind, each with a pattern for the fact that covers it.

func documentedFields(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	for command, words := range jsonWords(t) {
		for _, word := range words {
			if !slices.Contains(listedValues, word) || word == "queued" { // a state, and also a field
				all["the field "+word+" of "+command+" --json"] = "json " + command + `\b.* has \S*\.` + word
			}
		}
	}
	for _, word := range documentedErrorWords(t) {
		all["the field "+word+" of an error"] = `error of .* has \.` + word
	}
	return all
}

func documentedStatuses(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, status := range find(t, `(?m)^\| (\d+) \|`, section(t, "../../docs/reference/command-line.md", "Exit statuses")) {
		all["exit status "+status] = "exit .*: " + status
	}
	for _, status := range find(t, `(\d)\s(?:OK|WARNING|CRITICAL|UNKNOWN)`, section(t, "../../docs/reference/operating.md", "Monitor alsbot")) {
		all["exit status "+status+" of nagios"] = "nagios .* ends with " + status
	}
	return all
}

func documentedRoutes(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, path := range find(t, "`(/[a-z]+)`", section(t, "../../docs/reference/operating.md", "Monitor alsbot")) {
		all["the route "+path] = "route GET " + path + " on admin.listen answers 200"
	}
	for _, path := range find(t, `(/slack/\w+)`, text(t, "../../config.example.yaml")) {
		all["the route "+path] = "route " + path + " takes .*"
	}
	return all
}

// secretKey matches the keys of secrets, which have no default and aren't printed.
var secretKey = regexp.MustCompile(`(token|secret|password|_key|age_identity|ping)$`)

// sampleEntry matches the keys inside the example's hosts and sources. These are samples: only the two lists have a default.
var sampleEntry = regexp.MustCompile(`(\.hosts|\.sources)\[\]\..*`)

func documentedKeys(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	for key := range configValues(t, text(t, "../../config.example.yaml")) {
		key = sampleEntry.ReplaceAllString(key, "$1")
		if !secretKey.MatchString(key) {
			all["a default for "+key] = "default " + regexp.QuoteMeta(key) + `(\.\S+)? = .*`
		}
	}
	return all
}
