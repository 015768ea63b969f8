package scene

import (
	"errors"
	"strings"
	"time"

	"alsbot/sim/node"
)

// With Options.Stacks, web1, web2 and stage1 run the stack Wiki, whose service app has the image WikiImage in the version FirstWiki.
// web3 runs the stack uptime. No newer image is published yet.
const (
	Wiki      = "wiki"
	WikiImage = "ghcr.io/example/wiki:2"
	FirstWiki = "2.4.0"
)

// WikiSchema is the format of the data of FirstWiki.
const WikiSchema = 7

// withStacks adds the stacks to a key such as WebSources, which may be "".
func withStacks(sources string) string {
	if sources == "" {
		return "    backup: {sources: [{compose: all}]}\n"
	}
	return strings.Replace(sources, "]}\n", ", {compose: all}]}\n", 1)
}

// PublishImage publishes an image for all clusters of plain hosts that may have stacks.
func (s *Scene) PublishImage(img node.Image) error {
	if s.WebStaging == nil {
		return s.Web.PublishImage(img)
	}
	return errors.Join(s.Web.PublishImage(img), s.WebStaging.PublishImage(img))
}

func (s *Scene) startStacks() error {
	const uptimeImage = "ghcr.io/example/uptime:1"
	lastMonth := time.Now().AddDate(0, -1, 0)
	for _, img := range []node.Image{
		{Tag: WikiImage, Version: FirstWiki, Schema: WikiSchema, Created: lastMonth},
		{Tag: uptimeImage, Version: "1.23.2", Created: lastMonth},
	} {
		if err := s.PublishImage(img); err != nil {
			return err
		}
	}

	for _, stack := range []struct {
		cluster         *node.Cluster
		host, name, tag string
	}{
		{s.Web, "web1", Wiki, WikiImage},
		{s.Web, "web2", Wiki, WikiImage},
		{s.Web, "web3", "uptime", uptimeImage},
		{s.WebStaging, "stage1", Wiki, WikiImage},
	} {
		if stack.cluster == nil || stack.cluster.Addresses()[stack.host] == "" {
			continue
		}
		if err := stack.cluster.StartStack(stack.host, stack.name, map[string]string{"app": stack.tag}); err != nil {
			return err
		}
	}
	return nil
}
