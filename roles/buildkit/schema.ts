// Completes the role's vars from the catalogue, and checks them.

import type { z } from 'zod';
import { registriesSchema } from '../../kube/containerd/registry-vars.ts';
import { fromCatalogue } from '../../kube/downloads/defaults.ts';
import { bundledRegistries } from '../../kube/downloads/mirrors.ts';
import { resolveRelease } from '../../kube/downloads/release.ts';
import type { Diagnostic } from '../../lib/index.ts';
import { isAtLeast, problemIf } from '../../lib/internal.ts';
import { isEnabledByDefault } from './compat.ts';
import { input } from './vars.ts';

/** Adds the release, and the registries of a bundle. */
export const schema = input.transform(
  fromCatalogue((vars, catalogue) => {
    const enabled = vars.enabled ?? isEnabledByDefault(vars.version);

    const bundled = registriesSchema.parse(bundledRegistries(catalogue));
    const fromBundle = Object.keys(bundled).length > 0 && {
      registries: { ...bundled, ...vars.registries },
      keepDirectPulls: vars.keepDirectPulls ?? (vars.registries ?? vars.proxy) === undefined,
    };

    return resolveRelease('buildkit', { ...vars, ...fromBundle, enabled }, catalogue);
  }),
);

export const findProblems = ({ enabled, version }: z.output<typeof schema>): readonly Diagnostic[] =>
  problemIf(enabled && !isAtLeast(version, '0.12.5'), {
    message: `buildkit ${version} is vulnerable to container escapes (CVE-2024-23651 and others)`,
    fix: 'use 0.12.5 or later',
  });
