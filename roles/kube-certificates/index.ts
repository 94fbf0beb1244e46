import { type Context, defineRole, pkg, sh, waitFor } from '../../lib/index.ts';
import {
  controlPlaneTarget,
  defineKubectl,
  defineStackedEtcdctl,
  etcdTopology,
  hostApiServer,
  waitForApiServer,
  waitForEtcdMember,
} from '../../lib/kubernetes/internal.ts';
import { returnToService, takeOutOfService } from '../haproxy/out-of-service.ts';
import { type Consumer, listCertificates, listConsumers } from './catalog.ts';
import { quorumProbe } from './quorum.ts';
import { certificatesProbe, certificatesRenewed, findDueCertificates } from './renew.ts';
import { certificatesInUse, consumerProbe, reasonToRestart } from './restart.ts';
import { type KubeCertificatesVars, kubeCertificatesVars } from './vars.ts';

/**
 * Two steps, a play each. `renew`: the certificates that kubeadm made on this control plane have a year again. `take-up`: everything that
 * reads them runs with them, by the serial number that it shows; one control plane at a time (`serial: 1`), one component after the other.
 */
export const kubeCertificates = defineRole({
  name: 'kube-certificates',
  vars: kubeCertificatesVars,
  run: (context, vars) => steps[vars.step](context, vars),
});

const steps = { renew, 'take-up': takeUp } as const;

async function renew(context: Context, vars: KubeCertificatesVars): Promise<void> {
  const { host, ensure, read, check } = context;
  const certificates = listCertificates(vars);
  await ensure(pkg('openssl'));
  const { now } = await read(certificatesProbe(certificates));
  await ensure(certificatesRenewed(certificates, now, vars.days));
  if (check || etcdTopology(vars) === 'external') return;
  // Members whose certificates have expired let nobody in: none can wait for the others, so all of them restart at once.
  const [etcd] = listConsumers(vars);
  if (etcd === undefined || (await read(quorumProbe(defineStackedEtcdctl(controlPlaneTarget(context, vars)))))) return;
  await ensure(certificatesInUse(etcd, host.address));
}

async function takeUp(context: Context, vars: KubeCertificatesVars): Promise<void> {
  const { host, ensure, read } = context;
  const certificates = listCertificates(vars);
  const consumers = listConsumers(vars);
  const left = context.check ? await read(certificatesProbe(certificates)) : undefined;
  const planned = left === undefined ? [] : findDueCertificates(left, left.now, vars.days).map(({ path }) => path);
  const uses = await Promise.all(consumers.map((consumer) => read(consumerProbe(consumer, host.address))));
  if (planned.length > 0 || uses.some((use) => reasonToRestart(use) !== undefined)) {
    await takeOutOfService(context, vars);
    for (const consumer of consumers) {
      const renewing = consumer.paths.some((path) => planned.includes(path));
      await ensure(certificatesInUse(consumer, host.address, renewing));
      await ensure(healthy(context, vars, consumer));
    }
  }
  await returnToService(context, vars.controlPlaneGroup);
}

/** What is waited for before the next component restarts. Of etcd not the API server: that may itself wait for its restart. */
function healthy(context: Context, vars: KubeCertificatesVars, { name }: Consumer) {
  const { host } = context;
  const api = hostApiServer(host, vars);
  if (name === 'etcd') {
    const log = `kubectl -n kube-system logs etcd-${host.name}`;
    return waitForEtcdMember(host, defineStackedEtcdctl(controlPlaneTarget(context, vars)), log);
  }
  if (name === 'kube-apiserver') return waitForApiServer(host.name, api);
  const pod = `${name}-${host.name}`;
  const template = 'jsonpath={.status.conditions[?(@.type=="Ready")].status}';
  return waitFor(`${pod} is Ready`, {
    until: sh`${defineKubectl(api)}
[ "$(k -n kube-system get pod ${pod} -o ${template})" = True ]`,
    seconds: 120,
    fix: `look at \`kubectl -n kube-system describe pod ${pod}\``,
  });
}

export { certificatesSettings, kubeCertificatesVars } from './vars.ts';
