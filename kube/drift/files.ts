// Checks the kubeconfigs, certificates and keys that kubeadm wrote on a node.

import { posix } from 'node:path';
import { type AnyResource, type Context, type Probe, refused, sh } from '../../lib/index.ts';
import { fault, isAtLeast, named, refuseFault, sections } from '../../lib/internal.ts';
import { systemObjectPath } from '../api/api-get.ts';
import { defineCurlAsKubelet } from '../api/kubectl.ts';
import { authorityPaths, shareCertificate } from '../certificates/authorities.ts';
import type { PkiFaults } from '../certificates/comparison.ts';
import { listSharedPairs, type PkiLayout } from '../certificates/pki.ts';
import { getHostRole, listControlPlanes } from '../control-plane/nodes.ts';
import { staticPodManifestPath } from '../control-plane/static-pod.ts';
import { buildInitConfig } from '../kubeadm/config.ts';
import { describeDrift } from '../kubeadm/drift.ts';
import { type ClusterSettings, etcdTopology, formatEndpoint } from '../kubeadm/settings.ts';
import {
  adminConf,
  bootstrapConf,
  caFile,
  kubeconfigFiles,
  kubeletClientFile,
  kubeletConf,
  pkiDir,
  superAdminConf,
} from '../paths.ts';
import { awaitBoth } from '../query-hosts.ts';
import { compareCertificates, planCertificates, refuseWrongKeys } from './certificates.ts';
import { type Drift, selectRepairs } from './decision.ts';
import {
  type ExpectedLogin,
  listKubeconfigChanges,
  parseLogin,
  printKubeconfigs,
  splitKubeconfigs,
} from './kubeconfigs.ts';
import { exitUnlessRepairable, planRepair } from './node-state.ts';
import { pairPaths, printMissingFiles, restoredKubeconfig } from './restored-files.ts';
import { restoreWorkerCa } from './worker-ca.ts';

interface NodeFiles {
  readonly layout: PkiLayout;
  readonly kubeconfigs: readonly string[];
  /** The files that all nodes share, which are never regenerated. */
  readonly shared: readonly string[];
}

function listNodeFiles({ host }: Context, vars: ClusterSettings): NodeFiles {
  if (getHostRole(host, vars) === 'worker') return { layout: 'worker', kubeconfigs: [kubeletConf], shared: [caFile] };

  const layout = etcdTopology(vars);
  return { layout, kubeconfigs: kubeconfigFiles, shared: listSharedPairs(layout).flatMap(pairPaths) };
}

interface FileState {
  readonly kubeconfigs: ReadonlyMap<string, string>;
  readonly missing: readonly string[];
  /** Those of the optional files that a program of the node is configured to read. */
  readonly used: readonly string[];
  readonly ca: string;
}

/** An external CA has no key on the nodes, and a kubelet may have its certificate in kubelet.conf, or be about to request one. */
const printUsedFiles = sh`grep -sohF ${`${pkiDir}/ca.key`} ${staticPodManifestPath('kube-controller-manager')}
[ -e ${bootstrapConf} ] || grep -sohF ${kubeletClientFile} ${kubeletConf} || :`;

const isOptional = (path: string): boolean => path === kubeletClientFile || path.endsWith('ca.key');

const fileStateProbe = ({ kubeconfigs, shared }: NodeFiles): Probe<FileState | undefined> =>
  sections(
    'kubeadm-files',
    {
      joined: sh`${exitUnlessRepairable}
echo yes`,
      missing: printMissingFiles([...shared, kubeletClientFile]),
      used: printUsedFiles,
      ca: sh`[ ! -f ${caFile} ] || cat ${caFile}`,
      kubeconfigs: printKubeconfigs(kubeconfigs),
    },
    (output) =>
      output('joined') === ''
        ? undefined
        : {
            kubeconfigs: splitKubeconfigs(output('kubeconfigs')),
            missing: output('missing').split('\n'),
            used: output('used').split('\n'),
            ca: output('ca'),
          },
  );

