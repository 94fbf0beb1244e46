// The resources that write and remove one static pod. A manifest may contain secrets, so no change shows its content.

import { isDeepStrictEqual } from 'node:util';
import {
  badInput,
  type Change,
  isSecret,
  KonvergeError,
  lines,
  type Resource,
  refused,
  reveal,
  type Script,
  sh,
} from '../../lib/index.ts';
import { poll } from '../../lib/internal.ts';
import { defineQuietRetry } from '../../lib/resources/transfers/retry.ts';
import {
  describeStaticPod,
  listContainers,
  type OtherStaticPod,
  parseFirstDocument,
  parseStaticPod,
} from '../control-plane/other-static-pods.ts';
import type { FileContent } from '../kubeadm/component-files.ts';
import { listPodContainers, type PodManifest, validateManifest } from './manifest.ts';
import { defineStaticPodFunctions } from './scripts.ts';
import { listPodFiles, manifestPath, type StaticPodsState, staticPodsProbe } from './state.ts';

/** A static pod from the vars. */
export interface DesiredPod extends OtherStaticPod {
  readonly fileName: string;
  readonly manifest: PodManifest;
}

export const revealText = (content: FileContent): string => (isSecret<string>(content) ? reveal(content) : content);

/** @throws BadInput if the content is not a valid manifest */
export function toDesiredPod(fileName: string, content: FileContent): DesiredPod {
  const text = revealText(content);
  const { pod: manifest, problems } = validateManifest(fileName, text);
  const pod = parseStaticPod(manifestPath(fileName), text);
  if (manifest !== undefined && pod !== undefined) return { ...pod, fileName, manifest };
  const { message = 'is not a Pod manifest', fix = 'correct it' } = problems[0] ?? {};
  throw badInput(`staticPods.${fileName}: ${message}`, { fix });
}

const startSeconds = 120;
/** A pod that crashes soon after its start must not count as started. */
const stableSeconds = 10;
/** The longest grace period that konverge waits for, and the time in which the kubelet notices the change. */
const stopSeconds = 330;
/** Returned by `replace_pod` after a rollback. */
const rolledBackExitCode = 65;

const findCurrent = ({ pods }: StaticPodsState, path: string): OtherStaticPod | undefined =>
  pods.find((pod) => pod.path === path);

const awaitStopped = (pods: readonly OtherStaticPod[], node: string): Script =>
  poll(sh`[ -z "$(${lines(...pods.map((pod) => sh`${listContainers(pod, node)} -q`))})" ]`, { seconds: stopSeconds });

/** A pod that may finish has started once it has a container. The others must keep all of theirs. */
function awaitStarted(pod: DesiredPod, node: string): Script {
  const list = listContainers(pod, node);
  const hasStarted = pod.restartsAlways
    ? sh`ids=$(${list} -q | sort) && [ "$(printf '%s' "$ids" | grep -c .)" -ge ${pod.manifest.spec.containers.length} ] &&
  sleep ${stableSeconds} && [ "$(${list} -q | sort)" = "$ids" ]`
    : sh`[ -n "$(${list} -a -q)" ]`;
  return poll(hasStarted, { seconds: startSeconds });
}

/** The kubelet pulls an image only after the previous pod has stopped. It may also have credentials that crictl lacks. */
const pullImages = ({ manifest }: DesiredPod): Script =>
  lines(
    defineQuietRetry(),
    ...listPodContainers(manifest).map(
      ({ image }) => sh`{ cri inspecti -- ${image} || retry cri pull -- ${image}; } >/dev/null 2>&1`,
    ),
  );

/** A comment or another layout does not make the kubelet restart a pod. */
const isSamePod = (a: OtherStaticPod | undefined, b: OtherStaticPod): boolean =>
  a !== undefined && isDeepStrictEqual(parseFirstDocument(a.text), parseFirstDocument(b.text));

/** `new`: the node has just been initialized or joined, so its pod network may not be ready. */
export type NodeStage = 'before-init' | 'new' | 'running';

const canStart = ({ usesHostNetwork }: DesiredPod, state: StaticPodsState, stage: NodeStage): boolean =>
  stage !== 'before-init' && state.isKubeletActive && (usesHostNetwork || (stage === 'running' && state.hasPodNetwork));

function listChanges(pod: DesiredPod, state: StaticPodsState, stage: NodeStage): readonly Change[] {
  const current = findCurrent(state, pod.path);
  const marker = state.markers.find(({ fileName }) => fileName === pod.fileName);
  if (current === undefined) return [{ path: `write ${pod.path}` }];
  if (!isSamePod(current, pod)) return [{ path: 'manifest differs (not shown); restart the pod' }];
  const changes = [
    current.text !== pod.text && 'comments or layout differ; no restart',
    !state.privatePaths.includes(pod.path) && 'make the manifest readable only by root',
    marker === undefined && 'manage the existing manifest; no restart',
    canStart(pod, state, stage) && marker?.isUnfinished === true && 'wait until the pod has started',
  ];
  return changes.flatMap((path) => (path === false ? [] : { path }));
}

