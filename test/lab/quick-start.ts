import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseDocument } from 'yaml';
import { artefactPath } from './artefact.ts';
import { kubernetes as programs } from './artefacts.ts';
import { busyboxImage, hosts, keyPath, knownHostsPath, kubernetes, network, users } from './layout.ts';
import { overrides } from './overrides.ts';

/** The README's quick start, step by step, on the lab's hosts. Used by the demo and by the end-to-end test. */

const root = resolve(import.meta.dirname, '../..');

const run = (cwd: string, program: string, args: readonly string[], input = ''): string =>
  execFileSync(program, args, { cwd, input, encoding: 'utf8', timeout: 600_000 }).trim();

/** Packs this checkout into the folder, and returns the path of the archive. */
export function pack(folder: string): string {
  mkdirSync(folder, { recursive: true });
  return join(folder, run(root, 'npm', ['pack', '--silent', '--pack-destination', folder]));
}

/** Maps the starter's example addresses to those of the lab. */
const addresses = {
  '192.0.2.0/24': network.subnet,
  '192.0.2.10': network.vip,
  '192.0.2.11': hosts.mn01.address,
  '192.0.2.12': hosts.mn02.address,
  '192.0.2.13': hosts.mn03.address,
  '192.0.2.21': hosts.wn01.address,
  '192.0.2.22': hosts.wn02.address,
};

/** The settings that a user would have in ~/.ssh/config. */
const ssh = { user: users.sudoer, identity: keyPath, knownHosts: knownHostsPath };

function edit(path: string, change: (text: string) => string): void {
  const text = readFileSync(path, 'utf8');
  writeFileSync(path, change(Object.entries(addresses).reduce((all, [from, to]) => all.replaceAll(from, to), text)));
}

function withOverrides(text: string): string {
  const document = parseDocument(text);
  for (const [key, value] of Object.entries(overrides)) document.set(key, value);
  return document.toString();
}

/** Installs konverge from `source` (an archive or a git URL) in an empty folder, runs `init`, and edits the two files. */
export function createProject(folder: string, source: string): void {
  mkdirSync(folder, { recursive: true });
  // Without --prefix, npm would install into the nearest folder above that has a package.json or node_modules.
  run(folder, 'npm', ['install', '--prefix', '.', '--silent', '--prefer-offline', '--no-audit', '--no-fund', source]);
  run(folder, 'npx', ['konverge', 'init', '.']);
  edit(join(folder, 'hosts.ts'), (text) => text.replaceAll(/address: '[\d.]+'/g, `$&, ssh: ${JSON.stringify(ssh)}`));
  edit(join(folder, 'group_vars/all.yaml'), withOverrides);
}

/** Runs kubectl on this machine with the kubeconfig that `konverge kubeconfig` wrote into the project. */
export const kubectl = (project: string, args: readonly string[], input?: string): string =>
  run(
    project,
    join(artefactPath(programs), kubernetes.default, 'kubectl'),
    ['--kubeconfig', 'kubeconfig', ...args],
    input,
  );

const pod = (name: string, nodeName: string, script: string): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { app: name } },
  spec: {
    nodeName,
    terminationGracePeriodSeconds: 0,
    containers: [
      {
        name,
        image: busyboxImage,
        command: ['sh', '-c', script],
        env: [{ name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
      },
    ],
  },
});

const workload = [
  pod('web', 'worker2', 'echo "Hello from $NODE" > /tmp/index.html && exec httpd -f -p 8080 -h /tmp'),
  pod('client', 'worker1', 'exec sleep infinity'),
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    spec: { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080 }] },
  },
];

/** Starts a web server on worker2, and returns what a pod on worker1 gets when it calls the server's Service by name. */
export function callWorkload(project: string): string {
  kubectl(project, ['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items: workload }));
  kubectl(project, ['wait', '--for=condition=Ready', '--timeout=180s', 'pod/web', 'pod/client']);
  // kube-proxy learns of the endpoint a moment after the pod is Ready. Debian's busybox crashes on `wget -T`.
  const request = 'for _ in $(seq 30); do timeout 3 wget -q -O - http://web 2>/tmp/error && exit; sleep 1; done';
  return kubectl(project, ['exec', 'client', '--', 'sh', '-c', `${request}; cat /tmp/error >&2; exit 1`]);
}
