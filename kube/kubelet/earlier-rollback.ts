// Up to 0.19, konverge kept the kubelet's previous flags and configuration in a folder, which a killed run has left.

import { type AnyResource, command, sh } from '../../lib/index.ts';
import { startedAfter } from '../../lib/internal.ts';
import { checkKubeletHealth } from '../api/kubectl.ts';
import { componentFilesRoot } from '../kubeadm/component-files.ts';
import { kubeletConfig, kubeletService } from '../paths.ts';
import { flagsFile } from './files.ts';
import { checkStart } from './start-check.ts';

export const earlierCopies = `${componentFilesRoot}/kubelet-before`;

const config = `${earlierCopies}/config.yaml`;
const flags = `${earlierCopies}/kubeadm-flags.env`;

const worksWithNewFiles = sh`${startedAfter(kubeletService, [kubeletConfig, flagsFile])} && ${checkKubeletHealth} && ${checkStart}`;

/** An incomplete copy is from before the first write, or from after the last check. */
export const earlierRollbackFinished: AnyResource = command("finish an interrupted change of the kubelet's settings", {
  changes: [{ path: 'restore the previous settings, unless the kubelet works with the new ones' }],
  unless: sh`[ ! -d ${earlierCopies} ]`,
  run: sh`if [ -s ${config} ] && [ -s ${flags} ] && ! { ${worksWithNewFiles}; }; then
  cp -p ${config} ${flags} /var/lib/kubelet/ && systemctl restart ${kubeletService} || exit 1
fi
rm -f ${config} ${flags} && rmdir ${earlierCopies}`,
});
