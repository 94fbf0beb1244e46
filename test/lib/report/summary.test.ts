import { expect, test } from 'vitest';
import { createRecapFormatter } from '../../../lib/report/recap.ts';

function recapAfter(roles: readonly string[], playbook = 'site'): string {
  const format = createRecapFormatter({ paint: (_, text) => text, verbose: false, profile: false });
  format({ type: 'run-start', playbook, check: false, hosts: ['a', 'b'], at: 0 });
  const recap = ['a', 'b'].map((host) => {
    for (const role of roles) format({ type: 'role-start', host, play: 'p', role, at: 0 });
    format({ type: 'summary', host, role: 'verify', text: 'Verified: DNS', at: 0 });
    return { host, ok: 0, changed: 0, failed: 0, unreachable: false, skipped: 0, rescued: 0, ms: 1, trips: 1 };
  });
  return format({ type: 'run-end', recap, exitCode: 0, ms: 5, at: 5 });
}

test('a run of one role ends with its summary, each line once', () => {
  expect(recapAfter(['verify'])).toMatch(/\nChecked 2 hosts in .*\.\nVerified: DNS\n$/);
});

test('so does a playbook that has the name of its first role', () => {
  expect(recapAfter(['verify', 'unlisted-addons'], 'verify')).toContain('Verified: DNS');
  expect(recapAfter(['verify', 'unlisted-addons'])).not.toContain('Verified');
});

test('a run that starts with another role prints no summary', () => {
  expect(recapAfter(['chrony', 'verify'])).not.toContain('Verified');
});
