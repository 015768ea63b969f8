package apt_test

import (
	"regexp"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/patch/apt"
)

// FuzzRead checks that only plain names and versions can become arguments of apt, and that a script that failed leaves a problem.
func FuzzRead(f *testing.F) {
	f.Add("apt:release ubuntu 22.04\napt:esm\napt:have libc6:i386 2.35-0ubuntu3 install installed glibc\napt:reboot yes libc6\n"+
		"apt:described\napt:update libc6 2.35-0ubuntu3 2.35-0ubuntu4 security\napt:update vim 1 2 other phased\napt:listed\n"+
		"apt:plan Inst libc6 [2.35-0ubuntu3] (2.35-0ubuntu4 Ubuntu:22.04/jammy-security [amd64])\napt:end\n", uint8(0))
	f.Add("apt:release debian 12\napt:problem next-release bookworm trixie\napt:end\n", uint8(1))
	f.Add("apt:kernel 6.1.0-9-amd64/linux-image-6.1.0-9-amd64=6.1.27-1\napt:problem full /boot 10 20\n", uint8(1))
	f.Add("E: Sub-process /usr/bin/dpkg returned an error code (1)\napt:problem install -\napt:update $(reboot) 1 2 other\n", uint8(100))

	plainWord := regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9.+:~_-]{0,199}$`)
	f.Fuzz(func(t *testing.T, text string, exit uint8) {
		output := apt.Read(model.Result{Node: "web1", Output: []byte(text), Exit: int(exit)})

		var words []string
		for _, p := range output.Plan {
			words = append(words, p.Name, p.Version)
		}
		for _, update := range output.Updates {
			words = append(words, update.Name, update.Old, update.Version)
		}
		for _, word := range words {
			if !plainWord.MatchString(word) {
				t.Errorf("%q would become an argument", word)
			}
		}

		if exit != 0 && len(output.Problems) == 0 {
			t.Errorf("the status %d is no problem", exit)
		}
		for _, problem := range output.Problems {
			clause, fix := problem.Explain("web1")
			opstest.CheckPrintable(t, clause+fix.Text)
		}

		opstest.CheckPrintable(t, output.Release.String()+output.RebootFor+output.Lock+strings.Join(output.Changed, ""))
		if isKnown := output.Release.ID == "debian" || output.Release.ID == "ubuntu"; !isKnown && !output.Release.End().IsZero() {
			t.Errorf("the support of %s ends on %s", output.Release, output.Release.End())
		}
	})
}
