import { z } from 'zod';
import { configMapEntry } from '../../kube/api/component-config.ts';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { suppliedAuthorities, usedAuthorities } from '../../kube/certificates/authorities.ts';
import { checkHostInGroup, hostApiServer, isActingNode, listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { listStaticPods } from '../../kube/control-plane/static-pod.ts';
import { finishedRestart } from '../../kube/control-plane/static-pod-lifecycle.ts';
import { readWithDiagnosis } from '../../kube/diagnosis/host-wait.ts';
import { apiServerPrograms } from '../../kube/diagnosis/observe-host.ts';
import { undoesEdits } from '../../kube/drift/decision.ts';
import { awaitsRepair } from '../../kube/drift/node-state.ts';
import { assertSafeEncryptionChange } from '../../kube/encryption/node-setup.ts';
import { buildInitConfig, listNodeAddresses } from '../../kube/kubeadm/config.ts';
import { objectsSubject } from '../../kube/kubeadm/drift.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { apiStateProbe } from '../../kube/kubeadm/state.ts';
import { assertKubeletsVerifiable } from '../../kube/kubelet/serving-trust.ts';
import { type Context, defineRole, type Probe, pkg, refused } from '../../lib/index.ts';
import { getAtPath, withoutEntries } from '../../lib/internal.ts';
import { apiServerCertificate, applySuppliedAuthorities, missingNames } from './certificate.ts';
import { findLeftoverNames, listedNames, namesRecord, toEntries } from './certificate-names.ts';
import { checkImmutableSettings, findClusterConfiguration, listSans, mergeSettings } from './cluster-configuration.ts';
import { type ControlPlaneState, controlPlaneStateProbe, tidiedFiles } from './pod-files.ts';
import { restartChangedPods } from './restart.ts';

const controlPlaneConfigVars = z.strictObject({
  ...clusterShape,
  authorities: suppliedAuthorities,
  decrypts: z
    .boolean()
    .optional()
    .describe('whether the role secrets-encryption decrypts the Secrets earlier in the run'),
});

/**
 * Applies the flags, files, volumes and certificate SANs from the vars to a control-plane node, and stores them in
 * kubeadm-config for later joins and upgrades. Skips a host that has not joined yet. Run with `serial: 1`.
 */
export const controlPlaneConfig = defineRole({
  name: 'control-plane-config',
  vars: controlPlaneConfigVars,
  refuse: ({ controlPlaneGroup }, host) => checkHostInGroup(controlPlaneGroup, host),
  run: configureControlPlane,
});

async function configureControlPlane(context: Context, vars: z.output<typeof controlPlaneConfigVars>): Promise<void> {
  const { host, inventory, ensure } = context;
  const api = hostApiServer(host, vars);
  const controlPlanes = listControlPlanes(inventory, vars.controlPlaneGroup);
  const machine = { name: host.name, address: host.address };
  const config = buildInitConfig({ settings: vars, machine, controlPlanes });
  if (awaitsRepair(context) && (await context.read(apiStateProbe(api))).api !== 'ready')
    return context.note('the remaining settings of the control plane can be compared only after its repair');
  const [state, recorded] = await Promise.all([
    readState(context, controlPlaneStateProbe(listStaticPods(vars), config, api, vars), api),
    namesRecord.read(context),
  ]);
  if (state === undefined) return;
  const { certificate } = state;
  const wanted = listSans(findClusterConfiguration(config));
  const leftovers = await findLeftoverNames(context, vars, { certificate, wanted, recorded });
  const updated = updateStoredConfig(state, config, leftovers);
  await assertKubeletsVerifiable(context, state.pods.get('kube-apiserver'), api);
  await assertSafeEncryptionChange(context, state.pods.get('kube-apiserver'), vars.decrypts === true);
  const names = [vars.endpoint, vars.vip ?? [], vars.certSANs, host.name, listNodeAddresses(host, vars)].flat();
  const unrecorded = withoutEntries(toEntries([...vars.certSANs, ...leftovers]), recorded);
  if (unrecorded.length > 0) await ensure(namesRecord.add(unrecorded));
  const hasOtherNames = missingNames(certificate, names).length + listedNames(certificate, leftovers).length > 0;
  if (hasOtherNames && !awaitsRepair(context, 'apiserver')) {
    await ensure(pkg('openssl'), apiServerCertificate(names, config, api, leftovers));
  }
  await applySuppliedAuthorities(context, usedAuthorities(vars.authorities, vars));
  await restartChangedPods(context, vars, state);
  const isStoring = updated !== state.stored && (await isActingNode(context, vars));
  if (isStoring) {
    const hasOtherImages = addonImages(state.stored) !== addonImages(updated);
    if (hasOtherImages && !(await undoesEdits(context, vars.repairDrift, objectsSubject))) {
      context.note('CoreDNS and kube-proxy get their new image at the next upgrade');
    }
    await ensure(configMapEntry('kubeadm-config', 'ClusterConfiguration', updated, api));
  }
  if (leftovers.length > 0) await ensure(namesRecord.drop(toEntries(leftovers)));
  // Under `--check`, the first node has not stored the new configuration as it would have by now.
  const tidied = tidiedFiles(vars, state, isStoring || context.check ? updated : state.stored);
  if (tidied.length > 0) await ensure(tidied);
}

/** Reads the state after finishing any restart that a crash of the host interrupted. */
async function readState(
  context: Context,
  probe: Probe<ControlPlaneState | undefined>,
  api: ApiServer,
): Promise<ControlPlaneState | undefined> {
  const { read, ensure } = context;
  const state = await readWithDiagnosis(context, probe, { programs: apiServerPrograms, api });
  if (state === undefined || state.interrupted.length === 0) return state;
  await ensure(state.interrupted.map((pod) => finishedRestart(pod, api)));
  return read(probe);
}

/** Returns the fields that select the images of CoreDNS and kube-proxy. */
const addonImages = (configuration: string): string =>
  JSON.stringify(
    [['imageRepository'], ['dns', 'imageRepository'], ['dns', 'imageTag']].map((path) =>
      getAtPath(findClusterConfiguration(configuration), path),
    ),
  );

/**
 * Returns the ClusterConfiguration to store.
 * @throws Refused if the vars change an immutable setting
 */
function updateStoredConfig({ stored }: ControlPlaneState, config: string, leftoverSans: readonly string[]): string {
  const desired = findClusterConfiguration(config);
  const [conflict] = checkImmutableSettings(stored, desired);
  if (conflict !== undefined) throw refused(conflict.message, { fix: conflict.fix });
  return mergeSettings(stored, desired, leftoverSans);
}
