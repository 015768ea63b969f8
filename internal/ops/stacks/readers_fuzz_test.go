package stacks

import (
	"strings"
	"testing"
	"unicode"

	"alsbot/internal/machine"
	"alsbot/internal/model"
)

var (
	oldDigest = "sha256:" + strings.Repeat("a", 64)
	newDigest = "sha256:" + strings.Repeat("b", 64)
)

// imageLine returns the line of a script about an image of PostgreSQL.
func imageLine(id, major, digest string) string {
	return "image=" + id + " 2026-11-02T10:00:00Z layers-" + id + "  1.0 /var/lib/postgresql/data PG_MAJOR=" + major +
		",PG_VERSION=" + major + ".1 postgres@" + digest + "\n"
}

// resultOf returns the result of a step that printed some output on web1.
func resultOf(id model.StepID, output string) model.Result {
	res := id.Probe("web1", []string{"true"}).Result()
	res.Output = []byte(output)
	return res
}

func checkPrintable(t *testing.T, texts ...string) {
	t.Helper()

	for _, text := range texts {
		if strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
			t.Errorf("%q isn't printable", text)
		}
	}
}

// FuzzListing checks that only a complete listing has services, and that a registry is asked only for a well-formed tag.
func FuzzListing(f *testing.F) {
	listing := "container=/shop-db-1 c1 postgres:17 running 2026-11-03T10:00:00Z\nstack=shop db False /srv/shop\n" +
		"mount=/var/lib/docker/volumes/shop_db/_data /var/lib/postgresql/data volume true\n" +
		"stackfile=shop compose /srv/shop/compose.yaml\nplace=/srv/shop/compose.yaml /srv/shop/compose.yaml data\n" +
		"compose=docker 2.29.1\n" + imageLine("i1", "17", oldDigest) +
		"member=/shop-db-1 shop db init:service_completed_successfully:false postgres:17 i1 running healthy 0 " +
		"2026-11-03T10:00:00Z 2026-11-03T10:00:01Z\n"
	f.Add(listing + "listed=yes\n")
	f.Add(listing + "member=/shop-db-2 shop db2  postgres:17 i2 running\nsnapshotter=yes\nlisted=yes\n")
	f.Add(listing + "member=/a shop a  a%0Ab i1 running\nmember=/b shop b  a%0Ab i2 running\nsnapshotter=yes\nlisted=yes\n")
	f.Add(listing)
	f.Add("docker=off\nlisted=yes\n")

	f.Fuzz(func(t *testing.T, output string) {
		res := resultOf(probeList, output)
		h := readHost(model.Cluster{}, "web1", model.Results{res})

		reading := h.reading(model.Cluster{})
		checkPrintable(t, reading.Unknown)
		if reading.Unknown != "" && len(reading.Services) > 0 {
			t.Errorf("the host has services, although %s", reading.Unknown)
		}

		for _, svc := range reading.Services {
			checkPrintable(t, svc.Stack, svc.Service, svc.Tag, svc.Version)
			if svc.State == machine.ImageUnasked && !tagForm.MatchString(svc.Tag) {
				t.Errorf("a registry would be asked for %q", svc.Tag)
			}
			for _, digest := range svc.Digests {
				if !digestForm.MatchString(digest) {
					t.Errorf("%q is kept as a digest", digest)
				}
			}
		}
		for _, s := range h.stacks {
			why := s.unusable()
			checkPrintable(t, why.why, why.fix.Text)
		}

		res.Cut = true
		if cut := readHost(model.Cluster{}, "web1", model.Results{res}); cut.unknown == "" {
			t.Error("a listing that was cut counts as complete")
		}
	})
}

