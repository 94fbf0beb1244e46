/* evidence
needs: own hosts
keepsDefaultCluster: true
proves:
  Installation with a virtual IP: cluster with stubs
*/

// Builds the five-node cluster with a virtual IP that most fault tests and the benchmark start from. `npm test` runs the same
// tests on three hosts.
import '../e2e/site-1-install.test.ts';
