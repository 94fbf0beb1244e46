// Reads the static pods that are not kubeadm's, such as kube-vip.

import { posix } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { parseFirstDocument } from '../../../kube/control-plane/other-static-pods.ts';
import { componentFileName } from '../../../kube/kubeadm/component-files.ts';
import { controlPlaneManifests, manifestsDir, superAdminConf } from '../../../kube/paths.ts';
import { listPodContainers, type PodManifest, validateManifest } from '../../../kube/static-pods/manifest.ts';
import { getAtPath, revealAll } from '../../../lib/internal.ts';
import { acceptable, type Found, mayBeSecret, unmanaged } from '../findings.ts';
import { listLocalProxies } from '../kubespray.ts';
import type { SurveyedHost } from './cluster.ts';

/** kube-vip writes each of its BGP peers as ADDRESS:AS:PASSWORD:MULTIHOP. */
const hasPeerPassword = (value: string): boolean => /:\d+:[^:,]/.test(value.replaceAll(/\[[^\]]*\]/g, ''));

function mayHaveSecret(pod: PodManifest, text: string): boolean {
  const settings = listPodContainers(pod).flatMap(({ env, command, args }) => [
    ...(env ?? []).map(({ name, value }) => [name, value ?? ''] as const),
    ...[...(command ?? []), ...(args ?? [])].map((word) => [word, word] as const),
  ]);
  const comments = [...text.matchAll(/(?:^|\s)#(.*)/g)].map(([, comment = '']) => [comment, comment] as const);
  return (
    text.includes('httpHeaders') ||
    [...settings, ...comments, ...Object.entries(pod.metadata.annotations ?? {})].some(
      ([name, value]) => value !== '' && (mayBeSecret(name, value) || (/peer/i.test(name) && hasPeerPassword(value))),
    )
  );
}

/** Whether another node must not inherit the manifest, even if this is the only one of its group. */
const isForOneHost = (text: string, { name, address }: SurveyedHost): boolean =>
  text.includes(superAdminConf) || text.split(/[^\w.-]+/).some((word) => word === name || word === address);

function readManifest(path: string, text: string, host: SurveyedHost): readonly Found[] {
  const name = posix.basename(path);
  const { pod, problems } = validateManifest(name, text);
  if (pod === undefined || !componentFileName.safeParse(name).success) {
    const reason = problems[0]?.message ?? 'it has no plain file name';
    const message = `staticPods cannot supply ${path} (${reason}): the file would stay, but a new node would lack it`;
    return acceptable(name, message, 'correct it, or move it out of that directory if no pod needs it');
  }
  const inVars = (vars: object): unknown => revealAll(getAtPath(vars, ['staticPods', name])) ?? undefined;
  const differs = (vars: object): boolean => {
    const content = inVars(vars);
    return typeof content === 'string' && !isDeepStrictEqual(parseFirstDocument(content), parseFirstDocument(text));
  };
  const fix = `copy the file into staticPods."${name}"`;
  const refuseIf = (appliesTo: (vars: object) => boolean, message: string): readonly Found[] =>
    acceptable(name, message, fix).map((obstacle) => ({ ...obstacle, appliesTo }));
  const setting: Found = {
    kind: 'setting',
    path: ['staticPods', name],
    value: text,
    isRequired: false,
    ...(isForOneHost(text, host) && { isLocal: true }),
  };
  return [
    ...(mayHaveSecret(pod, text)
      ? unmanaged(
          `${path} is not in the vars, because it may hold a secret; before adopt, ${fix}, with npx konverge secrets encrypt`,
        )
      : [setting]),
    ...refuseIf(
      (vars) => inVars(vars) === undefined,
      `the vars lack the static pod ${path}: it would keep running, but a new node would lack it`,
    ),
    ...refuseIf(differs, `the vars would change the static pod ${path}`),
  ];
}

export function readOtherStaticPods(host: SurveyedHost): readonly Found[] {
  const known: readonly string[] = [...controlPlaneManifests, ...listLocalProxies(host.survey)];
  return [...host.survey.files]
    .filter(([path]) => posix.dirname(path) === manifestsDir && !known.includes(path))
    .flatMap(([path, text]) => readManifest(path, text, host));
}
