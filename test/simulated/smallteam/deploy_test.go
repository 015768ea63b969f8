package smallteam

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/postgres"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// types has Ann type a command as it is. She has to get a run, which is returned after a minute.
func (m team) types(command string) runs.Run {
	m.t.Helper()
	m.Sleep(time.Second) // No earlier run has the same time then.
	asked := time.Now()
	answer := m.Say(scene.Ann, command)
	m.Sleep(time.Minute)
	for _, r := range m.RunsSince(asked) {
		if r.By.ID == scene.Ann {
			return r
		}
	}
	m.t.Fatalf("%s became no run: %s", command, answer.Text)
	return runs.Run{}
}

// isRefused checks that a command counts as mistyped, and that its refusal matches a pattern. It returns the commands that are offered.
func (m team) isRefused(command, pattern string) (offers []string) {
	m.t.Helper()
	r := m.types(command)
	if said := r.Why() + " " + r.Next.Text; !r.Mistyped() || !regexp.MustCompile(pattern).MatchString(said) {
		m.t.Fatalf("%s should be refused with %s, and is %s: %s", command, pattern, r.State, said)
	}
	return r.Next.Offers
}

func TestABackupBeforeADeployAndItsDataOnStaging(t *testing.T) {
	play(t, func(m team) {
		full := m.do("backup", runs.Succeeded)
		m.Sleep(time.Hour)

		m.isRefused("backup --of shpo @production", "no database, folder or stack shpo.*Did you mean shop")
		deployed := postgres.Tables{"customers": {"Ada", "O'Brien", "Zoe"}, "orders": {"tea", "cups", "a kettle"}, "Returned Goods": nil}
		m.must(m.Web.SetDatabase("db1", "shop", deployed))
		if made := m.do("backup --of shop", runs.Succeeded).Verdict.Archives; len(made) != 2 {
			m.t.Errorf("the backup should have the database and its roles: %v", made)
		}

		// All else keeps its age, nothing has vanished, and staging is no part of the list.
		list := m.Say(scene.Ann, "backups").Text
		wanted := regexp.MustCompile(`(?s)legacy \(PostgreSQL[^\n]* 1 h \d+ min old.*shop \(PostgreSQL[^\n]*✓ \d min old`)
		if !wanted.MatchString(list) || strings.Contains(list, "staging") || strings.Contains(list, "⚠️") {
			m.t.Errorf("the list is wrong:\n%s", list)
		}

		// The guesses lead to the right command.
		const right = "backups restore latest --from production --node stage1 --of shop @staging"
		for _, guess := range []string{"restore latest --of shop --node stage1", "restore latest --of shop --node stage1 @staging"} {
			if offers := m.isRefused(guess, "no such backup of its own"); len(offers) != 1 || offers[0] != right {
				m.t.Errorf("%s offers %q", guess, offers)
			}
		}
		for guess, offer := range map[string]string{
			"restore latest --of shop --node stage1 @production": right,
			"restore shop --node stage1":                         "backups restore latest --node stage1 --of shop @staging",
			"backup shop @production":                            "backups take --of shop @production",
		} {
			if answer := m.Say(scene.Ann, guess); !strings.Contains(answer.Text, offer) || strings.Contains(answer.Text, "find") {
				m.t.Errorf("%s should offer %s:\n%s", guess, offer, answer.Text)
			}
		}
		m.isRefused("restore latest --of shop --from production @production", "whose data this restore would replace")
		m.isRefused("restore latest --from production @staging", "could mean 5.*--of NAME, or write an ID")
		m.isRefused("restore latest --of shop --from nowhere @staging", "no backup of @nowhere, or you aren't an operator")
		m.isRefused("restore latest --missing --from production @staging", "takes no --from")

		older := m.types("plan restore latest --of shop --before 30m --from production @staging")
		if !slices.Contains(runs.NewBackups(&full), older.Request.Arg(0)) {
			m.t.Errorf("--before should choose the full backup: %s: %s %s", older.Text, older.Why(), older.Next)
		}

		stale := postgres.Tables{"customers": {"Test"}}
		m.must(m.Web.SetDatabase("stage1", "shop", stale))
		restore := m.types("restore latest --of shop --from production @staging")
		m.approve(restore.ID)
		restore = m.Ended(restore.ID, runs.Succeeded)
		m.hasDatabases("stage1", databases{"shop": {Owner: "shop", Tables: deployed},
			"shop_before_alsbot_" + restore.ID: {Owner: "shop", Tables: stale}})
		m.hasDatabases("db1", databases{"shop": {Owner: "shop", Tables: deployed}, "legacy": {Owner: "legacy", Tables: legacy}})

		undo := m.types(restore.Next.Commands[0])
		m.approve(undo.ID)
		m.Ended(undo.ID, runs.Succeeded)
		m.hasDatabases("stage1", databases{"shop": {Owner: "shop", Tables: stale},
			"shop_before_alsbot_" + undo.ID: {Owner: "shop", Tables: deployed}})
		if own := m.types("backups @staging"); own.Verdict.Table != nil || !own.Next.Empty() {
			m.t.Errorf("staging should neither have nor lack backups: %s %s", own.Verdict.Report, own.Next)
		}
	})
}

func TestOnlyAnOperatorOfProductionGetsItsDataOnStaging(t *testing.T) {
	sweep.Nightly(t)
	play(t, func(m team) {
		backup := m.do("backup --of shop", runs.Succeeded)
		id := runs.NewBackups(&backup)[0]
		m.Reload(configOfTheREADME(m.t, m.nas, "(?m)^  - name: production\n",
			"${0}    access: {viewer: ["+scene.Bob+"], operator: ["+scene.Bob+"], approver: ["+scene.Bob+"]}\n"))

		m.isRefused("restore latest --of shop --from production @staging", "^there is no backup of @production, or you aren't an operator")
		for _, command := range []string{"restore latest --of shop --node stage1 @staging", "restore " + id + " --node stage1 @staging"} {
			r := m.types(command)
			if said := r.Why() + r.Next.Text; !r.Mistyped() || regexp.MustCompile("production|db1").MatchString(said) {
				m.t.Errorf("%s is %s: %s", command, r.State, said)
			}
		}
	})
}
