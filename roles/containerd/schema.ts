// Completes the role's vars from the catalogue, and checks them.

import { validateRegistries } from '../../kube/containerd/registries.ts';
import { registriesSchema } from '../../kube/containerd/registry-vars.ts';
import { fromCatalogue } from '../../kube/downloads/defaults.ts';
import { bundledRegistries } from '../../kube/downloads/mirrors.ts';
import { resolveRelease } from '../../kube/downloads/release.ts';
import { pauseImage } from '../../kube/downloads/sources.ts';
import type { ToolVars } from '../../kube/downloads/tools.ts';
import { type AnyResource, type Diagnostic, noConflictingPackages } from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';
import { configVersion, directoriesCanChange } from './config.ts';
import { validateExtraToml } from './extra.ts';
import { type ContainerdVars, conflictingPackages, input } from './vars.ts';

/** Adds the release, the pause image and the registries of a bundle. */
export const schema = input.transform(
  fromCatalogue((vars, catalogue): ContainerdVars & ToolVars => {
    const release = resolveRelease('containerd', vars, catalogue);
    return {
      ...release,
      source: release.source ?? {},
      registries: { ...registriesSchema.parse(bundledRegistries(catalogue)), ...vars.registries },
      sandboxImage: vars.sandboxImage ?? pauseImage(catalogue),
    };
  }),
);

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
