// Package sequences tests changes on groups of clusters, with Slack and in simulated time.
package sequences
