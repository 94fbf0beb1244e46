import { type ApiServer, defineKubectl } from '../../kube/api/kubectl.ts';
import { type Probe, sh } from '../../lib/index.ts';

/** API state that `status` needs in addition to what role verify reads. */
export interface ApiDetails {
  readonly cordoned: ReadonlySet<string>;
  /** The image of each static pod, by node and component. */
  readonly images: ReadonlyMap<string, Readonly<Record<string, string>>>;
  /** Certificate signing requests that are neither approved nor denied. */
  readonly pending: readonly { readonly name: string; readonly signer: string; readonly since: Date }[];
}

const template = (...fields: readonly string[]): string =>
  `jsonpath={range .items[*]}${fields.map((field) => `{${field}}`).join('|')}{"\\n"}{end}`;
const nodes = template('.metadata.name', '.spec.unschedulable');
const pods = template('.spec.nodeName', '.metadata.labels.component', '.spec.containers[0].image');
const requests = template(
  '.metadata.name',
  '.spec.signerName',
  '.metadata.creationTimestamp',
  '.status.conditions[*].type',
);

export function apiDetailsProbe(api: ApiServer): Probe<ApiDetails> {
  return {
    script: sh`${defineKubectl(api)}
nodes=$(k get nodes -o ${nodes}) || exit 1
pods=$(k -n kube-system get pods -l tier=control-plane -o ${pods}) || exit 1
requests=$(k get certificatesigningrequests -o ${requests}) || exit 1
printf '%s\n' "$nodes" | sed 's/^/node|/'
printf '%s\n' "$pods" | sed 's/^/pod|/'
printf '%s\n' "$requests" | sed 's/^/request|/'`,
    parse: (out) => parseApiDetails(out.toString('utf8')),
  };
}

function parseApiDetails(text: string): ApiDetails {
  const rows = text.split('\n').map((line) => line.split('|'));
  const rowsOfKind = (kind: string): readonly (readonly string[])[] =>
    rows.filter(([first, name]) => first === kind && name !== '').map((row) => row.slice(1));
  const images = new Map<string, Record<string, string>>();
  for (const [host = '', component = '', image = ''] of rowsOfKind('pod')) {
    images.set(host, { ...images.get(host), [component]: image });
  }
  return {
    cordoned: new Set(
      rowsOfKind('node').flatMap(([name = '', unschedulable]) => (unschedulable === 'true' ? [name] : [])),
    ),
    images,
    pending: rowsOfKind('request').flatMap(([name = '', signer = '', since = '', conditions]) =>
      conditions === '' ? [{ name, signer, since: new Date(since) }] : [],
    ),
  };
}
