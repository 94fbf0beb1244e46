// Reads a running cluster into settings and obstacles. It changes nothing.

import { posix } from 'node:path';
import { z } from 'zod';
import { buildKubeadmVars } from '../../../cluster/features/kubeadm/index.ts';
import { type ClusterVars, clusterVars } from '../../../cluster/vars.ts';
import { hostApiServer } from '../../../kube/control-plane/nodes.ts';
import { staticPods } from '../../../kube/control-plane/static-pod.ts';
import { memberMarker } from '../../../kube/etcd/external/paths.ts';
import { parseEtcdClients } from '../../../kube/etcd/other-clients.ts';
import { fileComponents } from '../../../kube/kubeadm/component-files.ts';
import { buildInitConfig } from '../../../kube/kubeadm/config.ts';
import { podComponents } from '../../../kube/kubeadm/pod-settings.ts';
import { clusterShape } from '../../../kube/kubeadm/settings.ts';
import { caFile, kubeletConf } from '../../../kube/paths.ts';
import { hostSet, type Probe, refused } from '../../../lib/index.ts';
import { minorVersion, omitUndefined } from '../../../lib/internal.ts';
import { controlPlaneStateProbe } from '../../../roles/control-plane-config/internal.ts';
import { nestVars } from '../../init/place-vars.ts';
import { type Found, listSettings, onlyIf, required, unmanaged, unsupported } from '../findings.ts';
import {
  listLocalProxies,
  readEtcdCertificateDays,
  readEtcdEnv,
  readKubespray,
  withKubeadmPaths,
} from '../kubespray.ts';
import { type ApiNode, type ApiState, isReady, readNodeMetadata } from './api.ts';
import { listExternalEtcd, readCluster, readPodFlag, runsApiServer, type SurveyedHost } from './cluster.ts';
import { listFlagFiles, parsePod, readStaticPod } from './control-plane.ts';
import { readKubelet } from './kubelet.ts';
import { readRuntime } from './runtime.ts';
import { readOtherStaticPods } from './static-pods.ts';
import { filesProbe, readVersion } from './survey.ts';
import { readHostDns, readSystem } from './system.ts';

export type ReadHost = <State>(host: string, probe: Probe<State>) => Promise<State>;

export interface Inspection {
  readonly api: ApiState;
  readonly hosts: readonly SurveyedHost[];
  readonly read: ReadHost;
  readonly podSubnet: string | undefined;
}

/** The skew policy allows any patch release of the control plane's minor version. */
function readKubeletVersion(kubelet: string, controlPlane: string): readonly Found[] {
  if (kubelet === controlPlane) return [];
  const message = `the kubelet is ${kubelet}, but the control plane is ${controlPlane}`;
  return minorVersion(kubelet.slice(1)) === minorVersion(controlPlane.slice(1))
    ? unmanaged(`${message}: adopt installs ${controlPlane}`)
    : unsupported(message, 'finish the upgrade with the tool that built the cluster');
}

function readNode(node: ApiNode, host: SurveyedHost, api: ApiState, vars: ClusterVars): readonly Found[] {
  const { survey } = host;
  const { kubeletVersion, containerRuntimeVersion: runtime } = node.status.nodeInfo;
  if (!runtime.startsWith('containerd:'))
    return unsupported(
      `the node runs ${runtime}, but konverge supports only containerd`,
      'drain the node and change its runtime to containerd first',
    );
  const server = /server: *(\S+)/.exec(survey.files.get(kubeletConf) ?? '')?.[1] ?? '';
  return [
    ...onlyIf(!isReady(node), unsupported('the Node is not Ready', 'repair or delete it first')),
    ...readKubeletVersion(kubeletVersion, api.stored.kubernetesVersion),
    ...onlyIf(
      listLocalProxies(survey).length > 0 && !server.endsWith(`:${vars.cluster.apiPort}`),
      unsupported(
        `the local proxy at ${server} does not use the port of the API servers`,
        'unset loadbalancer_apiserver_port and run Kubespray first',
      ),
    ),
    ...readOtherStaticPods(host),
    ...readRuntime(survey),
    ...readKubelet(host, api, vars),
    ...readHostDns(survey, vars),
    ...readNodeMetadata(node),
    ...parseEtcdClients(survey.text('etcdClients')).flatMap(({ name, folder, migration }) =>
      unmanaged(
        `${name} uses etcd with the certificates in ${folder}, which konverge does not renew; copy them to a new node before that joins, or migrate ${name} to ${migration}`,
      ),
    ),
  ];
}

