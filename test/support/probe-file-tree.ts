import type { Probe } from '../../lib/index.ts';
import { runOn } from './resource-harness.ts';
import { createFileTree } from './stub-commands.ts';

/** Runs a probe on a tree of files in place of /etc and /var/lib. Relative paths in the files start at its root. */
export async function probeFileTree<State>(probe: Probe<State>, files: Readonly<Record<string, string>>) {
  const root = await createFileTree(files);
  const text = `cd ${root}\n${probe.script.text.replaceAll(/(?<![\w.])\/(etc|var\/lib)\//g, '$1/')}`;
  const { code, stdout, stderr } = await runOn('dash', { ...probe.script, text });
  if (code !== 0 || stderr.length > 0) throw new Error(`exit ${code}: ${stderr.toString()}`);
  return probe.parse(stdout);
}
