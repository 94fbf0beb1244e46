// Reads which static pods a host has, and which of them konverge wrote.

import { type Probe, sh } from '../../lib/index.ts';
import { named, sections } from '../../lib/internal.ts';
import { type OtherStaticPod, otherStaticPodsProbe } from '../control-plane/other-static-pods.ts';
import {
  adminConf,
  initMarker,
  joinMarker,
  kubeletConf,
  manifestsDir,
  resetMarker,
  staticPodMarkerDir,
  superAdminConf,
} from '../paths.ts';

export const manifestPath = (fileName: string): string => `${manifestsDir}/${fileName}`;

/** Lists the files that static-pods.sh writes for a pod. The marker comes last, so that a removal can be repeated. */
export const listPodFiles = (fileName: string): readonly string[] => [
  manifestPath(fileName),
  ...['konverge', 'before', 'before.part'].map((suffix) => `/etc/kubernetes/static-pod.${fileName}.${suffix}`),
  `${staticPodMarkerDir}/${fileName}`,
];

export interface Marker {
  readonly fileName: string;
  readonly isUnfinished: boolean;
}

const printMarkers = sh`for path in ${staticPodMarkerDir}/*; do
  [ -f "$path" ] || continue
  read -r state <"$path"
  echo "\${path##*/} $state"
done`;

const parseMarkers = (text: string): readonly Marker[] =>
  [...text.matchAll(/^(\S+) (.*)$/gm)].map(([, fileName = '', state]) => ({
    fileName,
    isUnfinished: state !== 'done',
  }));

/** Lists the manifests that konverge wrote. It starts no process. */
export const markersProbe: Probe<readonly Marker[]> = {
  script: named('static-pod-markers', printMarkers),
  parse: (out) => parseMarkers(out.toString('utf8')),
  assumed: [],
};

export interface StaticPodsState {
  readonly markers: readonly Marker[];
  readonly pods: readonly OtherStaticPod[];
  /** The paths of the manifests that have the mode 0600 and belong to root. */
  readonly privatePaths: readonly string[];
  /** The kubeconfigs of administrators that the host lacks. */
  readonly missingKubeconfigs: readonly string[];
  readonly isJoined: boolean;
  readonly isKubeletActive: boolean;
  /** Whether a network plugin has configured the node. */
  readonly hasPodNetwork: boolean;
}

const scripts = {
  markers: printMarkers,
  pods: otherStaticPodsProbe.script,
  private: sh`find ${manifestsDir}/ -maxdepth 1 -type f -perm 600 -user 0 2>/dev/null`,
  missing: sh`for path in ${adminConf} ${superAdminConf}; do [ -f "$path" ] || echo "$path"; done`,
  joined: sh`[ ! -f ${kubeletConf} ] || [ -e ${initMarker} ] || [ -e ${joinMarker} ] || [ -e ${resetMarker} ] || echo yes`,
  network: sh`for path in /etc/cni/net.d/*.conf /etc/cni/net.d/*.conflist; do [ ! -f "$path" ] || echo yes; done`,
  kubelet: sh`systemctl is-active kubelet 2>/dev/null; exit 0`,
};

/** It never fails, because the output of a failed probe is displayed. */
export const staticPodsProbe: Probe<StaticPodsState> = sections('static-pods', scripts, (output) => ({
  markers: parseMarkers(output('markers')),
  pods: otherStaticPodsProbe.parse(Buffer.from(output('pods'))),
  privatePaths: output('private').split('\n'),
  missingKubeconfigs: output('missing').split('\n'),
  isJoined: output('joined') !== '',
  hasPodNetwork: output('network') !== '',
  isKubeletActive: output('kubelet').trim() === 'active',
}));
