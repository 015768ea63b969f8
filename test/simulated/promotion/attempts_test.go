package promotion

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// changes returns the CSV file that Bob gets for a cluster.
func (m team) changes(cluster string) string {
	m.t.Helper()
	m.Say(scene.Bob, "changes @"+cluster)
	m.Sleep(time.Minute)
	got := m.Slack.Messages(m.Slack.Direct(scene.Bob))
	return string(got[len(got)-1].Files[0].Content)
}

func TestWhatAFailedAttemptInstalledIsNotLeftOutSilently(t *testing.T) {
	withTeam(t, bubble.Options{}, func(m team) {
		failed, _ := m.request("patch install @fresh")
		m.must(m.Fresh.Fault("forget", "two"))
		m.approve(failed, runs.Failed)
		m.must(m.Fresh.Fault("forget", ""))
		like := "patch install @prod --like " + m.do("retry "+failed)
		id, text := m.request(like)
		m.says(text, `Install two.*Left out: one, from an earlier attempt that didn't succeed \(run `+failed)
		m.says(m.changes("fresh"), `"planned: one, two",[^\n]*,failed,[^\n]*Installed: one.*patch install,two,[^\n]*,succeeded,`)

		m.Say(scene.Ann, "cancel "+id)
		m.do("patch install one @prod")
		if _, text = m.request(like); strings.Contains(text, "earlier attempt") {
			t.Errorf("@prod has the patch:\n%s", text)
		}
	})
}

func TestAPatchThatNobodyWasShownIsListedAndNotPromoted(t *testing.T) {
	withTeam(t, bubble.Options{}, func(m team) {
		id, _ := m.request("patch install one @fresh")
		m.Fresh.Takes(10*time.Minute, "patch", "install")
		m.Press(scene.Bob, "Approve", id)
		m.Sleep(time.Minute)
		m.must(m.Fresh.Update(func(s *node.State) {
			for ip := range s.Nodes {
				s.Patches[1].Installed = append(s.Patches[1].Installed, ip)
			}
		}))
		m.Ended(id, runs.Succeeded)
		m.says(m.changes("fresh"), ",one; installed without a plan: two,")
		_, text := m.request("patch install @prod --like " + id)
		m.says(text, "Install one.*Left out: two, installed without a plan during run "+id)
	})
}

func TestTheListNamesWhatWasRevertedOrInstalledAgain(t *testing.T) {
	withTeam(t, bubble.Options{}, func(m team) {
		for _, command := range []string{"patch install", "patch reinstall one", "patch revert two"} {
			m.do(command + " @fresh")
		}
		m.says(m.changes("fresh"), `patch install,"one, two",.*patch reinstall one,one,.*patch revert two,two,`)
	})
}

func TestTheRecordOfARequestSaysWhereItsPatchesAre(t *testing.T) {
	withTeam(t, bubble.Options{}, func(m team) {
		m.do("patch install @fresh")
		id, _ := m.request("patch install @prod")
		m.says(m.Do("run "+id).Pre, "elsewhere +Already on @fresh since")
	})
}

func TestARollThatWasRetriedHasTwoRowsAndProvesWhatBothInstalled(t *testing.T) {
	sweep.Nightly(t)
	withTeam(t, bubble.Options{}, func(m team) {
		failed := m.failAtLastNode()
		for _, like := range []string{m.do("retry " + failed), failed} {
			id, text := m.request("os patch @prod --like " + like)
			m.says(text, `Install app and lib`)
			m.Say(scene.Ann, "cancel "+id)
		}
		m.says(m.changes("fresh"), `os patch,"planned: app 2, lib 2",[^\n]*,failed,.*os patch,app 2,[^\n]*,succeeded,`)
	})
}

func TestARollThatWasRequestedAgainNamesWhatOnlyTheFirstInstalled(t *testing.T) {
	sweep.Slow(t)
	withTeam(t, bubble.Options{}, func(m team) {
		m.failAtLastNode()
		_, text := m.request("os patch @prod --like " + m.do("os patch @fresh"))
		m.says(text, `Install app.*Left out: lib 2, from an earlier attempt`)
	})
}

// failAtLastNode lets `os patch` install app and lib on @fresh, and fail at the last node, which has only app. It returns that run.
func (m team) failAtLastNode() string {
	m.setPackages(m.Nodes, update("app", "1", "2"), update("lib", "1", "2"))
	m.setPackages(m.Fresh, update("app", "1", "2"), update("lib", "1", "2"))
	failed, _ := m.request("os patch @fresh")
	turns := m.Run(failed).RollProgress()
	broken := turns[len(turns)-1].Node
	m.Say(scene.Ann, "cancel "+failed)
	m.must(m.Fresh.SetPackages(broken, []node.Package{update("app", "1", "2")}))
	failed, _ = m.request("os patch @fresh")
	m.must(m.Fresh.Fault("apt@"+broken, "fails"))
	m.approve(failed, runs.Failed)
	m.must(m.Fresh.Fault("apt@"+broken, ""))
	return failed
}

func TestAContinuedSequenceGoesOnInsideTheClusterWhereItStopped(t *testing.T) {
	sweep.Slow(t)
	withTeam(t, bubble.Options{Web: true, Config: bubble.Config{More: "groups: {both: [web, fresh]}"}}, func(m team) {
		m.must(m.Web.Fault("boot@web2", "unhealthy"))
		stopped := m.Say(scene.Ann, "os reboot --all @both").Run
		synctest.Wait()
		m.approve(m.Run(stopped).Members[0].Run, runs.Failed)
		m.Ended(stopped, runs.Failed)
		m.must(m.Web.Fault("unhealthy@web2", ""))
		continued := m.Say(scene.Ann, "retry "+stopped).Run
		synctest.Wait()
		m.says(m.approve(m.Run(continued).Members[0].Run, runs.Succeeded).Verdict.Summary, `Rebooted web3\.`)
	})
}
