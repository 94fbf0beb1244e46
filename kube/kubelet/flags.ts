import { findFileDirectories } from '../kubeadm/file-resources.ts';

/**
 * Sets flags in kubeadm-flags.env, such as `KUBELET_KUBEADM_ARGS="--node-ip=10.0.0.11 --v=4"`, and keeps all others,
 * apart from those that name a file which konverge wrote earlier. Returns `text` unchanged if it already has them.
 */
export function withFlags(text: string, flags: Readonly<Record<string, string>>): string {
  const [, before = 'KUBELET_KUBEADM_ARGS="', current = '', after = '"\n'] =
    /^(KUBELET_KUBEADM_ARGS=")([^"]*)(".*)$/s.exec(text) ?? [];
  const args = current.split(' ').filter((arg) => arg !== '');
  const argsByName = new Map(args.map((arg) => [arg.split('=', 1)[0], arg]));
  for (const [name, arg] of argsByName) {
    if (findFileDirectories(arg).length > 0 && !Object.hasOwn(flags, name?.slice(2) ?? '')) argsByName.delete(name);
  }
  for (const [name, value] of Object.entries(flags)) argsByName.set(`--${name}`, `--${name}=${value}`);
  const line = [...argsByName.values()].join(' ');
  return line === args.join(' ') ? text : `${before}${line}${after}`;
}

/** Returns the value of a flag in kubeadm-flags.env, or undefined if it is not set. */
export const readFlag = (text: string, name: string): string | undefined =>
  text
    .split(/[\s"]/)
    .findLast((arg) => arg.startsWith(`--${name}=`))
    ?.slice(name.length + 3);
