package nodescript

import (
	"io/fs"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// filesEndingWith returns the paths of the embedded files with an ending.
func filesEndingWith(t *testing.T, ending string) (found []string) {
	t.Helper()
	err := fs.WalkDir(files, ".", func(file string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && strings.HasSuffix(file, ending) {
			found = append(found, file)
		}
		return err
	})
	if err != nil || len(found) == 0 {
		t.Fatalf("no file ends with %q: %v", ending, err)
	}
	return found
}

func TestAScriptRunsWithoutItsFiles(t *testing.T) {
	folder := fstest.MapFS{
		"a/greet.sh":       {Data: []byte("#: name greet\n# A comment.\n\n  . a/parts/say.sh\nsay \"$1\" | awk -v n=2 -f a/twice.awk -f a/say.awk")},
		"a/parts/say.sh":   {Data: []byte(". a/parts/words.sh\nsay() {\n\techo $words \"$1\"\n}\n")},
		"a/parts/words.sh": {Data: []byte("words=$(cat a/words.txt)\n")},
		"a/words.txt":      {Data: []byte("# A comment.\ngood\nmorning\n")},
		"a/twice.awk":      {Data: []byte("# A comment.\nfunction twice(x) { return 2 * x }\n")},
		"a/say.awk":        {Data: []byte(`{ print $0 ", it's", twice(n), "o'clock" }`)},
	}
	text := assemble(folder, "a/greet.sh")
	out, err := exec.Command("sh", "-c", text, nameOf(folder, "a/greet.sh"), "$(id)").CombinedOutput()
	if err != nil || string(out) != "good morning $(id), it's 4 o'clock\n" || strings.ContainsAny(text, "#\t") {
		t.Errorf("%v: %s\nThe script is:\n%s", err, out, text)
	}
}

func TestAMistakeInAScriptIsNamed(t *testing.T) {
	for text, want := range map[string]string{
		"#: name a\n. gone.sh": "gone.sh", "#: name a\nawk -f gone.awk": "gone.awk", "#: name a\n#: root": "unknown line", "true": "must begin",
	} {
		t.Run(want, func(t *testing.T) {
			defer func() {
				if got, _ := recover().(string); !strings.Contains(got, want) {
					t.Errorf("the panic is %q", got)
				}
			}()
			folder := fstest.MapFS{"a.sh": {Data: []byte(text)}}
			nameOf(folder, "a.sh")
			assemble(folder, "a.sh")
		})
	}
}

func TestEveryScriptIsComplete(t *testing.T) {
	needsAFile := regexp.MustCompile(`(?m)\w+/(parts|awk|perl)/\w+\.(sh|awk|pl)|\$\(cat \w[\w/]*\.txt`)
	for entry, s := range scripts {
		text := s.Command()[2]
		inner := strings.NewReplacer("<<'SCRIPT'", "", "\nSCRIPT", "").Replace(text) // The shell doesn't parse a here-document.
		if out, err := exec.Command("sh", "-nc", inner).CombinedOutput(); err != nil {
			t.Errorf("%s: %v: %s", entry, err, out)
		}
		if file := needsAFile.FindString(text); file != "" {
			t.Errorf("%s needs %s, which no node has", entry, file)
		}
	}
}

// A second definition would replace the first in silence. The functions of a subshell end with that subshell.
func TestNoFunctionIsDefinedTwice(t *testing.T) {
	definition := regexp.MustCompile(`^(\w+) ?\(\) `)
	for entry, s := range scripts {
		var defined []string
		var outer []int // outer has, for each open subshell, how many functions were defined before it.
		for line := range strings.SplitSeq(s.Command()[2], "\n") {
			if m := definition.FindStringSubmatch(line); m != nil {
				if slices.Contains(defined, m[1]) {
					t.Errorf("%s defines %s twice: make the variant an argument", entry, m[1])
				}
				defined = append(defined, m[1])
			}
			if line == "(" || strings.HasSuffix(line, " (") && !strings.Contains(line, `"`) {
				outer = append(outer, len(defined))
			} else if last := len(outer) - 1; last >= 0 && strings.HasPrefix(line, ")") {
				defined, outer = defined[:outer[last]], outer[:last]
			}
		}
	}
}

func TestEveryPartIsUsed(t *testing.T) {
	var all strings.Builder
	for _, file := range filesEndingWith(t, ".sh") {
		all.WriteString(mustRead(files, file))
	}
	for _, file := range filesEndingWith(t, "") {
		if _, isEntry := scripts[file]; !isEntry && !strings.Contains(all.String(), " "+file) {
			t.Errorf("no script names %s", file)
		}
	}
}

func TestOnlyTheWholeTextUnderItsNameIsOwn(t *testing.T) {
	own := Load("baseline/restart.sh").Command("restart", "cron.service")
	if !IsOwn(own) || IsOwn(own[:3]) || IsOwn(nil) {
		t.Error("IsOwn has to accept the command, and no beginning of it that lacks the name")
	}
	for i, other := range []string{"bash", "-xc", own[2] + "\nreboot", "alsbot-glance"} {
		changed := slices.Clone(own)
		changed[i] = other
		if IsOwn(changed) {
			t.Errorf("a command with another word %d counts as alsbot's own", i)
		}
	}
}
