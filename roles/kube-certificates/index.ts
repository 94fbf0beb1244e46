import { listCertificates, listConsumers } from '../../kube/certificates/catalog.ts';
import { restartOtherConsumers } from '../../kube/certificates/other-consumers.ts';
import { certificatesInUse, restartOutdatedConsumers } from '../../kube/certificates/restart.ts';
import { type KubeCertificatesVars, kubeCertificatesVars } from '../../kube/certificates/vars.ts';
import { controlPlaneTarget, hostApiServer } from '../../kube/control-plane/nodes.ts';
import { defineStackedEtcdctl } from '../../kube/etcd/etcdctl.ts';
import { buildInitConfig } from '../../kube/kubeadm/config.ts';
import { etcdTopology } from '../../kube/kubeadm/settings.ts';
import { type Context, defineRole, type Probe, pkg, type Script, scaledTimeout, sh } from '../../lib/index.ts';
import { named, poll } from '../../lib/internal.ts';
import { certificatesProbe, certificatesRenewed, type Lifetime } from './renew.ts';

/**
 * Renews the kubeadm certificates of a control-plane node in two steps, one play each. `renew` reissues them.
 * `take-up` restarts the components that use them, together, and verifies the serial number that each
 * serves. Run `take-up` on one node at a time (`serial: 1`).
 */
export const kubeCertificates = defineRole({
  name: 'kube-certificates',
  vars: kubeCertificatesVars,
  run: (context, vars) => steps[vars.step](context, vars),
});

const steps = { renew, 'take-up': restartConsumers } as const;

async function renew(context: Context, vars: KubeCertificatesVars): Promise<void> {
  const { host, ensure, read, check } = context;
  const certificates = listCertificates(vars);
  await ensure(opensslInstalled());
  const initial = await read(certificatesProbe(certificates));
  const [{ status }] = await ensure(certificatesRenewed(certificates, initial, vars, getLifetime(context, vars)));
  if ((check && status === 'ok') || etcdTopology(vars) === 'external') return;
  // Members with expired certificates reject their peers. A rolling restart would never regain quorum, so all of them
  // restart at once.
  const [etcd] = listConsumers(vars);
  if (etcd === undefined || (await read(quorumProbe(defineStackedEtcdctl(controlPlaneTarget(context, vars)))))) return;
  await ensure(certificatesInUse([etcd], hostApiServer(host, vars)));
}

/**
 * `site` does not declare openssl on every cluster, so it may be there as a dependency. Marking it as manually installed
 * would be a change on a node that has nothing to renew.
 */
const opensslInstalled = (): ReturnType<typeof pkg> => pkg('openssl', { markManual: false });

function getLifetime({ host }: Context, settings: KubeCertificatesVars): Lifetime | undefined {
  const { certificateValidityDays: days } = settings;
  return days === undefined
    ? undefined
    : { days, config: buildInitConfig({ settings, machine: host, controlPlanes: [] }) };
}

async function restartConsumers(context: Context, vars: KubeCertificatesVars): Promise<void> {
  const certificates = listCertificates(vars);
  const consumers = listConsumers(vars);
  const current = context.check ? await context.read(certificatesProbe(certificates)) : undefined;
  const duePaths =
    current === undefined
      ? []
      : certificatesRenewed(certificates, current, vars, getLifetime(context, vars))
          .diff(current, { changed: () => false })
          .map(({ path }) => path);
  const planned = consumers.map((consumer) => ({
    ...consumer,
    isRenewing: consumer.paths.some((path) => duePaths.includes(path)),
  }));
  await restartOutdatedConsumers(context, vars, planned);
  await restartOtherConsumers(context, duePaths);
}

/**
 * Checks whether the member has quorum. It retries for 30 seconds, because an election may be in progress and a false
 * negative would restart all members at once. `etcdctl` defines the shell function `e`.
 */
const quorumProbe = (etcdctl: Script): Probe<boolean> => ({
  script: named(
    'etcd-quorum',
    sh`${etcdctl}
seconds=${scaledTimeout(6)}
${poll(sh`e endpoint health >/dev/null 2>&1`, { seconds: 30 })} || exit 0
echo yes`,
  ),
  parse: (out) => out.toString('utf8').trim() === 'yes',
});
