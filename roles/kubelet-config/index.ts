import { z } from 'zod';
import { defineRole, file, type Probe, service, sh, waitFor } from '../../lib/index.ts';
import {
  type ApiServer,
  checkKubeletHealth,
  clusterShape,
  configMapEntry,
  defineKubectl,
  findHealthyControlPlane,
  hostApiServer,
  mergeConfigFields,
  kubeletConfig as path,
} from '../../lib/kubernetes/internal.ts';
import { withFlags } from './flags.ts';

export const kubeletConfigVars = z.strictObject({
  kubelet: clusterShape.kubelet,
  kubeletExtraArgs: clusterShape.kubeletExtraArgs,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

/**
 * Applies kubelet flags and KubeletConfiguration fields, and stores the fields in the cluster for nodes that join or
 * upgrade later. Skips a host that has not joined yet, which receives them when it joins.
 */
export const kubeletConfig = defineRole({
  name: 'kubelet-config',
  vars: kubeletConfigVars,
  async run(context, { kubelet, kubeletExtraArgs, ...vars }) {
    const { text, flags, mode } = await context.read(localConfigProbe);
    if (text === '') return;
    if ((await findHealthyControlPlane(context, vars))?.host.name === context.host.name) {
      const api = hostApiServer(context.host, vars);
      const current = await context.read(clusterConfigProbe(api));
      const desired = mergeConfigFields(current, kubelet);
      if (desired !== current) await context.ensure(configMapEntry('kubelet-config', 'kubelet', desired, api));
    }
    const configFile = file(path, { content: mergeConfigFields(text, kubelet), mode });
    const argsFile = file(flagsFile, { content: withFlags(flags, kubeletExtraArgs) });
    await context.ensure(
      configFile,
      argsFile,
      service('kubelet.service', { running: true, restartOn: [configFile, argsFile] }),
      waitForKubelet,
    );
  },
});

/** The environment file through which systemd passes kubeadm's flags to the kubelet. */
const flagsFile = '/var/lib/kubelet/kubeadm-flags.env';

interface LocalConfig {
  readonly text: string;
  readonly flags: string;
  /** The mode that kubeadm set, which differs between versions. */
  readonly mode: number;
}

const localConfigProbe: Probe<LocalConfig> = {
  script: sh`[ ! -f ${path} ] || { stat -c %a ${path} && cat ${flagsFile} && echo @@ && cat ${path}; }`,
  parse(out) {
    const [, mode = '', flags = '', text = ''] = /^(\d+)\n(.*?)^@@\n(.*)$/ms.exec(out.toString('utf8')) ?? [];
    return { text, flags, mode: Number.parseInt(mode, 8) };
  },
};

const clusterConfigProbe = (api: ApiServer): Probe<string> => ({
  script: sh`${defineKubectl(api)}
k -n kube-system get configmap kubelet-config -o 'jsonpath={.data.kubelet}'`,
  parse: (out) => out.toString('utf8'),
});

/** A kubelet that cannot parse a field exits immediately and crash-loops. */
const waitForKubelet = waitFor('the kubelet is healthy', {
  until: checkKubeletHealth,
  seconds: 60,
  fix: 'see `journalctl -u kubelet`; this version may not support a field in kubeadm.kubelet',
});
