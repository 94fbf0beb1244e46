import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { build } from '../lab/artefact.ts';
import { helm as helmArtefact, kubernetes, parts } from '../lab/artefacts.ts';
import { requireTier } from './require-tier.ts';
import type { RunEnvironment } from './resource-harness.ts';

export type HelmMajor = 3 | 4;

const helmVersions = { 3: '3.19.0', 4: '4.2.0' } as const;
const kubernetesVersion = '1.34.3';
/** Go programs then start with about a fifth less CPU time. */
const lessGarbageCollection = { GOGC: '400' };

/** A real etcd and kube-apiserver on loopback, without nodes or controllers, so no workload ever becomes ready. */
export interface ApiServer {
  readonly kubeconfig: string;
  readonly port: number;
  readonly etcdUrl: string;
  /** What scripts in `environment` see as /var/lib. */
  readonly varLib: string;
  /** For `converge` and `runOn`: helm and kubectl on PATH, and a private /var/lib and HOME. */
  environment(helm?: HelmMajor): RunEnvironment;
  /** Resolves to stdout. */
  kubectl(args: readonly string[], stdin?: string): Promise<string>;
  helm(args: readonly string[], major?: HelmMajor): Promise<string>;
  /** Calls the API without starting a process. A PATCH is a JSON merge patch. Resolves to undefined for 404. */
  call(method: string, path: string, body?: unknown): Promise<unknown>;
  stop(): Promise<void>;
}

/** Takes the programs from the lab's cache, and installs them there if they are missing. */
export async function installClusterPrograms(): Promise<Readonly<Record<'helm' | 'kubernetes' | 'etcd', string>>> {
  requireTier('servers', 'Helm or Kubernetes');
  const [helm, releases, debian] = await Promise.all([build(helmArtefact), build(kubernetes), build(parts)]);
  return { helm, kubernetes: join(releases, kubernetesVersion), etcd: join(debian, 'usr/bin/etcd') };
}

export interface ApiServerOptions {
  /** One of the lab's Kubernetes versions. */
  readonly version?: string;
  readonly flags?: readonly string[];
  /** Runs the lab's etcd 3.5. With Debian 12's 3.4, the API server does not serve consistent lists from its cache. */
  readonly labEtcd?: boolean;
}

export async function startApiServer({
  version = kubernetesVersion,
  flags = [],
  labEtcd = false,
}: ApiServerOptions = {}): Promise<ApiServer> {
  const programs = await installClusterPrograms();
  const dir = mkdtempSync(join(tmpdir(), 'konverge-api-'));
  for (const name of ['lib', 'home', 'bin']) mkdirSync(join(dir, name));
  symlinkSync(join(programs.kubernetes, 'kubectl'), join(dir, 'bin/kubectl'));
  const [port = 0, ...etcdPorts] = await freePorts(3);
  const pem = createCredentials(dir, port);
  const binaries = {
    etcd: labEtcd ? programs.etcd : '/usr/bin/etcd',
    apiServer: join(programs.kubernetes, '..', version, 'kube-apiserver'),
  };
  const processes = startProcesses(dir, binaries, port, etcdPorts, flags);
  const kubeconfig = join(dir, 'admin.conf');
  const helmDir = (major: HelmMajor): string => join(programs.helm, helmVersions[major]);
  const env = { HOME: join(dir, 'home'), KUBECONFIG: kubeconfig, ...lessGarbageCollection };
  const server: ApiServer = {
    kubeconfig,
    port,
    etcdUrl: `http://127.0.0.1:${etcdPorts[0]}`,
    varLib: join(dir, 'lib'),
    environment: (major = 3) => ({
      path: [helmDir(major), join(dir, 'bin')],
      env: { HOME: env.HOME, ...lessGarbageCollection },
      wrap: ['unshare', '-m', 'sh', '-c', 'mount --bind "$0" /var/lib && exec "$@"', join(dir, 'lib')],
    }),
    kubectl: (args, stdin) => run(join(dir, 'bin/kubectl'), args, env, stdin),
    helm: (args, major = 3) => run(join(helmDir(major), 'helm'), args, env),
    call: (method, path, body) => call({ port, ...pem, method, path }, body),
    async stop() {
      const running = processes.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
      await Promise.all(running.map((child) => (child.kill('SIGKILL') ? once(child, 'exit') : Promise.resolve([]))));
      rmSync(dir, { recursive: true, force: true });
    },
  };
  for (let tries = 0; tries < 600 && processes.every(({ exitCode }) => exitCode === null); tries += 1) {
    if (await server.call('GET', '/api/v1/namespaces/default/services/kubernetes').catch(() => undefined))
      return server;
    await sleep(200);
  }
  const log = readFileSync(join(dir, 'log'), 'utf8').slice(-2000);
  await server.stop();
  throw new Error(`the API server did not start:\n${log}`);
}

