import { proxyEnvironment } from '../../kube/containerd/proxy.ts';
import { registriesSchema } from '../../kube/containerd/registry-vars.ts';
import { fromCatalogue } from '../../kube/downloads/defaults.ts';
import { bundledRegistries } from '../../kube/downloads/mirrors.ts';
import { chooseRelease, hasReceipt, releasePrograms, withRelease } from '../../kube/downloads/release.ts';
import { downloadTools } from '../../kube/downloads/tools.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import {
  absent,
  defineRole,
  file,
  type Probe,
  service,
  sh,
  takeover,
  unit,
  waitFor,
  withRollback,
} from '../../lib/index.ts';
import { isAtLeast, named, problemIf, reportMistake, withQuery } from '../../lib/internal.ts';
import { keepDisabled, proxyFileForgotten, proxyFileRecorded } from './disabled.ts';
import { proxyFile, unitName, unitPath } from './paths.ts';
import { translateRegistries } from './registries.ts';
import { buildkitVars, input } from './vars.ts';

const address = 'unix:///run/buildkit/buildkitd.sock';
const config = '/etc/buildkit/buildkitd.toml';

const role = defineRole({
  name: 'buildkit',
  dir: import.meta.dirname,
  vars: input.transform(
    fromCatalogue((vars, catalogue) => {
      const enabled = vars.enabled ?? isEnabledByDefault(vars.version);
      const bundled = registriesSchema.parse(bundledRegistries(catalogue));
      const fromBundle = Object.keys(bundled).length > 0 && {
        registries: { ...bundled, ...vars.registries },
        keepDirectPulls: vars.keepDirectPulls ?? (vars.registries ?? vars.proxy) === undefined,
      };
      return withRelease('buildkit', { ...vars, ...fromBundle, enabled }, catalogue);
    }),
  ),
  refuse: ({ enabled, version }) =>
    problemIf(enabled && !isAtLeast(version, '0.12.5'), {
      message: `buildkit ${version} is vulnerable to container escapes (CVE-2024-23651 and others)`,
      fix: 'use 0.12.5 or later',
    }),
  async run(context, vars) {
    const { facts, ensure, note, read, template } = context;
    if (!vars.enabled && vars.undoDropped !== undefined) await keepDisabled(context, vars.proxy, vars.undoDropped);
    if (!vars.enabled) return;

    const hasPullSettings = vars.proxy !== undefined || translateRegistries(vars.registries).tables.size > 0;
    const staysDirect = hasPullSettings && vars.keepDirectPulls === true && (await read(pullsDirectlyProbe));
    if (staysDirect) note(directPullsNote, { id: 'buildkit-direct-pulls' });
    const proxy = proxyEnvironment(staysDirect ? undefined : vars.proxy, proxyFile);
    const { tables, unusable } = translateRegistries(staysDirect ? undefined : vars.registries);
    for (const url of unusable)
      note(`BuildKit does not use ${url}, because its API path does not start with /v2`, { id: 'buildkit-mirror' });

    const release = await chooseRelease('buildkit', context, vars);
    const binaries = releasePrograms('buildkit', facts, release, { members: ['bin/buildkitd', 'bin/buildctl'] });
    const settings = [
      file(config, { content: template('buildkitd.toml.ejs', { ...vars, tables }) }),
      ...proxy.files,
      unit(unitName, { content: template('buildkit.service.ejs', { address, config, ...proxy }) }),
    ];
    const files = [binaries, ...settings];
    const usesProxyFile = proxy.files.length > 0;
    const keepsRecord = vars.undoDropped !== undefined;

    await ensure(
      takeover('buildkit', { of: files, allow: vars.takeOver, isOwn: hasReceipt('buildkit') }),
      downloadTools(vars),
      keepsRecord && usesProxyFile && proxyFileRecorded(),
      binaries,
      withRollback(
        settings,
        !usesProxyFile && absent(proxyFile),
        service(unitName, { enabled: true, running: true, restartOn: files }),
        waitFor('buildkitd has a worker', {
          until: sh`buildctl --addr ${address} debug workers`,
          seconds: 60,
          fix: 'check that containerd is running, then see `journalctl -u buildkit`',
        }),
      ),
      // Until now, a rollback may have restored the file.
      keepsRecord && !usesProxyFile && proxyFileForgotten(),
    );
  },
});

/** Installs and starts buildkitd, which by default builds into the kubelet's image store. */
export const buildkit = withDefaults(buildkitVars, role);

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

/** Reads whether konverge has installed BuildKit without a proxy and registries. */
const pullsDirectlyProbe: Probe<boolean> = withQuery(
  { kind: 'fixed', output: '' },
  {
    script: named(
      'buildkit-pulls',
      sh`if grep -qs 'by konverge' ${unitPath} && ! grep -qsE '^(Environment|\[registry)' ${unitPath} ${config}; then echo direct; fi`,
    ),
    parse: (out: Buffer) => out.toString().trim() === 'direct',
    assumed: false,
  },
);

const directPullsNote =
  "BuildKit pulls base images without containerd's proxy and registries; set buildkit.useContainerdSettings to true, which restarts BuildKit, or to false";

export { buildkitSettings, buildkitVars } from './vars.ts';
