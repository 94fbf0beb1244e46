import { expect, test } from 'vitest';
import { parsePods } from '../../../kube/drain/pods.ts';
import { hasMountedVolume } from '../../../kube/drain/volumes.ts';
import type { Probe } from '../../../lib/index.ts';
import { podObject, readsOutput } from '../../support/drain-outputs.ts';

const volumes = [{ persistentVolumeClaim: { claimName: 'data' } }];
const [job = expect.unreachable()] = parsePods({ items: [podObject('ci/once', 'Job/once', { volumes })] });

/** A stub of the API server, with one claim and its volume. */
function read<State>(probe: Probe<State>) {
  const isVolume = probe.script.text.includes('/persistentvolumes/pv-1');
  const spec = isVolume ? { csi: { driver: 'disk', volumeHandle: 'a' } } : { volumeName: 'pv-1' };
  return Promise.resolve(probe.parse(Buffer.from(readsOutput({ spec }))));
}

test.each([
  ['its volume', 'a', [], true],
  ['another volume', 'b', [], false],
  ['its volume for a pod that stays', 'a', [job], false],
])('a Job has ended, and the Node uses %s', async (_, handle, staying, expected) => {
  const volumesInUse = [`kubernetes.io/csi/disk^${handle}`];
  const node = { unschedulable: true, lease: undefined, pods: [], staying, volumesInUse };
  expect(await hasMountedVolume({ read, api: { address: '127.0.0.1', port: 1 } }, node, job)).toBe(expected);
});
