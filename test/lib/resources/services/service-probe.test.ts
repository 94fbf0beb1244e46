import { describe, expect, test } from 'vitest';
import { file } from '../../../../lib/resources/files/file.ts';
import { findNewerFiles } from '../../../../lib/resources/services/pending-restart.ts';
import { parseServiceState } from '../../../../lib/resources/services/service-probe.ts';

describe('parseServiceState', () => {
  const query = { recordPath: '/record', paths: [] };
  test('parses properties, times in microseconds and the start record', () => {
    const out = `Id=ssh.service
LoadState=loaded
ActiveState=active
SubState=running
UnitFileState=enabled
InvocationID=18cf
ExecMainStartTimestamp=Sun 2026-11-22 14:11:07.036953 UTC
InactiveExitTimestamp=Sun 2026-11-22 14:11:06.997509 UTC

record=18cf aa bb k:d:5 broken
at /record=2026-11-22 14:11:08.000000001 +0000
at /a=2026-11-22 14:11:06.988176914 +0000
at /c d=2026-11-22 14:11:06
`;
    const second = Date.UTC(2026, 10, 22, 14, 11, 6) * 1000;
    expect(parseServiceState(out, { recordPath: '/record', paths: ['/a', '/b', '/c d'] })).toEqual({
      id: 'ssh.service',
      load: 'loaded',
      active: 'active',
      sub: 'running',
      file: 'enabled',
      invocation: '18cf',
      started: second + 1_036_953,
      record: {
        invocation: '18cf',
        restartDigest: 'aa',
        reloadDigest: 'bb',
        loaded: new Map([['k', { digest: 'd', changedAt: 5 }]]),
        writtenAt: second + 2_000_000,
      },
      modified: new Map([
        ['/a', second + 988_176],
        ['/c d', second],
      ]),
    });
  });
  test.each([
    ['SourcePath=/etc/init.d/x\nWantedBy=multi-user.target graphical.target', { file: 'enabled' }],
    ['SourcePath=/etc/rc.d/init.d/x\nWantedBy=multi-user.target', { file: 'enabled' }],
    ['SourcePath=/etc/init.d/x\nWantedBy=', { file: 'disabled' }],
    ['SourcePath=/etc/fstab\nRequiredBy=local-fs.target', { file: 'generated', generatedFrom: '/etc/fstab' }],
    ['SourcePath=/etc/fstab\nRequiredBy=', { file: 'generated', generatedFrom: undefined }],
    ['WantedBy=multi-user.target', { file: 'generated', generatedFrom: 'a generator' }],
  ])('parses the generated unit %j', (out, expected) => {
    expect(parseServiceState(`UnitFileState=generated\n${out}\n`, query)).toMatchObject(expected);
  });
  test('uses the activation time for a unit that is not a service', () => {
    expect(parseServiceState('InactiveExitTimestamp=Thu 1970-01-01 00:00:01 UTC\n', query).started).toBe(1_000_000);
    expect(parseServiceState('\n', query).started).toBeUndefined();
  });
  test('ignores an incomplete start record', () => {
    expect(parseServiceState('record=18cf aa\nat /record=2026-11-22 14:11:08 +0000\n', query).record).toBeUndefined();
    expect(parseServiceState('record=18cf aa bb\n', query).record).toBeUndefined();
  });
});

test.each([
  ['14:11:07', ['/next-second']],
  ['14:11:07.000000', ['/same-second', '/next-second']],
])('a start at %s is older than %j', (time, newer) => {
  const paths = ['/same-second', '/next-second'];
  const out = `InactiveExitTimestamp=Sun 2026-11-22 ${time} UTC
at /same-second=2026-11-22 14:11:07.400000000 +0000
at /next-second=2026-11-22 14:11:08.100000000 +0000
`;
  const state = parseServiceState(out, { recordPath: '/record', paths });
  const item = { resource: file('/a', { content: '' }), digest: '', stamps: [], files: { key: '', paths } };
  expect(findNewerFiles([{ action: 'restart', digest: '', paths, items: [item] }], state)).toEqual(newer);
});
