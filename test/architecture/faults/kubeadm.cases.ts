import { fakeHosts } from '../../../entries/testing.ts';
import { convergeFiles } from '../../../kube/drift/files.ts';
import { kubeletClientFile } from '../../../kube/paths.ts';
import { tasks } from '../../../lib/index.ts';
import { kubeletConfig } from '../../../roles/kubelet-config/index.ts';
import { clusterSettings } from '../../support/cluster-settings.ts';
import { answerBeforeChanges, caPem, inventory, kubeadmStateOutput } from '../../support/kubernetes-hosts.ts';
import type { FaultCases } from './case.ts';

const defaults = 'kind: KubeletConfiguration\n';
const cluster = { version: '1.34.3', podSubnet: '10.244.0.0/16', serviceSubnet: '10.96.0.0/12' };

function storeKubeletConfig(stored: string, repairDrift?: boolean): Promise<unknown> {
  const answer = answerBeforeChanges({
    'api-state': kubeadmStateOutput.controlPlane,
    'kubelet-defaults': { cached: defaults },
    'stored-kubelet-config': stored && JSON.stringify({ data: { kubelet: stored } }),
    records: '',
  });
  return fakeHosts({ hosts: inventory, answer }).run(kubeletConfig({ cluster, repairDrift, step: 'store' }), 'mn01');
}

function checkWorker(ca: string, missing = ''): Promise<unknown> {
  const answer = answerBeforeChanges({
    'kubeadm-files': { joined: 'yes\n', missing, used: kubeletClientFile, ca },
    pki: { joined: 'yes\n', public: `#file ca.crt\n${ca}` },
  });
  const step = tasks('kubeadm-files', (context) => convergeFiles(context, clusterSettings()));
  return fakeHosts({ hosts: inventory, answer }).run(step, 'wn01');
}

export const cases: FaultCases = {
  'kubeadm-drift': () => storeKubeletConfig(`${defaults}maxPods: 7\n`),
  'kubeadm-damage': () => storeKubeletConfig('', false),
  'kubeadm-key-missing': () => checkWorker(caPem, kubeletClientFile),
  'kubeadm-key-differs': () => checkWorker('not a certificate\n'),
};
