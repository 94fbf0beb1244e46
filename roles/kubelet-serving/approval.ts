import { type Change, type Probe, type Resource, type Script, scaledTimeout, sh } from '../../lib/index.ts';
import { type ApiServer, caFile, defineKubectl } from '../../lib/kubernetes/internal.ts';

interface NodeAddress {
  readonly name: string;
  readonly address: string;
}

const requests =
  'jsonpath={range .items[?(@.spec.signerName=="kubernetes.io/kubelet-serving")]}{.metadata.name} {.spec.username} {.status.conditions[0].type}|{.spec.request}{"\\n"}{end}';

/**
 * `unsigned`: the Nodes that show a certificate of nobody's, at port 10250. `asking`: what requests wait, a line each: `grant REQUEST NODE`, or
 * `strange NODE NAME` when it is not to have a certificate in that name.
 */
const questions = (nodes: readonly NodeAddress[], api: ApiServer): Script => sh`${defineKubectl(api)}
known() { printf '%s\n' ${nodes.map(({ name, address }) => `${name}=${address}`)}; }
unsigned() {
  for node in $(known); do
    curl -s --noproxy '*' --max-time ${scaledTimeout(5)} --cacert ${caFile} -o /dev/null "https://\${node#*=}:10250/healthz" || echo "\${node%%=*}"
  done
}
strange() {
  for name in $2; do
    known | grep -qxF -e "$1=$name" || { [ "$name" = "$1" ] && known | sed 's/=.*//' | grep -qxF -e "$1"; } || { echo "$name"; return; }
  done
}
asking() {
  k get csr -o ${requests} | sed -n 's/^\([^ ]*\) system:node:\([^ ]*\) |/\1 \2 /p' | while read -r request node text; do
    names=$(printf %s "$text" | base64 -d | openssl req -noout -text |
      sed -n '/Subject Alternative Name/{n;s/DNS://g;s/IP Address://g;s/,/ /g;p;}')
    wrong=$(strange "$node" "\${names:-nobody}")
    if [ -z "$wrong" ]; then echo "grant $request $node"; else echo "strange $node $wrong"; fi
  done 2>/dev/null
}`;

/** Nodes, by what is the matter with them. */
type Served = readonly string[];

const lineOf = /^(?:unsigned|grant \S+) (\S+)$/;

/**
 * A request is granted when it is of a Node that is named here, and asks for nothing but this one's name and address: no kubelet must get a
 * certificate that others would take for the API server's. Nobody else grants them: kube-controller-manager signs, and never approves.
 */
export function servingCertificatesApproved(nodes: readonly NodeAddress[], api: ApiServer): Resource<Served> {
  return {
    kind: 'certificates',
    id: 'kubelets',
    probe: {
      script: sh`${questions(nodes, api)}
unsigned | sed 's/^/unsigned /'
asking`,
      parse: (out) =>
        out
          .toString('utf8')
          .split('\n')
          .flatMap((line) => lineOf.exec(line)?.[1] ?? []),
    },
    diff: (served): readonly Change[] =>
      [...new Set(served)].toSorted().map((name) => ({ path: name, to: 'a certificate of the cluster' })),
    async apply(host) {
      const script = sh`${questions(nodes, api)}
n=0
while :; do
  for request in $(asking | sed -n 's/^grant \([^ ]*\) .*/\1/p'); do k certificate approve "$request" >/dev/null || exit 1; done
  left=$(unsigned)
  [ -n "$left" ] || exit 0
  n=$((n + 1)); [ $n -lt ${scaledTimeout(40)} ] || { echo "still without:" $left >&2; exit 1; }
  sleep 2
done`;
      await host.run(script, { what: 'certificates of kubelets granted', timeout: 300 });
    },
  };
}

/** Requests that are not granted: `wn01 api.example.internal`. */
export const unexpectedRequestsProbe = (nodes: readonly NodeAddress[], api: ApiServer): Probe<readonly string[]> => ({
  script: sh`${questions(nodes, api)}
asking`,
  parse: (out) =>
    out
      .toString('utf8')
      .split('\n')
      .flatMap((line) => (line.startsWith('strange ') ? [line.slice('strange '.length)] : [])),
});
