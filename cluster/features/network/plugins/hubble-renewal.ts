// Hubble Relay stops working when its certificates expire, and by default Cilium's chart issues them only once.

import { defineProbeKubectl } from '../../../../kube/api/kubectl.ts';
import { adminConf } from '../../../../kube/paths.ts';
import { type Probe, refused, type Step, sh, tasks } from '../../../../lib/index.ts';
import { isAtLeast, named } from '../../../../lib/internal.ts';
import { getBundleUrl } from '../../../core/mirrors.ts';
import type { RunningDefault } from '../../../core/running-defaults.ts';
import { type ClusterHost, isControlPlane } from '../../../core/topology.ts';
import type { ClusterVars } from '../../../vars.ts';
import { getCiliumVersion, getValue, isOn } from './cilium-values.ts';

/** What issues Hubble's certificates. `none` means that Cilium is not installed, and undefined that the API did not answer. */
type Issuer = 'cronJob' | 'helm' | 'none' | undefined;

const issuerProbe = ({ address, vars }: Pick<ClusterHost, 'address' | 'vars'>): Probe<Issuer> => ({
  script: named(
    'hubble-issuer',
    sh`[ -f ${adminConf} ] || exit 0
${defineProbeKubectl({ address, port: vars.cluster.apiPort })}
k -n kube-system get daemonset/cilium cronjob/hubble-generate-certs --ignore-not-found -o name 2>/dev/null && echo answered
exit 0`,
  ),
  parse(out) {
    if (!out.includes('answered')) return undefined;
    if (out.includes('cronjob')) return 'cronJob';
    return out.includes('daemonset') ? 'helm' : 'none';
  },
});

/** A bundle or a registry of the operator's own lacks the image of the CronJob. */
const isUndecided = ({ vars }: ClusterHost): boolean =>
  vars.network.plugin === 'cilium' &&
  isOn(vars, 'hubble.relay.enabled') &&
  ['hubble.tls', 'certgen'].every((path) => getValue(vars, path) === undefined) &&
  vars.network.cilium?.imageRegistry === undefined &&
  getBundleUrl(vars) === undefined;

const values = {
  hubble: { tls: { auto: { method: 'cronJob' } } },
  // A Job that deletes itself would be missing from the release in every later run.
  certgen: { ttlSecondsAfterFinished: null },
};

/**
 * A new release gets the chart's CronJob. An installed one keeps its method, because the change would replace Cilium's CA.
 * Before 1.19 the first Job is a hook, for which Helm would wait before any worker has joined.
 */
export const hubbleRenewalDefault: RunningDefault<Issuer> = {
  probe: (host) => (isControlPlane(host) && isUndecided(host) ? issuerProbe(host) : undefined),
  decide({ hosts }) {
    const isRunning = hosts.some(({ host, state }) => isControlPlane(host) && state === 'member');
    const issuer = isRunning ? hosts.find(({ fact }) => fact !== undefined)?.fact : 'none';
    return ({ host }) =>
      isUndecided(host) &&
      (issuer === 'cronJob' || (issuer === 'none' && isAtLeast(getCiliumVersion(host.vars), '1.19')))
        ? { network: { cilium: { values } } }
        : undefined;
  },
};

/** A run that has started without an API server has no default, and may have repaired one before it reaches Cilium. */
export const hubbleRenewalStep: Step<ClusterVars> = tasks<ClusterVars>(
  'hubble-renewal',
  async ({ host, read }, vars) => {
    const issuer = await read({ ...issuerProbe({ address: host.address, vars }), assumed: 'none' });
    if (issuer !== 'cronJob') return;
    throw refused(
      "Cilium would lose its CronJob for Hubble's certificates, which this run could not see when it started",
      {
        fix: 'run again, now that an API server answers, or set network.cilium.values.hubble.tls.auto.method',
      },
    );
  },
)
  .when((host: ClusterHost) => isUndecided(host))
  .tagged('network');
