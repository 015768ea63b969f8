package yamledit

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"

	"alsbot/internal/text/plaintext"
	"alsbot/sim/sweep"
)

func TestAnEditChangesOnlyItsLines(t *testing.T) {
	for name, c := range map[string]struct {
		old, want string
		edit      func(*Document)
	}{
		"a value": {"a:   'x'  # why\nb: 2\n", "a:   y  # why\nb: 2\n", func(d *Document) { d.Set(At("a"), "y") }},
		"a key": {"a:\n    b: 1 # one\n\n# next\nc: 2", "a:\n    b: 1 # one\n    d: {e: f}\n\n# next\nc: 2",
			func(d *Document) { d.Set(At("a", "d", "e"), "f") }},
		"a block below an empty key": {"a:  # none yet\r\nb: 2\r\n", "a:  # none yet\r\n  - {c: d}\r\nb: 2\r\n",
			func(d *Document) { d.Append(At("a"), "{c: d}") }},
		"a block between braces": {"a: {b: [é, \"]\"]}\n", "a: {b: [é, \"]\", {c: 'x,y', d: e}]}\n",
			func(d *Document) { d.Append(At("a", "b"), "c: x,y # note\nd: e") }},
		"a list without indentation": {"a:\n- |\n  # text\n\nb: 2\n", "a:\n- |\n  # text\n- c: 1\n  d: 2\n\nb: 2\n",
			func(d *Document) { d.Append(At("a"), "c: 1\nd: 2") }},
		"a single value as a list": {"on: db1\n", "on: [db1, db2]\n", func(d *Document) { d.Append(At("on"), "db2") }},
		"an element with comments": {"a:\n  - b: 1 # one\n    c: '#'\n  - d\n", "a:\n  # one\n  - d\n",
			func(d *Document) { d.Delete(At("a", 0)) }},
		"the key after a dash": {"a:\n  - b: 1\n    c: 2\n", "a:\n  - c: 2\n", func(d *Document) { d.Delete(At("a", 0, "b")) }},
		"the only element":     {"a:\n  - b\nc: 1\n", "a: []\nc: 1\n", func(d *Document) { d.Delete(At("a", 0)) }},
		"a key beside a merge": {"a: &a {b: 1}\nc:\n  <<: *a\n", "a: &a {b: 1}\nc:\n  <<: *a\n  b: 2\n",
			func(d *Document) { d.Set(At("c", "b"), "2") }},
		"a value with its aliases": {"a: &k old\nb: [*k, 'old']\nold: 1\n", "a: &k new\nb: [*k, new]\nold: 1\n",
			func(d *Document) { d.Replace("old", "new") }},
		"what is so already": {"a: \"x\"\n", "a: \"x\"\n", func(d *Document) { d.Set(At("a"), "x"); d.Delete(At("b", "c")) }},
	} {
		d := parsed(t, c.old)
		c.edit(d)
		if d.String() != c.want || len(d.Refused) > 0 {
			t.Errorf("%s: got %q, want %q, refused %v", name, d, c.want, d.Refused)
		}
	}
}

func TestAnEditThatWouldChangeMoreIsRefused(t *testing.T) {
	const text = "a: &a {hosts: [x]}\nb: *a\nc: {<<: *a}\nd: [1]\n"
	d := parsed(t, text)
	d.Append(At("a", "hosts"), "y")
	d.Set(At("b", "user"), "y")
	d.Append(At("c", "hosts"), "y")
	d.Delete(At("c", "hosts"))
	d.Delete(At("a"))
	d.Set(At("d", 1, "name"), "y")
	d.Reword(regexp.MustCompile(`x`), "y")
	if d.String() != text || len(d.Refused) != 6 || len(d.Made) > 0 {
		t.Errorf("refused %v, and the text is:\n%s", d.Refused, d)
	}
}

func parsed(t *testing.T, text string) *Document {
	t.Helper()
	d, err := Parse(text)
	if err != nil {
		t.Fatalf("%v:\n%s", err, text)
	}
	return d
}

var moreConfigs = flag.String("configs", "", "also edit the files that match this `pattern`")

// configs returns the configs of all releases and of the manual.
func configs(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	block := regexp.MustCompile("(?sm)^```yaml\n(.*?)^```")
	for _, pattern := range []string{"../../../config.example.yaml", "../../../test/releases/*/config.example.yaml", "../../../README.md",
		"../../../docs/*/*.md", "../../../deploy/procedures/*.yaml", *moreConfigs} {
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			raw, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			raw, _ = plaintext.Of(raw)
			if filepath.Ext(file) != ".md" {
				all[file] = string(raw)
			}
			for i, found := range block.FindAllSubmatch(raw, -1) {
				all[fmt.Sprint(file, " ", i)] = string(found[1])
			}
		}
	}
	maps.DeleteFunc(all, func(_, text string) bool { return yaml.Unmarshal([]byte(text), new(map[string]any)) != nil })
	if len(all) < 30 {
		t.Fatalf("only %d configs were found", len(all))
	}
	return all
}

