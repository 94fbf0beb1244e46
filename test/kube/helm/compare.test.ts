import { describe, expect, test } from 'vitest';
import { fieldChanges, manifestChanges } from '../../../kube/helm/changes.ts';
import { findDrift, toAccepted } from '../../../kube/helm/drift.ts';
import { describeWorkload } from '../../../kube/helm/failure.ts';
import { parseRendered } from '../../../kube/helm/objects.ts';
import { createSensitive } from '../../../kube/helm/sensitive.ts';
import type { KubeObject } from '../../../kube/manifests/kube-object.ts';
import { toLines } from '../../support/helm.ts';

const object = (kind: string, fields: object = {}, metadata: object = {}): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'a', ...metadata },
  ...fields,
});

describe('drift', () => {
  const pod = (image: string): object => ({ spec: { containers: [{ name: 'other' }, { name: 'app', image }] } });
  const ownsImage = {
    'f:spec': { 'f:containers': { '.': {}, 'k:{"name":"app"}': { '.': {}, 'f:name': {}, 'f:image': {} } } },
  };
  const driftOf = (desired: KubeObject, live: KubeObject | undefined, accepted: readonly string[] = []) =>
    findDrift([{ desired, live, origin: 'template', isMissing: live === undefined }], accepted);

  test.each([
    ['kubectl-set', 1],
    ['helm', 1],
    ['Mozilla', 1],
    [undefined, 1],
    ['image-updater', 0],
    ['helm-controller', 0],
  ])('an image that %s owns is %i drifts', (manager, count) => {
    const live = object('Pod', pod('b'), { managedFields: [{ manager, fieldsV1: ownsImage }] });
    expect(driftOf(object('Pod', pod('a')), live)).toHaveLength(count);
  });

  test('an accepted difference is drift again when its value changes', () => {
    const desired = object('Pod', pod('a'));
    const accepted = driftOf(desired, object('Pod', pod('mirror/a'))).flatMap(toAccepted);
    expect(driftOf(desired, object('Pod', pod('mirror/a')), accepted)).toEqual([]);
    expect(driftOf(desired, object('Pod', pod('b')), accepted)).toHaveLength(1);
  });

  const claim = (storage: string) =>
    object('PersistentVolumeClaim', { spec: { resources: { requests: { storage } } } });
  test.each([
    ['an expanded claim', claim('1Gi'), claim('2Gi'), 0],
    ['an expired Job', object('Job', { spec: { ttlSecondsAfterFinished: 0 } }), undefined, 0],
    ['a deleted Job', object('Job'), undefined, 1],
  ])('%s', (_, desired, live, count) => expect(driftOf(desired, live)).toHaveLength(count));
});

describe('changes', () => {
  test('a rendered manifest may hold lists, nulls and empty documents', () => {
    const text =
      '# a\n---\nkind: List\nitems: [{ apiVersion: v1, kind: A, metadata: { name: a, labels: } }]\n---\nnote: x\n';
    expect(parseRendered(text)).toEqual([object('A')]);
  });

  test('lists changed, added and removed fields', () => {
    const before = object('ConfigMap', { data: { a: '1', b: '2' } }, { namespace: 'apps' });
    const after = object('ConfigMap', { data: { a: '3', c: '4' } }, { namespace: 'apps' });
    expect(toLines(manifestChanges([before], [after], 'apps', createSensitive()))).toEqual([
      'ConfigMap apps/a data.a 1 → 3',
      'ConfigMap apps/a data.c 4',
      'ConfigMap apps/a data.b 2 → absent',
    ]);
  });

  test('limits the fields of one object', () => {
    const differences = Array.from({ length: 25 }, (_, i) => ({ path: `f${i}`, keys: [], from: 1, to: 2 }));
    expect(fieldChanges(object('A'), differences, createSensitive()).at(-1)?.path).toBe('update 5 more fields of A a');
  });

  test.each([
    ['a short secret value', 'pin=x7'],
    ['a secret value in base64', btoa('a "quoted" one')],
    ['a secret value in JSON', JSON.stringify({ key: 'a "quoted" one' })],
    ['a secret value after the part that is shown', `${'.'.repeat(75)}a "quoted" one`],
    ['a line of a secret value', 'key: |\n  second line\n'],
    ["a Secret's data", [{ name: 'PASSWORD', value: 'generated' }]],
    ["a Secret's stringData", 'postgres://u:from-string-data@db'],
  ])('hides %s', (_, value) => {
    const sensitive = createSensitive();
    sensitive.addValues({ a: ['x7', 'a "quoted" one', 'first line\nsecond line'] }, [['a'], ['missing']]);
    sensitive.addObjects([
      object('Secret', { data: { a: btoa('generated'), b: '' }, stringData: { c: 'from-string-data', d: 'true' } }),
    ]);
    const differences = [
      { path: 'x', keys: [], from: value, to: 'new' },
      { path: 'y', keys: [], from: 'true', to: 'false' },
    ];
    expect(fieldChanges(object('A'), differences, sensitive)).toEqual([
      { path: 'A a x differs' },
      { path: 'A a y', from: 'true', to: 'false' },
    ]);
    expect(sensitive.mask(`cannot patch: ${btoa('generated')}`)).toBe('cannot patch: •••••');
  });
});

describe('the reason of a failure', () => {
  const pod = (status: object, metadata: object = {}) => ({
    metadata: { name: 'p', ...metadata },
    status: { phase: 'Running', ...status },
  });
  const container = (fields: object) =>
    pod({
      containerStatuses: [
        { name: 'ok', ready: true },
        { name: 'c', ...fields },
      ],
    });
  const event = (name: string, reason: string, time: object = {}) => ({
    involvedObject: { name },
    reason,
    message: 'why',
    ...time,
  });

  test.each([
    [
      [pod({ conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: 'cpu' }] })],
      [],
      ['pod p: Unschedulable: cpu'],
    ],
    [
      [
        container({
          state: { waiting: { reason: 'CrashLoopBackOff' } },
          lastState: { terminated: { exitCode: 137, reason: 'OOMKilled' } },
        }),
      ],
      [],
      ['pod p: container c: CrashLoopBackOff; exit code 137 (OOMKilled)'],
    ],
    [
      [container({ state: { waiting: { reason: 'ContainerCreating' } } })],
      [
        event('p', 'FailedMount', { lastTimestamp: '2' }),
        event('p', 'Earlier', { eventTime: '1' }),
        event('p', 'Undated'),
        event('q', 'Other'),
      ],
      ['pod p: FailedMount: why'],
    ],
    [[pod({})], [], ['pod p: not ready (Running)']],
    [[], [event('a-5d8', 'FailedCreate'), event('b', 'FailedCreate')], ['Deployment a: FailedCreate: why']],
    [
      [
        pod({ phase: 'Succeeded' }),
        pod({}, { deletionTimestamp: '1' }),
        pod({ conditions: [{ type: 'Ready', status: 'True' }] }),
      ],
      [],
      [],
    ],
  ])('%#: %j', (pods, events, expected) => {
    expect(describeWorkload(object('Deployment'), pods, events)).toEqual(expected);
  });
});
