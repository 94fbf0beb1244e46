import { describe, expect, test } from 'vitest';
import { parsePreflightState, preflightProbe } from '../../../roles/preflight/probe.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

test('parsePreflightState keeps routes outside the cluster and skips malformed lines', () => {
  const lines = [
    'unicast 10.1.0.0/16 dev eth1 scope link',
    'default dev eth0',
    '10.2.0.1 via 10.0.0.1 dev eth0',
    '10.9.0.0/16 dev eth0 proto 80',
    'free odd',
    'listen odd',
  ];
  const state = parsePreflightState(lines.map((line) => (line.includes(' odd') ? line : `route ${line}`)).join('\n'));
  expect(state).toMatchObject({ free: [], listeners: [], vipAnswers: undefined });
  expect(state.routes).toEqual([
    { to: '10.1.0.0/16', via: 'eth1' },
    { to: '10.2.0.1/32', via: 'eth0' },
  ]);
});

describe.each(shells)('preflightProbe in %s', (shell) => {
  test('reads a prepared host without printing the private key', async () => {
    const box = await sandbox({ mounted: { '/proc/swaps': 'Filename\tType\n/dev/sda2 partition 1 0 -2\n' } });
    await box.put('/etc/resolv.conf', '# x\nnameserver  10.0.0.1\nnameserver\tfd00::1\n');
    await box.stub(
      'ss',
      'echo "tcp LISTEN 0 1 [::ffff:127.0.0.1]:10250 *:* users:((\\"kubelet\\",pid=1,fd=2),(\\"sh\\",pid=2,fd=2))"; echo odd',
    );
    await box.stub('ping', 'exit 1');
    await box.put('/etc/kubernetes/kubelet.conf', '');
    const pem = '-----BEGIN CERTIFICATE-----\nMII=\n-----END CERTIFICATE-----\n';
    const key = '-----BEGIN EC PRIVATE KEY-----\nSECRET\n-----END EC PRIVATE KEY-----\n';
    await box.put('/var/lib/kubelet/pki/kubelet-client-current.pem', `${pem}${key}`);
    const proxied = { ...box.environment, env: { ...box.environment.env, https_proxy: 'http://p', no_proxy: 'a,b' } };
    const output = (await runOn(shell, preflightProbe('10.0.0.240').script, proxied)).stdout.toString();
    expect(output).not.toContain('SECRET');
    const state = parsePreflightState(output);
    expect(state).toMatchObject({
      listeners: [{ protocol: 'tcp', address: '[::ffff:127.0.0.1]', port: 10250, owners: ['kubelet', 'sh'] }],
      dns: ['10.0.0.1', 'fd00::1'],
      missing: [],
      joined: true,
      certificate: pem.trim(),
      noProxy: 'a,b',
    });
  });
  test('runs on this machine and skips the ping without a VIP', async () => {
    const { code, stdout } = await runOn(shell, preflightProbe(undefined).script);
    expect(code).toBe(0);
    expect(parsePreflightState(stdout.toString()).vipAnswers).toBeUndefined();
  });
});
