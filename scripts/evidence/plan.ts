import { type DeclaredTest, isFaultTest, isScenario, nameOf } from './declarations.ts';

/** Tests that share a cluster are adjacent, and those that keep the default cluster come before those that do not. */
function rank({ needs, keepsDefaultCluster }: DeclaredTest): number {
  return {
    'no lab': 0,
    'default cluster': keepsDefaultCluster ? 2 : 3,
    'production cluster': 4,
    'own hosts': 5,
    VM: 6,
  }[needs];
}

const inRunOrder = (tests: readonly DeclaredTest[]): readonly DeclaredTest[] =>
  tests.toSorted((a, b) => rank(a) - rank(b));

export const isInExtendedSet = ({ path }: DeclaredTest): boolean => isFaultTest(path) && !isScenario(path);

/** Returns the named tests, or else the extended set without the tests that need a VM, in the order to run them. @throws Error for an unknown name */
export function selectTests(tests: readonly DeclaredTest[], names: readonly string[]): readonly DeclaredTest[] {
  const hasName = ({ path }: DeclaredTest, name: string): boolean => nameOf(name) === nameOf(path);
  const unknown = names.filter((name) => !tests.some((test) => hasName(test, name)));
  if (unknown.length > 0) {
    throw new Error(
      `no test with a declaration is named ${unknown.join(', ')}. npm run test:faults -- --list names the tests.`,
    );
  }
  const isSelected = (test: DeclaredTest): boolean =>
    names.length > 0 ? names.some((name) => hasName(test, name)) : isInExtendedSet(test) && test.needs !== 'VM';
  return inRunOrder(tests.filter(isSelected));
}

/** Returns the named scenarios, or else all. @throws Error for an unknown name */
export function releaseTests(tests: readonly DeclaredTest[], names: readonly string[]): readonly DeclaredTest[] {
  const scenarios = tests.filter(({ path }) => isScenario(path));
  return names.length === 0 ? scenarios : selectTests(scenarios, names);
}

/** Both run on the same five hosts, so at most one of them exists. */
export type SharedCluster = 'default cluster' | 'production cluster';

export interface SharedClusters {
  isUsable(cluster: SharedCluster): boolean;
  /** `undefined` means that neither is usable. */
  setUsable(cluster: SharedCluster | undefined): void;
  /** Sees to it that the next test gets a new cluster. Returns whether that worked. */
  replace(cluster: SharedCluster): boolean;
}

const sharedClusterOf = ({ needs }: DeclaredTest): SharedCluster | undefined =>
  needs === 'default cluster' || needs === 'production cluster' ? needs : undefined;

/** Returns the shared cluster that the test has worked on and leaves usable if it passes. */
function clusterLeftBy(test: DeclaredTest): SharedCluster | undefined {
  return test.needs === 'default cluster' && !test.keepsDefaultCluster ? undefined : sharedClusterOf(test);
}

export const usesSharedHosts = (test: DeclaredTest): boolean =>
  clusterLeftBy(test) !== undefined || !test.keepsDefaultCluster;

/** Runs every test, also after a failure. `run` returns whether it passed. Returns the paths of those that did not pass. */
export function runTests(
  tests: readonly DeclaredTest[],
  clusters: SharedClusters,
  run: (test: DeclaredTest) => boolean,
): readonly string[] {
  const unavailable = new Set<SharedCluster>();
  function provide(cluster: SharedCluster): boolean {
    if (unavailable.has(cluster)) return false;
    if (clusters.isUsable(cluster) || clusters.replace(cluster)) return true;
    unavailable.add(cluster);
    return false;
  }
  function passes(test: DeclaredTest): boolean {
    const [needed, left] = [sharedClusterOf(test), clusterLeftBy(test)];
    if (needed !== undefined && !provide(needed)) return false;
    // The cluster counts as unusable during the test, so that an interrupted test leads to a new one.
    if (usesSharedHosts(test)) clusters.setUsable(undefined);
    const passed = run(test);
    if (passed && left !== undefined) clusters.setUsable(left);
    return passed;
  }
  return tests.filter((test) => !passes(test)).map(({ path }) => path);
}
