import { join } from 'node:path';
import { adoptionGuard } from '../../../commands/adopt/guard.ts';
import { type Probe, type Script, sh } from '../../../lib/index.ts';
import { controlPlaneTaint } from '../../../roles/node-metadata/vars.ts';
import { type ApiServer, installClusterPrograms } from '../../support/api-server.ts';
import { runOn } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';
import { discoverStub } from './stub-cluster.ts';

/**
 * The files of a cluster without its processes. Each host is a sandbox in which the real probes, kubeadm and containerd
 * run, and kubectl reaches a real API server. systemctl, dpkg, ctr, runc, etcd and uname are stubs.
 */

export const addresses = { cp: '10.0.0.1', worker: '10.0.0.2', member: '10.0.0.3' } as const;

/** Drops the host's kubeconfig and server from the arguments. */
const kubectlStub = (program: string, { kubeconfig }: ApiServer) => `skip=
for word; do
  shift
  if [ -n "$skip" ]; then skip=; elif [ "$word" = --kubeconfig ] || [ "$word" = --server ]; then skip=1; else set -- "$@" "$word"; fi
done
exec ${program} --kubeconfig ${kubeconfig} "$@"`;

/** The "process ID" of the kubelet leads from /proc to a file with its arguments. */
const systemctlStub = `case $* in
  *MainPID*) echo "..$MEMORY" ;;
  *FragmentPath*) echo /etc/systemd/system/containerd.service ;;
  is-active*) exit 3 ;;
esac`;

export const runtimeSpec = {
  ociVersion: '1.2.0',
  process: { rlimits: [{ type: 'RLIMIT_NOFILE', hard: 1024, soft: 1024 }] },
};

async function createHost(server: ApiServer, version: string, name: keyof typeof addresses) {
  const programs = await installClusterPrograms();
  const box = await sandbox({ layers: ['/usr/local/bin'] });
  await box.stub('kubeadm', `GOGC=400 exec ${join(programs.kubernetes, '..', version, 'kubeadm')} "$@"`);
  await box.stub('kubectl', kubectlStub(join(programs.kubernetes, 'kubectl'), server));
  await box.stub('containerd', `exec ${join(programs.etcd, '../containerd')} "$@"`);
  await box.stub('systemctl', systemctlStub);
  await box.stub('ctr', `echo '${JSON.stringify(runtimeSpec)}'`);
  await box.stub('dpkg', 'exit 1');
  await box.stub('runc', 'echo runc version 1.3.6');
  await box.stub('uname', `echo ${name}`);
  async function run(script: Script): Promise<Buffer> {
    const { code, stdout, stderr } = await runOn('dash', script, box.environment);
    if (code !== 0) throw new Error(`a script failed on ${name}: ${stderr.toString()}`);
    return stdout;
  }
  return {
    ...box,
    run,
    /** Records the arguments of a running kubelet, which may use the variables of an environment file. */
    startKubelet: (environment: string, args: Script) =>
      run(sh`. ${environment} && printf '%s\0' kubelet ${args} >"$MEMORY/cmdline"`),
  };
}

const deleteAll = (server: ApiServer) =>
  Promise.all(
    [
      '/api/v1/nodes',
      '/api/v1/namespaces/kube-system/configmaps',
      '/api/v1/namespaces/kube-public/configmaps',
      '/api/v1/namespaces/kube-system/services/kube-dns',
      '/apis/apps/v1/namespaces/kube-system/deployments',
      '/apis/apps/v1/namespaces/kube-system/daemonsets',
    ].map((path) => server.call('DELETE', path)),
  );

/** Empties the API server, and registers the Nodes cp and worker. The host `member` is not a Node. */
export async function sandboxCluster(server: ApiServer, version: string) {
  await deleteAll(server);
  await server.call('POST', '/api/v1/namespaces/kube-public/configmaps', { metadata: { name: 'cluster-info' } });
  for (const name of ['cp', 'worker'] as const) {
    await server.call('POST', '/api/v1/nodes', {
      metadata: { name, labels: { 'kubernetes.io/hostname': name } },
      spec: { taints: name === 'cp' ? [controlPlaneTaint] : [] },
      status: {
        addresses: [{ type: 'InternalIP', address: addresses[name] }],
        conditions: [{ type: 'Ready', status: 'True' }],
        nodeInfo: { kubeletVersion: `v${version}`, containerRuntimeVersion: 'containerd://2.1.9' },
      },
    });
  }
  const hosts = {
    cp: await createHost(server, version, 'cp'),
    worker: await createHost(server, version, 'worker'),
    member: await createHost(server, version, 'member'),
  };
  async function read<State>(host: string, probe: Probe<State>): Promise<State> {
    const name = (['cp', 'worker', 'member'] as const).find((each) => each === host || addresses[each] === host);
    if (name === undefined) throw new Error(`${host} is not a host of the cluster`);
    return probe.parse(await hosts[name].run(probe.script));
  }
  return {
    ...hosts,
    /** Runs phases of `kubeadm init` on cp. Those that need an API get the test's server. */
    async runKubeadm(config: string, phases: readonly string[]) {
      for (const phase of phases) {
        const kubeconfig = /^(?:upload-config|addon)/.test(phase) ? ['--kubeconfig', server.kubeconfig] : [];
        await hosts.cp.run(sh`kubeadm init phase ${phase.split(' ')} --config ${config} ${kubeconfig}`);
      }
    },
    /** Discovers and validates the project. `listRefusals` then runs the guard of `adopt` with it. */
    async discover() {
      const project = await discoverStub({ read });
      const context = { hosts: project.inventory.hosts, read };
      const listRefusals = async () =>
        (await adoptionGuard([]).check(context)).map(({ host, message }) => `${host}: ${message}`);
      return { ...project, listRefusals };
    },
  };
}
