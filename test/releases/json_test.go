package releases

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// passingStates are left out of the facts: whether a run is seen in one of them is a matter of timing.
var passingStates = []string{"planned", "queued", "running"}

// observe runs a command, with --json if the program has that flag. It adds the exit status, and the documented fields of what
// the command prints.
func (s *stage) observe(f facts, args ...string) {
	s.t.Helper()
	s.observeAs(f, strings.Join(args, " "), args...)
}

// observeAs is observe for a command whose arguments differ each time, so the facts need another name for it.
func (s *stage) observeAs(f facts, name string, args ...string) {
	s.t.Helper()
	run := func(flags ...string) (stdout, stderr []byte, status int) {
		var complaints bytes.Buffer
		cmd := s.command(slices.Concat(args, flags, []string{"--config", s.Config})...)
		cmd.Stderr = &complaints
		stdout, _ = cmd.Output() // the status says how it ended
		return stdout, complaints.Bytes(), cmd.ProcessState.ExitCode()
	}
	stdout, stderr, status := run("--json")
	if status == wrongConfig {
		stdout, stderr, status = run()
	}
	s.t.Logf("alsbot %s ended with %d: %.300q %.300q", name, status, stdout, stderr)
	var v any
	switch {
	case json.Unmarshal(stdout, &v) == nil:
		f.fields("json "+name, "", v, documentedWords(s.t, args[0]))
	case json.Unmarshal(stderr, &v) == nil && strings.HasSuffix(name, "nonsense"):
		f.fields("error of "+name, "", v, documentedErrorWords(s.t))
	case len(stdout) == 0 || bytes.Contains(stdout, []byte("there is no")):
		return // the release doesn't have this command or flag
	}
	f.add("exit %s: %d", name, status)
}

// fields adds the documented fields of a JSON value. A field that is filled has its kind added, so a program that prints it empty
// loses a fact. A value that the documents list, such as a state, is added too.
func (f facts) fields(of, path string, v any, documented []string) {
	named := path != "" && !strings.HasSuffix(path, "[]")
	if named {
		f.add("%s has %s", of, path)
	}
	switch v := v.(type) {
	case nil:
		return
	case map[string]any:
		for key, value := range v {
			if slices.Contains(documented, key) {
				f.fields(of, path+"."+key, value, documented)
			}
		}
	case []any:
		if len(v) == 0 { // it may as well be null
			return
		}
		for _, value := range v {
			f.fields(of, path+"[]", value, documented)
		}
	case string:
		if v == "" {
			return
		}
		if named && slices.Contains(listedValues, v) && !slices.Contains(passingStates, v) {
			f.add("%s: %s can be %s", of, path, v)
		}
	}
	if path != "" {
		f.add("%s: %s is %s", of, path, kindOf(v))
	}
}

// kindOf names the type of a decoded JSON value.
func kindOf(v any) string {
	switch v := v.(type) {
	case nil:
		return "null"
	case string:
		if _, err := time.Parse(time.RFC3339, v); err == nil {
			return "time"
		}
		return "string"
	case []any:
		return "list"
	case map[string]any:
		return "object"
	default:
		return fmt.Sprintf("%T", v) // bool, float64
	}
}
