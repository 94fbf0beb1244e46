import { z } from 'zod';
import { fromCatalogue, releaseShape, resolveSource, resolveVersion } from '../../kube/downloads/defaults.ts';
import { downloadTools, toolsUnless } from '../../kube/downloads/tools.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import { archive, artifact, defineRole, fields, file, service, sh, sourceFor, unit, waitFor } from '../../lib/index.ts';
import { isAtLeast, problemIf, reportMistake } from '../../lib/internal.ts';

export const buildkitSettings = z.strictObject({
  enabled: z.boolean().default(false).describe('install BuildKit; false does not uninstall it'),
  namespace: fields.containerdNamespace.describe('containerd namespace for built images; the kubelet uses k8s.io'),
});

export const buildkitVars = buildkitSettings.extend({
  version: fields.version('0.12.5').describe('version of `source`; versions with known container escapes are rejected'),
  source: artifact.optional().describe('release archive buildkit-vVERSION.linux-ARCH.tar.gz'),
});

const address = 'unix:///run/buildkit/buildkitd.sock';
const config = '/etc/buildkit/buildkitd.toml';

const buildkitInput = buildkitVars
  .extend({
    ...releaseShape('0.12.5', artifact),
    enabled: z
      .boolean()
      .optional()
      .describe('install BuildKit; false does not uninstall it; default: true unless `version` is set'),
  })
  .transform(
    fromCatalogue((vars, catalogue) => {
      const enabled = vars.enabled ?? isEnabledByDefault(vars.version);
      const version = resolveVersion('buildkit', vars, catalogue);
      return {
        ...vars,
        ...toolsUnless(vars.source),
        enabled,
        version,
        ...(enabled && { source: resolveSource('buildkit', vars, catalogue) }),
      };
    }),
  );

/** Programs from before `version` was optional rely on the default of `buildkitSettings`, which is false. */
function isEnabledByDefault(version: string | undefined): boolean {
  if (version === undefined) return true;
  reportMistake({
    id: 'buildkit-disabled',
    level: 1,
    message: 'role buildkit installs nothing if it has version without enabled',
    fix: 'add enabled: true to install it, or enabled: false',
  });
  return false;
}

const role = defineRole({
  name: 'buildkit',
  dir: import.meta.dirname,
  vars: buildkitInput,
  refuse: ({ enabled, version }) =>
    problemIf(enabled && !isAtLeast(version, '0.12.5'), {
      message: `buildkit ${version} is vulnerable to container escapes (CVE-2024-23651 and others)`,
      fix: 'use 0.12.5 or later',
    }),
  async run({ facts, ensure, template }, { enabled, source = {}, namespace, ...vars }) {
    if (!enabled) return;
    const binaries = archive('/usr/local/bin', {
      name: 'buildkit',
      ...sourceFor(facts, 'buildkit', source),
      members: { 'bin/buildkitd': 'buildkitd', 'bin/buildctl': 'buildctl' },
    });
    const configFile = file(config, { content: template('buildkitd.toml.ejs', { namespace }) });
    const unitFile = unit('buildkit.service', { content: template('buildkit.service.ejs', { address, config }) });
    await ensure(
      ...downloadTools(vars),
      binaries,
      configFile,
      unitFile,
      service('buildkit.service', { enabled: true, running: true, restartOn: [binaries, configFile, unitFile] }),
      waitFor('buildkitd has a worker', {
        until: sh`buildctl --addr ${address} debug workers`,
        seconds: 60,
        fix: 'check that containerd is running, then see `journalctl -u buildkit`',
      }),
    );
  },
});

/** Installs and starts buildkitd, which by default builds into the kubelet's image store. */
export const buildkit = withDefaults(buildkitVars, role);
