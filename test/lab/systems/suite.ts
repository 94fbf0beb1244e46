import { sources } from '../../architecture/imports.ts';
import type { ContainerName, SystemName } from '../layout.ts';

/** Which tests of the resources run on which system. */

/** Each system, and the host on which it is tested. */
export const testedSystems = { debian11: 'en11', newest: 'en12', el9: 'en10' } as const satisfies Partial<
  Record<SystemName, ContainerName>
>;
export type TestedSystem = keyof typeof testedSystems;
export const isTestedSystem = (name: string): name is TestedSystem => Object.hasOwn(testedSystems, name);

/** These run playbooks against the host, through its sshd and sudo. */
export const labTests: readonly string[] = ['system-resources', 'file-resources', 'service-restarts'].map(
  (name) => `test/faults/${name}.lab.test.ts`,
);

interface Exception {
  /** Defaults to all. */
  readonly systems?: readonly TestedSystem[];
  /** Matches paths below test/lib/resources. */
  readonly files?: RegExp;
  /** Matches a test's title, which begins with those of its suites. */
  readonly titles?: RegExp;
  readonly reason: string;
}

const exceptions: readonly Exception[] = [
  { files: /^busybox\./, reason: "It replaces the system's programs with BusyBox." },
  { files: /^ansible-takeover\./, reason: 'Ansible runs on the controller.' },
  { files: /^compose\//, reason: 'The mirror has neither Docker nor podman.' },
  { systems: ['debian11', 'newest'], files: /package-dnf/, titles: /\b(dnf|rpm|RPM)\b/, reason: 'They have no dnf.' },
  { systems: ['el9'], files: /package-apt|^idempotence\/packages/, titles: /\bapt\b/, reason: 'It has no apt.' },
];

const exceptionsOf = (system: TestedSystem): readonly Exception[] =>
  exceptions.filter(({ systems }) => systems?.includes(system) ?? true);

const folder = 'test/lib/resources';

/** Returns the tests that run inside the host, where its programs run their scripts. */
export const hostTests = (system: TestedSystem): readonly string[] =>
  sources([folder])
    .filter((path) => /\.(sandbox|servers)\.test\.ts$/.test(path))
    .filter((path) => !exceptionsOf(system).some(({ files }) => files?.test(path.slice(folder.length + 1))));

/** Returns the value of vitest's `--testNamePattern` that skips the exceptions. */
export function titlePattern(system: TestedSystem): string {
  const skipped = exceptionsOf(system).flatMap(({ titles }) => titles?.source ?? []);
  return `^(?!.*(?:${skipped.join('|')}))`;
}
