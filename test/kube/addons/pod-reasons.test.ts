import { expect, onTestFinished, test, vi } from 'vitest';
import { pollWorkloads, readPodReasons } from '../../../kube/addons/pod-reasons.ts';
import { resetProcessRun } from '../../../lib/core/run.ts';
import { trackChanges } from '../../../lib/engine/role-changes.ts';

const crashLoop = (delay: string) => `web-1: CrashLoopBackOff back-off ${delay} restarting failed container=web`;
const change = { type: 'resource', status: 'changed', host: 'a', role: 'a', kind: 'file', id: '/a', ms: 0 } as const;

test.each([
  ['a pod that has crashed for minutes', 60, crashLoop('5m0s'), false],
  ['an image that cannot be pulled', 60, 'web-1: ImagePullBackOff Back-off pulling image "web"', false],
  ['a pod that has just begun to crash', 120, crashLoop('20s'), false],
  ['a pod that starts slowly', 120, 'web-1: ContainerCreating', false],
  ['a crashing pod after a change', 120, crashLoop('5m0s'), true],
])('%s is awaited for %i of 120 s', async (_, expected, reasons, hasChanged) => {
  resetProcessRun();
  if (hasChanged) trackChanges(() => {}).emit({ ...change, changes: [] });
  let elapsed = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => elapsed * 1000);
  onTestFinished(() => clock.mockRestore());
  const wait = { host: 'a', seconds: 120, isDone: () => false, readReasons: async () => reasons };
  expect(await pollWorkloads(async () => (elapsed += 60), wait)).toEqual({ value: expected, seconds: expected });
  const standalone = await pollWorkloads(async () => (elapsed += 120), { ...wait, isStandalone: true });
  expect(standalone.seconds, 'the limit of verify on its own').toBe(120);
});

test.each([
  ['web-1:  \nweb-2:   ErrImagePull not found \nother-1: no nodes\n', 'web-2: ErrImagePull not found'],
  ['connection refused\n\nfailed\n', 'cannot list the pods of web: connection refused'],
])('the reasons in %j', async (output, expected) => {
  expect(await readPodReasons(async (probe) => probe.parse(Buffer.from(output)), [{ name: 'web' }])).toBe(expected);
});
