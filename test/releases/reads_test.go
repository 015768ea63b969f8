package releases

import (
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// desk stands between a command line and its bot. It passes on what they say until it has heard
// enough, and then answers by itself.
type desk struct {
	s     *stage
	mu    sync.Mutex
	heard []heard
	alone bool
}

type heard struct {
	method, path, body string
	version            string
	status             int
	answer             []byte
	instead            []byte // the answer that the desk gives alone
}

func (d *desk) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	d.mu.Lock()
	defer d.mu.Unlock()
	body, _ := io.ReadAll(r.Body) // a short one is answered as such
	path := r.URL.RequestURI()
	i := slices.IndexFunc(d.heard, func(h heard) bool { return h.method == r.Method && h.path == path })
	if !d.alone {
		version := r.Header.Get(versionHeader)
		got := d.s.send("unix", d.s.path("alsbot.sock"), r.Method, path, string(body), version)
		if got.err != nil {
			got.status = http.StatusBadGateway
		}
		if i < 0 {
			i, d.heard = len(d.heard), append(d.heard, heard{})
		}
		d.heard[i] = heard{r.Method, path, string(body), version, got.status, got.body, got.body} // of several looks at a run, the last
	}
	if i < 0 {
		w.WriteHeader(http.StatusNotFound)
		return
	}
	w.WriteHeader(d.heard[i].status)
	_, _ = w.Write(d.heard[i].instead) // the command line may have ended
}

// ages matches what a command prints differently each second, whatever the answer was.
var ages = regexp.MustCompile(`age=\d+s|is [\w ]+ old`)

// learn runs a command of the release and finds out, by taking fields away and by changing their
// kinds, what the command relies on in the bot's answers.
func (s *stage) learn(args ...string) (all []exchange) {
	d := &desk{s: s}
	socket := s.path("desk.sock")
	l, err := new(net.ListenConfig).Listen(s.t.Context(), "unix", socket)
	s.check(err)
	server := &http.Server{Handler: d}
	go server.Serve(l)
	defer server.Close()
	config, err := os.ReadFile(s.Config)
	s.check(err)
	s.check(os.WriteFile(s.path("desk.yaml"), []byte(strings.Replace(string(config), "alsbot.sock", "desk.sock", 1)), 0o600))
	said := func() string {
		out, err := s.command(slices.Insert(slices.Clone(args), 1, "--config="+s.path("desk.yaml"))...).CombinedOutput()
		out = ages.ReplaceAll(out, nil)
		if err != nil {
			return string(out) + err.Error()
		}
		return string(out)
	}
	if first := said(); len(d.heard) == 0 {
		s.t.Logf("%s asks nothing: %s", strings.Join(args, " "), first)
		return nil
	}
	d.alone = true
	normal, run := said(), ""
	for i := range d.heard {
		h := &d.heard[i]
		e := exchange{Command: strings.Join(args, " "), Method: h.method, Path: h.path, Body: h.body, Version: h.version}
		if run != "" {
			e.Path = strings.ReplaceAll(e.Path, run, "{RUN}")
		}
		var v any
		if json.Unmarshal(h.answer, &v) == nil && h.status == http.StatusOK {
			if got, ok := v.(map[string]any); ok && h.path == "/ask" {
				run, _ = got["Run"].(string)
			}
			e.Kinds = map[string]string{}
			if v != nil {
				e.Kinds[""] = kindOf(v)
			}
			try := func(field string, put any) bool {
				h.instead, err = json.Marshal(changed(v, field, put))
				s.check(err)
				defer func() { h.instead = h.answer }()
				return said() != normal
			}
			var ignored, unseen []string // the beginnings of what is in fields that it doesn't read, or doesn't show
			for _, field := range fieldsOf(v) {
				kinds := kindsOf(v)[field]
				delete(kinds, "null")
				within := func(outer string) bool { return strings.HasPrefix(field, outer) }
				if field == "" || len(kinds) != 1 || slices.ContainsFunc(ignored, within) {
					continue
				}
				for kind := range kinds {
					other := any("other")
					if kind == "string" {
						other = []any{map[string]any{"other": true}}
					}
					if !try(field, other) {
						ignored = append(ignored, field+".", field+"[")
						continue
					}
					e.Kinds[field] = kind
					switch {
					case slices.ContainsFunc(unseen, within), slices.Contains(args, "--json") && !s.documentedInDaily(field):
					case try(field, nil):
						e.Needs = append(e.Needs, field)
					default:
						unseen = append(unseen, field+".", field+"[")
					}
				}
			}
		}
		all = append(all, e)
	}
	return all
}

// documentedInDaily reports whether a field of a run leads to something that `daily --json` is documented to print.
func (s *stage) documentedInDaily(field string) bool {
	known := append(documentedWords(s.t, "daily"), "verdict", "data", "night")
	names := strings.FieldsFunc(field, func(r rune) bool { return strings.ContainsRune(".[]", r) })
	return !slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(known, name) })
}
