// The controls of the controller manager, the scheduler and etcd.

import { parseDocument } from 'yaml';
import { caFile } from '../../../../kube/paths.ts';
import { getAtPath } from '../../../../lib/internal.ts';
import { parseGates, readGate } from '../../../core/values.ts';
import {
  type Control,
  checkCipherSuites,
  defineControls,
  describeFlag,
  type FlagTest,
  isAtLeast,
  isLoopback,
  isSet,
  isSwitched,
  isUnset,
  listTest,
  onProgram,
  passIf,
  type Row,
  type Test,
  unverified,
} from './control.ts';

/** The authorizers come from a flag or from a file, but never from both. */
const authorizers =
  (isMet: (types: readonly string[]) => boolean): FlagTest =>
  (flags, { authorizationConfig = '' }) => {
    const path = flags.text('authorization-config');
    if (path === undefined) {
      const modes = flags.list('authorization-mode');
      if (modes.length === 0) return passIf(false, '--authorization-mode is not set, and defaults to AlwaysAllow');
      return passIf(isMet(modes), describeFlag('authorization-mode', modes.join(',')));
    }
    const document = parseDocument(authorizationConfig);
    const entries = document.errors.length === 0 ? getAtPath(document.toJS(), ['authorizers']) : undefined;
    if (!Array.isArray(entries)) return unverified(`cannot read the authorizers in ${path}`);
    const types = entries.map((entry) => String(getAtPath(entry, ['type'])));
    return passIf(isMet(types), `${path} has ${types.join(', ')}`);
  };

const hasStrongProvider: FlagTest = (flags, { encryptionProvider }) => {
  const path = flags.text('encryption-provider-config');
  if (path === undefined) return passIf(false, describeFlag('encryption-provider-config', path));
  if (encryptionProvider === undefined) return unverified(`cannot read the providers in ${path}`);
  return passIf(
    ['aescbc', 'kms', 'secretbox'].includes(encryptionProvider),
    `the first provider for Secrets is ${encryptionProvider}`,
  );
};

const enables = (plugin: string): FlagTest => listTest('enable-admission-plugins', (names) => names.includes(plugin));
const keeps = (plugin: string): FlagTest => listTest('disable-admission-plugins', (names) => !names.includes(plugin));

const rows = (): readonly (readonly [id: string, title: string, test: FlagTest, assessment?: 'manual'])[] => [
  ['1.2.2', 'accepts no static tokens', isUnset('token-auth-file')],
  ['1.2.3', 'refuses externalIPs in Services', enables('DenyServiceExternalIPs'), 'manual'],
  ['1.2.4', 'has a client certificate for kubelets', isSet('kubelet-client-certificate', 'kubelet-client-key')],
  ['1.2.5', 'verifies the certificates of kubelets', isSet('kubelet-certificate-authority')],
  ['1.2.6', 'does not authorize every request', authorizers((types) => !types.includes('AlwaysAllow'))],
  ['1.2.7', 'uses the Node authorizer', authorizers((types) => types.includes('Node'))],
  ['1.2.8', 'uses RBAC', authorizers((types) => types.includes('RBAC'))],
  ['1.2.10', 'runs without AlwaysAdmit', listTest('enable-admission-plugins', (all) => !all.includes('AlwaysAdmit'))],
  ['1.2.12', 'keeps ServiceAccount admission', keeps('ServiceAccount')],
  ['1.2.13', 'keeps NamespaceLifecycle admission', keeps('NamespaceLifecycle')],
  ['1.2.14', 'limits what a kubelet may modify', enables('NodeRestriction')],
  ['1.2.15', 'serves no profiling data', isSwitched('profiling', false, { byDefault: true })],
  ['1.2.16', 'writes an audit log', isSet('audit-log-path')],
  ['1.2.17', 'keeps audit logs for 30 days or more', isAtLeast('audit-log-maxage', 30)],
  ['1.2.18', 'keeps 10 or more rotated audit logs', isAtLeast('audit-log-maxbackup', 10)],
  ['1.2.19', 'rotates the audit log at 100 MB or more', isAtLeast('audit-log-maxsize', 100)],
  ['1.2.21', 'refuses deleted service account tokens', isSwitched('service-account-lookup', true, { byDefault: true })],
  ['1.2.22', 'has a separate key to verify service account tokens', isSet('service-account-key-file')],
  ['1.2.23', 'has a client certificate for etcd', isSet('etcd-certfile', 'etcd-keyfile')],
  ['1.2.24', 'serves a configured certificate', isSet('tls-cert-file', 'tls-private-key-file')],
  ['1.2.25', 'verifies client certificates', isSet('client-ca-file')],
  ['1.2.26', 'verifies the certificate of etcd', isSet('etcd-cafile')],
  ['1.2.27', 'has an encryption configuration', isSet('encryption-provider-config'), 'manual'],
  ['1.2.28', 'encrypts with aescbc, kms or secretbox', hasStrongProvider, 'manual'],
  [
    '1.2.29',
    'offers only strong cipher suites',
    (flags) => checkCipherSuites('--tls-cipher-suites', flags.list('tls-cipher-suites')),
    'manual',
  ],
  [
    '1.2.30',
    'does not prolong service account tokens',
    isSwitched('service-account-extend-token-expiration', false, { byDefault: true }),
  ],
  ['3.2.1', 'has an audit policy', isSet('audit-policy-file'), 'manual'],
];

