package direct

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"alsbot/sim/node"
)

// Most of a run's real time goes into the processes of a few scripts that only read. Each of them runs once for each state of what
// it reads, and its output is remembered for all clusters of the process. So there is no second copy of what a script does.
var remembered sync.Map // the output, by the result of question

// question returns a text that is the same for two commands only if they print the same; "" if that isn't known.
func (c *Cluster) question(cmd node.Command) string {
	if len(cmd.Argv) < 4 || cmd.Argv[0] != "sh" || cmd.Takes > 0 || cmd.Stdin != nil {
		return ""
	}
	read := inputsOf(cmd.Argv[3])
	if read == nil {
		return ""
	}
	s, err := c.SharedState()
	if err != nil || len(s.Faults) > 0 || !s.Nodes[cmd.Node].Trust { // Without Trust, files decide whether ssh gets in.
		return ""
	}
	return fmt.Sprintf("%q %s %s %v", cmd.Argv, cmd.User, s.User, read(s, s.Nodes[cmd.Node]))
}

// inputsOf returns what the simulated commands of a script read of a cluster without faults; nil for any other script.
func inputsOf(script string) func(*node.State, *node.Machine) any {
	switch script {
	case "alsbot-processes":
		return func(_ *node.State, m *node.Machine) any { return rolesOf(m) }
	case "alsbot-instances":
		return func(s *node.State, m *node.Machine) any { return []any{rolesOf(m), len(s.Data.Apps)} }
	case "alsbot-ssh":
		return func(s *node.State, _ *node.Machine) any { return slices.Sorted(maps.Keys(s.Nodes)) }
	}
	return nil
}

func rolesOf(m *node.Machine) map[string]string {
	roles := map[string]string{}
	for name, r := range m.Roles {
		roles[name] = fmt.Sprint(r.Now(time.Now()), r.Restarts)
	}
	return roles
}

// read runs a command that changes nothing, unless its output is remembered.
func (c *Cluster) read(ctx context.Context, cmd node.Command) int {
	question := c.question(cmd)
	if question == "" {
		return c.do(ctx, cmd)
	}
	if output, known := remembered.Load(question); known {
		_, _ = fmt.Fprint(cmd.Out, output) // A reader that fails has stopped the command.
		return 0
	}
	var output bytes.Buffer
	cmd.Out = io.MultiWriter(cmd.Out, &output)
	status := c.Do(ctx, cmd)
	if status == 0 && ctx.Err() == nil && c.question(cmd) == question {
		remembered.Store(question, output.String())
	}
	return status
}
