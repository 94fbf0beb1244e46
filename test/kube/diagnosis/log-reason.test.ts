import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { findLogReason, quoteProgram } from '../../../kube/diagnosis/log-reason.ts';

test.each([
  [['E1231 1 run.go:72] "command failed" err="no \\"a\\""', 'E1231 1 a.go:1] later'], `"command failed" err="no 'a'"`],
  [['time="2026" level=fatal msg="no CRI"'], 'msg="no CRI"'],
  [['E1231 1 a.go:1] earlier', 'panic: invalid page type'], 'panic: invalid page type'],
  [['{"level":"fatal","msg":"no data","stacktrace":"cut off'], 'no data'],
  [['[ALERT] cannot bind socket', '[ALERT] Some protocols failed! Exiting.'], '[ALERT] cannot bind socket'],
  [['E1231 1 a.go:1] first', 'E1231 1 a.go:1] last', ''], 'last'],
  [[''], undefined],
])('the reason in %j', (lines, reason) => {
  expect(findLogReason(lines)).toBe(reason);
});

test.each([
  'unknown flag: --oidc-client-secret=hunter2',
  '{"password": "a hunter2"}',
  'Authorization: Bearer hunter2hunter2',
  'token abcdef.hunter2012345678 is invalid',
  'https://me:hunter2@proxy:3128',
  'Invalid value: "hunter2AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=": wrong length',
])('masks the credential in %s', (line) => {
  expect(quoteProgram(line)).not.toContain('hunter2');
});

test('keeps paths, and errors about tokens', () => {
  const line =
    'invalid bearer token: open /var/lib/kubelet/pki/kubelet-client-current.pem: containerRuntimeEndpoint="a"';
  expect(quoteProgram(line)).toBe(line);
});

test('any log gives at most one short line without control codes', async () => {
  const logs = fc.array(fc.string({ unit: 'binary-ascii', maxLength: 2000, size: 'max' }), { maxLength: 3 });
  const isShortLine = (lines: string[]) => {
    expect(findLogReason(lines) ?? '').toMatch(/^\P{Cc}{0,401}$/u);
  };
  await fc.assert(fc.property(logs, isShortLine), { seed: 1, numRuns: 50 });
});
