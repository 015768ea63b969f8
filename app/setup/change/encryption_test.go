package change

import (
	"strings"
	"testing"
)

func TestTheChoiceAboutEncryption(t *testing.T) {
	first := func(edit func(*Options)) string {
		w := firstDay()
		edit(&w)
		return applied(t, present(t, ""), w).Text
	}
	encrypted := first(func(*Options) {})
	unsaved := first(func(w *Options) { w.KeysUnsaved = true })
	plain := first(func(w *Options) { w.Encrypt, w.NoEncrypt = "", true })
	undecided := first(func(w *Options) { w.Encrypt = "" })
	core := server("core1")
	core.IsCore = true

	type state struct{ hasKey, isUndecided, isUnsaved bool }
	for name, c := range map[string]struct {
		config string
		Options
		want    state
		refusal string
	}{
		"a new cluster gets the key":     {config: encrypted, Options: Options{Servers: []Server{core}}, want: state{hasKey: true}},
		"a new cluster stays plain":      {config: plain, Options: Options{Servers: []Server{core}}},
		"plain copies get a key":         {config: plain, Options: Options{Encrypt: ageKey.String()}, want: state{hasKey: true}},
		"an upgraded config gets a key":  {config: undecided, Options: Options{Encrypt: ageKey.String()}, want: state{hasKey: true}},
		"an upgraded config stays plain": {config: undecided, Options: Options{NoEncrypt: true}},
		"another change chooses nothing": {config: undecided, Options: Options{Servers: []Server{server("web3")}},
			want: state{isUndecided: true}},
		"a new location needs the choice": {config: undecided, Options: Options{Copies: "/mnt/other"},
			refusal: "--encrypt or --no-encrypt"},
		"no flag removes a key":             {config: encrypted, Options: Options{NoEncrypt: true}, refusal: "removes no key"},
		"another change confirms no saving": {config: unsaved, Options: Options{Zone: "UTC"}, want: state{hasKey: true, isUnsaved: true}},
		"the keys are saved":                {config: unsaved, Options: Options{KeysSaved: true}, want: state{hasKey: true}},
	} {
		if c.refusal != "" {
			if _, err := Apply(present(t, c.config), c.Options); err == nil || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("%s: %v", name, err)
			}
			continue
		}

		r := applied(t, present(t, c.config), c.Options)
		cfg := r.Config
		got := state{len(cfg.Store.Snapshots.AgeRecipients) > 0, len(cfg.Undecided()) > 0, cfg.Admin.KeysUnsaved}
		for _, cl := range cfg.Clusters {
			if hasKey := len(cl.Backup.AgeRecipients) > 0; hasKey != got.hasKey {
				t.Errorf("%s: the copies of %s differ from the snapshots:\n%s", name, cl.Name, r.Text)
			}
		}
		if got != c.want {
			t.Errorf("%s: got %+v, want %+v:\n%s", name, got, c.want, r.Text)
		}
	}
}
