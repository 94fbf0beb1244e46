import { expect } from 'vitest';
import { ssh } from '../../e2e/site.ts';
import { busyboxImage, type ContainerName } from '../../lab/layout.ts';

/** Two applications without a disruption budget, which no drain may take down. */

export interface Applications {
  /** A control-plane node that stays up. It counts the Ready replicas, and calls the Service. */
  readonly observer: ContainerName;
  /** Each replica of the StatefulSet can only return to its own node, as with a local volume. */
  readonly databaseNodes: readonly [ContainerName, ContainerName];
  /** The two replicas of the Deployment move between these. */
  readonly frontendNodes: readonly ContainerName[];
  /** How long a replica of the StatefulSet takes to start. */
  readonly startSeconds: number;
}

const namespace = 'applications';
const hostname = 'kubernetes.io/hostname';

const kubectl = ({ observer }: Applications, args: string, input?: string): string =>
  ssh(observer, `kubectl --kubeconfig /etc/kubernetes/admin.conf -n ${namespace} ${args}`, input);

const container = (name: string, script: string) => ({ name, image: busyboxImage, command: ['sh', '-c', script] });

function twoReplicas(app: string, nodes: readonly string[], spec: object) {
  const selector = { matchLabels: { app } };
  const required = 'requiredDuringSchedulingIgnoredDuringExecution';
  const affinity = {
    nodeAffinity: {
      [required]: { nodeSelectorTerms: [{ matchExpressions: [{ key: hostname, operator: 'In', values: nodes }] }] },
    },
    podAntiAffinity: { [required]: [{ labelSelector: selector, topologyKey: hostname }] },
  };
  const tolerations = [{ key: 'node-role.kubernetes.io/control-plane', operator: 'Exists' }];
  // Pods without a token need no restart for rotate-ca.
  const common = { affinity, tolerations, automountServiceAccountToken: false };
  return { replicas: 2, selector, template: { metadata: { labels: { app } }, spec: { ...common, ...spec } } };
}

export function addApplications(applications: Applications): void {
  const { databaseNodes, frontendNodes, startSeconds } = applications;
  const database = twoReplicas('database', databaseNodes, {
    terminationGracePeriodSeconds: 1,
    initContainers: startSeconds === 0 ? [] : [container('recover', `sleep ${startSeconds}`)],
    containers: [container('database', 'exec sleep infinity')],
  });
  const frontend = twoReplicas('frontend', frontendNodes, {
    // As process 1, httpd ignores SIGTERM. So it serves until kube-proxy has removed its endpoint.
    terminationGracePeriodSeconds: 4,
    containers: [container('frontend', 'echo ok >/tmp/index.html && exec httpd -f -p 8080 -h /tmp')],
  });
  const object = (apiVersion: string, kind: string, name: string, spec: object) => ({
    apiVersion,
    kind,
    metadata: { name },
    spec,
  });
  const items = [
    object('v1', 'Namespace', namespace, {}),
    object('apps/v1', 'StatefulSet', 'database', {
      ...database,
      serviceName: 'database',
      podManagementPolicy: 'Parallel',
    }),
    object('apps/v1', 'Deployment', 'frontend', frontend),
    object('v1', 'Service', 'frontend', { selector: { app: 'frontend' }, ports: [{ port: 80, targetPort: 8080 }] }),
  ];
  kubectl(applications, 'apply -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
}

export const awaitApplications = (applications: Applications): string =>
  kubectl(
    applications,
    "wait --timeout=180s '--for=jsonpath={.status.readyReplicas}=2' statefulset/database deployment/frontend",
  );

const unit = 'application-client';

/** Each request has a new connection and is not retried. A count that cannot be read is left out. */
const script = (address: string): string => `
umask 077; cd /run
field() { sed -n "s/^ *$1: //p" /etc/kubernetes/admin.conf; }
field certificate-authority-data | base64 -d >${unit}.ca
{ field client-certificate-data | base64 -d; field client-key-data | base64 -d; } >${unit}.client
apps=$(field server)/apis/apps/v1/namespaces/${namespace}
while sleep 1; do
  curl -sf -m 3 -A test --cacert ${unit}.ca --cert ${unit}.client $apps/statefulsets/database $apps/deployments/frontend |
    awk -F'"' '/}$/ { print $4, match($0, /"readyReplicas":[0-9]/) ? substr($0, RSTART + 16, 1) : 0 }'
done >${unit}.counts &
while sleep 0.5; do
  curl -s -m 3 -o /dev/null -w '%{http_code} %{errormsg}\\n' http://${address}
done >${unit}.log
`;

/** Expects that both applications have a Ready replica throughout an operation. Prints the client's failed requests. */
export async function expectAvailability(
  applications: Applications,
  title: string,
  operation: () => unknown,
): Promise<void> {
  const { observer } = applications;
  awaitApplications(applications);
  const address = kubectl(applications, 'get service frontend -o jsonpath={.spec.clusterIP}');
  const start = `systemctl stop ${unit} 2>/dev/null; systemd-run --quiet --collect --unit=${unit} sh /run/${unit}.sh`;
  ssh(observer, `cat >/run/${unit}.sh; ${start}`, script(address));
  try {
    await operation();
  } finally {
    ssh(observer, `systemctl stop ${unit}; rm -f /run/${unit}.client`);
  }
  const readLines = (extension: string) => ssh(observer, `cat /run/${unit}.${extension}`).split('\n');
  const [counts, requests] = [readLines('counts'), readLines('log')];
  const lowestOf = (kind: string): number =>
    Math.min(...counts.filter((line) => line.startsWith(kind)).map((line) => Number(line.split(' ')[1])));
  const lowest = { StatefulSet: lowestOf('StatefulSet'), Deployment: lowestOf('Deployment') };
  const failed = requests.filter((line) => !line.startsWith('200'));
  const summary = {
    lowestReady: lowest,
    requests: requests.length,
    failed: failed.length,
    errors: [...new Set(failed)],
  };
  process.stdout.write(`${title}, applications: ${JSON.stringify(summary)}\n`);
  for (const [kind, count] of Object.entries(lowest))
    expect(count, `the lowest Ready count of the ${kind}`).toBeOneOf([1, 2]);
  expect(failed.length, 'failed requests to the Service').toBeLessThan(requests.length / 2);
}
