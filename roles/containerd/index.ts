import { restoredCgroups } from '../../kube/containerd/cgroups.ts';
import { waitForCri } from '../../kube/containerd/cri.ts';
import { proxyEnvironment } from '../../kube/containerd/proxy.ts';
import { prepareRelease } from '../../kube/downloads/release.ts';
import { finishEarlierRollback } from '../../kube/migrations/containerd-rollback.ts';
import { defineRole, service, unit, withRollback } from '../../lib/index.ts';
import { findProblems, preconditions } from './checks.ts';
import { checkKubernetesSettings, configFile } from './config-file.ts';
import { noteMirrorPaths, noUnusedCredentials, registryFiles } from './hosts-toml.ts';
import { trackLeftovers } from './leftovers.ts';
import { renderUnit, startOrder, unitName } from './unit.ts';
import { containerdVars } from './vars.ts';

const members = ['bin/containerd', 'bin/ctr', 'bin/containerd-shim-runc-v2'];

/**
 * Installs containerd, configures it for Kubernetes and waits for its CRI plugin. Restarts it only if its binaries,
 * config.toml, unit or proxy changed since it started. Containers keep running during a restart.
 */
export const containerd = defineRole({
  name: 'containerd',
  dir: import.meta.dirname,
  vars: containerdVars,
  refuse: findProblems,
  async run(context, requested) {
    const { facts, ensure } = context;
    const release = await prepareRelease(context, requested, { name: 'containerd', members });
    // The configuration depends on the version that this host gets.
    const { vars } = release;
    noteMirrorPaths(context, vars);

    // containerd reads these files at each pull.
    const hostsFiles = registryFiles(context, vars);
    // With `undoDropped`, the registries and passwords that were removed from the vars go from the host too.
    const leftovers = trackLeftovers(vars, hostsFiles);

    // It reads these only when it starts.
    const config = leftovers.withoutPasswordsInBackups(configFile(context, vars));
    const proxy = proxyEnvironment(vars.proxy);
    const unitFile = unit(unitName, { content: renderUnit(context, vars) });
    const startupFiles = [config, unitFile, ...proxy.files];
    const restartOn = [release.programs, ...startupFiles];

    await ensure(
      preconditions(vars),
      // The programs are not rolled back, because a newer containerd may have migrated its data.
      release.install({ takeoverOf: [...startupFiles, ...hostsFiles] }),
      leftovers.record,
      hostsFiles,
      finishEarlierRollback,
      withRollback(
        config,
        proxy.files,
        unitFile,
        checkKubernetesSettings(facts, vars, config),
        // Otherwise, a restart of containerd could restart pods.
        restoredCgroups(restartOn),
        service(unitName, { enabled: true, running: true, restartOn }),
        waitForCri,
      ),
      startOrder(vars),
    );

    // Removes files with credentials. This follows withRollback, which may need the proxy's file.
    await ensure(noUnusedCredentials([...hostsFiles, ...proxy.files]));
    await leftovers.remove(context);
  },
});
