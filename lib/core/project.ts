import { getAtPath, isObject } from './objects.ts';
import { noPins, type Pins } from './pins.ts';

/** What is known about a project apart from its vars. */
export interface Project {
  /** The directory of the inventory file. */
  readonly folder: string;
  readonly pins: Pins;
  /** konverge's default of each var that the project declares with a schema of its own. */
  readonly redefinedVars: ReadonlyMap<string, unknown>;
}

const noProject: Project = { folder: '.', pins: noPins, redefinedVars: new Map() };

/**
 * Public functions such as `releaseSources` take only a host's vars, and users pass them copies with changed values. The
 * project is therefore kept beside the var `checksums`, where it follows such a copy without appearing in the vars.
 */
const projectsByChecksums = new WeakMap<object, Project>();

export function attachProject(vars: unknown, project: Project): void {
  const checksums = getAtPath(vars, ['checksums']);
  if (isObject(checksums)) projectsByChecksums.set(checksums, project);
}

/** Returns the project that these vars were loaded from. */
export function getProject(vars: object): Project {
  const checksums = getAtPath(vars, ['checksums']);
  return (isObject(checksums) ? projectsByChecksums.get(checksums) : undefined) ?? noProject;
}

interface LoadedVars {
  readonly checksums: object;
}

export const getPins = (vars: LoadedVars): Pins => getProject(vars).pins;

export const getInventoryFolder = (vars: LoadedVars): string => getProject(vars).folder;