export const apiServerControls = (): readonly Control[] =>
  defineControls(
    'controlPlane',
    rows().map(
      ([id, title, test, ...rest]): Row => [id, `The API server ${title}`, onProgram('kube-apiserver')(test), ...rest],
    ),
  );

const manager = onProgram('kube-controller-manager');
const scheduler = onProgram('kube-scheduler');

/** With a configuration file, etcd ignores its flags. */
const etcd = (test: FlagTest): Test =>
  onProgram('etcd')((flags, facts) =>
    flags.text('config-file') === undefined ? test(flags, facts) : unverified('etcd takes its settings from a file'),
  );

const hasNoProfiling = isSwitched('profiling', false, { byDefault: true });
const isOn = (name: string): FlagTest => isSwitched(name, true, { byDefault: false });
const isOff = (name: string): FlagTest => isSwitched(name, false, { byDefault: false });

const bindsToLoopback: FlagTest = (flags) => {
  const address = flags.text('bind-address');
  if (address === undefined) return passIf(false, '--bind-address is not set, and defaults to all addresses');
  return passIf(isLoopback(address), describeFlag('bind-address', address));
};

const allowsServerRotation: FlagTest = (flags) => {
  const gate = 'RotateKubeletServerCertificate';
  const isEnabled = readGate(parseGates(flags.list('feature-gates').join(',')), gate, 'Beta') ?? true;
  return passIf(isEnabled, `the feature gate ${gate} is ${isEnabled ? 'on' : 'off'}`);
};

const hasOwnCa: FlagTest = (flags) => {
  const path = flags.text('trusted-ca-file');
  return passIf(path !== undefined && path !== caFile, describeFlag('trusted-ca-file', path));
};

export const controlPlaneControls = (): readonly Control[] => [
  ...defineControls('controlPlane', [
    [
      '1.3.1',
      'The number of terminated pods has a chosen limit',
      manager(isSet('terminated-pod-gc-threshold')),
      'manual',
    ],
    ['1.3.2', 'The controller manager serves no profiling data', manager(hasNoProfiling)],
    ['1.3.3', 'Each controller has its own service account', manager(isOn('use-service-account-credentials'))],
    ['1.3.4', 'The controller manager has a key to sign tokens', manager(isSet('service-account-private-key-file'))],
    ['1.3.5', 'Pods receive the CA of the API server', manager(isSet('root-ca-file'))],
    ['1.3.6', 'The serving certificates of kubelets can be renewed', manager(allowsServerRotation)],
    ['1.3.7', 'The controller manager listens on loopback only', manager(bindsToLoopback)],
    ['1.4.1', 'The scheduler serves no profiling data', scheduler(hasNoProfiling)],
    ['1.4.2', 'The scheduler listens on loopback only', scheduler(bindsToLoopback)],
  ]),
  ...defineControls('etcd', [
    ['2.1', 'etcd has a certificate for clients', etcd(isSet('cert-file', 'key-file'))],
    ['2.2', 'etcd requires a certificate from clients', etcd(isOn('client-cert-auth'))],
    ['2.3', 'etcd generates no self-signed certificate for clients', etcd(isOff('auto-tls'))],
    ['2.4', 'etcd has a certificate for peers', etcd(isSet('peer-cert-file', 'peer-key-file'))],
    ['2.5', 'etcd requires a certificate from peers', etcd(isOn('peer-client-cert-auth'))],
    ['2.6', 'etcd generates no self-signed certificate for peers', etcd(isOff('peer-auto-tls'))],
    ['2.7', 'etcd has a CA of its own', etcd(hasOwnCa), 'manual'],
  ]),
];
