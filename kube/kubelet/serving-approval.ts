import { type Change, type Probe, type Resource, type Script, scaledTimeout, sh } from '../../lib/index.ts';
import { named, poll, shellFile } from '../../lib/internal.ts';
import { type ApiServer, defineKubectl } from '../api/kubectl.ts';
import { caFile } from '../paths.ts';
import { findUnexpectedName, type NodeIdentity, parseRequests, type ServingRequest } from './serving-requests.ts';

interface ServingNode extends NodeIdentity {
  /** False for a node whose kubelet may keep its self-signed certificate. */
  readonly required?: boolean;
}

/** Exits 0 if the kubelet at `address`, a shell word, presents a certificate of the cluster CA for that address. */
export const servesClusterCertificate = (address: Script): Script =>
  sh`curl -s --noproxy '*' --max-time ${scaledTimeout(5)} --cacert ${caFile} -o /dev/null https://${address}:10250/healthz`;

const defineApproval = shellFile(new URL('./serving-approval.sh', import.meta.url));

/** Defines the functions of serving-approval.sh, and those that they call. */
export const defineHelpers = (api: ApiServer): Script => sh`${defineKubectl(api)}
has_signed_certificate() { ${servesClusterCertificate(sh`"$1"`)}; }
${defineApproval()}`;

/** Prints the required nodes that lack a signed certificate. */
function listUnsigned(nodes: readonly ServingNode[]): Script {
  const required = nodes.filter((node) => node.required !== false);
  return sh`list_unsigned ${required.map(({ name, address }) => `${name}=${address}`)}`;
}

interface ServingState {
  /** The names of the required nodes that lack a signed certificate. */
  readonly unsigned: readonly string[];
  readonly requests: readonly ServingRequest[];
}

function parseState(out: Buffer): ServingState {
  const text = out.toString('utf8');
  const unsigned = text.split('\n').flatMap((line) => /^unsigned (\S+)$/.exec(line)?.[1] ?? []);
  return { unsigned, requests: parseRequests(text) };
}

/**
 * Approves a CSR only if it comes from one of `nodes` and requests nothing but that node's name and address.
 * kube-controller-manager signs these CSRs but never approves them.
 */
export function servingCertificatesApproved(nodes: readonly ServingNode[], api: ApiServer): Resource<ServingState> {
  return {
    kind: 'certificates',
    id: 'kubelets',
    probe: {
      script: named(
        'serving-certificates',
        sh`${defineHelpers(api)}
${listUnsigned(nodes)} | sed 's/^/unsigned /'
list_pending_requests`,
      ),
      parse: parseState,
    },
    diff({ unsigned, requests }): readonly Change[] {
      const approvable = requests.filter((request) => findUnexpectedName(request, nodes) === undefined);
      const names = new Set([...unsigned, ...approvable.map(({ node }) => node)]);
      return [...names].toSorted().map((name) => ({ path: `approve the serving certificate of ${name}` }));
    },
    async apply(host, state) {
      const started = performance.now();
      const requests = [...state.requests];
      // Requests that were made after the probe come back for a decision.
      for (;;) {
        const secondsWaited = Math.floor((performance.now() - started) / 1000);
        const script = approveAndWait(requests, nodes, api, secondsWaited);
        const { stdout } = await host.run(script, { what: 'approve kubelet serving certificates', timeout: 420 });
        const newRequests = parseRequests(stdout.toString('utf8'));
        if (newRequests.length === 0) return;
        requests.push(...newRequests);
      }
    },
  };
}

const waitSeconds = 300;

/**
 * Approves the acceptable ones of `requests`, and waits until every required node has a signed certificate. If other
 * requests appear within the time limit, it prints them and exits 0.
 */
function approveAndWait(
  requests: readonly ServingRequest[],
  nodes: readonly ServingNode[],
  api: ApiServer,
  secondsWaited: number,
): Script {
  const approved = requests.filter((request) => findUnexpectedName(request, nodes) === undefined);
  const refused = requests.filter((request) => !approved.includes(request));
  const attempt = sh`new_requests=$(approve_requests ${joinNames(approved)} ${joinNames(refused)}) || exit 1
if [ -n "$new_requests" ] && [ "$seconds_left" -gt 0 ]; then
  printf '%s\n' "$new_requests"
  exit 0
fi
unsigned=$(${listUnsigned(nodes)})
[ -z "$unsigned" ]`;
  return sh`${defineHelpers(api)}
seconds_left=$((${scaledTimeout(waitSeconds)} - ${secondsWaited}))
${poll(attempt, { seconds: sh`seconds_left`, every: 2 })} && exit 0
echo "nodes still without a signed serving certificate:" $unsigned >&2
exit 1`;
}

const joinNames = (requests: readonly ServingRequest[]): string => requests.map(({ name }) => name).join(' ');

/** A request that is not approved, because `node` may not use `name`. */
interface UnexpectedRequest {
  readonly node: string;
  readonly name: string;
}

export const unexpectedRequestsProbe = (
  nodes: readonly NodeIdentity[],
  api: ApiServer,
): Probe<readonly UnexpectedRequest[]> => ({
  script: named(
    'unexpected-requests',
    sh`${defineHelpers(api)}
list_pending_requests`,
  ),
  parse: (out) =>
    parseRequests(out.toString('utf8')).flatMap((request) => {
      const name = findUnexpectedName(request, nodes);
      return name === undefined ? [] : [{ node: request.node, name }];
    }),
});
