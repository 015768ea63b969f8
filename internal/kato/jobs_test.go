package kato_test

import (
	"testing"

	"alsbot/internal/kato"
)

func TestReadJobs(t *testing.T) {
	const idle = "    1 /sbin/init\n  812 /usr/sbin/sshd -D\n"
	for _, tt := range []struct{ line, want string }{
		{"4712 ruby /home/helion/bin/kato data export --cluster /mnt/x.tgz", "data export"},
		{"4712 /home/helion/.rbenv/versions/1.9.3/bin/ruby1.9 -W0 /home/helion/bin/kato node upgrade --cluster", "node upgrade"},
		{"  4712 kato restart", "restart"},
		{"4712 bash -lc /home/helion/bin/kato patch install --json", "patch install"},
		{"4712 \x1b[1mkato\x1b[0m import", ""},
		{"4712 ruby /home/helion/bin/kato node upgrade --status", ""},
		{"4712 ruby /home/helion/bin/kato status", ""},
		{"4712 ruby /home/helion/bin/kato startle", ""},
		{"4712 vim kato data export", ""},
		{"4712 ruby -W0", ""},
		{"4712 /opt/mikato data export", ""},
	} {
		jobs, err := kato.ReadJobs([]byte(idle + tt.line + "\n" + tt.line + "\n"))
		switch {
		case err != nil:
			t.Errorf("%s: %v", tt.line, err)
		case tt.want == "" && len(jobs) == 0:
		case len(jobs) != 1 || jobs[0] != kato.Job{PID: 4712, Command: tt.want}:
			t.Errorf("%s: %+v", tt.line, jobs)
		}
	}
	for _, none := range []string{"", "ps: command not found\n", "-1 kato restart\n", "0 kato restart\n", idle + "0 kato restart\n", idle + "4713\n", "PID COMMAND\n"} {
		if jobs, err := kato.ReadJobs([]byte(none)); err == nil {
			t.Errorf("%q: %+v", none, jobs)
		}
	}
}
