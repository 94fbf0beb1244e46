import { type DeclaredTest, isEndToEndTest, isFaultTest, nameOf } from './declarations.ts';
import { resultsFile } from './results.ts';

/** The test that builds the default cluster. */
export const installTest = 'test/faults/0-install.test.ts';

/** Tests that share a cluster are adjacent, and those that keep the default cluster come before those that do not. */
function rank({ path, needs, keepsDefaultCluster }: DeclaredTest): number {
  if (path === installTest) return 1;
  return {
    'no lab': 0,
    'default cluster': keepsDefaultCluster ? 2 : 3,
    'production cluster': 4,
    'own hosts': 5,
    VM: 6,
  }[needs];
}

/** Returns the named tests, or else all fault tests that need no VM, in the order to run them. @throws Error for an unknown name */
export function selectTests(tests: readonly DeclaredTest[], names: readonly string[]): readonly DeclaredTest[] {
  const hasName = ({ path }: DeclaredTest, name: string): boolean => name === path || name === nameOf(path);
  const unknown = names.filter((name) => !tests.some((test) => hasName(test, name)));
  if (unknown.length > 0) {
    throw new Error(`no test with a declaration is named ${unknown.join(', ')}. docs/evidence.md lists the tests.`);
  }
  const isSelected = (test: DeclaredTest): boolean =>
    names.length > 0 ? names.some((name) => hasName(test, name)) : isFaultTest(test.path) && test.needs !== 'VM';
  return tests.filter(isSelected).toSorted((a, b) => rank(a) - rank(b));
}

/** Returns whether a change to the file can change the test's result. Pages, results and other tests cannot. */
export function affects(file: string, test: string): boolean {
  if (file.endsWith('.md') || file === resultsFile) return false;
  // The installation test consists of an end-to-end test.
  return !file.endsWith('.test.ts') || file === test || (test === installTest && isEndToEndTest(file));
}

export interface Lab {
  hasDefaultCluster(): boolean;
  setDefaultCluster(usable: boolean): void;
  /** Returns whether the test passed. */
  run(test: DeclaredTest): boolean;
}

/** Runs every test, also after a failure, and `install` before those that lack the default cluster. Returns the paths of those that did not pass. */
export function runTests(tests: readonly DeclaredTest[], install: DeclaredTest, lab: Lab): readonly string[] {
  const notPassed = new Set<string>();
  function run(test: DeclaredTest): boolean {
    const usesCluster = test.needs === 'default cluster' || test.path === install.path;
    // The cluster counts as unusable during the test, so that an interrupted test leads to a new one.
    if (usesCluster || !test.keepsDefaultCluster) lab.setDefaultCluster(false);
    const passed = lab.run(test);
    if (!passed) notPassed.add(test.path);
    else if (usesCluster && test.keepsDefaultCluster) lab.setDefaultCluster(true);
    return passed;
  }
  for (const test of tests) {
    const isReady =
      test.needs !== 'default cluster' || lab.hasDefaultCluster() || (!notPassed.has(install.path) && run(install));
    if (isReady) run(test);
    else notPassed.add(test.path);
  }
  return [...notPassed];
}
