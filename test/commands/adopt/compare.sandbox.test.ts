import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { flatten, listDifferences } from '../../../commands/adopt/compare/fields.ts';
import { unitFields } from '../../../commands/adopt/compare/units.ts';
import { adoptionGuard } from '../../../commands/adopt/guard.ts';
import { splitWords } from '../../../commands/adopt/read/unit-file.ts';
import { refusedForFindings } from '../../../lib/core/errors.ts';
import { deepMerge } from '../../../lib/internal.ts';
import { formatFailureLine } from '../../../lib/report/failure.ts';
import { issueCa } from '../../support/company-ca.ts';
import { debugPod, drainOutput } from '../../support/drain-outputs.ts';
import { answerDryRuns } from '../../support/named-probes.ts';
import { discoverStub, type StubCluster, stubCluster, stubKubespray } from './stub-cluster.ts';

const runtimeUnit = '/lib/systemd/system/containerd.service';
const kubeletUnit = '/etc/systemd/system/kubelet.service';
const hostsToml = '/etc/containerd/certs.d/docker.io/hosts.toml';
const repository = '/etc/apt/sources.list.d/kubernetes.list';
const memberCertificate = '/etc/ssl/etcd/ssl/member-cp.pem';
const manifest = (pod: string) => `/etc/kubernetes/manifests/${pod}.yaml`;

const certificatePem = (days: number, names = ['cp']): string =>
  issueCa('test', undefined, { days, extensions: [`subjectAltName=${names.map((name) => `DNS:${name}`).join()}`] })
    .certificate;

const memberPem = certificatePem(36_500, ['cp', 'worker', 'etcd.kube-system']);

/** Gives cp a harmless version of each file that is replaced. */
function withReplacedFiles(cluster: StubCluster): StubCluster {
  const { files, survey } = cluster.cp;
  Object.assign(survey, {
    runtimeUnit,
    timeSources: 'pool 2.pool.example iburst',
    runtimeSpec: 'ociVersion: 1.2.0',
    kubeletOverrides: `${kubeletUnit}\n/etc/default/kubelet`,
    repositories: repository,
  });
  Object.assign(files, {
    [runtimeUnit]: '[Service]\nExecStart=/usr/bin/containerd\nLimitNOFILE=infinity\n',
    [kubeletUnit]: '[Unit]\nAfter=containerd.service\n[Service]\nExecStart=/usr/local/bin/kubelet $KUBELET_ARGS\n',
    [hostsToml]: 'server = "https://docker.io"\n[host."https://mirror.example"]\n',
    [repository]: 'deb https://packages.example/core:/stable:/v1.34/deb/ /\n',
    '/etc/default/kubelet': 'KUBELET_EXTRA_ARGS=\n',
    '/var/lib/kubelet/kubeadm-flags.env': 'KUBELET_KUBEADM_ARGS=""\n',
    '/etc/containerd/cri-base.json': 'ociVersion: 1.1.0\n',
    '/etc/systemd/system/etcd.service': '[Service]\nUser=root\nLimitNOFILE=40000\n',
    '/etc/chrony/chrony.conf': 'pool 2.pool.example iburst\nmakestep 1 3\nleapsectz right/UTC\n',
    '/etc/chrony/conf.d/own.conf': '',
    '/etc/crictl.yaml': 'runtime-endpoint: unix:///var/run/containerd/containerd.sock\n',
    '/etc/nerdctl/nerdctl.toml': 'namespace = "k8s.io"\n',
  });
  if (files['/etc/etcd.env'] === undefined) return cluster;
  files['/etc/etcd.env'] += `\nETCD_CERT_FILE=${memberCertificate}\n`;
  files[memberCertificate] = memberPem;
  return cluster;
}

type Edit = (cluster: StubCluster) => unknown;

/** Discovers the cluster and then edits it. Returns a function that lists the refusals with these accepted words. */
async function prepare(edit: Edit, { create = stubKubespray, vars = {} } = {}) {
  const cluster = withReplacedFiles(create());
  const { hosts } = (await discoverStub(cluster, vars)).inventory;
  edit(cluster);
  return async (...accepted: string[]) =>
    (await adoptionGuard(accepted).check({ hosts, read: cluster.read })).map(
      ({ message, fix }) => `${message}; ${fix}`,
    );
}