/** Restores the node's kubeconfigs and certificates. @throws Refused if the node stays damaged */
export async function convergeFiles(context: Context, vars: ClusterSettings): Promise<void> {
  const files = listNodeFiles(context, vars);
  const observed = await (files.layout === 'worker' ? observeWorker : observeControlPlane)(context, vars, files);
  if (observed === undefined) return;
  const { state, compared } = observed;

  const hasLostKeys = reportLostKeys(context, files, state);
  if (compared !== undefined) refuseWrongKeys(compared);

  const config = (): string => buildConfig(context, vars);
  // A kubeconfig would be compared with a wrong CA, and signed by it.
  const hasWrongCa = compared?.shared.some(({ name }) => name === authorityPaths.kubernetes) === true;
  const repairs = [
    ...(compared === undefined ? [] : await planCertificates(context, vars, compared, config)),
    ...(hasLostKeys || hasWrongCa ? [] : await planKubeconfigs(context, vars, state, files.kubeconfigs)),
  ];

  if (repairs.length === 0) return;
  await context.ensure(repairs);
  for (const { id } of repairs) planRepair(context, id);
}

interface Observation {
  readonly state: FileState;
  readonly compared?: PkiFaults | undefined;
}

async function observeControlPlane(
  context: Context,
  vars: ClusterSettings,
  files: NodeFiles,
): Promise<Observation | undefined> {
  const [state, compared] = await awaitBoth(
    context.read(fileStateProbe(files)),
    compareCertificates(context, vars, files.layout),
  );
  return state && { state, compared };
}

/** Restores a wrong ca.crt. The control-plane nodes are asked only if kubelet.conf does not confirm that file. */
async function observeWorker(
  context: Context,
  vars: ClusterSettings,
  files: NodeFiles,
): Promise<Observation | undefined> {
  const state = await context.read(fileStateProbe(files));
  if (state === undefined) return undefined;
  const encoded = parseLogin(state.kubeconfigs.get(kubeletConf) ?? '')?.cluster['certificate-authority-data'];
  const kubeletCa = Buffer.from(encoded ?? '', 'base64').toString('utf8');
  if (shareCertificate(kubeletCa, state.ca)) return { state };

  const compared = await compareCertificates(context, vars, 'worker');
  const ca = compared && (await restoreWorkerCa(context, vars.repairDrift, compared, kubeletCa));
  if (ca === undefined) return { state, compared };
  planRepair(context, caFile);
  return { state: { ...state, ca, missing: state.missing.filter((path) => path !== caFile) } };
}

const buildConfig = ({ host, inventory }: Context, settings: ClusterSettings): string =>
  buildInitConfig({ settings, machine: host, controlPlanes: listControlPlanes(inventory, settings.controlPlaneGroup) });

const copyFix = (path: string): string =>
  `copy it from a control-plane node with \`scp -p NODE:${path} ${posix.dirname(path)}/\`, or from a backup`;

/**
 * Returns true if a file is missing from which the others are regenerated.
 * @throws Refused if a program of the node needs it to start
 */
function reportLostKeys({ note }: Context, { shared }: NodeFiles, { missing, used }: FileState): boolean {
  const lost = missing.filter((path) => shared.includes(path) || path === kubeletClientFile);
  const getFix = (path: string): string => (path === kubeletClientFile ? 'run `npx konverge renew`' : copyFix(path));
  const { needed = [], unused = [] } = Object.groupBy(lost, (path) =>
    isOptional(path) && !used.includes(path) ? 'unused' : 'needed',
  );

  for (const path of unused) note(`${path} is missing; ${getFix(path)}`, { id: 'kubeadm-key-missing' });
  if (needed.length > 0) {
    const message = needed.map((path) => `${path} is missing`).join('; ');
    const refusal = refuseFault(fault('kubeadm-key-missing', { message, fix: needed.map(getFix).join('\n') }));
    if (refusal !== undefined) throw refusal;
  }
  // Without this file, no program of the node would survive the restart in a later repair.
  if (missing.includes(caFile))
    throw refused(`the node has lost the cluster's CA certificate ${caFile}`, { fix: copyFix(caFile) });
  return lost.length > 0;
}

