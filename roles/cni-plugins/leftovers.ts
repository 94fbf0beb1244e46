import { type Probe, sh } from '../../lib/index.ts';

const folder = '/etc/cni/net.d';
const calico = '10-calico.conflist';

/**
 * Configurations that would win over Calico's: containerd takes the first file of the folder by name, and only that one. On
 * a node that has none of Calico's they are the cluster's own network.
 */
export const leftoverConfigsProbe: Probe<readonly string[]> = {
  script: sh`
if [ -e /etc/kubernetes/kubelet.conf ]; then echo joined; else echo new; fi
for file in ${folder}/*.conf ${folder}/*.conflist ${folder}/*.json; do
  if [ -s "$file" ]; then echo "\${file##*/}"; fi
done`,
  parse(out) {
    const [state, ...names] = out.toString().trim().split('\n');
    return state === 'new' || names.includes(calico) ? names.filter((name) => name < calico) : [];
  },
};

/** One line for the operator about each. */
export const leftoverNotes = (names: readonly string[]): readonly string[] =>
  names.map(
    (name) =>
      `${folder}/${name} wins over what sorts after it, as Calico's ${calico}: remove it if it is left from another network plugin`,
  );
