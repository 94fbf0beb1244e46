import { rmSync, statSync } from 'node:fs';
import { expect, it } from 'vitest';
import { on, playbook } from './site.ts';
import { statusNow } from './status.ts';

// What is asked of a cluster day by day: is it well, and is there a backup?

it('backup.ts leaves a backup on this machine and nothing on the host; status.ts knows of it', () => {
  const startedAt = Date.now();
  const run = playbook('playbooks/backup.ts');
  expect(run.failures).toEqual([]);
  expect(run.code).toBe(0);
  const { status, findings } = statusNow();
  expect(findings.filter((finding) => finding.startsWith('error'))).toEqual([]);
  expect(status.etcd?.members.map(({ name, healthy }) => `${name} ${healthy}`).toSorted()).toEqual([
    'mn01 true',
    'mn02 true',
    'mn03 true',
  ]);
  expect(status.vip.holders).toHaveLength(1);
  const { file = '', at = '' } = status.backup ?? {};
  expect(Date.parse(at)).toBeGreaterThan(startedAt);
  expect(statSync(file).mode & 0o777).toBe(0o600);
  for (const name of ['mn01', 'mn02', 'mn03'] as const) {
    expect(on(name, 'ls /var/lib/konverge/backup 2>/dev/null || :')).toBe('');
  }
  rmSync(file);
});
