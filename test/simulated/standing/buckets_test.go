package standing

import (
	"fmt"
	"os"
	"testing"
	"time"

	"alsbot/internal/backup/copies/s3test"
	"alsbot/internal/model/backups"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/sweep"
	"alsbot/store"
)

const inBucket = `encrypt: false, fetch: "s3://als/web"`

// withBucket returns a host with nightly backups, a daily report and further keys of its section backup.
func withBucket(s3 *s3test.Server, keys string) bubble.Config {
	c := site(1, shop+", "+keys, nightly+reported)
	c.More = fmt.Sprintf("s3: {endpoint: %q, region: us-east-1, path_style: true, access_key: tester, secret_key: testsecret}",
		s3.Config.Endpoint)
	return c
}

// recorded returns the backups, the oldest first. It restarts alsbot.
func (m team) recorded() (all []runs.Backup) {
	m.ViewStore(func(tx store.Tx) (err error) {
		all, err = runs.Backups(tx, "web")
		return err
	})
	m.Start()
	m.Sleep(time.Minute)
	return all
}

// expire does what a lifecycle rule does once a day.
func (m team) expire(s3 *s3test.Server, age time.Duration) {
	for _, b := range m.recorded() {
		for _, one := range b.Copies {
			if time.Since(one.At) > age {
				m.must(s3.Expire(one.Place))
			}
		}
	}
}

// loseOriginal removes a backup from its host, and lets alsbot notice that.
func (m team) loseOriginal(b runs.Backup) {
	m.must(os.Remove(b.Path))
	m.do("backups", runs.Succeeded)
}

func TestALifecycleRuleRaisesOneAlert(t *testing.T) {
	sweep.Nightly(t)
	const onlyVanished = `^\d+ copies have vanished from s3://als/web \[backups --all @web\]\s*$`
	for name, days := range map[string]int{"days": 5, "weeks": 70} {
		t.Run(name, func(t *testing.T) {
			s3 := s3test.StartForBubble(t)
			play(t, withBucket(s3, inBucket), func(m team) {
				m.Sleep(4 * day)
				for range days {
					m.expire(s3, day)
					m.Sleep(day)
				}
				m.told(1, `copies have vanished from s3://als/web\.\s+To do: Look for a lifecycle rule`)
				m.told(1, "vanished|Solved|⚠️")
				m.makeUps(4)
				m.matches(m.concerns(), onlyVanished)
				m.do("backups --all @web", runs.Succeeded)
				m.See("missing in s3://als/web")

				m.expire(s3, 0) // Somebody empties the bucket.
				m.Sleep(2 * time.Hour)
				m.told(1, "vanished")
				m.matches(m.concerns(), onlyVanished)
				old := m.recorded()[days]
				m.do("backups fetch "+old.Run, runs.Succeeded)
				m.do("backups verify "+old.Run+" --copy s3", runs.Succeeded)
			})
		})
	}
}

func TestNoBackupLosesItsLastCopyInSilence(t *testing.T) {
	sweep.Nightly(t)
	dir := t.TempDir()
	play(t, site(1, fmt.Sprintf("%s, encrypt: false, fetch: %q, keep: {daily: 30}", shop, dir), nightly+reported), func(m team) {
		m.Sleep(3 * day)
		all := m.recorded()
		lose := func(b runs.Backup) {
			m.loseOriginal(b)
			m.must(os.Rename(b.Copies[0].Place, b.Copies[0].Place+".trash"))
			m.Sleep(day)
		}

		const alert = `@web: \d cop\w+ ha\w+ vanished.* nothing is left of `
		lose(all[0])
		m.told(1, alert+"1 backup: "+all[0].Run)

		lose(all[1])
		both := "2 backups: " + all[0].Run + ", " + all[1].Run
		m.told(1, alert)
		m.told(1, alert+both)

		m.Sleep(6 * day)
		m.matches(m.concerns(), both)

		m.must(os.Rename(all[0].Copies[0].Place+".trash", all[0].Copies[0].Place))
		m.Sleep(time.Hour)
		m.do("backups rehearse "+all[0].Run, runs.Succeeded)
	})
}

func TestALockedBucketGetsOneWarningAndItsCopies(t *testing.T) {
	sweep.Slow(t)
	s3 := s3test.StartForBubble(t)
	s3.Protect(s3test.BucketLock)
	const keep = ", keep: {daily: 1, weekly: 0, monthly: 0}"
	play(t, withSnapshots(withBucket(s3, inBucket+keep), `to: "s3://als/store", keep: 1`), func(m team) {
		m.Sleep(4 * day)
		m.told(1, "can write to s3://als/web, but not delete there.*locked")
		m.matches(m.concerns()+m.ownProblems(), "^$")

		// This is what a crash right after a removal leaves. The next config would have kept that copy.
		m.must(s3.Expire(m.recorded()[1].Copies[0].Place))
		m.Reload(withBucket(s3, inBucket))
		m.Sleep(time.Hour)

		s3.Protect(s3test.Unprotected)
		m.Reload(withBucket(s3, inBucket+keep))
		m.Sleep(2 * time.Hour)
		for i, b := range m.recorded() {
			if len(b.Copies) != i/3 {
				t.Errorf("backup %d has the copies %v", i, b.Copies)
			}
		}
		m.told(1, "vanished|⚠️")
	})
}

func TestThePlanSaysThatACopyIsInGlacier(t *testing.T) {
	sweep.Nightly(t)
	s3 := s3test.StartForBubble(t)
	play(t, withBucket(s3, `encrypt: false, fetch: ["s3://als/cold", "s3://als/warm"]`), func(m team) {
		m.Sleep(day)
		b := m.recorded()[0]
		m.loseOriginal(b)
		commands := []string{"backups verify " + b.Run, "backups rehearse " + b.Run, "restore " + b.Run}
		s3.Transition(b.Copies[0].Place, "GLACIER")
		m.matches(m.do(commands[0], runs.Succeeded).Verdict.Summary, "Intact: .*s3://als/warm")
		m.do(commands[1], runs.Succeeded)

		s3.Transition(b.Copies[1].Place, "DEEP_ARCHIVE")
		for _, command := range commands {
			r := m.do(command, runs.Failed)
			m.matches(r.Why()+" "+r.Next.Text, `archive storage \(GLACIER\).*restore-object --bucket als --key cold/\S+ .*Then try again`)
			if len(r.Steps) > 0 {
				t.Errorf("%s has begun", command)
			}
		}
		m.See("--restore-request Days=7")
		s3.Thaw(b.Copies[0].Place)
		m.do(commands[0], runs.Succeeded)
		m.do(commands[1], runs.Succeeded)
		if now := m.recorded()[0]; now.Reachable() != 2 || now.Copies[0].Seen != backups.Sound {
			t.Errorf("the copies are %+v", now.Copies)
		}
	})
}
