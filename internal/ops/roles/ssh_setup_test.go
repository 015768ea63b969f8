package roles_test

import (
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

func TestSSHSetup(t *testing.T) {
	const (
		key  = "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQC7kYB8W5u3AAAAgQC7kYB8W5u3"
		host = "ecdsa=ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBEmKSENjQEezOmxkZMy7opKgwFB9nkt5YRrYMjNuG5N8\nown="
		none = host + "\n"
		own  = host + key + "\nfingerprint=4096 SHA256:abc core (RSA)\n"
	)
	good := opstest.Outputs{"ssh": opstest.Success("bad= 10.0.0.12"), "keys": opstest.Success(none), "keys@core": opstest.Success(own),
		"accept": opstest.Success(""), "known-hosts": opstest.Success(""), "ssh-after": opstest.Success("bad=")}
	first := good.With(opstest.Outputs{"keys@core": opstest.Success(none), "core-key": opstest.Success(""),
		"keys-after": opstest.Success(own)})
	opstest.RunCases(t, []opstest.Case{
		{Name: "good", Command: "ssh setup", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "10.0.0.12$ alsbot-accept \"" + key + " core-of-prod\"\n", Outcome: model.Succeeded,
			Summary: "the core reaches every node"},
		{Name: "approvers see the key", Command: "ssh setup", Cluster: opstest.Cluster(), Outputs: good,
			Plan: "the core's key=“4096 SHA256:abc core (RSA)”\nnodes=10.0.0.12\n", Outcome: model.Succeeded, Summary: ""},
		{Name: "it has worked before", Command: "ssh setup", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"ssh": opstest.Success("bad=")}), Plan: "nothing: the core reaches every node", Outcome: "",
			Summary: ""},
		{Name: "no key yet", Command: "ssh setup", Cluster: opstest.Cluster(), Outputs: first,
			Plan: "core$ alsbot-key core-of-prod\nthe core's key=", Outcome: model.Succeeded, Summary: "the core has a key"},
		{Name: "no key afterwards", Command: "ssh setup", Cluster: opstest.Cluster(),
			Outputs: first.With(opstest.Outputs{"core-key": opstest.Failure(1, "no room\n"), "keys-after": opstest.Success(none)}),
			Plan:    "", Outcome: model.Failed, Summary: "no room"},
		{Name: "no host key", Command: "ssh setup", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"keys": opstest.Success("own=\n")}),
			Plan:    "stop: the host keys of 10.0.0.12 couldn't be read", Outcome: "", Summary: ""},
		{Name: "a damaged key", Command: "ssh setup", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"keys@core": opstest.Success(host + "ssh-rsa AAAA, 10.0.0.13\n")}),
			Plan:    "stop: the public key of the core can't be read", Outcome: "", Summary: ""},
		{Name: "it still fails", Command: "ssh setup", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"ssh-after": opstest.Success("bad= 10.0.0.12")}), Plan: "", Outcome: model.Failed,
			Summary: "the core can't reach 10.0.0.12 by SSH"},
		{Name: "another host key", Command: "ssh setup", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"known-hosts": opstest.Failure(1, "why=the core knows another one")}), Plan: "",
			Outcome: model.Failed, Summary: "the core knows another one"},
		{Name: "unseen", Command: "ssh setup", Cluster: opstest.Cluster(),
			Outputs: good.With(opstest.Outputs{"ssh-after": {Trouble: "unreachable"}}), Plan: "", Outcome: model.Unconfirmed,
			Summary: "unconfirmed the core reaches every node"},
	})
}