/** Which programs use the local API server depends on the version of kubeadm, so each may use either. */
function expectLogin({ host }: Context, vars: ClusterSettings, path: string, ca: string): ExpectedLogin {
  const [endpoint, local] = [`https://${formatEndpoint(vars)}`, `https://${host.address}:${vars.apiPort}`];
  const isKubelet = path === kubeletConf;
  if (getHostRole(host, vars) === 'worker' || path === adminConf || path === superAdminConf)
    return { servers: [endpoint], ca, isKubelet };
  const isLocal = !isKubelet || isAtLeast(vars.version, '1.33');
  return { servers: isLocal ? [local, endpoint] : [endpoint, local], ca, isKubelet };
}

async function planKubeconfigs(
  context: Context,
  vars: ClusterSettings,
  state: FileState,
  paths: readonly string[],
): Promise<readonly AnyResource[]> {
  const drifts: Drift[] = [];
  for (const path of paths) drifts.push(...(await compareKubeconfig(context, vars, state, path)));
  const repairs = await selectRepairs(context, vars.repairDrift, drifts);
  return [...repairs].map((path) =>
    restoredKubeconfig(path, expectLogin(context, vars, path, state.ca), buildConfig(context, vars)),
  );
}

/** Whether no program can log in with a kubeconfig that differs in these fields. */
function isUnusable(text: string | undefined, fields: readonly string[]): boolean {
  const cluster = parseLogin(text ?? '')?.cluster;
  if (cluster === undefined) return true;
  const hasOtherTrust = 'certificate-authority' in cluster || 'insecure-skip-tls-verify' in cluster;
  return fields.includes('certificate-authority-data') && !hasOtherTrust;
}

/** Returns nothing for a file that stays, whatever `repairDrift` is. */
async function compareKubeconfig(
  context: Context,
  vars: ClusterSettings,
  state: FileState,
  path: string,
): Promise<readonly Drift[]> {
  const text = state.kubeconfigs.get(path);
  // Only the first node gets this file, and kubeadm's manual advises moving it elsewhere.
  if (text === undefined && path === superAdminConf) return [];
  const expected = expectLogin(context, vars, path, state.ca);
  const fields = listKubeconfigChanges(text, expected).map((change) => change.path);
  const changesCluster = fields.includes('server') || fields.includes('certificate-authority-data');
  if (changesCluster && !(await isConfirmed(context, vars, state, expected))) {
    context.note(
      `${path} differs in ${fields.join(', ')}, but stays, because the cluster of ${caFile} does not respond at ${expected.servers[0]}; if that file and the vars are right, move ${path} away and run \`npx konverge site\``,
      { id: 'kubeadm-drift' },
    );
    return [];
  }

  // No program of the node reads super-admin.conf.
  const kind = isUnusable(text, fields) && path !== superAdminConf ? 'damage' : 'edit';
  return [{ subject: path, problems: describeDrift(path, text === undefined ? 'missing' : fields), kind }];
}

/** The mistake may be in the vars or in ca.crt instead. Another kubeconfig or the cluster itself must agree with them. */
async function isConfirmed(
  { read }: Context,
  vars: ClusterSettings,
  { kubeconfigs }: FileState,
  expected: ExpectedLogin,
): Promise<boolean> {
  const [server] = expected.servers;
  const agrees = (text: string): boolean =>
    parseLogin(text)?.cluster.server === server &&
    listKubeconfigChanges(text, expected).every(({ path }) => path !== 'certificate-authority-data');
  if ([...kubeconfigs.values()].some(agrees)) return true;
  const script = sh`${defineCurlAsKubelet}
peek ${server + systemObjectPath('ConfigMap', 'kubeadm-config')} || :`;
  const stored = await read({ script: named('stored-endpoint', script), parse: String });
  return stored.includes(String.raw`controlPlaneEndpoint: ${formatEndpoint(vars)}\n`);
}
