import { z } from 'zod';
import { type ApiServer, defineKubectl } from '../../kube/api/kubectl.ts';
import { hostApiServer, isActingNode } from '../../kube/control-plane/nodes.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { defineRole, type Probe, sh } from '../../lib/index.ts';
import { createPodSchema, findViolations, levels, type Pod, type Policy } from './standards.ts';

const podSecurityPreflightVars = z.strictObject({
  enforce: z.enum(levels).describe('level of the namespaces without an enforce label'),
  version: z.string().default('latest').describe('version of the Pod Security Standards, such as v1.34'),
  exemptNamespaces: z.array(z.string()).default([]).describe('namespaces whose pods are not checked'),
  exemptRuntimeClasses: z.array(z.string()).default([]).describe('runtime classes whose pods are not checked'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

const advice =
  'these pods keep running, but cannot be created again, as after a drain: correct them, label their namespace with ' +
  'pod-security.kubernetes.io/enforce, or add it to security.podSecurity.exemptions.namespaces';

/** Under `--check`, lists the running pods that Pod Security admission would refuse. Changes nothing. */
export const podSecurityPreflight = defineRole({
  name: 'pod-security-preflight',
  vars: podSecurityPreflightVars,
  async run(context, vars) {
    // The first healthy node reports for the cluster.
    if (!context.check || !(await isActingNode(context, vars))) return;
    const workloads = await context.read(workloadsProbe(hostApiServer(context.host, vars), vars.exemptNamespaces));
    const refused = describeRefusedPods(workloads, vars);
    for (const line of refused) context.note(line);
    context.note(refused.length > 0 ? advice : 'Pod Security would refuse none of the running pods');
  },
});

interface Defaults {
  readonly enforce: Policy['level'];
  /** `latest`, or a version such as `v1.34`. */
  readonly version: string;
  readonly exemptNamespaces: readonly string[];
  readonly exemptRuntimeClasses: readonly string[];
}

/** The Pod Security labels of a namespace. A missing one is empty. */
interface Labels {
  readonly enforce: string;
  readonly version: string;
}

interface Workloads {
  /** The minor version of the API server. */
  readonly minor: number;
  readonly namespaces: ReadonlyMap<string, Labels>;
  readonly pods: readonly Pod[];
}

const rows = (kind: string, paths: readonly string[]): string =>
  `jsonpath={range .items[*]}${[kind, ...paths.map((path) => `{${path}}`)].join('{"\\t"}')}{"\\n"}{end}`;

const label = (name: string): string => `.metadata.labels.pod-security\\.kubernetes\\.io/${name}`;

/** Lists the namespaces, and the pods outside the exempt ones that have not finished. */
function workloadsProbe(api: ApiServer, exemptNamespaces: readonly string[]): Probe<Workloads> {
  const selector = [
    'status.phase!=Succeeded',
    'status.phase!=Failed',
    ...exemptNamespaces.map((name) => `metadata.namespace!=${name}`),
  ].join(',');
  const namespaces = rows('Namespace', ['.metadata.name', label('enforce'), label('enforce-version')]);
  const pods = rows('Pod', ['.metadata.namespace', '.metadata.name', '.metadata.annotations', '.spec']);
  return {
    script: sh`${defineKubectl(api, 240)}
k get --raw /version && echo && k get namespaces -o ${namespaces} &&
  k get pods --all-namespaces --field-selector ${selector} -o ${pods}`,
    parse: (out) => parseWorkloads(out.toString('utf8')),
  };
}

function parseWorkloads(text: string): Workloads {
  const table = text.split('\n').map((line) => line.split('\t'));
  const rowsOf = (kind: string) => table.filter(([first]) => first === kind);
  const pod = createPodSchema();
  const json = (cell = ''): unknown => (cell === '' ? undefined : JSON.parse(cell));
  return {
    minor: Number(/"gitVersion": *"v1\.(\d+)/.exec(text)?.[1]),
    namespaces: new Map(
      rowsOf('Namespace').map(([, name = '', enforce = '', version = '']) => [name, { enforce, version }]),
    ),
    pods: rowsOf('Pod').map(([, namespace, name, annotations, spec]) =>
      pod.parse({ namespace, name, annotations: json(annotations), spec: json(spec) }),
    ),
  };
}

/** The labels of a namespace override the defaults. An API server treats a version that it does not know as its own. */
function getPolicy(labels: Labels | undefined, defaults: Defaults, serverMinor: number): Policy {
  const enforce = labels?.enforce || defaults.enforce;
  const pinned = /^v1\.(\d+)$/.exec(labels?.version || defaults.version)?.[1];
  return {
    level: levels.find((level) => level === enforce) ?? 'restricted',
    minor: Math.min(Number(pinned ?? serverMinor), serverMinor),
  };
}

/** Returns a line for each group of pods in one namespace that would be refused for the same reasons. */
function describeRefusedPods({ minor, namespaces, pods }: Workloads, defaults: Defaults): readonly string[] {
  const groups = new Map<string, string[]>();
  for (const pod of pods) {
    if (defaults.exemptRuntimeClasses.includes(pod.spec.runtimeClassName ?? '')) continue;
    const policy = getPolicy(namespaces.get(pod.namespace), defaults, minor);
    const violations = findViolations(pod, policy);
    if (violations.length === 0) continue;
    const title = `Pod Security level ${policy.level} would refuse these pods in ${pod.namespace} (${violations.join(', ')})`;
    const names = groups.get(title) ?? [];
    names.push(pod.name);
    groups.set(title, names);
  }
  return [...groups].map(([title, names]) => `${title}: ${names.join(', ')}`);
}
