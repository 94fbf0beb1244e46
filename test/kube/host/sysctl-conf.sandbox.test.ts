import { expect, test } from 'vitest';
import { parseReport } from '../../../kube/host/report.ts';
import { checkSysctlConf, parseSysctlConf, printSysctlConf } from '../../../kube/host/sysctl-conf.ts';
import { runOn } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

test.each([
  ['#net.ipv4.ip_forward=0\nvm.swappiness = 1\n', 0],
  ['net.ipv4.ip_forward = 0\nnet.ipv4.ip_forward=1\n', 0],
  ['  net/ipv4/ip_forward = 0', 1],
])('%j contradicts %i required values', async (content, count) => {
  const box = await sandbox();
  await box.put('/etc/sysctl.conf', content);
  const { stdout } = await runOn('dash', printSysctlConf, box.environment);
  const conf = parseSysctlConf(parseReport(stdout.toString()));
  expect(checkSysctlConf(conf, { 'net.ipv4.ip_forward': 1 })).toHaveLength(count);
});
