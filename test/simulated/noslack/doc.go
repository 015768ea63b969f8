// Package noslack tests an alsbot whose config has no Slack, in simulated time.
package noslack
