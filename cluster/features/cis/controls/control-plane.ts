// The controls of the controller manager, the scheduler and etcd.

import { caFile } from '../../../../kube/paths.ts';
import { parseBoolean } from '../../../core/rules.ts';
import {
  type Control,
  defineControls,
  describeFlag,
  type FlagTest,
  isLoopback,
  isSet,
  isSwitched,
  onProgram,
  passIf,
  type Test,
  unverified,
} from './control.ts';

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
  const gates = new Map(
    flags.list('feature-gates').map((item) => [item.split('=')[0]?.trim(), item.split('=')[1]?.trim()]),
  );
  // It is a beta gate, which AllBeta switches too.
  const isEnabled = parseBoolean(gates.get(gate) ?? gates.get('AllBeta') ?? 'true') === true;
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
