// Simnode is a simulated node's kato and other commands, without the rest of the
// program that starts the cluster: it starts three times as fast. Set
// SIM_NODE_PROGRAM to its path; `make test` does.
package main

import "alsbot/sim/node"

func main() { node.Main() }
