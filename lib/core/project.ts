import { getAtPath, isObject } from './objects.ts';
import { noPins, type Pins } from './pins.ts';
import { currentRun, type Project } from './run.ts';

export type { Project };

const noProject: Project = { folder: '.', pins: noPins, varsSchema: undefined };

/**
 * A run has one project. Outside of a run, a program can load several inventories, and pass the vars of any of them to
 * a public function such as `releaseSources`. Their var `checksums` tells them apart.
 */
const projectsByChecksums = new WeakMap<object, Project>();

export function attachProject(vars: unknown, project: Project): void {
  currentRun().project = project;
  const checksums = getAtPath(vars, ['checksums']);
  if (isObject(checksums)) projectsByChecksums.set(checksums, project);
}

/** Returns the project that these vars were loaded from. */
export function getProject(vars: object): Project {
  const checksums = getAtPath(vars, ['checksums']);
  return (isObject(checksums) ? projectsByChecksums.get(checksums) : undefined) ?? currentRun().project ?? noProject;
}

interface LoadedVars {
  readonly checksums: object;
}

export const getPins = (vars: LoadedVars): Pins => getProject(vars).pins;

export const getInventoryFolder = (vars: LoadedVars): string => getProject(vars).folder;
