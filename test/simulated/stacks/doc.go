// Package stacks tests the updates of Compose stacks in simulated time: schedules, windows, tests on staging, and the way back.
package stacks
