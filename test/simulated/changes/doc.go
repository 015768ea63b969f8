// Package changes tests the command `changes` in Slack, in simulated time.
package changes