async function readControlPlaneNode(
  host: SurveyedHost,
  { api, read }: Inspection,
  base: ClusterVars,
): Promise<readonly Found[]> {
  const { name, survey } = host;
  if (survey.text('hasCaKey') === '' || withKubeadmPaths(survey, api.stored.certificatesDir) !== posix.dirname(caFile))
    return unsupported(
      'the CA and its key are not in /etc/kubernetes/pki',
      'put them there: konverge issues certificates with them',
    );
  const dataDir = readPodFlag(survey, 'etcd', 'data-dir');
  // The flags for an external etcd are not compared, so the baseline can always be stacked.
  const vars: ClusterVars = {
    ...base,
    cluster: { ...base.cluster, etcd: 'stacked' },
    etcd: { ...base.etcd, ...omitUndefined({ dataDir }) },
  };
  const settings = z.object(clusterShape).parse(buildKubeadmVars({ vars }, hostSet([])));
  const config = buildInitConfig({ settings, machine: host, controlPlanes: [host] });
  const state = await read(name, controlPlaneStateProbe(staticPods, config, hostApiServer(host, settings), settings));
  if (!state?.pods.get('kube-apiserver')?.desired)
    return unsupported('kubeadm is not installed', 'install the version that the cluster runs');
  const pods = podComponents.flatMap((component) => {
    const { current = '', desired = '' } = state.pods.get(fileComponents[component]) ?? {};
    return current === ''
      ? []
      : { component, pod: parsePod(withKubeadmPaths(survey, current)), baseline: parsePod(desired) };
  });
  const files = await read(name, filesProbe(pods.flatMap(({ pod }) => listFlagFiles(pod))));
  return [
    ...required('etcd.dataDir', dataDir),
    ...pods.flatMap((source) => readStaticPod({ ...source, vars: base, files })),
    ...onlyIf(
      readPodFlag(survey, 'kube-apiserver', 'etcd-servers-overrides') !== undefined,
      unsupported(
        'the API server uses a second etcd, which konverge cannot back up or renew',
        'remove --etcd-servers-overrides first',
      ),
    ),
  ];
}

/** Returns the vars that have only the settings of the cluster. @throws Refused if konverge cannot run such a cluster */
function toBaseVars(shared: readonly Found[]): ClusterVars {
  const { data, error } = clusterVars.safeParse(nestVars(listSettings(shared)));
  if (data !== undefined) return data;
  throw refused(
    `the cluster is not supported: ${error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`).join('; ')}`,
    {
      fix: 'change that with the tool that built the cluster; `npx konverge releases` lists the supported versions',
    },
  );
}

/** Returns a function that reads one of the hosts. Its result includes the settings of the cluster. @throws Refused */
export function createHostReader(inspection: Inspection): (host: SurveyedHost) => Promise<readonly Found[]> {
  const { api, hosts, podSubnet } = inspection;
  const first = hosts.find(runsApiServer)?.survey;
  if (first === undefined)
    throw refused('no host runs an API server of kubeadm', {
      fix: 'konverge adopts only clusters of kubeadm and Kubespray',
    });
  const shared = readCluster(api, hosts, first, podSubnet);
  const vars = toBaseVars(shared);
  const members = listExternalEtcd(first);
  const memberSurveys = hosts.filter(({ address }) => members.includes(address)).map(({ survey }) => survey);
  const etcdVersion = memberSurveys.map((survey) => readVersion(survey, 'etcd'))[0];
  const etcdCertificateDays = readEtcdCertificateDays(memberSurveys);
  return async (host) => {
    const { name, address, survey } = host;
    const node = api.nodes.find(({ metadata }) => metadata.name === name);
    return [
      ...shared,
      ...required('versions.etcd', etcdVersion),
      ...etcdCertificateDays,
      ...readSystem(survey),
      ...readKubespray(survey),
      ...onlyIf(
        members.includes(address) &&
          !survey.files.has(memberMarker) &&
          (readEtcdEnv(survey).size === 0 || readVersion(survey, 'etcd') === undefined),
        unsupported(
          "the external etcd is not Kubespray's service",
          'konverge adopts only that and stacked etcd: build a new cluster, and move the workloads',
        ),
      ),
      ...(node === undefined ? [] : readNode(node, host, api, vars)),
      ...(runsApiServer(host) ? await readControlPlaneNode(host, inspection, vars) : []),
    ];
  };
}
