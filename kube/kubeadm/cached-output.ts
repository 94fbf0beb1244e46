import { hash } from 'node:crypto';
import { type AnyResource, type Probe, type Script, sh } from '../../lib/index.ts';
import { sections } from '../../lib/internal.ts';
import { rootCacheDir } from '../../lib/script/state-dir.ts';
import { auxiliaryStep } from '../one-shot.ts';

export interface KubeadmOutput {
  /** Empty if kubeadm is not installed, or has failed. */
  readonly text: string;
  readonly error: string;
  /** Stores an output that did not come from the cache. It counts as no change. */
  readonly cached: AnyResource | false;
}

/**
 * Reads the output of a script that asks kubeadm. Starting kubeadm takes about 80 ms of CPU, so the host keeps the output
 * until the script, the program or `facts` changes.
 * @param facts - prints whatever else the output depends on, in one line
 */
export function kubeadmOutputProbe(name: string, script: Script, facts: Script = sh`:`): Probe<KubeadmOutput> {
  const path = `${rootCacheDir}/${name}`;
  const scripts = {
    key: sh`program=$(command -v kubeadm) || exit 0
key=${hash('sha256', script.text)}" $(stat -L -c '%s %Y' "$program") $(${facts})"
printf %s "$key"`,
    cached: sh`if [ -f ${path} ]; then
  { IFS= read -r line && [ "$line" = "$key" ] && cat && exit 0; } <${path}
fi`,
    fresh: sh`{ error=$( ( ${script}
) 2>&1 >&3 </dev/null); } 3>&1 && exit 0`,
    error: sh`printf '%s\n' "\${error:-no output}" | grep -v -e '^W[0-9]' -e '^To see the stack' | tail -n 3`,
  };
  return sections(name, scripts, (output) => {
    const error = output('error').trim();
    const fresh = error === '' ? output('fresh') : '';
    return {
      text: output('cached') || fresh,
      error,
      cached: fresh !== '' && cacheFile(path, `${output('key')}\n${fresh}`),
    };
  });
}

/** A full disk is no reason to fail. */
function cacheFile(path: string, stdin: string): AnyResource {
  const script = sh`{ mkdir -p ${rootCacheDir} && cat >${path}.new && sync ${path}.new && mv -f ${path}.new ${path}; } || rm -f ${path}.new`;
  return auxiliaryStep('temporary', `write ${path}`, (host) => host.run(script, { stdin }));
}