// FuzzRegistryAnswers checks that each tag that was asked for gets either a digest or a reason, and that no other tag gets an answer.
func FuzzRegistryAnswers(f *testing.F) {
	f.Add("latest=postgres:17 "+newDigest+"\nfailed=ghcr.io/acme/shop:2 401 unauthorized\n", uint8(0))
	f.Add("failed=postgres:17 500 toomanyrequests:%20wait\nlatest=redis:7 "+newDigest+"\n", uint8(0))
	f.Add("failed=postgres:17 500 %1B[31mno%0Aroute\nlatest=ghcr.io/acme/shop:2 sha256:b\n", uint8(1))

	f.Fuzz(func(t *testing.T, output string, exit uint8) {
		asked := question{probeAsk.Probe("web1", []string{"true"}), []string{"postgres:17", "ghcr.io/acme/shop:2"}}
		res := resultOf(probeAsk, output)
		res.Exit = int(exit)

		answers := answersTo([]question{asked}, map[string]model.Results{"web1": {res}})
		if len(answers) != len(asked.tags) {
			t.Errorf("the answers are %v", answers)
		}
		for tag, got := range answers {
			checkPrintable(t, got.why, got.fix.Text)
			if hasReason := got.why != ""; hasReason == digestForm.MatchString(got.digest) {
				t.Errorf("%s has the digest %q and the reason %q", tag, got.digest, got.why)
			}
		}
	})
}

// FuzzPullAndComparison checks that a stack is switched only after a pull and a comparison that both succeeded.
func FuzzPullAndComparison(f *testing.F) {
	pulled := "pulled=" + oldDigest + " i1\npulled=" + newDigest + " i2\n" + imageLine("i1", "17", oldDigest)
	f.Add(pulled+imageLine("i2", "17", newDigest), "runs=db running i1\nfingerprint=4711\n", uint8(0))
	f.Add(pulled+imageLine("i2", "18", newDigest), "differs=db unnoticed\nhas=db volumes_from\nfingerprint=4711\n", uint8(0))
	f.Add(pulled+imageLine("i2", "18%0A%1B", newDigest), "runs=db exited i3\n", uint8(0))
	f.Add("failed=postgres:17 500 no%20space%20left%20on%20device\n", "refused=1\n", uint8(1))
	f.Add("space=/var/lib/docker\n", "", uint8(1))

	change := model.StackChange{Host: "web1", Stack: "shop", Compose: []string{"docker", "compose"}, Services: []string{"db"},
		Running: []string{"db"},
		Images:  []model.ImageChange{{Tag: "postgres:17", Services: []string{"db"}, From: oldDigest, To: newDigest}}}

	f.Fuzz(func(t *testing.T, pullOutput, compareOutput string, exit uint8) {
		rs := model.Results{resultOf(stepPull.For("shop", ""), pullOutput), resultOf(probeCompare.For("shop", ""), compareOutput)}
		for i := range rs {
			rs[i].Exit = int(exit)
		}

		pulled := pullOf(change, rs)
		failed := pulled.failure(change)
		_, _, misfit := pulled.misfit(change)
		checkPrintable(t, failed.why, failed.fix.Text, misfit.why)

		from, hasOld := pulled.image(oldDigest)
		to, hasNew := pulled.image(newDigest)
		checkPrintable(t, describeChange(change.Images[0], from, to))
		if isPulled := hasOld && hasNew && exit == 0; isPulled != (failed.why == "") {
			t.Errorf("the pull ended with %d, and its failure is %q", exit, failed.why)
		}

		compared, _ := comparisonOf("web1", "shop", rs)
		objection := compared.objection(change.Compose, change.Services, nil)
		checkPrintable(t, objection.why, objection.fix.Text, movement(change, pulled, compared, true))
		if isCompared := exit == 0 && compared.fingerprint != 0; !isCompared && objection.why == "" {
			t.Error("nothing speaks against a comparison that didn't reach its end")
		}
	})
}

// FuzzTags checks that the spellings of a tag are equal, and that a tag is its repository and a version.
func FuzzTags(f *testing.F) {
	for _, image := range []string{"nginx", "grafana/grafana:11", "registry.example.com:5000/shop", "localhost/a", "nginx@" + oldDigest} {
		f.Add(image)
	}

	f.Fuzz(func(t *testing.T, image string) {
		tag := tagOf(image)
		if isPinned(image) {
			if tag != image {
				t.Errorf("the pinned image %q became %q", image, tag)
			}
			return
		}

		version, hasRepository := strings.CutPrefix(tag, repositoryOf(tag)+":")
		if !hasRepository || strings.ContainsAny(version, ":/") {
			t.Errorf("%q has the tag %q in the repository %q", image, tag, repositoryOf(tag))
		}

		isOnHub := registryOf(image) == "docker.io" && hubPrefix.FindString(image) == ""
		if inFull := tagOf("docker.io/" + image); isOnHub && inFull != tag {
			t.Errorf("%q has the tags %q and %q", image, tag, inFull)
		}
	})
}
