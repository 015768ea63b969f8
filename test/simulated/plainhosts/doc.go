// Package plainhosts tests a whole alsbot with clusters of the kind hosts, in simulated time.
package plainhosts
