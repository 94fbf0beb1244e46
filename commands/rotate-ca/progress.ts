// Each node and each member of an external etcd records the steps of a rotation that it has finished, as lines of `STEP EPOCH` in its marker.

import { fileTextProbe } from '../../kube/api/record.ts';
import { markerDir, rotationMarker } from '../../kube/paths.ts';
import type { AnyResource, Diagnostic, Probe } from '../../lib/index.ts';
import { absent, command, sh } from '../../lib/index.ts';
import { abbreviateNames } from '../../lib/internal.ts';

/** The steps of `rotate-ca`, and of `rotate-ca --finish`. A step starts when every node has finished the previous one. */
export const startSteps = ['prepare', 'trust', 'reissue', 'kubelets', 'pods'] as const;
export const finishSteps = ['serve', 'drop', 'clean'] as const;
const steps = [...startSteps, ...finishSteps];
export type StepName = (typeof steps)[number];

/** The time of each finished step. It is empty before and after a rotation. */
export type Progress = ReadonlyMap<string, number>;

export const progressProbe: Probe<Progress> = {
  script: fileTextProbe(rotationMarker).script,
  parse: (out) =>
    new Map(
      [...out.toString('utf8').matchAll(/^(\w+) (\d+)$/gm)].map(([, step = '', time]) => [step, Number(time) * 1000]),
    ),
};

/** The line before that of `prepare`, if the rotation includes the CA of an external etcd. */
export const etcdEntry = 'etcd';

export function recordedStep(step: StepName, includesEtcd = false): AnyResource {
  if (step === 'clean') return absent(rotationMarker);
  const entries = step === 'prepare' && includesEtcd ? [etcdEntry, step] : [step];
  return command(`step ${step}`, {
    what: `record in ${rotationMarker}`,
    unless: sh`grep -qs ${`^${step} `} ${rotationMarker}`,
    run: sh`mkdir -p ${markerDir} && printf "%s $(date +%s)\n" ${entries} >>${rotationMarker} && sync -d ${rotationMarker}`,
  });
}

/** The progress of each node. It is undefined if the node is unreachable. */
export type ClusterProgress = ReadonlyMap<string, Progress | undefined>;

/** Returns why no node may run this step yet. */
export function checkTurn(step: StepName, nodes: ClusterProgress): Diagnostic | undefined {
  const select = (test: (progress: Progress | undefined) => boolean): readonly string[] =>
    [...nodes].flatMap(([name, progress]) => (test(progress) ? name : []));
  const unreachable = select((progress) => progress === undefined);
  if (unreachable.length > 0)
    return {
      message: `a rotation needs every host, but cannot reach ${abbreviateNames(unreachable)}`,
      fix: "start these hosts, or mark them with state: 'leaving' and run npx konverge remove",
    };
  const previous = steps[steps.indexOf(step) - 1];
  if (previous === undefined)
    return select((progress) => progress?.has('trust') === true).length > 0
      ? { message: 'other nodes are in an earlier rotation', fix: 'run npx konverge rotate-ca --finish' }
      : undefined;
  const late = select((progress) => !progress?.has(previous) && !(step === 'clean' && progress?.size === 0));
  if (late.length === 0) return undefined;
  const flag = finishSteps.some((name) => name === previous) ? ' --finish' : '';
  return {
    message: `the step ${previous} has not finished on ${abbreviateNames(late)}`,
    fix: `run npx konverge rotate-ca${flag}, with no flag that selects hosts or tasks`,
  };
}

/** Describes a rotation by the last step that a node has finished. */
export function describeStage(step: string): Diagnostic {
  if (step === 'pods')
    return {
      message: 'the rotation of the CAs waits for its last stage: the old ones are still trusted',
      fix: 'fetch new kubeconfigs, restart the pods that npx konverge rotate-ca lists, then run it with --finish',
    };
  const flag = finishSteps.some((name) => name === step) ? ' --finish' : '';
  return {
    message: `the rotation of the CAs has stopped after its step ${step}`,
    fix: `run npx konverge rotate-ca${flag}`,
  };
}
