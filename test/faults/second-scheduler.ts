import { ssh } from '../e2e/site.ts';
import { kubernetes, mirror, pauseImage } from '../lab/layout.ts';

/**
 * A second kube-scheduler on a worker, which konverge never restarts. It represents third-party controllers whose informer
 * caches predate a restore.
 */

const unit = 'others-scheduler';
const folder = '/run/others';
const image = `${mirror.registry}/kube-scheduler:v${kubernetes.default}`;

const configuration = `
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
clientConnection: { kubeconfig: ${folder}/kubeconfig }
leaderElection: { leaderElect: false }
profiles: [{ schedulerName: others }]
`;

export function startScheduler(): void {
  stopScheduler();
  const kubeconfig = ssh('mn01', 'cat /etc/kubernetes/admin.conf');
  const mounts = [folder, '/etc/hosts'].map((path) => `--mount type=bind,src=${path},dst=${path},options=rbind:ro`);
  ssh(
    'wn02',
    `umask 077; mkdir -p ${folder}
cat >${folder}/kubeconfig <<'END'
${kubeconfig}
END
cat >${folder}/configuration <<'END'
${configuration}
END
ctr -n others images pull --plain-http ${image} >/dev/null
systemd-run --quiet --unit=${unit} ctr -n others run --rm --net-host ${mounts.join(' ')} ${image} ${unit} \
  kube-scheduler --config ${folder}/configuration`,
  );
}

export const isSchedulerRunning = (): boolean => ssh('wn02', `systemctl is-active ${unit} || :`) === 'active';

export function stopScheduler(): void {
  ssh(
    'wn02',
    `systemctl stop ${unit} 2>/dev/null; systemctl reset-failed ${unit} 2>/dev/null
ctr -n others tasks kill -s KILL ${unit} 2>/dev/null; ctr -n others containers rm ${unit} 2>/dev/null
ctr -n others images rm ${image} >/dev/null 2>&1; ctr namespaces rm others >/dev/null 2>&1; rm -rf ${folder}`,
  );
}

/** Returns a pod for this scheduler with a host port on wn01. Only one such pod can be scheduled at a time. */
export const podWithPort = (name: string): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name },
    spec: {
      schedulerName: 'others',
      nodeSelector: { 'kubernetes.io/hostname': 'wn01' },
      containers: [{ name: 'pause', image: pauseImage, ports: [{ containerPort: 7777, hostPort: 7777 }] }],
    },
  });