function refuseConflicts(pod: DesiredPod, state: StaticPodsState): KonvergeError | undefined {
  const isOwn = (path: string): boolean => state.markers.some(({ fileName }) => manifestPath(fileName) === path);
  const twin = state.pods.find(
    ({ path, name, namespace }) =>
      path !== pod.path && name === pod.name && namespace === pod.namespace && !isOwn(path),
  );
  if (twin !== undefined)
    return refused(`${twin.path} already has the ${describeStaticPod(pod)}`, {
      fix: 'give the entry of staticPods the name of that file, or delete the file',
    });
  // The runtime would create a directory in its place.
  const missing = pod.mounts.find((path) => state.isJoined && state.missingKubeconfigs.includes(path));
  if (missing === undefined) return undefined;
  return refused(`the ${describeStaticPod(pod)} mounts ${missing}, which this node does not have`, {
    fix: 'only control-plane nodes have admin.conf, and only the one that ran kubeadm init has super-admin.conf; mount admin.conf',
  });
}

function replaceScript(pod: DesiredPod, current: OtherStaticPod | undefined, node: string): Script {
  return sh`pull_images() { ${pullImages(pod)}
}
await_stopped() { ${awaitStopped(current === undefined ? [pod] : [current, pod], node)}; }
await_started() { ${awaitStarted(pod, node)}; }
print_failure() { ${listContainers(pod, node)} -a; }
replace_pod ${pod.fileName} ${isSamePod(current, pod) ? 'no' : 'yes'}`;
}

/**
 * Writes the manifest and waits until its pod has started, or else restores the previous manifest. It does not wait
 * if the node cannot start the pod yet.
 */
export function staticPod(pod: DesiredPod, node: string, stage: NodeStage): Resource<StaticPodsState> {
  return {
    kind: 'static-pod',
    id: stage === 'before-init' ? `${pod.fileName} for kubeadm init` : pod.fileName,
    probe: staticPodsProbe,
    refuse: (state) => refuseConflicts(pod, state),
    diff: (state) => listChanges(pod, state, stage),
    async apply(host, state) {
      const current = findCurrent(state, pod.path);
      const isUnfinished = state.markers.some((marker) => marker.fileName === pod.fileName && marker.isUnfinished);
      const mustStart = isUnfinished || !isSamePod(current, pod);
      const stdin = Buffer.from(pod.text);
      const install =
        mustStart && canStart(pod, state, stage)
          ? replaceScript(pod, current, node)
          : sh`install_manifest ${pod.fileName} ${stage === 'before-init' ? 'unfinished' : 'done'}`;
      const script = sh`${defineStaticPodFunctions()}
stage_manifest ${pod.fileName} ${stdin.length} || exit 1
${install}`;
      const what = `start the ${describeStaticPod(pod)}`;
      const { code, stderr } = await host.run(script, { stdin, what, timeout: 1200, okCodes: [0, rolledBackExitCode] });
      if (code === 0) return;
      const result = current === undefined ? 'its manifest was removed' : 'its previous manifest was restored';
      const message = `the ${describeStaticPod(pod)} did not start, or did not keep running; ${result}`;
      throw new KonvergeError('CommandFailed', message, {
        said: stderr.toString('utf8'),
        fix: `see \`journalctl -u kubelet | grep ${pod.name}\` on the host, and correct staticPods`,
        touched: true,
      });
    },
  };
}

/** Removes a manifest that konverge wrote, and waits until the kubelet has stopped its pod. */
export function staticPodAbsent(name: string, node: string): Resource<StaticPodsState> {
  const path = manifestPath(name);
  return {
    kind: 'static-pod',
    id: name,
    probe: staticPodsProbe,
    diff: ({ markers }) => (markers.some(({ fileName }) => fileName === name) ? [{ path: `remove ${path}` }] : []),
    async apply(host, state) {
      const current = state.isKubeletActive ? findCurrent(state, path) : undefined;
      const wait =
        current === undefined
          ? sh`:`
          : sh`${awaitStopped([current], node)} || { echo 'the kubelet has not stopped the pod' >&2; exit 1; }`;
      const script = sh`rm -f ${path} || exit 1
${wait}
rm -f ${listPodFiles(name)}`;
      await host.run(script, { what: `remove the static pod ${name}`, timeout: stopSeconds + 60 });
    },
  };
}
