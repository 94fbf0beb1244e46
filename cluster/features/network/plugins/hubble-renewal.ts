// Hubble Relay stops working when its certificates expire, and by default Cilium's chart issues them only once.

import { recordsProbeOnInstaller } from '../../../../kube/addons/installer.ts';
import { defineProbeKubectl } from '../../../../kube/api/kubectl.ts';
import { adminConf } from '../../../../kube/paths.ts';
import { type Context, type Probe, refused, type Step, sh, type VarsPatch } from '../../../../lib/index.ts';
import { isAtLeast, named, withDecidedVars } from '../../../../lib/internal.ts';
import { getBundleUrl } from '../../../core/mirrors.ts';
import type { RunningDefault } from '../../../core/running-defaults.ts';
import { type ClusterHost, isControlPlane } from '../../../core/topology.ts';
import { withPrepare } from '../../../core/with-prepare.ts';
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

const withCronJob: VarsPatch<ClusterVars> = {
  network: {
    cilium: {
      values: {
        hubble: { tls: { auto: { method: 'cronJob' } } },
        // A Job that deletes itself would be missing from the release in every later run.
        certgen: { ttlSecondsAfterFinished: null },
      },
    },
  },
};

/**
 * A new release gets the chart's CronJob. An installed one keeps its method, because the change would replace Cilium's CA.
 * Before 1.19 the first Job is a hook, for which Helm would wait before any worker has joined.
 */
const needsCronJob = ({ vars }: ClusterHost, issuer: Issuer): boolean =>
  issuer === 'cronJob' || (issuer === 'none' && isAtLeast(getCiliumVersion(vars), '1.19'));

export const hubbleRenewalDefault: RunningDefault<Issuer> = {
  probe: (host) => (isControlPlane(host) && isUndecided(host) ? issuerProbe(host) : undefined),
  decide({ hosts }) {
    const isRunning = hosts.some(({ host, state }) => isControlPlane(host) && state === 'member');
    const issuer = isRunning ? hosts.find(({ fact }) => fact !== undefined)?.fact : 'none';
    return ({ host }) => (isUndecided(host) && needsCronJob(host, issuer) ? withCronJob : undefined);
  },
};

/** @throws Refused if the node that installs Cilium gets no answer, because the release could lose its CronJob */
async function readIssuer(context: Context, vars: ClusterVars): Promise<Issuer> {
  const { address } = context.host;
  const issuer = await context.read<Issuer>({ ...issuerProbe({ address, vars }), assumed: 'helm' });
  if (issuer !== undefined || context.check) return issuer;

  const access = { controlPlaneGroup: 'controlPlane', apiPort: vars.cluster.apiPort };
  const isInstaller = (await recordsProbeOnInstaller(context, access)) !== undefined;
  if (!isInstaller) return undefined;
  throw refused("cannot read from the API server whether Cilium has a CronJob for Hubble's certificates", {
    fix: 'check that `kubectl -n kube-system get daemonsets,cronjobs` works on this node, then run again',
  });
}

/** Makes the step that installs Cilium take the default when it runs, because the run may have started without an API server. */
export const withHubbleRenewal = (step: Step<ClusterVars>): Step<ClusterVars> =>
  withPrepare(step, (host, inventory, isSelected) => {
    const asGiven = step.prepare(host, inventory, isSelected);
    if (!isUndecided(host)) return asGiven;
    return {
      ...asGiven,
      async run(context) {
        const issuer = await readIssuer(context, host.vars);
        const patches = needsCronJob(host, issuer) ? [withCronJob] : [];
        const [decided = host] = withDecidedVars([host], new Map([[host.name, patches]]));
        await step.prepare(decided, inventory, isSelected).run(context);
      },
    };
  });
