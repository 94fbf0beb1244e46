// Up to 0.19, konverge kept the kubelet's previous flags and configuration in a folder, which a killed run has left.

import { type AnyResource, command, sh } from '../../lib/index.ts';
import { startedAfter } from '../../lib/internal.ts';
import { checkKubeletHealth } from '../api/kubectl.ts';
import { componentFilesRoot } from '../kubeadm/component-files.ts';
import { flagsFile } from '../kubelet/files.ts';
import { checkStart } from '../kubelet/start-check.ts';
import { kubeletConfig, kubeletService } from '../paths.ts';
import { passToRollback } from './earlier-copies.ts';

export const earlierCopies = `${componentFilesRoot}/kubelet-before`;

const config = `${earlierCopies}/config.yaml`;
const flags = `${earlierCopies}/kubeadm-flags.env`;

const hasLoadedFiles = startedAfter(kubeletService, [kubeletConfig, flagsFile]);

const passCopies = passToRollback(kubeletService, {
  save: sh`cp -p ${config} ${flags} "$saved"`,
  restore: sh`cp -p "$saved/config.yaml" "$saved/kubeadm-flags.env" /var/lib/kubelet/`,
  hasLoadedFiles,
});

/** An incomplete copy is from before the first write, or from after the last check. */
const finished = command("finish an interrupted change of the kubelet's settings", {
  changes: [{ path: 'keep the previous settings for a rollback, unless the kubelet works with the new ones' }],
  unless: sh`[ ! -d ${earlierCopies} ]`,
  run: sh`set +e +o pipefail
if [ -s ${config} ] && [ -s ${flags} ]; then
  { ${hasLoadedFiles} && ${checkKubeletHealth} && ${checkStart}; } || ${passCopies} || exit
fi
rm -f ${config} ${flags} && rmdir ${earlierCopies}`,
});

/** It is temporary, because a saved plan would refuse it as a change. */
export const finishEarlierRollback: AnyResource = { ...finished, effect: 'temporary' };
