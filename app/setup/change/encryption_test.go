package change

import (
	"strings"
	"testing"
)

func TestTheChoiceAboutEncryption(t *testing.T) {
	first := func(edit func(*Wishes)) string {
		w := firstDay()
		edit(&w)
		return applied(t, present(t, ""), w).Text
	}
	encrypted := first(func(*Wishes) {})
	unsaved := first(func(w *Wishes) { w.KeysUnsaved = true })
	plain := first(func(w *Wishes) { w.Encrypt, w.NoEncrypt = "", true })
	undecided := first(func(w *Wishes) { w.Encrypt = "" })
	core := server("core1")
	core.IsCore = true

	type state struct{ hasKey, isUndecided, isUnsaved bool }
	for name, c := range map[string]struct {
		config string
		Wishes
		want    state
		refusal string
	}{
		"a new cluster gets the key":        {config: encrypted, Wishes: Wishes{Servers: []Server{core}}, want: state{hasKey: true}},
		"a new cluster stays plain":         {config: plain, Wishes: Wishes{Servers: []Server{core}}},
		"plain copies get a key":            {config: plain, Wishes: Wishes{Encrypt: ageKey.String()}, want: state{hasKey: true}},
		"an upgraded config gets a key":     {config: undecided, Wishes: Wishes{Encrypt: ageKey.String()}, want: state{hasKey: true}},
		"an upgraded config stays plain":    {config: undecided, Wishes: Wishes{NoEncrypt: true}},
		"another change chooses nothing":    {config: undecided, Wishes: Wishes{Servers: []Server{server("web3")}}, want: state{isUndecided: true}},
		"a new location needs the choice":   {config: undecided, Wishes: Wishes{Copies: "/mnt/other"}, refusal: "--encrypt or --no-encrypt"},
		"no flag removes a key":             {config: encrypted, Wishes: Wishes{NoEncrypt: true}, refusal: "removes no key"},
		"another change confirms no saving": {config: unsaved, Wishes: Wishes{Zone: "UTC"}, want: state{hasKey: true, isUnsaved: true}},
		"the keys are saved":                {config: unsaved, Wishes: Wishes{KeysSaved: true}, want: state{hasKey: true}},
	} {
		if c.refusal != "" {
			if _, err := Apply(present(t, c.config), c.Wishes); err == nil || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("%s: %v", name, err)
			}
			continue
		}

		r := applied(t, present(t, c.config), c.Wishes)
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
