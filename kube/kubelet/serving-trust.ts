import { type Context, type Probe, refused, sh } from '../../lib/index.ts';
import { abbreviateNames } from '../../lib/internal.ts';
import { type ApiServer, apiProbe } from '../api/kubectl.ts';
import { printNodes } from '../api/nodes.ts';
import { caFile } from '../paths.ts';
import { servesClusterCertificate } from './serving-approval.ts';

interface Manifests {
  readonly current: string;
  readonly desired: string;
}

const verifiesKubelets = (manifest: string): boolean =>
  manifest.includes(`--kubelet-certificate-authority=${caFile}\n`);

const nodeAddresses =
  'jsonpath={range .items[*]}{.metadata.name} {.status.addresses[?(@.type=="InternalIP")].address}{"\\n"}{end}';

const listUnverified = sh`nodes=$(${printNodes({ output: nodeAddresses })}) || exit 1
printf '%s\n' "$nodes" | {
  n=0
  while read -r name address _; do
    [ -n "$name" ] || continue
    case $address in *:*) address="[$address]" ;; esac
    { ${servesClusterCertificate(sh`"$address"`)} || echo "$name"; } </dev/null &
    n=$((n + 1)); [ $((n % 50)) != 0 ] || wait
  done
  wait
}`;

/** Lists the Nodes that an API server could not verify, including those that the inventory does not have. */
export const unverifiedKubeletsProbe = (api: ApiServer): Probe<readonly string[]> =>
  apiProbe('unverified-kubelets', api, listUnverified, (text) => text.split('\n').filter(Boolean).toSorted());

/**
 * Does nothing under `--check`, where the kubelets have not yet received their certificates.
 * @throws Refused if the API server would start to verify kubelets while one has no certificate of the cluster CA
 */
export async function assertKubeletsVerifiable(
  context: Context,
  apiServer: Manifests | undefined,
  api: ApiServer,
): Promise<void> {
  if (apiServer === undefined || context.check) return;
  if (verifiesKubelets(apiServer.current) || !verifiesKubelets(apiServer.desired)) return;
  const names = await context.read(unverifiedKubeletsProbe(api));
  if (names.length === 0) return;
  throw refused(
    `the API server cannot verify kubelets yet, because ${abbreviateNames(names)} did not present a certificate of the cluster CA; logs and exec would fail there`,
    {
      fix: 'run site without --limit and --tags, with serverTLSBootstrap on every node; start or remove the nodes that are down',
    },
  );
}
