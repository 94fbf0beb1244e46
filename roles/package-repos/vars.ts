import { z } from 'zod';
import { packageMirror } from '../../kube/downloads/package-mirror.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';

export const packagesSettings = z.strictObject({
  extra: z.array(z.string()).default([]).describe('additional distribution packages to install on every host'),
});

export const packageReposVars = packageMirror.extend({
  ...packagesSettings.shape,
  direct: z.boolean().optional().describe('dnf bypasses its proxy for the `rocky` mirror'),
  ...takeOverShape,
});

export type PackageReposVars = z.output<typeof packageReposVars>;
