package app

import (
	"net/http"

	"alsbot/executor"
	"alsbot/internal/runs"
	"alsbot/jobs"
)

// InProcess replaces the network by calls within the process, so that a whole alsbot can run on the clock of
// testing/synctest. alsbot then opens no socket: the caller passes Slack's deliveries to Parts.Deliveries, and what is
// typed on the command line to Parts.Engine. The config must set slack.mode to http.
type InProcess struct {
	Nodes executor.Runner   // Nodes runs the commands of all nodes.
	Slack http.RoundTripper // Slack receives every request to Slack.
}

// Parts are the parts of an App that its caller uses instead of the sockets: see InProcess.
type Parts struct {
	Deliveries http.Handler
	Local      http.Handler // Local answers what the command line asks over the socket.
	Engine     *jobs.Engine
	Ledger     *runs.Ledger
}

// Parts returns the parts that take requests.
func (a *App) Parts() Parts {
	return Parts{Deliveries: a.bot.Deliveries(), Local: a.admin.localHandler(), Engine: a.engine, Ledger: a.ledger}
}
