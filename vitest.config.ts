import { availableParallelism } from 'node:os';
import { defineConfig, type TestUserConfig } from 'vitest/config';
import { AlphabeticalSequencer } from './test/support/alphabetical-sequencer.ts';
import { sourceAliases } from './test/support/source-aliases.ts';

// `vitest --mode NAME` selects one of the suites at the end of this file.

const machine = 'test/support/machine-setup.ts';
const programs = 'test/support/cluster-programs-setup.ts';
const build = 'test/support/build-setup.ts';

/** Files share workers and loaded modules, because half of them finish faster than a worker starts. */
const sharedWorkers: TestUserConfig = {
  isolate: false,
  setupFiles: ['test/support/reset-state.ts', 'test/support/collect-scripts-setup.ts'],
  unstubEnvs: true,
};

/** Files run one at a time in alphabetical order, each on the state that the previous one left. */
const onTheLab: TestUserConfig = {
  fileParallelism: false,
  sequence: { sequencer: AlphabeticalSequencer },
  testTimeout: 20 * 60_000,
  hookTimeout: 45 * 60_000,
};

/** The default: unit and integration tests. The type tests in test/types are checked by `npm run types`. */
const test: TestUserConfig = {
  ...sharedWorkers,
  include: ['test/**/*.test.ts'],
  exclude: ['test/{bench,e2e,faults,lab}/**', 'test/compat/projects/**', 'node_modules'],
  globalSetup: [machine, programs, build],
  // Tests that spawn processes are slow on a busy machine.
  testTimeout: 180_000,
  // Longer than the wait in startApiServer, so that a failed start is reported with the server's log.
  hookTimeout: 300_000,
  expect: { poll: { timeout: 20_000 } },
  // Tests mostly wait for child processes, so use more workers than cores.
  maxWorkers: availableParallelism() + 2,
  coverage: {
    provider: 'v8',
    include: ['{lib,kube,compat,roles,cluster}/**/*.ts'],
    // The pattern above also matches the folders of the same names in test.
    exclude: ['test/**'],
    // Lists each file that is not fully covered. `maxCols: 0` keeps its uncovered lines from being truncated.
    reporter: [['text', { skipFull: true, maxCols: 0 }], 'text-summary'],
    reportOnFailure: true,
    // Percentages over all included files together.
    thresholds: { lines: 90, statements: 90, functions: 90, branches: 90 },
  },
};

/** The quick ones among them, which need neither root nor programs beyond Node and a base Linux system. Nothing is installed or built. */
const unit: TestUserConfig = {
  ...sharedWorkers,
  include: [
    'test/{architecture,cluster,scripts}/**/*.test.ts',
    'test/lib/{ansible,core,inventory,schema,select,testing}/**/*.test.ts',
    'test/docs/markdown.test.ts',
    'test/fuzz/ansible-inventory.test.ts',
    'test/fuzz/{bundle,lock,command-line,secret-options}.test.ts',
    'test/kube/{decide-join,etcd-members,ports,upgrade}.test.ts',
    'test/kube/bundle/{local-archives,workload-images}.test.ts',
    'test/kube/helm/{compare,options}.test.ts',
    'test/kube/kubespray/{kubespray-*,translate}.test.ts',
    'test/lib/cli/{adhoc/exec-flags,parse-flags,validate}.test.ts',
    'test/lib/engine/{many-hosts,prepare,schedule}.test.ts',
    'test/lib/jinja/template.test.ts',
    'test/lib/play/{source-for,template}.test.ts',
    'test/lib/report/{canary,exec,failed-hosts,failure,format,html,json,junit,live,plain}.test.ts',
    'test/lib/secrets/{encrypted-file,put-value}.test.ts',
    'test/lib/state/{code-fingerprint,journal}.test.ts',
    'test/roles/{calico/objects,etcd/decide-member,host/plans,kubeadm-leave/decide-leave}.test.ts',
    'test/{docs/cluster-shapes,kube/init/cluster-files,roles/node-metadata/role}.test.ts',
    'test/roles/{kube-proxy-config,kubelet-config}.test.ts',
    'test/roles/secrets-encryption/plan.test.ts',
    'test/{fuzz/corefile,roles/coredns/*,roles/kube-proxy-removal,roles/plugin-preflight}.test.ts',
  ],
  // every-var is too slow for this selection; the others start programs.
  exclude: [
    'test/cluster/{kubeconfig/command,schema/every-var,status/probes}.test.ts',
    'test/lib/ansible/differential.test.ts',
  ],
  testTimeout: 60_000,
  hookTimeout: 60_000,
};

const e2e: TestUserConfig = {
  ...onTheLab,
  include: ['test/e2e/**/*.test.ts'],
  // The hosts of the cluster with a virtual IP.
  env: { KONVERGE_LAB_HOSTS: process.env['KONVERGE_LAB_HOSTS'] ?? 'mn01,wn01,wn02' },
  globalSetup: ['test/e2e/setup.ts'],
};

/** Too slow for CI: the fault tests, which scripts/test-faults.ts starts one at a time, and the fuzz tests with more inputs. */
const faults: TestUserConfig = {
  ...onTheLab,
  include: ['test/fuzz/**/*.test.ts', 'test/faults/**/*.test.ts'],
  env: { KONVERGE_RUNS: process.env['KONVERGE_RUNS'] ?? '2000' },
  globalSetup: [machine, build],
};

/** Tests that assert on time. Files run one at a time, so that they do not slow each other down. */
const timing: TestUserConfig = {
  include: ['test/bench/**/*.test.ts'],
  globalSetup: [machine, build],
  fileParallelism: false,
  testTimeout: 120_000,
  hookTimeout: 60_000,
};

const suites = new Map(Object.entries({ test, unit, e2e, faults, timing }));

export default defineConfig(({ mode }) => {
  const suite = suites.get(mode);
  if (suite === undefined) throw new Error(`unknown --mode ${mode}: use one of ${[...suites.keys()].join(', ')}`);
  return { resolve: { alias: sourceAliases }, test: suite };
});