const append =
  (path: string, line: string): Edit =>
  ({ cp }) => {
    cp.files[path] = `${cp.files[path] ?? expect.unreachable(path)}\n${line}\n`;
  };

const editObject =
  (index: number, change: Record<string, unknown>): Edit =>
  ({ addons }) => {
    addons[index] = deepMerge(addons[index] ?? {}, change);
  };

const podSpec = (spec: object) => ({ spec: { template: { spec } } });

describe('an unknown line', () => {
  it.each([stubCluster, stubKubespray])('is the only cause of a refusal: %o', async (create) => {
    expect((await discoverStub(withReplacedFiles(create()))).obstacles).toEqual([]);
    expect(await (await prepare(() => {}, { create }))()).toEqual([]);
  });

  it("in kubeadm-flags.env counts on Kubespray's nodes only if their unit reads that file", async () => {
    const flagsFile = '/var/lib/kubelet/kubeadm-flags.env';
    const addFlag = append(flagsFile, 'KUBELET_X="--pod-infra-container-image=pause"');
    expect(await (await prepare(addFlag))()).toEqual([]);
    const edits = [addFlag, append(kubeletUnit, `EnvironmentFile=-${flagsFile}`)];
    const check = await prepare((cluster) => edits.map((edit) => edit(cluster)));
    expect(await check()).toEqual([expect.stringContaining('would lose --pod-infra-container-image')]);
  });

  it.each<[path: string, line: string, word: string, create?: typeof stubCluster]>([
    [manifest('kube-apiserver'), '  hostPID: true', 'kube-apiserver.hostPID'],
    [manifest('kube-controller-manager'), '  dnsPolicy: Default', 'kube-controller-manager.dnsPolicy'],
    [manifest('kube-scheduler'), 'metadata: { labels: { team: hunter2 } }', 'kube-scheduler.metadata'],
    [manifest('etcd'), '  priority: 5', 'etcd.priority', stubCluster],
    ['/etc/kubernetes/kubelet-config.yaml', 'surprise: 1', 'kubeadm.kubelet.surprise'],
    ['/var/lib/kubelet/config.yaml', 'port: 10251', 'kubelet.port', stubCluster],
    ['/etc/kubernetes/kubelet.env', 'HTTPS_PROXY=http://me:hunter2@proxy', 'kubelet.service.Environment'],
    [
      '/var/lib/kubelet/kubeadm-flags.env',
      'KUBELET_X="--provider-id hunter2"',
      'kubelet.service.provider-id',
      stubCluster,
    ],
    ['/etc/default/kubelet', 'PEM="first\nhunter2=="', 'kubelet.service.Environment'],
    ['/etc/default/kubelet', 'hunter2', 'kubelet.service.content'],
    ['/etc/etcd.env', 'ETCD_AUTH_TOKEN=hunter2', 'etcd.extraArgs.auth-token'],
    ['/etc/default/kubelet', 'GOGC=50', 'kubelet.service.Environment'],
    [kubeletUnit, 'ExecStartPre=/usr/bin/login hunter2', 'kubelet.service.ExecStartPre'],
    [kubeletUnit, '[Unit]\nWants=rpc-statd.service', 'kubelet.service.Wants'],
    [runtimeUnit, 'CPUAffinity=0-3', 'containerd.service.CPUAffinity'],
    [runtimeUnit, 'LimitMEMLOCK=infinity', 'containerd.service.LimitMEMLOCK'],
    [runtimeUnit, 'Environment="A=hunter2"', 'containerd.service.Environment'],
    [runtimeUnit, 'surprise hunter2', 'containerd.service.surprise'],
    ['/etc/containerd/config.toml', 'surprise = 1', 'containerd.extra'],
    [
      '/etc/containerd/config.toml',
      '[plugins."io.containerd.cri.v1.images".registry.configs.a.auth]\npassword = "hunter2"',
      'containerd.registry',
    ],
    ['/etc/containerd/cri-base.json', 'hooks: { prestart: [{ path: /opt/hook }] }', 'containerd.spec.hooks'],
    [hostsToml, 'header = { authorization = "hunter2" }', 'hosts.toml.host'],
    [hostsToml, '[host."https://me:hunter2@other.example"]\nca = "/etc/ca.crt"', 'hosts.toml.host'],
    ['/etc/etcd.env', 'GOMAXPROCS=2', 'etcd.env.Environment'],
    [
      '/etc/etcd.env',
      'ETCD_LISTEN_CLIENT_URLS=https://10.0.0.1:2379,https://10.9.0.1:2379,https://127.0.0.1:2379',
      'etcd.env.listen-client-urls',
    ],
    ['/etc/systemd/system/etcd.service', 'Nice=-5', 'etcd.service.Nice'],
    ['/etc/chrony/chrony.conf', 'refclock PHC /dev/ptp0', 'chrony.refclock'],
    ['/etc/chrony/conf.d/own.conf', 'allow 10.0.0.0/8', 'chrony.allow'],
    ['/etc/crictl.yaml', 'pull-image-on-create: true', 'crictl.pull-image-on-create'],
    ['/etc/crictl.yaml', 'token: [hunter2', 'crictl.content'],
    ['/etc/nerdctl/nerdctl.toml', 'data_root = "/data"', 'nerdctl.data_root'],
    [repository, 'deb https://me:hunter2@tools.example/apt stable main', 'repository.tools'],
  ])('in %s is named: %s', async (path, line, word, create = stubKubespray) => {
    const check = await prepare(append(path, line), { create });
    const refusals = await check();
    expect(new Set(refusals.map((text) => /--accept (\S+)$/.exec(text)?.[1]))).toEqual(new Set([word]));
    // A setting that discovery knows is named by its var.
    expect(refusals[0]).toContain(/^kubeadm\.|\.extra/.test(word) ? word : path);
    expect(refusals.join()).not.toContain('hunter2');
    expect(await check(word)).toEqual([]);
  });

  it.each<[message: string, edit: Edit]>([
    [
      'the Deployment coredns would lose nodeSelector.pool in the next upgrade',
      editObject(0, podSpec({ nodeSelector: { pool: 'a' } })),
    ],
    ['the DaemonSet kube-proxy would lose hostPID (true)', editObject(1, podSpec({ hostPID: true }))],
    [
      'the Service kube-dns would lose trafficDistribution',
      editObject(2, { spec: { trafficDistribution: 'PreferClose' } }),
    ],
    ['the ConfigMap coredns would lose hosts', editObject(3, { data: { hosts: '10.0.0.9 db' } })],
    [
      'the ConfigMap coredns would change forward from 10.0.0.53 to /etc/resolv.conf',
      editObject(3, { data: { Corefile: '.:53 {\nforward . 10.0.0.53\n}' } }),
    ],
    ['the ConfigMap kube-proxy would lose extra', editObject(4, { data: { extra: '' } })],
    [
      'the ConfigMap kubeadm-config would lose scheduler.extraArgs.v (4)',
      ({ stored }) => Object.assign(stored, { scheduler: { extraArgs: [{ name: 'v', value: '4' }] } }),
    ],
    [
      '/etc/kubernetes/pki/front-proxy-client.crt would change days from 3649 to 365 in the next renew',
      ({ cp }) => (cp.files['/etc/kubernetes/pki/front-proxy-client.crt'] = certificatePem(3650)),
    ],
    [
      `${memberCertificate} would lose name (etcd.example.com)`,
      ({ cp }) => (cp.files[memberCertificate] = certificatePem(36_500, ['cp', 'etcd.example.com'])),
    ],
  ])('in an object or a certificate is named: %s', async (message, edit) => {
    expect(await (await prepare(edit))()).toEqual([expect.stringContaining(message)]);
  });

  it('in the Corefile is no difference, because kubeadm then keeps the file', async () => {
    const edit = editObject(3, { data: { Corefile: '.:53 {\nlog\nforward . 10.0.0.53\n}' } });
    expect(await (await prepare(edit))()).toEqual([]);
  });

  it('is listed by init --from too', async () => {
    const cluster = withReplacedFiles(stubCluster());
    append(runtimeUnit, 'CPUAffinity=0-3')(cluster);
    expect((await discoverStub(cluster)).obstacles).toEqual([expect.stringContaining('would lose CPUAffinity (cp)')]);
  });

  it('is accepted with the name of its file', async () => {
    const check = await prepare(append(kubeletUnit, 'ExecStartPre=/bin/true\nNice=1'));
    expect(await check()).toHaveLength(2);
    expect(await check('kubelet.service')).toEqual([]);
  });
});

