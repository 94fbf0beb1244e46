import {
  archive,
  type Context,
  defineRole,
  file,
  noConflictingPackages,
  type Script,
  service,
  sh,
  sourceFor,
  unit,
  waitFor,
} from '../../lib/index.ts';
import { startedAfter } from '../../lib/internal.ts';
import { problemIf } from '../preflight/diagnostics.ts';
import { runcPath } from '../runc/index.ts';
import { type ConfigVersion, configVersion, registryFolder, requiredSettings } from './config.ts';
import { effectiveConfig } from './effective-config.ts';
import { validateExtraToml } from './extra.ts';
import { registryFiles, validateRegistries } from './registries.ts';
import { type ContainerdVars, containerdVars } from './vars.ts';

const binary = '/usr/local/bin/containerd';
const configPath = '/etc/containerd/config.toml';

/**
 * Installs containerd, configures it for Kubernetes and waits for its CRI plugin. Restarts it only if its binaries,
 * config.toml or unit changed since it started. Containers keep running during a restart.
 */
export const containerd = defineRole({
  name: 'containerd',
  dir: import.meta.dirname,
  vars: containerdVars,
  refuse: ({ version, extra, registries }) => [
    ...problemIf(configVersion(version) === undefined, {
      message: `containerd ${version} is not supported`,
      fix: 'use 1.6, 1.7 or 2.x; Kubernetes no longer supports older versions',
    }),
    ...validateExtraToml(extra, configVersion(version) ?? 2),
    ...validateRegistries(registries),
  ],
  async run(context, vars) {
    const { facts, ensure, template } = context;
    const binaries = archive('/usr/local/bin', {
      name: 'containerd',
      ...sourceFor(facts, 'containerd', vars.source),
      members: Object.fromEntries(
        ['containerd', 'ctr', 'containerd-shim-runc-v2'].map((name) => [`bin/${name}`, name]),
      ),
    });
    const version = configVersion(vars.version) ?? 2;
    const config = configFile(context, vars, version);
    const unitFile = unit('containerd.service', {
      content: template('containerd.service.ejs', {
        openFiles: vars.openFiles,
        proxy: vars.proxy,
        trustedCAsChecksum: vars.trustedCAsChecksum ?? vars.authorities,
      }),
    });
    await ensure(
      noConflictingPackages(
        ['containerd', 'containerd.io', 'docker.io', 'docker-ce'],
        'it installs a second containerd with its own unit, configuration and upgrades',
      ),
      binaries,
      ...registryFiles(context, vars.registries),
      config,
      unitFile,
      effectiveConfig(binary, config, requiredSettings(version, vars.sandboxImage), alreadyVerified(vars)),
      service('containerd.service', { enabled: true, running: true, restartOn: [binaries, config, unitFile] }),
      waitForCri,
    );
  },
});

/**
 * `containerd config dump` is the slowest probe on a host. It ran before containerd was last started, and its result
 * holds while the binary and config.toml are unchanged and no other file contributes: `extra` can import files, and
 * containerd 2 reads conf.d by default.
 */
const alreadyVerified = ({ extra }: ContainerdVars): Script =>
  extra.trim() === ''
    ? sh`[ ! -e /etc/containerd/conf.d ] && ${startedAfter('containerd.service', [binary, configPath])}`
    : sh`false`;

function configFile({ template }: Context, vars: ContainerdVars, version: ConfigVersion) {
  const { sandboxImage, restrictOomScoreAdj, extra } = vars;
  const data = { sandboxImage, restrictOomScoreAdj, extra: extra.trimEnd(), registryFolder, runcPath };
  return file(configPath, {
    content: template(`config-v${version}.toml.ejs`, data),
    validate: (candidate) => sh`${binary} --config ${candidate} config dump >/dev/null`,
    backup: true,
  });
}

const waitForCri = waitFor('containerd CRI plugin is ready', {
  until: sh`
plugins=$(/usr/local/bin/ctr --connect-timeout 5s plugins ls) || exit
echo "$plugins" | grep -E '^io\.containerd\.grpc\.v1 +cri ' || echo 'no CRI plugin'
echo "$plugins" | grep -Eq '^io\.containerd\.grpc\.v1 +cri +.* ok *$'`,
  seconds: 60,
  fix: 'look for errors of the CRI plugin in `journalctl -u containerd`',
});

export { containerdSettings, containerdVars } from './vars.ts';
