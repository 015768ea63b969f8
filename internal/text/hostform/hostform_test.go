package hostform_test

import (
	"errors"
	"strings"
	"testing"

	"alsbot/internal/text/hostform"
)

func TestHostsAreReadAsPeopleWriteThem(t *testing.T) {
	for text, want := range map[string]string{
		"web1":                 "web1=@web1:22",
		" Web1.Example.com ":   "web1.example.com=@Web1.Example.com:22",
		"deploy@db1:2222":      "db1=deploy@db1:2222",
		"ann@corp.test@db1":    "db1=ann@corp.test@db1:22",
		`CORP\jörg@db1`:        `db1=CORP\jörg@db1:22`,
		"1001@db1":             "db1=1001@db1:22",
		"10.0.0.5":             "ip-10-0-0-5=@10.0.0.5:22",
		"1st.example.com":      "host-1st.example.com=@1st.example.com:22",
		"2001:db8::5":          "ip-2001-db8--5=@[2001:db8::5]:22",
		"2001:db8::1:a":        "ip-2001-db8--1-a=@[2001:db8::1:a]:22",
		"[2001:db8::1:22]":     "ip-2001-db8--1-22=@[2001:db8::1:22]:22",
		"root@[2001:db8::1]:2": "ip-2001-db8--1=root@[2001:db8::1]:2",
		"web[09:11]":           "web09=@web09:22 web10=@web10:22 web11=@web11:22",
		"web[9-10]:2":          "web9=@web9:2 web10=@web10:2",
		"[a:b][1:3:2]":         "a1=@a1:22 a3=@a3:22 b1=@b1:22 b3=@b3:22",
	} {
		hosts, err := hostform.Parse(text)
		var got []string
		for _, h := range hosts {
			got = append(got, h.Name()+"="+h.User+"@"+h.Address())
		}
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%q is %q, want %q: %v", text, got, want, err)
		}
	}
}

func TestAMistakeHasItsFixAndTwoReadingsAreBothNamed(t *testing.T) {
	for text, want := range map[string]string{
		"2001:db8::1:22":     `"[2001:db8::1:22]" if it is one address, or "[2001:db8::1]:22" if it ends in a port`,
		"2001:db8::1:22222":  `write "[2001:db8::1]:22222"`,
		"web[1:020]":         "[1:20] for numbers without leading zeros, or [001:020]",
		"10.0.0.010":         "write 10.0.0.10 if it is decimal",
		"web[9:1]":           "write [1:9]",
		"web[1:c]":           "no range",
		"web[1:5:0]":         "no range",
		"web[1:999999999]":   "more than 20000 hosts",
		"w[1:200][1:200]":    "more than 20000 hosts",
		"web1:0":             "no port from 1 to 65535",
		"web1 web2":          "one in each entry",
		"-oProxyCommand=x":   "isn't a host",
		"10.0.0":             "isn't a host",
		"ann@web1 ann@web2":  "no login name",
		"-l@web1":            "no login name",
		"@web1":              "no login name",
		"":                   "isn't a host",
		"deploy:secret@web1": "no login name",
	} {
		if _, err := hostform.Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{"web[01:03]", "a@[::1]:2", "2001:db8::1:22", "[a:c][1:2]"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		hosts, _ := hostform.Parse(text)
		for _, h := range hosts {
			again, err := hostform.ParseOne(h.Address())
			if err != nil || again.Host != h.Host || strings.HasPrefix(h.Host, "-") || strings.ContainsAny(h.Host, " \n\"'") {
				t.Errorf("%q gives %+v, which reads as %+v: %v", text, h, again, err)
			}
		}
	})
}

func TestSeveralRangesShareTheLimit(t *testing.T) {
	if hosts, err := hostform.ParseAll([]string{"a[1:10000]", "b[1:10000]"}); err != nil || len(hosts) != hostform.MaxHosts {
		t.Errorf("got %d hosts and %v", len(hosts), err)
	}
	if _, err := hostform.ParseAll([]string{"a[1:10000]", "b[1:10000]", "c"}); !errors.Is(err, hostform.ErrTooMany) {
		t.Errorf("one host too many: %v", err)
	}
}
