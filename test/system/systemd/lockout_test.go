//go:build full

package systemd

import (
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

const (
	sshdUnit = "/etc/systemd/system/ssh.service.d/options.conf"
	typo     = "echo 'PermitRootLogn no' >/etc/ssh/sshd_config.d/typo.conf"
)

// The first options are those of Ubuntu's ec2-instance-connect.
func TestSshdIsTestedWithItsOptionsAsWords(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 1, brief)
	s.web1.Write(sshdUnit, "[Service]\nExecStart=\nExecStart=/usr/sbin/sshd -D -o \"AuthorizedKeysCommand /usr/bin/true %%u %%f\" "+
		"-o \"AuthorizedKeysCommandUser nobody\" $SSHD_OPTS\n")
	s.web1.Write("/etc/default/ssh", `SSHD_OPTS="-o 'ForceCommand none' -o 'AuthorizedPrincipalsCommand /usr/bin/true -f x' `+
		`-o 'AuthorizedPrincipalsCommandUser nobody'"`+"\n")
	s.web1.Run("systemctl daemon-reload; systemctl restart ssh")
	s.green(s.patch("restart ssh"), "Restarted ssh")
	before := starts(s.web1, "ssh")

	s.web1.Run(typo)
	s.Publish(hostbed.Security, s.rebuilt("zlib1g"))
	s.warns(s.ends(s.request("os patch", "config of ssh fails its test", "PermitRootLogn"), runs.Succeeded))
	s.web1.Run(`rm /etc/ssh/sshd_config.d/typo.conf; echo 'SSHD_OPTS=-o "Nonsense yes"' >/etc/default/ssh`)
	s.refuses("restart ssh", "config of ssh fails its test", "Nonsense")

	if starts(s.web1, "ssh") != before {
		t.Error("sshd was restarted")
	}

	// Without busctl, only the title of the process has the options, and its "-f x" is misread.
	s.web1.Run("rm /usr/bin/busctl; echo >/etc/default/ssh")
	s.says(s.Request(s.Ask("restart ssh")).Text(), "The config of ssh can't be tested on web1")
	s.web1.Run("systemctl restart ssh; " + typo)
	s.refuses("restart ssh --node web1", "config of ssh fails its test", "PermitRootLogn")
}

func TestAnUpdateThatBreaksASocketsSshdReachesOneHost(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 2, brief)
	for _, host := range s.Nodes {
		host.Write("/etc/systemd/system/ssh.socket.d/bed.conf", "[Socket]\nListenStream=\nListenStream="+host.Address+"\n")
	}
	s.onEach("systemctl disable --now ssh.service; systemctl enable --now ssh.socket")
	s.installRebooting(tool("hardening", "1"))
	s.Publish(hostbed.Security, hostbed.Package{Name: "hardening", Version: "2", Reboot: true,
		Contents: map[string]string{"/etc/ssh/sshd_config.d/typo.conf": "PermitRootLogn no\n"}})

	id := s.fails("os patch", "ssh no longer passes its config test on web1", "PermitRootLogn")
	s.rebooted()
	s.have("hardening", "2", "1")
	s.says(s.patch(s.firstOffer(id)), "Put hardening 1 back")
	s.web1.Run("sshd -t")
}
