// Package crowds runs rolls with several hosts at work, on a whole alsbot in a bubble and the hosts of package crowd. The tests
// compare what alsbot says with what the hosts have seen.
//
// To read the messages of a test, or to try another size:
//
//	go test ./test/simulated/crowds -run TestARollOfManyHosts -hosts 1000 -v
package crowds
