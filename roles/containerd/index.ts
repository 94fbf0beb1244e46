import { restoredCgroups } from '../../kube/containerd/cgroups.ts';
import { configPath } from '../../kube/containerd/directories.ts';
import { proxyEnvironment } from '../../kube/containerd/proxy.ts';
import {
  checkMirrorPaths,
  type Registry,
  resolveRegistries,
  validateRegistries,
} from '../../kube/containerd/registries.ts';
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
  type AnyResource,
  type Context,
  defineRole,
  type Facts,
  file,
  noConflictingPackages,
  type Script,
  service,
  sh,
  sourceFor,
  takeover,
  unit,
  withRollback,
} from '../../lib/index.ts';
import { problemIf, startedAfter } from '../../lib/internal.ts';
import { configVersion, directoriesCanChange, requiredSettings } from './config.ts';
import { effectiveConfig, renderConfig } from './config-file.ts';
import { waitForCri } from './cri.ts';
import { recordedRegistries, removeDroppedRegistries, withoutPasswordsInBackups } from './dropped.ts';
import { earlierRollbackFinished } from './earlier-rollback.ts';
import { validateExtraToml } from './extra.ts';
import { noUnusedCredentials, registryFiles } from './hosts-toml.ts';
import { findRootMount, renderUnit, unitName } from './unit.ts';
import { type ContainerdVars, conflictingPackages, containerdVars, input } from './vars.ts';

const binary = '/usr/local/bin/containerd';
const members = ['bin/containerd', 'bin/ctr', 'bin/containerd-shim-runc-v2'];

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
    const vars = await chooseRelease('containerd', context, given);
    const registries = resolveRegistries(vars);
    noteMirrorPaths(context, vars);

    const binaries = releasePrograms('containerd', facts, vars, { members });
    const hostsFiles = registryFiles(context, registries);
    const config = configFile(context, vars, registries);
    const proxy = proxyEnvironment(vars.proxy);
    const unitFile = unit(unitName, { content: renderUnit(context, vars) });
    const restartOn = [binaries, config, unitFile, ...proxy.files];

    await ensure(
      noConflictingPackages(
        conflictingPackages,
        'it installs a second containerd with its own unit, configuration and upgrades',
      ),
      directoriesCanChange(vars),
      takeover('containerd', {
        of: [...restartOn, ...hostsFiles],
        allow: vars.takeOver,
        isOwn: hasReceipt('containerd'),
      }),
      downloadTools(vars),
      // They are not rolled back, because a newer containerd may have migrated its data.
      binaries,
      vars.undoDropped !== undefined && recordedRegistries(hostsFiles),
      hostsFiles,
      earlierRollbackFinished,
      withRollback(
        config,
        proxy.files,
        unitFile,
        suitsKubernetes(facts, vars, config),
        restoredCgroups(restartOn),
        service(unitName, { enabled: true, running: true, restartOn }),
        waitForCri,
      ),
    );

    // Until now, a rollback may have needed the proxy's file.
    await ensure(noUnusedCredentials([...hostsFiles, ...proxy.files]));
    if (vars.undoDropped !== undefined) await removeDroppedRegistries(context, hostsFiles, vars.undoDropped);
  },
});

/**
 * Installs containerd, configures it for Kubernetes and waits for its CRI plugin. Restarts it only if its binaries,
 * config.toml or unit changed since it started. Containers keep running during a restart.
 */
export const containerd = withDefaults(containerdVars, role);

/** A cluster gives this role its `source`, and reports these notes with the lines of its vars. */
function noteMirrorPaths({ note }: Context, { registries, installsTools }: ContainerdVars & ToolVars): void {
  if (installsTools !== true) return;
  for (const { message, fix } of Object.values(registries).flatMap(checkMirrorPaths))
    note(`${message}; ${fix}`, { id: 'registry-mirror-path' });
}

function configFile(context: Context, vars: ContainerdVars, registries: readonly Registry[]): AnyResource {
  const config = file(configPath, {
    ...renderConfig(context, vars, registries),
    validate: (candidate) => sh`${binary} --config ${candidate} config dump >/dev/null`,
    backup: true,
  });
  return vars.undoDropped === undefined ? config : withoutPasswordsInBackups(config);
}

function suitsKubernetes(facts: Facts, vars: ContainerdVars, config: AnyResource): AnyResource {
  const mount = findRootMount(vars);
  const required = [
    ...requiredSettings(configVersion(vars.version) ?? 2, vars.sandboxImage),
    ...(mount === undefined ? [] : [{ table: '', key: 'root', value: mount }]),
  ];
  return effectiveConfig(binary, config, required, {
    isVerified: alreadyVerified(vars),
    isDesiredBinary: isFromArchive('containerd', sourceFor(facts, 'containerd', vars.source).sha256, binary),
  });
}

/**
 * `containerd config dump` is the slowest probe on a host. It ran before containerd was last started, and its result
 * holds while the binary and config.toml are unchanged and no other file contributes: `extra` can import files, and
 * containerd 2 reads conf.d by default.
 */
const alreadyVerified = ({ extra }: ContainerdVars): Script =>
  extra.trim() === ''
    ? sh`[ ! -e /etc/containerd/conf.d ] && ${startedAfter(unitName, [binary, configPath])}`
    : sh`false`;

export { containerdSettings, containerdVars } from './vars.ts';
