import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { archive, file, service, sh } from '../../../lib/index.ts';
import { fakeSystemd } from '../../support/fake-systemctl.ts';
import { converge, localWriter } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';
import { fixture } from './fixtures.ts';

test('an archive receipt and a start record of 4f2525c cause no reinstall and no restart', async () => {
  const receipt = readFileSync(fixture('4f2525c/archive-receipt'), 'utf8');
  const record = readFileSync(fixture('4f2525c/start-record'), 'utf8');
  const box = await sandbox();
  await fakeSystemd(box);
  // The files are newer than the start of the unit, so only the record can show that it is up to date.
  const properties = `Id=tool.service\nLoadState=loaded\nActiveState=active\nInvocationID=${record.split(' ')[0]}\n`;
  writeFileSync(join(box.memory, 'unit'), `${properties}ExecMainStartTimestamp=Thu 2020-01-02 00:00:00.000000 UTC\n`);
  await localWriter('dash', box.environment).run(sh`cd /var/lib && mkdir -p tool konverge/archives konverge/units
echo 'tool 1' >tool/tool && chmod 755 tool/tool
echo 'level = 1' >/etc/tool.conf && chmod 644 /etc/tool.conf
printf %s ${receipt} >konverge/archives/tool
printf %s ${record} >konverge/units/tool.service`);

  const sha256 = receipt.slice('archive '.length, receipt.indexOf('\n'));
  const urls = ['http://127.0.0.1:1/tool.tar.gz'];
  const binary = archive('/var/lib/tool', { name: 'tool', urls, sha256, members: { tool: 'tool' } });
  const restartsFor = async (content: string) => {
    const config = file('/etc/tool.conf', { content });
    await converge('dash', config, box.environment);
    return converge('dash', service('tool.service', { running: true, restartOn: [binary, config] }), box.environment);
  };
  expect(await converge('dash', binary, box.environment)).toEqual([]);
  expect(await restartsFor('level = 1\n')).toEqual([]);
  expect(await restartsFor('level = 2\n')).toHaveLength(1);
});
