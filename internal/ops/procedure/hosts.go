package procedure

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// This file contains what differs for procedures and hooks on plain hosts.

// paramsOnHosts returns the parameters of a procedure of the config for a cluster of plain hosts, whose machines have names. A parameter
// for an ALS role takes a role of hosts there. A parameter for an IP address takes a host's name if it says where a task runs, as in
// `on: "{NODE}"`. Any other IP address stays an IP address.
func (p Procedure) paramsOnHosts() []model.Param {
	tasks := slices.Concat(p.Checks, p.Steps, p.Verify)
	params := slices.Clone(p.Params)
	for i, param := range params {
		choosesNode := slices.ContainsFunc(tasks, func(t model.Task) bool { return t.On == "{"+param.Name+"}" })
		switch {
		case param.Kind == model.KindRole:
			params[i].Kind = model.KindHostRole
		case param.Kind == model.KindIP && choosesNode:
			params[i].Kind = model.KindHost
		}
	}

	return params
}

// helpOnHosts returns the help for a parameter that has none in the config.
func helpOnHosts(param model.Param) string {
	switch param.Kind {
	case model.KindIP:
		return "an IP address"
	case model.KindArchive:
		return "an absolute path that ends in .tgz"
	default:
		return param.Kind.Describe().Text
	}
}

// hostsOf returns the plain hosts on which a task of the config runs. on is "all", "role:NAME", a host's name, or model.Core if the task
// names no host. alsbot runs such a task only if the cluster has a single host, because neither "the first" nor "all" is a safe guess.
func hostsOf(c model.Cluster, on string) ([]string, error) {
	role, byRole := strings.CutPrefix(on, "role:")
	switch {
	case on == "all", on == model.Core && len(c.Nodes) == 1:
		return c.NodeNames(), nil
	case on == model.Core:
		return nil, model.Refuse(model.Advise("In alsbot's config, set its `on` to all, role:NAME or a host's name."),
			"a step doesn't say on which hosts of @%s it runs", c.Name)
	case !byRole:
		return []string{on}, c.RequireNode(on)
	}

	var hosts, roles []string
	for _, n := range c.Nodes {
		roles = append(roles, n.Roles...)
		if slices.Contains(n.Roles, role) {
			hosts = append(hosts, n.Name())
		}
	}

	if hosts == nil {
		return nil, model.Refuse(model.Advise("Its roles: %s.", prose.ListOrNone(prose.Unique(roles))),
			"no host of @%s has the role %s", c.Name, role)
	}
	return hosts, nil
}
