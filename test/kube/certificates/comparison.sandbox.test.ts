import assert from 'node:assert';
import { createPrivateKey, createPublicKey, generateKeyPairSync } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { findPkiFaults } from '../../../kube/certificates/comparison.ts';
import type { PkiLayout } from '../../../kube/certificates/pki.ts';
import { getLeafRepair, getSharedRepair } from '../../../kube/certificates/pki-repairs.ts';
import { rotationMarker } from '../../../kube/paths.ts';
import { memoize } from '../../../lib/internal.ts';
import { issueCa } from '../../support/company-ca.ts';
import {
  createCluster,
  firstCertificate,
  issueLeaf,
  type PkiFiles,
  pairFiles,
  readPki,
  serviceAccountFiles,
} from '../../support/pki-files.ts';

const root = issueCa('company root');
const ca = issueCa('kubernetes', root);
const issueNode = createCluster(ca);
const [cp1, cp2, cp3] = [issueNode('10.0.0.1'), issueNode('10.0.0.2'), issueNode('10.0.0.3')];
const foreign = createCluster()('10.0.0.3');

const pick = (files: PkiFiles, pattern: RegExp) =>
  Object.fromEntries(Object.entries(files).filter(([path]) => pattern.test(path)));
const without = (pattern: RegExp) =>
  Object.fromEntries(Object.keys(pick(cp1, pattern)).map((path) => [path, undefined]));

const readOnce = memoize((files: PkiFiles) => readPki(files), JSON.stringify);

/** The nodes are n1 at 10.0.0.1, and so on. Returns each fault with its repair. */
async function diagnose(trees: readonly PkiFiles[], layout: PkiLayout = 'stacked') {
  const nodes = await Promise.all(
    trees.map(async (files, i) => {
      const { pki = assert.fail('not compared') } = await (layout === 'stacked'
        ? readOnce(files)
        : readPki(files, layout));
      return { ...pki, name: `n${i + 1}`, address: `10.0.0.${i + 1}` };
    }),
  );

  return nodes.flatMap((node) => {
    const faults = findPkiFaults(node, nodes);
    return [
      ...faults.shared.map((fault) => ({ ...fault, ...getSharedRepair(node, fault) })),
      ...faults.leaves.map((fault) => ({ ...fault, ...getLeafRepair(faults, fault) })),
    ].map(({ message, fix, command }) => ({
      message: `${node.name}: ${message.replaceAll('/etc/kubernetes/pki/', '')}`,
      fix,
      command,
    }));
  });
}

const reissue = 'npx konverge site --tags kubeadm-files -e kubeadm.repairDrift=true --limit n3';
const copy = (files: string) =>
  `ssh 10.0.0.1 sudo tar -C /etc/kubernetes/pki -chf - ${files} | ssh 10.0.0.3 sudo tar -C /etc/kubernetes/pki --backup=numbered -xf - && npx konverge renew --force --limit n3`;

describe.each(Object.keys(cp3))('%s', (file) => {
  const isShared = cp1[file] === cp3[file];
  const damages = {
    'is that of another cluster': foreign[file],
    'is cut off': cp3[file]?.slice(0, 100),
    ...(!isShared && { 'is that of another node': cp1[file] }),
    // Without its key, a CA is an external one.
    ...(!file.endsWith('ca.key') && { 'is missing': undefined, 'is empty': '' }),
  };

  test.each(Object.entries(damages))('is the only fault if it %s', async (_, content) => {
    expect(content).not.toBe(cp3[file]);
    expect(await diagnose([cp1, cp2, { ...cp3, [file]: content }])).toMatchObject([
      {
        message: expect.stringMatching(new RegExp(`^n3: (.* )?${file}`)),
        command: expect.stringMatching(isShared ? `^ssh 10.0.0.1 .* ${file} ` : `^${reissue}$`),
      },
    ]);
  });
});

