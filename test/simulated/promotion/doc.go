// Package promotion tests, in simulated time, how patches and package versions go from one cluster to the next.
package promotion
