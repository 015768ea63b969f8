// Package osupdates contains the operations that list, install and undo the updates of the nodes' operating system, answer questions
// about a CVE, and reboot the nodes.
//
// A run's first plan is an upper bound. A later plan may drop versions (narrow.go), and the approval still holds.
// A changelog that is read after the request changes no plan, and a changelog that can't be read blocks nothing.
//
// All nodes download their packages before the first node installs any. If apt would install or purge anything on a node that the plan
// doesn't contain, that node's installation doesn't start.
//
// The answer "the fix runs" needs evidence: the node has booted since the installation, or no process that could have loaded the package
// is older than the installation. Without evidence the answer is "may not run yet", which restarts nothing and doesn't affect health.
package osupdates