test.each([
  ['etcd/peer', cp1, 'etcd/peer.crt is not valid for 10.0.0.3', reissue],
  [
    'etcd/server',
    pairFiles('etcd/server', { certificate: cp3['etcd/peer.crt'] ?? '', key: cp3['etcd/peer.key'] ?? '' }),
    'etcd/server.crt is not valid for 127.0.0.1',
    reissue,
  ],
  ['apiserver', foreign, 'apiserver.crt was not signed by ca.crt', reissue],
  ['front-proxy-client', foreign, 'front-proxy-client.crt was not signed by front-proxy-ca.crt', reissue],
  ['sa', foreign, 'sa.pub and sa.key differ from those of n1, n2', copy('sa.pub sa.key')],
  ['ca', foreign, 'ca.crt and ca.key differ from those of n1, n2', copy('ca.crt ca.key')],
])('both files of %s are replaced', async (name, source, message, command) => {
  const damaged = { ...cp3, ...pick(source, new RegExp(`^${name}\\.`)) };
  expect(await diagnose([cp1, cp2, damaged])).toMatchObject([{ message: `n3: ${message}`, command }]);
});

describe('which node is wrong', () => {
  test('is unknown with two service account keys on two nodes, so no command overwrites one', async () => {
    expect(await diagnose([cp1, { ...cp2, ...serviceAccountFiles() }])).toMatchObject([
      { message: 'n1: sa.pub and sa.key differ from those of n2', command: undefined },
      { message: 'n2: sa.pub and sa.key differ from those of n1', command: undefined },
    ]);
  });

  test('follows from the certificates that a CA has signed, even against a majority', async () => {
    const wrong = pick(foreign, /^ca\./);
    const faults = await diagnose([{ ...cp1, ...wrong }, { ...cp2, ...wrong }, cp3]);
    expect(faults.map(({ message, command }) => [message.slice(0, 2), command?.slice(0, 12)])).toEqual([
      ['n1', 'ssh 10.0.0.3'],
      ['n2', 'ssh 10.0.0.3'],
    ]);
  });

  test("a single node's certificates are not issued again by a CA that has signed none of them", async () => {
    expect(await diagnose([{ ...cp1, ...pick(foreign, /^ca\./) }])).toMatchObject([
      { message: 'n1: ca.crt has not signed apiserver.crt, apiserver-kubelet-client.crt', command: undefined },
    ]);
  });

  test("a single node's only certificate of a CA says nothing about that CA if it does not match its key", async () => {
    expect(await diagnose([{ ...cp1, ...pick(foreign, /^front-proxy-client\.crt/) }])).toMatchObject([
      { message: expect.stringContaining('does not match'), command: expect.stringContaining('kubeadm-files') },
    ]);
  });

  test('a worker is compared only with a CA that works', async () => {
    const worker = (files: PkiFiles) => pick(files, /^ca\.crt/);
    expect(await diagnose([cp1, worker(cp1), worker(foreign)])).toMatchObject([
      {
        message: 'n3: ca.crt differs from that of n1',
        command: expect.stringMatching(/-chf - ca\.crt \| .* && ssh 10.0.0.3 sudo systemctl restart kubelet$/),
      },
    ]);
    expect(await diagnose([{ ...cp1, ...worker(foreign) }, worker(cp1)])).toMatchObject([
      { message: 'n1: ca.key does not match ca.crt' },
    ]);
  });

  test('a key that the others do not accept is named, although its own sa.pub has theirs too', async () => {
    const added = serviceAccountFiles();
    const damaged = { ...cp3, ...added, 'sa.pub': cp3['sa.pub'] + added['sa.pub'] };
    expect(await diagnose([cp1, cp2, damaged])).toMatchObject([{ message: 'n3: sa.key differs from that of n1, n2' }]);
  });
});

test.each([
  ['differs', pick(foreign, /^etcd\/ca\.key/), 'repair its CA first'],
  ['is external', without(/^ca\.key/), 'get a new certificate and key from your CA'],
])('no command issues a certificate if a CA %s', async (_, files, fix) => {
  const faults = await diagnose([cp1, cp2, { ...cp3, ...files, ...pick(cp1, /^etcd\/peer/) }]);
  expect(faults.at(-1)).toMatchObject({ fix: expect.stringContaining(fix), command: undefined });
});

