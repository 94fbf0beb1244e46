import { kubeletClientFile } from '../../../kube/paths.ts';
import { lab, ssh } from '../../e2e/site.ts';
import type { Cluster } from './cluster.ts';
import { awaitRecovery, expectCause, expectEarlyFailure, repair } from './incident.ts';
import type { Step } from './scenario.ts';

const awaitCondition = (cluster: Cluster, condition: string): string =>
  cluster.kubectl(`wait node/wn01 --for=condition=${condition} --timeout=120s`);

/** The hosts share the machine's disk, so the kubelet gets a small one of its own. */
const mountFullDisk = `set -e
systemctl stop kubelet
mkdir -p /run/kubelet-copy && cp -a /var/lib/kubelet/. /run/kubelet-copy
mount -t tmpfs -o size=50m tmpfs /var/lib/kubelet
cp -a /run/kubelet-copy/. /var/lib/kubelet && rm -r /run/kubelet-copy
fallocate -l 47m /var/lib/kubelet/filler
systemctl start kubelet`;

export const fullDisk: Step = {
  title: "status names a worker's full disk",
  // The client on that worker loses its certificate for a moment.
  isOutage: true,
  run(cluster) {
    ssh('wn01', mountFullDisk);
    try {
      awaitCondition(cluster, 'DiskPressure');
      expectCause(cluster, 'wn01', /DiskPressure.*\/var\/lib\/kubelet \(kubelet\) is 9\d% full/);
    } finally {
      ssh('wn01', 'systemctl stop kubelet && umount -l /var/lib/kubelet && systemctl start kubelet');
    }
    awaitCondition(cluster, 'DiskPressure=false');
    awaitRecovery(cluster);
  },
};

export const emptyKubeletCertificate: Step = {
  title: 'status and site name an empty certificate of a kubelet, and its repair',
  // The client on that worker uses the certificate.
  isOutage: true,
  run(cluster) {
    ssh('wn01', `: >${kubeletClientFile} && systemctl restart kubelet && sleep 3`);
    const finding = expectCause(cluster, 'wn01', /the kubelet's certificate .* empty/);
    expectEarlyFailure(cluster, 'wn01', `${finding.command}`);
    repair(cluster, finding);
    awaitRecovery(cluster);
  },
};

export const emptyCniConfiguration: Step = {
  title: 'status and site name an empty CNI configuration, and its repair',
  run(cluster) {
    ssh('wn01', 'truncate -s 0 /etc/cni/net.d/*.conflist && systemctl restart containerd');
    awaitCondition(cluster, 'Ready=false');
    const finding = expectCause(cluster, 'wn01', /not Ready: .*cni plugin not initialized/);
    expectEarlyFailure(cluster, 'wn01', `${finding.command}`);
    repair(cluster, finding);
    awaitRecovery(cluster);
  },
};

export const reinstalledControlPlane: Step = {
  title: 'status names a reinstalled control-plane node, and its repair',
  isOutage: true,
  run(cluster) {
    lab('reset', 'mn03');
    repair(cluster, expectCause(cluster, 'mn03', /reinstalled/));
  },
};