export async function freePorts(count: number): Promise<readonly number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => z.object({ port: z.number() }).parse(server.address()).port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}

interface Pem {
  readonly cert: string;
  readonly key: string;
}

/** One self-signed certificate is the CA, the server's and the administrator's. */
function createCredentials(dir: string, port: number): Pem {
  const args = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -keyout key -out cert';
  const names = ['-subj', '/O=system:masters/CN=admin', '-addext', 'subjectAltName=IP:127.0.0.1'];
  execFileSync('openssl', [...args.split(' '), ...names], { cwd: dir, stdio: 'pipe' });
  const base64 = (name: string): string => readFileSync(join(dir, name), 'base64');
  const kubeconfig = `apiVersion: v1
kind: Config
clusters:
- cluster:
    certificate-authority-data: ${base64('cert')}
    server: https://127.0.0.1:${port}
  name: test
contexts:
- context: { cluster: test, user: admin }
  name: test
current-context: test
users:
- name: admin
  user:
    client-certificate-data: ${base64('cert')}
    client-key-data: ${base64('key')}
`;
  writeFileSync(join(dir, 'admin.conf'), kubeconfig, { mode: 0o600 });
  return { cert: readFileSync(join(dir, 'cert'), 'utf8'), key: readFileSync(join(dir, 'key'), 'utf8') };
}

function startProcesses(
  dir: string,
  binaries: { readonly etcd: string; readonly apiServer: string },
  port: number,
  etcdPorts: readonly number[],
  flags: readonly string[],
): readonly ChildProcess[] {
  const [client, peer] = etcdPorts.map((etcdPort) => `http://127.0.0.1:${etcdPort}`);
  const log = openSync(join(dir, 'log'), 'a');
  const start = (program: string, args: string, extra: readonly string[] = []): ChildProcess => {
    // Under their own names, the restore tests would take them for a control plane that has not stopped.
    const alias = join(dir, `test-${basename(program)}`);
    symlinkSync(program, alias);
    // The processes end with the test process, also if that is killed.
    return spawn('setpriv', ['--pdeathsig', 'KILL', alias, ...args.split(/\s+/), ...extra], {
      cwd: dir,
      env: { ...process.env, ...lessGarbageCollection },
      stdio: ['ignore', log, log],
    });
  };
  return [
    start(
      binaries.etcd,
      `--data-dir=etcd --listen-client-urls=${client} --advertise-client-urls=${client} --listen-peer-urls=${peer}`,
    ),
    start(
      binaries.apiServer,
      `--etcd-servers=${client} --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port=${port}
      --endpoint-reconciler-type=none --tls-cert-file=cert --tls-private-key-file=key --client-ca-file=cert
      --service-account-key-file=cert --service-account-signing-key-file=key --service-account-issuer=test
      --service-cluster-ip-range=10.96.0.0/16 --allow-privileged --enable-priority-and-fairness=false
      --disable-admission-plugins=ServiceAccount,StorageObjectInUseProtection`,
      flags,
    ),
  ];
}

function run(program: string, args: readonly string[], env: NodeJS.ProcessEnv, stdin = ''): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = execFile(program, args, { env, maxBuffer: 2 ** 26 }, (error, stdout) =>
      error ? reject(error) : resolve(stdout),
    );
    child.stdin?.on('error', () => undefined).end(stdin);
  });
}

/** The first list of a new custom resource can get 429, which kubectl would retry too. */
function call(
  options: Pem & { port: number; method: string; path: string },
  body: unknown,
  retries = 10,
): Promise<unknown> {
  const headers = { 'content-type': options.method === 'PATCH' ? 'application/merge-patch+json' : 'application/json' };
  return new Promise((resolve, reject) => {
    request({ ...options, host: '127.0.0.1', ca: options.cert, headers }, (response) => {
      const status = response.statusCode ?? 0;
      const parse = (json: string): unknown => {
        if (status === 429 && options.method === 'GET' && retries > 0)
          return sleep(1000).then(() => call(options, body, retries - 1));
        if (status >= 400 && status !== 404) throw new Error(`${options.method} ${options.path}: ${json}`);
        return status === 404 ? undefined : JSON.parse(json);
      };
      text(response).then(parse).then(resolve, reject);
    })
      .on('error', reject)
      .end(body === undefined ? undefined : JSON.stringify(body));
  });
}