describe('no fault', () => {
  const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const extra = serviceAccountFiles()['sa.pub'];
  const pem = (key: string | undefined, type: 'pkcs1' | 'sec1') =>
    createPrivateKey(key ?? '').export({ type, format: 'pem' });
  const rsaFiles = serviceAccountFiles(rsa);
  const supplied = issueLeaf(issueCa('department', ca), '10.0.0.3', 'fd00::3');
  const pair = { privateKey: createPrivateKey(ca.key), publicKey: createPublicKey(ca.key) };

  test.each<[string, PkiFiles, PkiFiles?]>([
    ['in a healthy cluster', {}],
    ['with external CAs', without(/ca\.key/), without(/ca\.key/)],
    ['if only one node lacks the keys of the CAs', without(/ca\.key/)],
    [
      'with a supplied certificate of an intermediate CA',
      { 'apiserver.crt': supplied.certificate, 'apiserver.key': supplied.key },
    ],
    ['with the client certificates of another node', pick(cp1, /-client\./)],
    ['with a bundle in another order', { 'ca.crt': root.certificate + cp3['ca.crt'] }, { 'ca.crt': ca.certificate }],
    [
      'with a bundle of an external CA on one node',
      { ...without(/^ca\.key/), 'ca.crt': root.certificate + cp3['ca.crt'] },
    ],
    [
      'with a CA that was issued again for its key',
      { 'ca.crt': issueCa('kubernetes', undefined, { pair }).certificate },
    ],
    ['with several keys in sa.pub', { 'sa.pub': extra + cp3['sa.pub'] }],
    ['with a private key in sa.pub', { 'sa.pub': cp3['sa.key'] }],
    [
      'with a certificate in sa.pub',
      { 'sa.pub': issueCa('sa', undefined, { pair: rsa }).certificate, 'sa.key': rsaFiles['sa.key'] },
      rsaFiles,
    ],
    [
      'with RSA keys in PKCS #1',
      {
        'sa.key': pem(rsaFiles['sa.key'], 'pkcs1'),
        'sa.pub': rsa.publicKey.export({ type: 'pkcs1', format: 'pem' }),
      },
      rsaFiles,
    ],
    ['with an ECDSA key in SEC 1', { 'apiserver.key': pem(cp3['apiserver.key'], 'sec1') }],
    [
      'with a certificate and its key in both files',
      {
        'apiserver.crt': `${cp3['apiserver.key']}${cp3['apiserver.crt']}`,
        'apiserver.key': `${cp3['apiserver.crt']}${cp3['apiserver.key']}`,
      },
    ],
    [
      'with text and CRLF around the blocks',
      Object.fromEntries(
        Object.entries(cp3).map(([path, text]) => [path, `#file x\nSubject: x\n${text}`.replaceAll('\n', '\r\n')]),
      ),
    ],
    [
      'on a node that awaits change-nodes',
      { ...cp1, '/var/lib/kubelet/kubeadm-flags.env': 'KUBELET_KUBEADM_ARGS="--node-ip=10.0.0.1,fd00::1"' },
    ],
    ['on a worker that awaits its promotion', { ...without(/./), 'ca.crt': cp3['ca.crt'] }],
  ])('%s', async (_, third, others = {}) => {
    expect(
      await diagnose([
        { ...cp1, ...others },
        { ...cp2, ...others },
        { ...cp3, ...third },
      ]),
    ).toEqual([]);
  });

  test('with external etcd, whose files are elsewhere', async () => {
    const nodes = [cp1, cp2, cp3].map((files) => ({ ...files, ...without(/etcd/) }));
    expect(await diagnose(nodes, 'external')).toEqual([]);
    expect(await diagnose(nodes, 'stacked')).not.toEqual([]);
  });

  test('with an IPv6 address in another spelling', async () => {
    const { pki = assert.fail() } = await readPki(issueNode('fd00::3'));
    const node = { ...pki, name: 'n3', address: 'fd00:0:0::3' };
    expect(findPkiFaults(node, [node])).toMatchObject({ shared: [], leaves: [] });
  });

  test('during a rotation, which is not compared', async () => {
    expect((await readPki({ ...cp3, [rotationMarker]: 'trust 1' })).pki).toBeUndefined();
  });
});

test('no layout of the files lets a private key leave the host', async () => {
  const { 'ca.key': key = '', 'ca.crt': certificate = '' } = cp1;
  const parts = [
    key,
    key.trim(),
    certificate,
    certificate.trim(),
    certificate.slice(0, 93),
    '-----BEGIN PUBLIC KEY-----\n',
    firstCertificate(root.certificate),
  ];
  const property = fc.property(fc.array(fc.constantFrom(...parts), { minLength: 1 }), async (texts) => {
    const { output } = await readPki(
      Object.fromEntries(['ca.crt', 'ca.key', 'sa.pub'].map((path) => [path, texts.join('')])),
    );
    expect(output).not.toContain(key.split('\n')[1]);
  });
  await fc.assert(property, { seed: 1, numRuns: 30 });
});
