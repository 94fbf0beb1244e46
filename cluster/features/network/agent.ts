import { z } from 'zod';
import type { KubeObject } from '../../../kube/manifests/kube-object.ts';
import { badInput } from '../../../lib/index.ts';

// Adapts the upstream manifest of a plugin that consists of one DaemonSet and its ConfigMap.

interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: object;
}

export interface AgentPatch {
  readonly daemonSet: string;
  readonly image: (upstream: string) => string;
  /** Later lists replace the flags of the same name in earlier ones, and in the manifest. */
  readonly args: readonly (readonly string[])[];
  readonly env: readonly Variable[];
  readonly annotations?: Readonly<Record<string, string>>;
  /** Changes the JSON files of the ConfigMap, by their key. */
  readonly files: Readonly<Record<string, (content: Readonly<Record<string, unknown>>) => object>>;
}

/** @throws BadInput if the objects do not contain the DaemonSet */
export function patchAgent(objects: readonly KubeObject[], patch: AgentPatch): readonly unknown[] {
  const isAgent = ({ kind, metadata }: KubeObject): boolean =>
    kind === 'DaemonSet' && metadata.name === patch.daemonSet;
  if (!objects.some(isAgent)) {
    throw badInput(`the manifest of the network plugin has no DaemonSet ${patch.daemonSet}`, {
      fix: 'choose another version, or use network.plugin: manifest',
    });
  }
  return objects.map((object) => {
    if (isAgent(object)) return patchDaemonSet(object, patch);
    return object.kind === 'ConfigMap' ? patchConfigMap(object, patch) : object;
  });
}

function patchConfigMap(object: KubeObject, { files }: AgentPatch): unknown {
  const { data } = z.object({ data: z.record(z.string(), z.string()).default({}) }).parse(object);
  for (const [key, change] of Object.entries(files)) {
    const text = data[key];
    if (text !== undefined)
      data[key] = `${JSON.stringify(change(z.looseObject({}).parse(JSON.parse(text))), null, 2)}\n`;
  }
  return { ...object, data };
}

const flagName = (arg: string): string => arg.replace(/^-+|=.*$/gs, '');

const overrideFlags = (base: readonly string[], override: readonly string[]): readonly string[] => [
  ...base.filter((arg) => !override.some((other) => flagName(other) === flagName(arg))),
  ...override,
];

function patchDaemonSet(object: KubeObject, patch: AgentPatch): unknown {
  const container = z.looseObject({
    image: z.string(),
    args: z.array(z.string()).optional(),
    env: z.array(z.looseObject({ name: z.string() })).optional(),
  });
  const template = z.looseObject({
    metadata: z.looseObject({ annotations: z.record(z.string(), z.string()).optional() }),
    spec: z.looseObject({
      initContainers: z.array(container).default([]),
      containers: z.tuple([container], container),
    }),
  });
  const { spec } = z.object({ spec: z.looseObject({ template }) }).parse(object);
  const { metadata, spec: pod } = spec.template;
  for (const entry of [...pod.initContainers, ...pod.containers]) {
    entry.image = patch.image(entry.image);
    // `Always` would keep a node from starting while the registry is down.
    entry['imagePullPolicy'] = 'IfNotPresent';
  }
  const [agent] = pod.containers;
  agent.args = [...patch.args.reduce(overrideFlags, agent.args ?? [])];
  const kept = (agent.env ?? []).filter(({ name }) => !patch.env.some((variable) => variable.name === name));
  agent.env = [...kept, ...patch.env.map((variable) => ({ ...variable }))];
  if (patch.annotations !== undefined) metadata.annotations = { ...metadata.annotations, ...patch.annotations };
  return { ...object, spec };
}
