import { prepareRelease } from '../../kube/downloads/release.ts';
import { defineRole } from '../../lib/index.ts';
import { helmVars } from './vars.ts';

/** Installs the helm program, which `helmRelease` runs. */
export const helm = defineRole({
  name: 'helm',
  vars: helmVars,
  async run(context, vars) {
    const { facts, ensure } = context;
    const release = await prepareRelease(context, vars, {
      name: 'helm',
      members: [`linux-${facts.arch}/helm`],
      showsVersion: false,
    });

    await ensure(release.install());
  },
});
