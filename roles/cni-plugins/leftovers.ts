import { type Probe, sh } from '../../lib/index.ts';
import { sections } from '../../lib/internal.ts';

const folder = '/etc/cni/net.d';
const calico = '10-calico.conflist';

/**
 * Lists CNI configurations that would take precedence over Calico's: containerd uses only the first file in name order.
 * A joined node without Calico's file uses another network plugin, so nothing is reported there.
 */
export const leftoverConfigsProbe: Probe<readonly string[]> = sections(
  'cni-configs',
  {
    joined: sh`[ ! -e /etc/kubernetes/kubelet.conf ] || echo yes`,
    names: sh`for file in ${folder}/*.conf ${folder}/*.conflist ${folder}/*.json; do
  if [ -s "$file" ]; then echo "\${file##*/}"; fi
done`,
  },
  (output) => {
    const names = output('names').split('\n').filter(Boolean);
    return output('joined') === '' || names.includes(calico) ? names.filter((name) => name < calico) : [];
  },
);

export const leftoverNotes = (names: readonly string[]): readonly string[] =>
  names.map(
    (name) =>
      `${folder}/${name} takes precedence over later files such as Calico's ${calico}: remove it if another network plugin left it behind`,
  );
