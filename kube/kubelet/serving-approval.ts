import { type Change, type Probe, type Resource, type Script, scaledTimeout, sh } from '../../lib/index.ts';
import { expandedAddress, named, poll } from '../../lib/internal.ts';
import { type ApiServer, defineKubectl } from '../api/kubectl.ts';
import { caFile } from '../paths.ts';

interface NodeAddress {
  readonly name: string;
  readonly address: string;
  readonly ipv6Address?: string | undefined;
  /** False for a node whose kubelet may keep its self-signed certificate. */
  readonly required?: boolean;
}

const formatNode = ({ name, address }: NodeAddress): string => `${name}=${address}`;

/** OpenSSL prints an IPv6 address in upper case and without `::`. */
const formatIpv6 = ({ name, ipv6Address }: NodeAddress): readonly string[] =>
  ipv6Address === undefined ? [] : [`${name}=${expandedAddress(ipv6Address).toUpperCase()}`];

/** Exits 0 if the kubelet at `address`, a shell word, presents a certificate of the cluster CA for that address. */
export const servesClusterCertificate = (address: Script): Script =>
  sh`curl -s --noproxy '*' --max-time ${scaledTimeout(5)} --cacert ${caFile} -o /dev/null https://${address}:10250/healthz`;

const csrTemplate =
  'jsonpath={range .items[?(@.spec.signerName=="kubernetes.io/kubelet-serving")]}{.metadata.name} {.spec.username} {.status.conditions[0].type}|{.spec.request}{"\\n"}{end}';

/**
 * Defines two shell functions. `unsigned` prints the required nodes whose certificate on port 10250 is not signed by the
 * cluster CA. `pending` prints a line per pending CSR: `approve CSR NODE`, or `unexpected NODE NAME` if the node may not use
 * that name.
 */
const defineHelpers = (nodes: readonly NodeAddress[], api: ApiServer): Script => sh`${defineKubectl(api)}
known() { printf '%s\n' ${[...nodes.map(formatNode), ...nodes.flatMap(formatIpv6)]}; }
unsigned() {
  for node in ${nodes.filter(({ required }) => required !== false).map(formatNode)}; do
    ${servesClusterCertificate(sh`"\${node#*=}"`)} || echo "\${node%%=*}"
  done
}
unexpected_name() {
  for name in $2; do
    known | grep -qxF -e "$1=$name" || { [ "$name" = "$1" ] && known | sed 's/=.*//' | grep -qxF -e "$1"; } || { echo "$name"; return; }
  done
}
pending() {
  requests=$(k get csr -o ${csrTemplate}) || return
  printf '%s\n' "$requests" | sed -n 's/^\([^ ]*\) system:node:\([^ ]*\) |/\1 \2 /p' | while read -r request node text; do
    names=$(printf %s "$text" | base64 -d | openssl req -noout -text |
      sed -n '/Subject Alternative Name/{n;s/DNS://g;s/IP Address://g;s/,/ /g;p;}')
    wrong=$(unexpected_name "$node" "\${names:-(none)}")
    if [ -z "$wrong" ]; then echo "approve $request $node"; else echo "unexpected $node $wrong"; fi
  done 2>/dev/null
}`;

/** Names of the nodes that lack a signed certificate or have a request to approve. */
type PendingNodes = readonly string[];

/** Returns the first capture group of each line that matches. */
const captureLines = (out: Buffer, pattern: RegExp): readonly string[] =>
  out
    .toString('utf8')
    .split('\n')
    .flatMap((line) => pattern.exec(line)?.[1] ?? []);

/**
 * Approves a CSR only if it comes from one of `nodes` and requests nothing but that node's name and address. Otherwise
 * a kubelet could impersonate the API server. kube-controller-manager signs these CSRs but never approves them.
 */
export function servingCertificatesApproved(nodes: readonly NodeAddress[], api: ApiServer): Resource<PendingNodes> {
  return {
    kind: 'certificates',
    id: 'kubelets',
    probe: {
      script: named(
        'serving-certificates',
        sh`${defineHelpers(nodes, api)}
unsigned | sed 's/^/unsigned /'
pending`,
      ),
      parse: (out) => captureLines(out, /^(?:unsigned|approve \S+) (\S+)$/),
    },
    diff: (names): readonly Change[] =>
      [...new Set(names)].toSorted().map((name) => ({ path: `approve the serving certificate of ${name}` })),
    async apply(host) {
      const approve = sh`for request in $(pending | sed -n 's/^approve \([^ ]*\) .*/\1/p'); do k certificate approve "$request" >/dev/null || exit 1; done
left=$(unsigned)
[ -z "$left" ]`;
      const script = sh`${defineHelpers(nodes, api)}
${poll(approve, { seconds: 300, every: 2 })} || { echo "nodes still without a signed serving certificate:" $left >&2; exit 1; }`;
      await host.run(script, { what: 'approve kubelet serving certificates', timeout: 420 });
    },
  };
}

/** Lists the requests that are not approved, as `NODE NAME`: `wn01 api.example.internal`. */
export const unexpectedRequestsProbe = (nodes: readonly NodeAddress[], api: ApiServer): Probe<readonly string[]> => ({
  script: named(
    'unexpected-requests',
    sh`${defineHelpers(nodes, api)}
pending`,
  ),
  parse: (out) => captureLines(out, /^unexpected (.*)$/),
});
