import { configPath } from '../../kube/containerd/directories.ts';
import { proxyEnvironment } from '../../kube/containerd/proxy.ts';
import { checkMirrorPaths, resolveRegistries, validateRegistries } from '../../kube/containerd/registries.ts';
import { registriesSchema } from '../../kube/containerd/registry-vars.ts';
import { fromCatalogue } from '../../kube/downloads/defaults.ts';
import { bundledRegistries } from '../../kube/downloads/mirrors.ts';
import {
  chooseRelease,
  hasReceipt,
  isFromArchive,
  releasePrograms,
  withRelease,
} from '../../kube/downloads/release.ts';
import { pauseImage } from '../../kube/downloads/sources.ts';
import { downloadTools, type ToolVars } from '../../kube/downloads/tools.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import {
  type Context,
  defineRole,
  file,
  noConflictingPackages,
  type Script,
  sh,
  sourceFor,
  takeover,
  unit,
} from '../../lib/index.ts';
import { problemIf, startedAfter } from '../../lib/internal.ts';
import { configVersion, directoriesCanChange, requiredSettings } from './config.ts';
import { effectiveConfig, renderConfig } from './config-file.ts';
import { recordedRegistries, removeDroppedRegistries, withoutPasswordsInBackups } from './dropped.ts';
import { validateExtraToml } from './extra.ts';
import { noUnusedCredentials, registryFiles } from './hosts-toml.ts';
import { rollOut } from './rollout.ts';
import { findRootMount, renderUnit } from './unit.ts';
import { type ContainerdVars, conflictingPackages, containerdVars, input } from './vars.ts';

const binary = '/usr/local/bin/containerd';

/** A cluster gives this role its `source`, and reports these notes with the lines of its vars. */
function noteMirrorPaths({ note }: Context, { registries, installsTools }: ContainerdVars & ToolVars): void {
  if (installsTools !== true) return;
  for (const { message, fix } of Object.values(registries).flatMap(checkMirrorPaths))
    note(`${message}; ${fix}`, { id: 'registry-mirror-path' });
}

const role = defineRole({
  name: 'containerd',
  dir: import.meta.dirname,
  vars: input.transform(
    fromCatalogue((vars, catalogue): ContainerdVars & ToolVars => {
      const release = withRelease('containerd', vars, catalogue);
      return {
        ...release,
        source: release.source ?? {},
        registries: { ...registriesSchema.parse(bundledRegistries(catalogue)), ...vars.registries },
        sandboxImage: vars.sandboxImage ?? pauseImage(catalogue),
      };
    }),
  ),
  refuse: (vars) => [
    ...problemIf(configVersion(vars.version) === undefined, {
      message: `containerd ${vars.version} is not supported`,
      fix: 'use 1.6, 1.7 or 2.x; Kubernetes no longer supports older versions',
    }),
    ...validateExtraToml(vars, configVersion(vars.version) ?? 2),
    ...validateRegistries(vars),
  ],
  async run(context, given) {
    const { facts, ensure } = context;
    const members = ['bin/containerd', 'bin/ctr', 'bin/containerd-shim-runc-v2'];
    const vars = await chooseRelease('containerd', context, given);
    const binaries = releasePrograms('containerd', facts, vars, { members });
    const version = configVersion(vars.version) ?? 2;
    const registries = resolveRegistries(vars);
    noteMirrorPaths(context, vars);
    const configFile = file(configPath, {
      ...renderConfig(context, vars, registries),
      validate: (candidate) => sh`${binary} --config ${candidate} config dump >/dev/null`,
      backup: true,
    });
    const undoesDropped = vars.undoDropped !== undefined;
    const config = undoesDropped ? withoutPasswordsInBackups(configFile) : configFile;
    const mount = findRootMount(vars);
    const proxy = proxyEnvironment(vars.proxy);
    const unitFile = unit('containerd.service', { content: renderUnit(context, vars) });
    const hostsFiles = registryFiles(context, registries);
    const required = [
      ...requiredSettings(version, vars.sandboxImage),
      ...(mount === undefined ? [] : [{ table: '', key: 'root', value: mount }]),
    ];
    const settings = [config, unitFile, ...proxy.files];
    const resources = [
      noConflictingPackages(
        conflictingPackages,
        'it installs a second containerd with its own unit, configuration and upgrades',
      ),
      directoriesCanChange(vars),
      takeover('containerd', {
        of: [binaries, ...settings, ...hostsFiles],
        allow: vars.takeOver,
        isOwn: hasReceipt('containerd'),
      }),
      ...downloadTools(vars),
      binaries,
      undoesDropped && recordedRegistries(hostsFiles),
      ...hostsFiles,
      config,
      ...proxy.files,
      unitFile,
      effectiveConfig(binary, config, required, {
        isVerified: alreadyVerified(vars),
        isDesiredBinary: isFromArchive('containerd', sourceFor(facts, 'containerd', vars.source).sha256, binary),
      }),
    ];
    await rollOut(context, { resources, binaries, settings });
    // Until now, a rollback may have needed the proxy's file.
    await ensure(noUnusedCredentials([...hostsFiles, ...proxy.files]));
    if (undoesDropped) await removeDroppedRegistries(context, hostsFiles, vars.undoDropped);
  },
});

/**
 * Installs containerd, configures it for Kubernetes and waits for its CRI plugin. Restarts it only if its binaries,
 * config.toml or unit changed since it started. Containers keep running during a restart.
 */
export const containerd = withDefaults(containerdVars, role);

/**
 * `containerd config dump` is the slowest probe on a host. It ran before containerd was last started, and its result
 * holds while the binary and config.toml are unchanged and no other file contributes: `extra` can import files, and
 * containerd 2 reads conf.d by default.
 */
const alreadyVerified = ({ extra }: ContainerdVars): Script =>
  extra.trim() === ''
    ? sh`[ ! -e /etc/containerd/conf.d ] && ${startedAfter('containerd.service', [binary, configPath])}`
    : sh`false`;

export { containerdSettings, containerdVars } from './vars.ts';
