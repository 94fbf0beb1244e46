import { z } from 'zod';
import { type ApiServer, defineKubectl } from '../../kube/api/kubectl.ts';
import { clusterRecord } from '../../kube/api/record.ts';
import { type Probe, type Resource, refused, sh } from '../../lib/index.ts';
import {
  getOption,
  getTargets,
  type OptionArguments,
  rootZone,
  setOption,
  setTargets,
  type Targets,
} from './corefile.ts';
import type { CorednsSettings } from './vars.ts';

interface DnsRecord {
  readonly version: 1;
  /** What each zone had before konverge first changed it. */
  readonly original: Readonly<Record<string, Targets>>;
  /** What each option of the root zone's `forward` was before konverge first changed it. */
  readonly options?: Readonly<Record<string, OptionArguments>> | undefined;
  /** True from before the Corefile changes until the pods were told to restart. */
  readonly pending: boolean;
}

const record = clusterRecord<DnsRecord>('coredns', () =>
  z.object({
    version: z.literal(1),
    original: z.record(z.string(), z.array(z.string()).nullable()),
    options: z.record(z.string(), z.array(z.string()).nullable()).optional(),
    pending: z.boolean(),
  }),
);

interface DnsState {
  /** Undefined if the cluster has no ConfigMap coredns. */
  readonly corefile: string | undefined;
  readonly resourceVersion: string;
  readonly record: DnsRecord | undefined;
}

const template = 'jsonpath={.metadata.resourceVersion}{"\\n"}{.data.Corefile}';

const stateProbe = (api: ApiServer): Probe<DnsState> => ({
  script: sh`${defineKubectl(api)}
${record.print} && echo && k -n kube-system get configmap coredns --ignore-not-found -o ${template}`,
  parse(out) {
    const [stored = '', resourceVersion = '', ...rows] = out.toString('utf8').split('\n');
    return { record: record.parse(stored), resourceVersion, corefile: resourceVersion ? rows.join('\n') : undefined };
  },
});

/**
 * Returns the name servers by zone. A single upstream is written twice: kubeadm takes a Corefile with any one target
 * for its own default, and overwrites it in an upgrade (`Default` in coredns/corefile-migration).
 */
export function listZones({
  upstreams,
  stubDomains,
  forward,
}: CorednsSettings): ReadonlyMap<string, readonly string[]> {
  const zones = new Map(Object.entries(stubDomains));
  const targets = upstreams.map((server) => (forward?.tlsServername === undefined ? server : `tls://${server}`));
  if (targets.length > 0) zones.set(rootZone, targets.length === 1 ? [...targets, ...targets] : targets);
  return zones;
}

type Options = ReadonlyMap<string, OptionArguments>;

/** Returns the options of `forward` by their names in the Corefile. */
export function listOptions({ forward = {} }: CorednsSettings): Options {
  const options = new Map<string, OptionArguments>();
  for (const [key, value] of Object.entries(forward)) {
    const name = key.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
    if (typeof value === 'boolean') options.set(name, value ? [] : null);
    else if (value !== undefined) options.set(name, [String(value)]);
  }
  return options;
}

function planCorefile(state: DnsState, zones: ReadonlyMap<string, readonly string[]>, options: Options) {
  const { corefile: before = '' } = state;
  const original = new Map(Object.entries(state.record?.original ?? {}));
  const originalOptions = new Map(Object.entries(state.record?.options ?? {}));
  if (state.corefile === undefined) return { before, after: before, original, originalOptions };
  for (const zone of zones.keys()) if (!original.has(zone)) original.set(zone, getTargets(before, zone));
  for (const name of options.keys()) if (!originalOptions.has(name)) originalOptions.set(name, getOption(before, name));
  let after = [...original].reduce((text, [zone, old]) => setTargets(text, zone, zones.get(zone) ?? old), before);
  // Without a `forward`, there is nothing to restore the options to.
  if (originalOptions.size > 0 && getTargets(after, rootZone)?.length !== 0)
    for (const [name, old] of originalOptions) if (!options.has(name)) after = setOption(after, name, old);
  for (const [name, args] of options) after = setOption(after, name, args);
  return { before, after, original, originalOptions };
}

// The spread of the new pods is checked again: see dnsSpread.
const restart = sh`k -n kube-system rollout restart deployment/coredns &&
  k -n kube-system annotate deployment/coredns konverge/dns-spread-`;

/** Sets the name servers of these zones and the options of `forward`, and restores those that earlier runs set. */
export function corednsNameServers(
  zones: ReadonlyMap<string, readonly string[]>,
  api: ApiServer,
  options: Options = new Map(),
): Resource<DnsState> {
  const isManaged = zones.size + options.size > 0;
  return {
    kind: 'coredns',
    id: 'Corefile',
    probe: stateProbe(api),
    refuse: ({ corefile }) =>
      corefile === undefined && isManaged
        ? refused('the cluster has no ConfigMap kube-system/coredns', {
            fix: "remove the coredns vars: they configure only kubeadm's CoreDNS",
          })
        : undefined,
    diff(state) {
      const { before, after, original, originalOptions } = planCorefile(state, zones, options);
      const restartPods = { path: 'restart the CoreDNS pods' };
      if (after !== before) return [{ path: 'content differs', text: { before, after } }, restartPods];
      if (state.record?.pending === true) return [restartPods];
      const recorded =
        Object.keys(state.record?.original ?? {}).length + Object.keys(state.record?.options ?? {}).length;
      const managed = zones.size + options.size;
      return recorded === managed && original.size + originalOptions.size === managed
        ? []
        : [{ path: 'record the managed zones' }];
    },
    async apply(host, state) {
      const { before, after, original, originalOptions } = planCorefile(state, zones, options);
      // Until the change is complete, the record also keeps what is being restored.
      const write = (pending: boolean) =>
        record.write({
          version: 1,
          original: Object.fromEntries([...original].filter(([zone]) => pending || zones.has(zone))),
          options: Object.fromEntries([...originalOptions].filter(([name]) => pending || options.has(name))),
          pending,
        });
      // With the resourceVersion, the patch fails if somebody has edited the Corefile since the probe.
      const patch = { metadata: { resourceVersion: state.resourceVersion }, data: { Corefile: after } };
      const update = sh`${write(true)} &&
  k -n kube-system patch configmap coredns --type merge -p ${JSON.stringify(patch)}`;
      const needsRestart = state.corefile !== undefined && (after !== before || state.record?.pending === true);
      await host.run(
        sh`${defineKubectl(api)}
${after === before ? sh`:` : update} &&
  ${needsRestart ? restart : sh`:`} &&
  ${isManaged ? write(false) : record.remove}`,
        { what: 'update the Corefile' },
      );
    },
  };
}

/** Reads the function that makes this role's changes in any Corefile. */
export function corefileEditorProbe(vars: CorednsSettings, api: ApiServer): Probe<(corefile: string) => string> {
  const probe = stateProbe(api);
  return {
    script: probe.script,
    parse: (out) => (corefile) =>
      planCorefile({ ...probe.parse(out), corefile }, listZones(vars), listOptions(vars)).after,
  };
}
