// The controls of the kubelet and kube-proxy.

import { parseDocument } from 'yaml';
import { getAtPath } from '../../../../lib/internal.ts';
import {
  type Control,
  checkCipherSuites,
  defineControls,
  isLoopback,
  notApplicable,
  passIf,
  type Test,
  unverified,
  type Verdict,
} from './control.ts';

/** Applies a test to a field of the running kubelet, which omits most fields that are false, 0 or empty. */
const onField =
  (name: string, test: (value: unknown) => Verdict): Test =>
  ({ kubelet }) =>
    kubelet === undefined
      ? unverified('the kubelet did not return its configuration through an API server')
      : test(getAtPath(kubelet, name.split('.')));

const field = (name: string, isMet: (value: unknown) => boolean): Test =>
  onField(name, (value) => passIf(isMet(value), `${name} is ${JSON.stringify(value) ?? 'not set'}`));

const equals = (name: string, desired: unknown): Test => field(name, (value) => value === desired);

const hasStrongSuites = onField('tlsCipherSuites', (value) =>
  checkCipherSuites('tlsCipherSuites', Array.isArray(value) ? value.map(String) : []),
);

/** With a configuration file, kube-proxy ignores the flag. It exits when that file changes, so the file is current. */
const servesMetricsLocally: Test = ({ flags, kubeProxyConfig = '' }) => {
  const proxy = flags.get('kube-proxy');
  if (proxy === undefined) return notApplicable('kube-proxy is not running');
  const path = proxy.text('config');
  if (path === undefined) return checkMetricsAddress(proxy.text('metrics-bind-address'));
  const document = parseDocument(kubeProxyConfig);
  if (document.errors.length > 0 || !document.has('kind')) return unverified(`cannot read ${path} of kube-proxy`);
  return checkMetricsAddress(document.get('metricsBindAddress'));
};

function checkMetricsAddress(address: unknown): Verdict {
  if (typeof address !== 'string' || address === '')
    return passIf(true, 'the address is not set, and defaults to loopback');
  return passIf(isLoopback(address) || isLoopback(address.replace(/:\d+$/, '')), `the address is ${address}`);
}

export const nodeControls = (): readonly Control[] =>
  defineControls('node', [
    ['4.2.1', 'The kubelet refuses anonymous requests', equals('authentication.anonymous.enabled', false)],
    ['4.2.2', 'The kubelet has the API server authorize requests', equals('authorization.mode', 'Webhook')],
    ['4.2.3', 'The kubelet verifies client certificates', field('authentication.x509.clientCAFile', Boolean)],
    ['4.2.4', 'The kubelet has no read-only port', field('readOnlyPort', (port) => (port ?? 0) === 0), 'manual'],
    [
      '4.2.5',
      'The kubelet closes idle streams',
      field('streamingConnectionIdleTimeout', (time) => time !== '0s'),
      'manual',
    ],
    ['4.2.6', 'The kubelet maintains its iptables chains', equals('makeIPTablesUtilChains', true)],
    ['4.2.10', 'The kubelet renews its client certificate', equals('rotateCertificates', true)],
    [
      '4.2.11',
      'The kubelet may renew its serving certificate',
      field('featureGates.RotateKubeletServerCertificate', (isOn) => isOn !== false),
      'manual',
    ],
    ['4.2.12', 'The kubelet offers only strong cipher suites', hasStrongSuites, 'manual'],
    ['4.2.13', 'The processes of a pod are limited', field('podPidsLimit', (limit) => Number(limit) > 0), 'manual'],
    ['4.2.14', "Containers get the runtime's seccomp profile by default", equals('seccompDefault', true), 'manual'],
    ['4.3.1', 'kube-proxy serves metrics on loopback only', servesMetricsLocally],
  ]);
