import { type Context, defineRole, type Probe, pkg, type Script, scaledTimeout, sh, waitFor } from '../../lib/index.ts';
import {
  assertEtcdCanRestart,
  buildInitConfig,
  controlPlaneTarget,
  defineKubectl,
  defineStackedEtcdctl,
  etcdTopology,
  hostApiServer,
  waitForApiServer,
  waitForStackedEtcd,
} from '../../lib/kubernetes/internal.ts';
import { returnToService, takeOutOfService } from '../haproxy/out-of-service.ts';
import { type Consumer, listCertificates, listConsumers } from './catalog.ts';
import { certificatesProbe, certificatesRenewed, type Lifetime } from './renew.ts';
import { certificatesInUse, consumerProbe, reasonToRestart } from './restart.ts';
import { certificatesSettings, type KubeCertificatesVars, kubeCertificatesVars } from './vars.ts';

export { certificatesSettings, kubeCertificatesVars };

/**
 * Renews the kubeadm certificates of a control-plane node in two steps, one play each. `renew` reissues them.
 * `take-up` restarts the components that use them, one at a time, and verifies the serial number that each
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
  await ensure(pkg('openssl'));
  const initial = await read(certificatesProbe(certificates));
  await ensure(certificatesRenewed(certificates, initial, vars, getLifetime(context, vars)));
  if (check || etcdTopology(vars) === 'external') return;
  // Members with expired certificates reject their peers. A rolling restart would never regain quorum, so all of them
  // restart at once.
  const [etcd] = listConsumers(vars);
  if (etcd === undefined || (await read(quorumProbe(defineStackedEtcdctl(controlPlaneTarget(context, vars)))))) return;
  await ensure(certificatesInUse(etcd, host.address));
}

function getLifetime({ host }: Context, settings: KubeCertificatesVars): Lifetime | undefined {
  const { certificateValidityDays: days } = settings;
  return days === undefined
    ? undefined
    : { days, config: buildInitConfig({ settings, machine: host, controlPlanes: [] }) };
}

async function restartConsumers(context: Context, vars: KubeCertificatesVars): Promise<void> {
  const { host, ensure, read } = context;
  const certificates = listCertificates(vars);
  const consumers = listConsumers(vars);
  const current = context.check ? await read(certificatesProbe(certificates)) : undefined;
  const duePaths =
    current === undefined
      ? []
      : certificatesRenewed(certificates, current, vars, getLifetime(context, vars))
          .diff(current, { changed: () => false })
          .map(({ path }) => path);
  const states = await Promise.all(consumers.map((consumer) => read(consumerProbe(consumer, host.address))));
  if (duePaths.length > 0 || states.some((state) => reasonToRestart(state) !== undefined)) {
    const [etcd] = states;
    const restartsEtcd =
      etcdTopology(vars) === 'stacked' && etcd?.age !== undefined && reasonToRestart(etcd) !== undefined;
    if (restartsEtcd) await assertEtcdCanRestart(context, vars);
    await takeOutOfService(context, vars);
    for (const consumer of consumers) {
      const renewing = consumer.paths.some((path) => duePaths.includes(path));
      await ensure(certificatesInUse(consumer, host.address, renewing));
      await ensure(waitForConsumer(context, vars, consumer));
    }
  }
  await returnToService(context, vars);
}

/** Waits for a restarted component. The etcd check bypasses the API server, which may still need its own restart. */
function waitForConsumer(context: Context, vars: KubeCertificatesVars, { name }: Consumer) {
  const { host } = context;
  const api = hostApiServer(host, vars);
  if (name === 'etcd') return waitForStackedEtcd(host, controlPlaneTarget(context, vars));
  if (name === 'kube-apiserver') return waitForApiServer(host.name, api);
  const pod = `${name}-${host.name}`;
  const template = 'jsonpath={.status.conditions[?(@.type=="Ready")].status}';
  return waitFor(`${pod} is Ready`, {
    until: sh`${defineKubectl(api)}
[ "$(k -n kube-system get pod ${pod} -o ${template})" = True ]`,
    seconds: 120,
    fix: `see \`kubectl -n kube-system describe pod ${pod}\``,
  });
}

/**
 * Checks whether the member has quorum. It retries for 30 seconds, because an election may be in progress and a false
 * negative would restart all members at once. `etcdctl` defines the shell function `e`.
 */
const quorumProbe = (etcdctl: Script): Probe<boolean> => ({
  script: sh`${etcdctl}
seconds=${scaledTimeout(6)} n=0
until e endpoint health >/dev/null 2>&1; do
  n=$((n + 1)); [ $n -lt 5 ] || exit 0
  sleep 1
done
echo yes`,
  parse: (out) => out.toString('utf8').trim() === 'yes',
});
