import { kubernetes, mirror, pauseImage } from '../lab/layout.ts';
import { on } from './site.ts';

/**
 * A scheduler of somebody else on a worker: a program that has watched the cluster (by informers) since before something happened to
 * it, and that nobody restarts. It places the pods that name it.
 */

const unit = 'others-scheduler';
const folder = '/run/others';
const image = `${mirror.registry}/kube-scheduler:v${kubernetes.own}`;

const configuration = `
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
clientConnection: { kubeconfig: ${folder}/kubeconfig }
leaderElection: { leaderElect: false }
profiles: [{ schedulerName: others }]
`;

export function beginScheduler(): void {
  endScheduler();
  const kubeconfig = on('mn01', 'cat /etc/kubernetes/admin.conf');
  const mounts = [folder, '/etc/hosts'].map((path) => `--mount type=bind,src=${path},dst=${path},options=rbind:ro`);
  on(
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

export const schedulerRuns = (): boolean => on('wn02', `systemctl is-active ${unit} || :`) === 'active';

export function endScheduler(): void {
  on(
    'wn02',
    `systemctl stop ${unit} 2>/dev/null; systemctl reset-failed ${unit} 2>/dev/null
ctr -n others tasks kill -s KILL ${unit} 2>/dev/null; ctr -n others containers rm ${unit} 2>/dev/null
ctr -n others images rm ${image} >/dev/null 2>&1; ctr namespaces rm others >/dev/null 2>&1; rm -rf ${folder}`,
  );
}

/** A pod that this scheduler is to place on wn01, where it needs a port for itself alone: another one like it has to be gone. */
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
