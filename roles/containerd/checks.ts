import { validateRegistries } from '../../kube/containerd/registries.ts';
import { type AnyResource, type Diagnostic, noConflictingPackages } from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';
import { configVersion, directoriesCanChange } from './config.ts';
import { validateExtraToml } from './extra.ts';
import { type ContainerdVars, conflictingPackages } from './vars.ts';

export const findProblems = (vars: ContainerdVars): readonly Diagnostic[] => [
  ...problemIf(configVersion(vars.version) === undefined, {
    message: `containerd ${vars.version} is not supported`,
    fix: 'use 1.6, 1.7 or 2.x; Kubernetes no longer supports older versions',
  }),
  ...validateExtraToml(vars, configVersion(vars.version) ?? 2),
  ...validateRegistries(vars),
];

/** Refuses a host that has another containerd, or whose containers the vars would lose. */
export const preconditions = (vars: ContainerdVars): readonly AnyResource[] => [
  noConflictingPackages(
    conflictingPackages,
    'it installs a second containerd with its own unit, configuration and upgrades',
  ),
  directoriesCanChange(vars),
];
