import { type AnyResource, KonvergeError, type Resource, type Script, scaledTimeout, sh } from '../../lib/index.ts';
import { changesSettings, poll, type SettingChange } from '../../lib/internal.ts';
import { checkKubeletHealth } from '../api/kubectl.ts';
import { auxiliaryStep } from '../one-shot.ts';
import { kubeletService } from '../paths.ts';

const isActive = sh`systemctl is-active --quiet ${kubeletService}`;
const printInvocation = sh`systemctl show --value -p InvocationID ${kubeletService}`;

/** Fails as soon as the kubelet exits. It answers its health check before it has used all settings, so it must also keep running. */
export const checkStart: Script = sh`(
  ${poll(sh`${checkKubeletHealth} || { ${isActive} || exit 1; false; }`, { seconds: 240, every: 0.5 })} &&
    started=$(${printInvocation}) && sleep ${scaledTimeout(5)} && ${isActive} && [ "$(${printInvocation})" = "$started" ]
)`;

const printErrors = sh`journalctl -u kubelet -n 40 -o cat --no-pager | grep -v '^I[0-9]' | tail -n 5`;

/** Checks these changes. Nodes that make the same ones share a trial, although their flags have different addresses. */
export function keptRunning(changes: readonly SettingChange[]): AnyResource {
  const check = auxiliaryStep('wait', 'the kubelet keeps running', async (host) => {
    const script = sh`${checkStart} || { ${printErrors}; exit 1; }`;
    const { code, stdout } = await host.run(script, { what: 'start the kubelet', okCodes: [0, 1] });
    if (code === 0) return;

    const cause = changes.length > 0 ? ` after a change of ${changes.map(({ name }) => name).join(', ')}` : '';
    throw new KonvergeError('CommandFailed', `the kubelet did not become healthy${cause}`, {
      said: stdout.toString().trim(),
      fix: 'correct kubeadm.kubelet, kubeadm.kubeletExtraArgs or componentFiles.kubelet, and run again',
    });
  });
  return { ...check, ...changesSettings(changes) };
}

/** Gives a wait that times out the error code of `keptRunning`, so that every failed change of the kubelet has the same. */
export const asFailedStart = <State>(wait: Resource<State>): Resource<State> => ({
  ...wait,
  async apply(host, state, prior) {
    try {
      await wait.apply(host, state, prior);
    } catch (error) {
      if (!(error instanceof KonvergeError) || error.code !== 'TimedOut') throw error;
      throw new KonvergeError('CommandFailed', error.message, error.details);
    }
  },
});