describe("the project's vars", () => {
  it('remove a difference', async () => {
    const edit = append('/etc/chrony/conf.d/own.conf', 'allow 10.0.0.0/8');
    expect(
      await (await prepare(edit, { vars: { chrony: { pools: ['a.example'], allow: ['10.0.0.0/8'] } } }))(),
    ).toEqual([]);
  });

  it('may not shorten the certificates of etcd silently', async () => {
    const check = await prepare(() => {}, { vars: { etcd: { certificateDays: 365 } } });
    expect(await check()).toEqual([expect.stringContaining('would change days from 36499 to 365')]);
  });

  it('may add settings', async () => {
    const vars = { kubeadm: { kubelet: { podPidsLimit: 99 }, kubeletExtraArgs: { v: '3' } } };
    expect(await (await prepare(() => {}, { vars }))()).toEqual([]);
  });
});

it("keeps the IP filter of the kubelet's unit", async () => {
  const check = await prepare(append(kubeletUnit, 'IPAddressDeny=any\nIPAddressAllow=localhost 10.0.0.0/24'));
  expect(await check()).toEqual([]);
});

describe('a node that needs a drain', () => {
  const vars = { versions: { containerd: '2.2.7' } };
  const withBarePod: Edit = ({ outputs }) =>
    Object.assign(outputs, {
      'drain-state': (_: string, script: string) => drainOutput(script.includes('nodeName=worker') ? [debugPod] : []),
    });

  it('is refused by the guard if a pod has no controller', async () => {
    expect(await (await prepare(withBarePod, { vars }))()).toEqual([
      expect.stringContaining('worker has pods without a controller: default/debug'),
    ]);
  });

  it('is refused by the guard if a webhook rejects its cordon', async () => {
    const withWebhook: Edit = ({ outputs }) =>
      Object.assign(outputs, {
        'drain-state': drainOutput(),
        'dry-runs': answerDryRuns('/nodes/worker', 'failed calling webhook "a.example"'),
      });
    expect(await (await prepare(withWebhook, { vars }))()).toContainEqual(
      expect.stringContaining('an update of Node worker: failed calling webhook "a.example"'),
    );
  });

  it('is not refused if such pods may be deleted, or if the runtime stays', async () => {
    const deleting = { ...vars, drain: { deleteUnmanagedPods: true } };
    expect(await (await prepare(withBarePod, { vars: deleting }))()).toEqual([]);
    expect(await (await prepare(withBarePod))()).toEqual([]);
  });
});

