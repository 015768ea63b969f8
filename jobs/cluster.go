package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"alsbot/als"
	"alsbot/config"
	"alsbot/jobs/reply"
	"alsbot/runs"
)

// cluster returns the cluster that is meant: the one that was named, else the
// one that the channel belongs to, else the only one. A refusal names only
// clusters that the person may see, and a guess of another one's name is none.
func (rs *rights) cluster(ctx context.Context, by runs.Principal, named, channel string) (string, error) {
	if c, ok := rs.cfg.Cluster(named); ok {
		if err := rs.requireRole(ctx, by, reply.Viewer, c.Name); !hides(err, c.Name) {
			return c.Name, err
		}
	}
	here := rs.ofChannel(channel)
	switch {
	case named != "":
	case len(here) == 1:
		return here[0].Name, nil
	case len(rs.cfg.Clusters) == 1:
		return rs.cfg.Clusters[0].Name, nil
	}
	seen, err := rs.visible(ctx, by, "")
	if err != nil {
		return "", err
	}
	return "", notClear(named, seen, slices.DeleteFunc(here, func(c config.Cluster) bool { return !seen.has(c.Name) }))
}

// ofChannel returns the clusters that a channel belongs to.
func (rs *rights) ofChannel(channel string) (here clusters) {
	for _, c := range rs.cfg.Clusters {
		if channel != "" && (c.Channel == channel || c.Approvals == channel) {
			here = append(here, c)
		}
	}
	return here
}

// hides reports whether a person was refused because a cluster is none of those
// that they may see. For them it does not exist, and neither do its runs.
func hides(refusal error, cluster string) bool {
	var no *als.Refusal
	return errors.As(refusal, &no) && no.Text == lacks(reply.Viewer, cluster).Text
}

// notClear refuses a command of which it isn't clear which cluster it means.
// here are the clusters of its channel.
func notClear(named string, seen, here clusters) *als.Refusal {
	no, names := &als.Refusal{Text: "No cluster named"}, seen.names()
	switch {
	case named != "":
		no.Text = fmt.Sprintf("There is no cluster %s that you can see", als.Code(named))
	case len(here) > 1:
		no.Text, names = "This channel belongs to several clusters", here.names()
	}
	near := als.DidYouMean("@"+named, names)
	switch {
	case len(names) == 0:
		no.Next = als.Advise("To see your access, type %s", als.Typed("whoami"))
	case named == "":
		no.Next = als.Advise("Add one of %s", strings.Join(names, ", "))
	case near != "":
		no.Next = als.Advise("%s To see all, type %s", near, als.Typed("clusters"))
	default:
		no.Next = als.Advise("The clusters are %s", strings.Join(names, ", "))
	}
	return no
}

// clusterWords names a cluster for people; "" stands for all of them.
func clusterWords(name string) string {
	if name == "" {
		return "all"
	}
	return "@" + name
}

// clusters are some of the config's clusters.
type clusters []config.Cluster

func (cs clusters) has(name string) bool {
	for i := range cs { // by index: a Cluster is too large to copy
		if cs[i].Name == name {
			return true
		}
	}
	return false
}

// names returns the clusters as people type them.
func (cs clusters) names() []string {
	var names []string
	for _, c := range cs {
		names = append(names, "@"+c.Name)
	}
	return names
}

// scope ends the sentence that a list of what concerns these clusters is empty:
// there may be more on clusters that the person may not see.
func (b *builtins) scope(seen clusters, only string) string {
	switch {
	case only != "":
		return "@" + only
	case len(seen) == len(b.cfg.Clusters):
		return "any cluster"
	}
	return "the clusters that you can see"
}
