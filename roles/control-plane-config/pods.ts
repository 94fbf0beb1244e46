import { parseDocument } from 'yaml';
import { z } from 'zod';
import type { Change } from '../../lib/index.ts';
import { memoize } from '../../lib/internal.ts';
import { parseDocuments } from '../../lib/kubernetes/internal.ts';

const named = z.looseObject({ name: z.string() });
const container = z.looseObject({
  command: z.array(z.string()),
  image: z.string(),
  volumeMounts: z.array(named.extend({ mountPath: z.string(), readOnly: z.boolean().default(false) })).default([]),
});
const manifest = z.object({
  spec: z.looseObject({
    containers: z.tuple([container]),
    volumes: z.array(named.extend({ hostPath: z.object({ path: z.string() }) })).default([]),
  }),
});

/** kubeadm mounts those of them that it finds on the host: @see caCertsExtraVolumePaths in kubernetes/cmd/kubeadm */
const authorities =
  /^\/(?:etc\/pki\/(?:ca-trust|tls\/certs)|etc\/ca-certificates|usr\/(?:local\/)?share\/ca-certificates)$/;
/** How a member of etcd began. It reads these once, and each member has others. */
const ofTheBeginning = /^--initial-cluster(?:-state)?$/;

/**
 * All that a manifest says of its pod, one word to each: `--profiling` → `false`, `volume audit` → `/var/log/audit at /audit, read-only`. But for
 * how long it may take to start: that is how long the kubeadm that wrote it was told to wait.
 */
export function traits(text: string): ReadonlyMap<string, string> {
  const { containers, volumes, ...pod } = manifest.parse(parseDocuments(text)[0]).spec;
  const [{ command, volumeMounts, startupProbe: _patience, ...rest }] = containers;
  const found = new Map<string, string>();
  const say = (name: string, value: string): unknown =>
    found.set(name, [found.get(name) ?? [], value].flat().join(' and '));
  for (const word of command.slice(1)) {
    const [flag = '', ...value] = word.split('=');
    if (!ofTheBeginning.test(flag)) say(flag, value.length === 0 ? 'true' : value.join('='));
  }
  for (const { name, mountPath, readOnly } of volumeMounts) {
    const path = volumes.find((volume) => volume.name === name)?.hostPath.path ?? 'nothing';
    if (!authorities.test(path)) say(`volume ${name}`, `${path} at ${mountPath}${readOnly ? ', read-only' : ''}`);
  }
  for (const [name, value] of Object.entries({ ...pod, ...rest })) {
    say(name, typeof value === 'string' ? value : JSON.stringify(value));
  }
  return found;
}

const traitsOf = memoize(traits);

/** What differs, in words. Pure. */
export function podChanges(have: string, wished: string): readonly Change[] {
  // As it mostly is. YAML takes its time: four pods, on each control plane.
  if (have === wished) return [];
  const [old, fresh] = [have === '' ? new Map<string, string>() : traitsOf(have), traitsOf(wished)];
  return [...new Set([...old.keys(), ...fresh.keys()])]
    .filter((name) => old.get(name) !== fresh.get(name))
    .map((name) => ({ path: name, from: old.get(name), to: fresh.get(name) }));
}

/** `wished`, with what `have` says of how the member of etcd began. */
export function asItBegan(wished: string, have: string): string {
  const begun = manifest
    .parse(parseDocuments(have)[0])
    .spec.containers[0].command.filter((word) => ofTheBeginning.test(flagOf(word)));
  const document = parseDocument(wished, { version: '1.1' });
  const path = ['spec', 'containers', 0, 'command'];
  const words = manifest.parse(document.toJS()).spec.containers[0].command;
  document.setIn(path, document.createNode([...words.filter((word) => !ofTheBeginning.test(flagOf(word))), ...begun]));
  return document.toString({ lineWidth: 0 });
}

const flagOf = (word: string): string => word.split('=', 1)[0] ?? word;