it('separates the refusals of one host where they share a line', () => {
  const findings = ['a would lose env', 'b would lose Nice'].map((message) => ({ host: 'cp', message, fix: '' }));
  expect(formatFailureLine(refusedForFindings(findings))).toBe('a would lose env; b would lose Nice');
});

it('finds a difference in any document that gets a further value, and none in an equal one', async () => {
  const compare = (before: unknown, after: unknown) =>
    listDifferences({ id: 'a', name: 'a', before: flatten(before), after: flatten(after) });
  await fc.assert(
    fc.property(fc.jsonValue(), fc.oneof(fc.string(), fc.integer(), fc.boolean()), (rest, value) => {
      expect(compare({ rest }, structuredClone({ rest }))).toEqual([]);
      expect(compare({ rest, own: [{ value }] }, { rest })).toMatchObject([{ key: 'own.value', from: String(value) }]);
    }),
    { seed: 1 },
  );
});

it("reads any quoted words of a unit's line", async () => {
  const quote = (word: string) => `"${word.replaceAll(/["\\]/g, '\\$&').replaceAll('%', '%%')}"`;
  await fc.assert(
    fc.property(fc.array(fc.string()), (values) => {
      expect(splitWords(values.map(quote).join(' '))).toEqual(values);
      const line = values.map((value, i) => quote(`V${i}=<${value}>`)).join(' \\\n ');
      expect(unitFields(`[Service]\nEnvironment=${line}\n`)).toEqual(
        values.map((value, i) => [`Environment.V${i}`, `<${value}>`]),
      );
    }),
    { seed: 1 },
  );
});
