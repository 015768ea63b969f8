package setup

import (
	"slices"
	"strings"
	"testing"
)

// FuzzAnswers checks that a typed list has no empty entry, that "none" clears it, and that the name of a host is a plain word.
func FuzzAnswers(f *testing.F) {
	for _, answer := range []string{"web1 ann@db1:2222 [::1]:22", "/var/www/shop on web1, shop (MariaDB) on db1", "stack shop",
		"a,None,,b"} {
		f.Add(answer)
	}

	f.Fuzz(func(t *testing.T, answer string) {
		entries := splitAnswer(answer)
		for _, name := range parseNames(entries).Adds {
			if name == "" || name != strings.TrimLeft(name, " ") || isNone(name) {
				t.Errorf("%q adds %q", answer, name)
			}
		}

		if cleared := parseNames(append(slices.Clone(entries), none)); !cleared.Clears || len(cleared.Adds) > 0 {
			t.Errorf("%q before %s is %+v", answer, none, cleared)
		}

		hosts, err := parseHosts(entries)
		if err != nil {
			return
		}
		for _, name := range hosts.Adds {
			if name == "" || strings.ContainsAny(name, " \n@'\"`$;") {
				t.Errorf("%q names the host %q", answer, name)
			}
		}
	})
}

// FuzzParseCron checks that the line for a typed time is accepted unchanged when it is typed again.
func FuzzParseCron(f *testing.F) {
	for _, answer := range []string{"Thu 03:00", "every Thursday at 3am", "@weekly", "“0 3 * * Thu”", "*/5 * * * *", "never"} {
		f.Add(answer)
	}

	f.Fuzz(func(t *testing.T, answer string) {
		line, err := parseCron(answer)
		if err != nil || isNone(answer) {
			return
		}

		if again, err := parseCron(line); err != nil || line == "" || again != line {
			t.Errorf("%q is %q, and that is %q: %v", answer, line, again, err)
		}
	})
}

// FuzzEndpoint checks that the address of a storage that is typed without a scheme uses HTTPS.
func FuzzEndpoint(f *testing.F) {
	for _, answer := range []string{"s3.example.com", "copies.s3.eu.example.com", "minio.example.com:9000/copies/a", "%zz"} {
		f.Add(answer)
	}

	f.Fuzz(func(t *testing.T, answer string) {
		if answer == "" || strings.Contains(answer, "://") {
			return
		}

		const bucket = "s3://copies/alsbot"
		endpoint := normalizeEndpoint(answer, bucket)
		if inFull := normalizeEndpoint("https://"+answer, bucket); inFull != endpoint || !strings.HasPrefix(endpoint, "https:") {
			t.Errorf("%q is %q, and in full %q", answer, endpoint, inFull)
		}
	})
}
