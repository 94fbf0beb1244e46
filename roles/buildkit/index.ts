import { proxyEnvironment } from '../../kube/containerd/proxy.ts';
import { prepareRelease } from '../../kube/downloads/release.ts';
import { absent, defineRole, file, service, sh, unit, waitFor, withRollback } from '../../lib/index.ts';
import { rootFile } from '../../lib/internal.ts';
import { proxyRecordUpdates, removeLeftoversIfAsked } from './leftovers.ts';
import { address, configPath, proxyFile, unitName } from './paths.ts';
import { choosePullSettings, type PullSettings } from './pulls.ts';
import { translateRegistries } from './registries.ts';
import { buildkitVars, findProblems } from './vars.ts';

/** Installs and starts buildkitd, which by default builds into the kubelet's image store. */
export const buildkit = defineRole({
  name: 'buildkit',
  dir: import.meta.dirname,
  vars: buildkitVars,
  refuse: findProblems,
  async run(context, vars) {
    const { ensure, note, template } = context;
    if (!vars.enabled) return removeLeftoversIfAsked(context, vars);

    const release = await prepareRelease(context, vars, {
      name: 'buildkit',
      members: ['bin/buildkitd', 'bin/buildctl'],
    });
    const configure = (pulls: PullSettings) => {
      const proxy = proxyEnvironment(pulls.proxy, proxyFile);
      const { tables, unusable } = translateRegistries(pulls.registries);
      const files = [
        file(configPath, { ...rootFile, content: template('buildkitd.toml.ejs', { ...vars, tables }) }),
        ...proxy.files,
        unit(unitName, { content: template('buildkit.service.ejs', { address, config: configPath, ...proxy }) }),
      ];
      return { files, unusable, usesProxyFile: proxy.files.length > 0 };
    };
    const pulls = await choosePullSettings(context, vars, () => [release.programs, ...configure({}).files]);
    const { files, unusable, usesProxyFile } = configure(pulls);
    for (const url of unusable)
      note(`BuildKit does not use ${url}, because its API path does not start with /v2`, { id: 'buildkit-mirror' });

    // The host's record says whether the proxy's file is konverge's, so that a later run may remove it.
    const record = proxyRecordUpdates(vars, usesProxyFile);

    await ensure(
      release.install({ takeoverOf: files, beforePrograms: record.before }),
      withRollback(
        files,
        !usesProxyFile && absent(proxyFile),
        service(unitName, { enabled: true, running: true, restartOn: [release.programs, ...files] }),
        // A worker is BuildKit's backend, here containerd.
        waitFor('buildkitd has a worker', {
          until: sh`buildctl --addr ${address} debug workers`,
          seconds: 60,
          fix: 'check that containerd is running, then see `journalctl -u buildkit`',
        }),
      ),
      record.after,
    );
  },
});
