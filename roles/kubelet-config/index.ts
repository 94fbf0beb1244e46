import { type Context, defineRole, file, type Probe, service, sh, waitFor } from '../../lib/index.ts';
import {
  type ApiServer,
  checkKubeletHealth,
  configMapEntry,
  defineKubectl,
  findHealthyControlPlane,
  hostApiServer,
  mergeConfigFields,
  kubeletConfig as path,
} from '../../lib/kubernetes/internal.ts';
import { withFlags } from './flags.ts';
import { kubeletConfigVars } from './vars.ts';

/**
 * Afterwards the kubelet runs with these flags and fields of KubeletConfiguration, and the cluster gives the fields to hosts that join or are upgraded.
 * A host that has not joined is left alone: it gets them when it does.
 */
export const kubeletConfig = defineRole({
  name: 'kubelet-config',
  vars: kubeletConfigVars,
  async run(context, { kubelet, kubeletExtraArgs, ...vars }) {
    const { text, flags, mode } = await context.read(ownConfig);
    if (text === '') return;
    if ((await findHealthyControlPlane(context, vars))?.host.name === context.host.name) {
      await clusterKeeps(context, kubelet, hostApiServer(context.host, vars));
    }
    const own = file(path, { content: mergeConfigFields(text, kubelet), mode });
    const started = file(flagsFile, { content: withFlags(flags, kubeletExtraArgs) });
    await context.ensure(
      own,
      started,
      service('kubelet.service', { running: true, restartOn: [own, started] }),
      healthy,
    );
  },
});

/** What kubeadm lets systemd give to the kubelet. */
const flagsFile = '/var/lib/kubelet/kubeadm-flags.env';

interface Config {
  readonly text: string;
  readonly flags: string;
  /** kubeadm's own, which is not the same in all its versions */
  readonly mode: number;
}

const ownConfig: Probe<Config> = {
  script: sh`[ ! -f ${path} ] || { stat -c %a ${path} && cat ${flagsFile} && echo @@ && cat ${path}; }`,
  parse(out) {
    const [, mode = '', flags = '', text = ''] = /^(\d+)\n(.*?)^@@\n(.*)$/ms.exec(out.toString('utf8')) ?? [];
    return { text, flags, mode: Number.parseInt(mode, 8) };
  },
};

async function clusterKeeps(
  context: Context,
  fields: Readonly<Record<string, unknown>>,
  api: ApiServer,
): Promise<void> {
  const kept = await context.read({
    script: sh`${defineKubectl(api)}
k -n kube-system get configmap kubelet-config -o 'jsonpath={.data.kubelet}'`,
    parse: (out) => out.toString('utf8'),
  });
  const wished = mergeConfigFields(kept, fields);
  if (wished !== kept) await context.ensure(configMapEntry('kubelet-config', 'kubelet', wished, api));
}

/** A kubelet that cannot read a field ends at once, and systemd starts it again and again. */
const healthy = waitFor('the kubelet is well', {
  until: checkKubeletHealth,
  seconds: 60,
  fix: 'journalctl -u kubelet: a field of kubeadm.kubelet that this version does not know?',
});

export { kubeletConfigVars } from './vars.ts';