// rewritten returns a text as the library writes it with some indentation, in one style for all maps and lists.
func rewritten(text string, style yaml.Style, indent int) string {
	var doc yaml.Node
	_ = yaml.Unmarshal([]byte(text), &doc)
	eachNode(&doc, func(n *yaml.Node) {
		if len(n.Content) > 0 {
			n.Style = style
		}
		if style == yaml.FlowStyle { // The library misplaces comments between brackets.
			n.HeadComment = ""
			n.LineComment = ""
			n.FootComment = ""
		}
	})
	var out strings.Builder
	e := yaml.NewEncoder(&out)
	e.SetIndent(indent)
	_ = e.Encode(&doc)
	return out.String()
}

var savedAs = []func(string) string{
	func(text string) string { return text },
	func(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") },
	func(text string) string { return "---\n" + strings.TrimSpace(text) },
	func(text string) string { return rewritten(text, 0, 4) },
	func(text string) string { return rewritten(text, yaml.FlowStyle, 2) },
	func(text string) string { // Each line gets a comment of its own.
		n := 0
		return regexp.MustCompile(`\n`).ReplaceAllStringFunc(text, func(string) string { n++; return fmt.Sprintf("  # note ü %d.\n", n) })
	},
}

// The test makes each edit in plain data too, which the library has read without any code of this package.
func TestRandomEditsChangeExactlyTheirValueAndKeepAllComments(t *testing.T) {
	random := rand.New(rand.NewPCG(126, 1))
	all := configs(t)
	names := slices.Sorted(maps.Keys(all))
	if *moreConfigs == "" {
		names = sweep.Sample(t, sweep.Size{Quick: 3, Full: 12}, names)
	}
	for _, name := range names {
		for form, saved := range savedAs {
			text := saved(all[name])
			var want map[string]any
			if yaml.Unmarshal([]byte(text), &want) != nil || len(want) == 0 {
				continue
			}
			d := parsed(t, text)
			notes := commentsOf(t, text)
			for range 6 {
				before := d.String()
				edit := editAtRandom(random, d, want)
				if len(d.Refused) > 0 && regexp.MustCompile(`[:,-] &\w`).MatchString(before) {
					break
				}
				var got map[string]any
				err := yaml.Unmarshal([]byte(d.String()), &got)
				lost := slices.DeleteFunc(slices.Clone(notes), func(note string) bool { return strings.Contains(d.String(), note) })
				if diff := cmp.Diff(want, got); err != nil || diff != "" || len(lost) > 0 {
					t.Fatalf("%s in form %d, %s: %v\nlost: %q\n%s\n%s", name, form, edit, err, lost, diff, before)
				}
			}
		}
	}
}

// commentsOf returns the rest of each line from a # on, unless that is part of a value.
func commentsOf(t *testing.T, text string) (comments []string) {
	t.Helper()
	var doc yaml.Node
	if err := yaml.Unmarshal([]byte(text), &doc); err != nil {
		t.Fatal(err)
	}
	var values strings.Builder
	eachNode(&doc, func(n *yaml.Node) { values.WriteString(n.Value + "\n") })
	for _, found := range regexp.MustCompile(`(?:^|\s)(#[^\r\n]*)`).FindAllStringSubmatch(text, -1) {
		if note := found[1]; !strings.Contains(values.String(), strings.TrimRight(note[:min(len(note), 12)], `"'`)) {
			comments = append(comments, note)
		}
	}
	return comments
}

// editAtRandom makes one edit in a document and in its data.
func editAtRandom(random *rand.Rand, d *Document, data map[string]any) string {
	text := []string{"web3", "a, b: #c", "/srv/ü [1]", "-"}[random.IntN(4)]
	value, meant := Scalar(text), any(text)
	if random.IntN(2) == 0 {
		value, meant = "name: "+Scalar(text)+"\nroles:\n  - db", map[string]any{"name": text, "roles": []any{"db"}}
	}
	ofKey := value
	if strings.Contains(value, "\n") {
		ofKey = "\n" + value
	}
	var path Path
	var at any = data
	var put func(any)
	for {
		switch here := at.(type) {
		case map[string]any:
			keys := slices.Sorted(maps.Keys(here))
			if len(keys) == 0 || random.IntN(6) == 0 {
				key := fmt.Sprint("added", random.Int())
				here[key] = map[string]any{"below": meant}
				d.Set(path.To(key, "below"), ofKey)
				return fmt.Sprint("add to ", path)
			}
			key := keys[random.IntN(len(keys))]
			path = path.To(key)
			if random.IntN(6) == 0 && len(path)+len(keys) > 2 {
				delete(here, key)
				d.Delete(path)
				return fmt.Sprint("delete ", path)
			}
			at = here[key]
			put = func(v any) { here[key] = v }
		case []any:
			if len(here) == 0 || random.IntN(4) == 0 {
				put(append(here, meant))
				d.Append(path, value)
				return fmt.Sprint("append to ", path)
			}
			i := random.IntN(len(here))
			path = path.To(i)
			if random.IntN(4) == 0 {
				put(slices.Delete(here, i, i+1))
				d.Delete(path)
				return fmt.Sprint("delete ", path)
			}
			at = here[i]
			put = func(v any) { here[i] = v }
		default:
			put(meant)
			if _, isKey := path[len(path)-1].(string); isKey {
				value = ofKey
			}
			d.Set(path, value)
			return fmt.Sprint("set ", path)
		}
	}
}
