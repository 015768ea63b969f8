package grammar_test

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/opstest"
)

func TestRefusals(t *testing.T) {
	long := strings.Repeat("a", 65)
	for _, tt := range []struct{ text, want string }{
		{"pacth status", "there is no command `pacth status`. Did you mean `patch status`"},
		{"stauts", "Did you mean `status`"},
		{"patches", "Did you mean `patch status`?"},
		{"schedules", "there is no command"},
		{"kato data export", "Type one of: `export cluster`, `export node`"},
		{"rollback", "Did you mean `patch revert`?"},
		{"kato node remove 10.0.0.12", "there is no command `node remove`"},
		{"patch install dea-x --reason=release day --no-restart", "`patch install dea-x --no-restart --reason \"release day\"`"},
		{"patch", "`patch` needs a second word. Type one of: `patch status`, `patch install`"},
		{"patch instal", "Did you mean `patch install`"},
		{"xyzzyxyzzy", "type `help`"},
		{"--all status", "can't begin with the flag --all"},
		{"patch install --no-restat", "`patch install` has no flag --no-restat. Did you mean --no-restart?"},
		{"patch install -n", "write flags in full, with two dashes"},
		{"patch install --", "isn't a flag"},
		{"patch install --no-restart=yes", "--no-restart takes no value"},
		{"patch install --no-restart --no-restart", "--no-restart is given twice"},
		{"restart --node", "--node needs a value"},
		{"restart --node --verbose", "--node needs a value"},
		{"restart --node core", "--node isn't an IP address"},
		{"restart --node 010.0.0.1", "--node isn't an IP address"},
		{"patch install a b", "`patch install` has one word too many: `b`. Usage: `patch install [NAME]"},
		{"patch install dea;reboot", "NAME can't contain `;`"},
		{"patch install $(reboot)", "NAME can't contain `$`"},
		{"patch install x`reboot`", "NAME can't contain `ˋ`"},
		{"patch install 'a b'", `NAME can't contain " "`},
		{"patch install '-x'", "NAME can't begin with a dash"},
		{"patch install " + long, "NAME has 65 characters; 64 are allowed"},
		{"patch install dea\u200b-x", "U+200B"},
		{"patch install dеa-x", "the character е (U+0435)"},
		{"patch install ''", "NAME is empty"},
		{"раtch status", "(U+0440)"},
		{"status @prоd", "the character о (U+043E)"},
		{"status @prod*", "the cluster's name can't contain `*`: `prod*`. Type it in full: alsbot has no wildcards"},
		{"status --cluster prod*", "can't contain `*`"},
		{"restart dea*", "can't contain `*`"},
		{"restart *dea", "can't contain `*`"},
		{"restart *", "can't contain `*`"},
		{"`restart dea*`", "can't contain `*`"},
		{"*restart dea**", "can't contain `*`"},
		{"*restart* dea*", "can't contain `*`"},
		{"restart --node 10.0.0.1*", "can't contain `*`"},
		{"status @", "the cluster's name is empty"},
		{"status @a @b", "two clusters are named"},
		{"status <@U012|prod>", "the mention of a person"},
		{"status <@U012>", "the mention of a person"},
		{"<@U012|prod> status", "the mention of a person"},
		{"status --cluster <@U012|prod>", "the mention of a person"},
		{"status --cluster <!here>", "the mention of a group"},
		{"status --cluster <#C1|prod>", "into a channel"},
		{"export cluster backup.tgz", "FILE must be an absolute path, and `backup.tgz` is relative"},
		{"export cluster /mnt/../etc/x.tgz", "FILE must be a clean path"},
		{"export cluster /mnt//x.tgz", "Type /mnt/x.tgz if that is what you mean"},
		{"export cluster /mnt/x.tar", "FILE must end in .tgz"},
		{"export cluster /mnt/.tgz", "FILE must end in .tgz"},
		{"export cluster /" + strings.Repeat("a", 260) + ".tgz", "255 are allowed"},
		{"status --reason", "--reason needs a value"},
		{"status --reason ''", "the reason is empty"},
		{"status --reason " + strings.Repeat("a", 501), "500 are allowed"},
		{"status --reason a --reason b", "--reason is given twice"},
		{`status --reason "a`, "the quote \" isn't closed"},
		{"status\nstop", "the invisible character U+000A"},
		{"status \x1b[31m", "U+001B"},
		{"status \xff", "isn't valid UTF-8"},
		{strings.Repeat("a ", 65), "65 words"},
		{strings.Repeat("a", 4001), "4001 bytes"},
		{"plan", "`plan` needs COMMAND"},
		{"plan help", "nothing to plan"},
		{"plan plan status", "Type `plan` once"},
	} {
		req, err := grammar.Parse(tt.text, ops.Operations)
		var r *model.Refusal
		if !errors.As(err, &r) {
			t.Errorf("%q: got %+v, %v", tt.text, req, err)
			continue
		}
		if !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%q:\n got %s\nwant %s", tt.text, err, tt.want)
		}
		opstest.CheckAdvice(t, r.Next)
		if r.Next.Text == "" {
			t.Errorf("%q: %s: does not say what to do next", tt.text, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, op := range ops.Operations {
		f.Add(op.Example)
	}
	for _, s := range []string{`stop dea --reason “it’s ‘full’” @prod`, "status <http://x.y|x.y>", "&amp;lt;", "<<@U|@U1>>", "plan plan", "help --x", `a "'"'"'`, "—–-all"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		req, err := grammar.Parse(text, ops.Operations)
		grammar.CompleteWord(strings.Fields(text), "", ops.Operations, func(model.ValueKind, model.Named) []grammar.Suggestion { return nil })
		if err != nil {
			var r *model.Refusal
			if !errors.As(err, &r) || r.Text == "" || r.Next.Text == "" {
				t.Fatalf("%q is refused without words: %#v", text, err)
			}
			return
		}
		words := req.Command()
		again, err := grammar.Parse(words, ops.Operations)
		if err != nil || !reflect.DeepEqual(req, again) {
			t.Fatalf("%q is %+v, written %q, and read back as %+v, %v", text, req, words, again, err)
		}
		for _, a := range req.Args {
			if strings.HasPrefix(a, "-") && req.Operation != "help" {
				t.Fatalf("%q has the argument %q", text, a)
			}
		}
	})
}
