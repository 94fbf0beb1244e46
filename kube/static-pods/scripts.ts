import { type Script, sh } from '../../lib/index.ts';
import { shellFile } from '../../lib/internal.ts';
import { crictl } from '../control-plane/other-static-pods.ts';

const defineFunctions = shellFile(new URL('./static-pods.sh', import.meta.url));

/** Defines the functions of static-pods.sh, and `cri`. */
export const defineStaticPodFunctions = (): Script => sh`${defineFunctions()}
cri() { timeout 330 ${crictl} "$@" </dev/null; }`;

/** Stops the static pods that are not kubeadm's, gracefully. The kubelet must be stopped. */
export const terminateOtherStaticPods = (): Script => sh`${defineStaticPodFunctions()}
terminate_other_static_pods`;
