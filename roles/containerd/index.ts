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
import { runcPath } from '../runc/index.ts';
import { configVersion, registryFolder, requiredSettings } from './config.ts';
import { effectiveConfig } from './effective-config.ts';
import { validateExtraToml } from './extra.ts';
import { hostsToml, validateRegistries } from './registries.ts';
import { type ContainerdVars, containerdVars } from './vars.ts';

const program = '/usr/local/bin/containerd';
const configPath = '/etc/containerd/config.toml';

/**
 * Afterwards containerd of exactly this archive runs, with a configuration that Kubernetes can work with, and answers.
 * It is restarted only when its programs, its config.toml or its unit are newer than what runs; containers go on.
 */
export const containerd = defineRole({
  name: 'containerd',
  dir: import.meta.dirname,
  vars: containerdVars,
  refuse: ({ version, extra, registries }) => [
    ...(configVersion(version) === undefined
      ? [
          {
            message: `containerd ${version} is not known to this role`,
            fix: 'take 1.6, 1.7 or 2.x: Kubernetes no longer supports older ones',
          },
        ]
      : []),
    ...validateExtraToml(extra, configVersion(version) ?? 2),
    ...validateRegistries(registries),
  ],
  async run(context, vars) {
    const { facts, ensure, template } = context;
    const programs = archive('/usr/local/bin', {
      name: 'containerd',
      ...sourceFor(facts, 'containerd', vars.source),
      members: Object.fromEntries(
        ['containerd', 'ctr', 'containerd-shim-runc-v2'].map((name) => [`bin/${name}`, name]),
      ),
    });
    const version = configVersion(vars.version) ?? 2;
    const config = configFile(context, vars, version);
    const daemon = unit('containerd.service', {
      content: template('containerd.service.ejs', {
        openFiles: vars.openFiles,
        proxy: vars.proxy,
        authorities: vars.authorities,
      }),
    });
    await ensure(
      noConflictingPackages(
        ['containerd', 'containerd.io', 'docker.io', 'docker-ce'],
        'it brings a containerd with a unit, a configuration and upgrades of its own',
      ),
      programs,
      ...registryFiles(context, vars),
      config,
      daemon,
      effectiveConfig(program, config, requiredSettings(version, vars.sandboxImage), confirmedBefore(vars)),
      service('containerd.service', { enabled: true, running: true, restartOn: [programs, config, daemon] }),
      criAnswers,
    );
  },
});

/**
 * To ask containerd is the dearest question to a host. It was asked before we last started it, and has the same to say while program and
 * file are the same and no other file has a word: `extra` may import some, and containerd 2 reads conf.d by itself.
 */
const confirmedBefore = ({ extra }: ContainerdVars): Script =>
  extra.trim() === ''
    ? sh`[ ! -e /etc/containerd/conf.d ] && ${startedAfter('containerd.service', [program, configPath])}`
    : sh`false`;

function configFile({ template }: Context, vars: ContainerdVars, version: 2 | 3) {
  const { sandboxImage, restrictOomScoreAdj, extra } = vars;
  const data = {
    sandboxImage,
    restrictOomScoreAdj,
    extra: extra.trimEnd(),
    registryFolder,
    runcPath,
  };
  return file(configPath, {
    content: template(`config-v${version}.toml.ejs`, data),
    validate: (candidate) => sh`${program} --config ${candidate} config dump >/dev/null`,
    backup: true,
  });
}

const registryFiles = ({ template, secretTemplate }: Context, { registries }: ContainerdVars) =>
  Object.entries(registries).map(([name, registry]) => {
    const data = hostsToml(name, registry);
    const path = `${registryFolder}/${name}/hosts.toml`;
    return data.authorization === undefined
      ? file(path, { content: template('hosts.toml.ejs', data) })
      : file(path, { content: secretTemplate('hosts.toml.ejs', data), mode: 0o600 });
  });

const criAnswers = waitFor('the CRI plugin of containerd is up', {
  until: sh`
said=$(/usr/local/bin/ctr --connect-timeout 5s plugins ls) || exit
echo "$said" | grep -E '^io\.containerd\.grpc\.v1 +cri ' || echo 'no CRI plugin'
echo "$said" | grep -Eq '^io\.containerd\.grpc\.v1 +cri +.* ok *$'`,
  seconds: 60,
  fix: 'see journalctl -u containerd for what the plugin says',
});

export { containerdSettings, containerdVars } from './vars.ts';
