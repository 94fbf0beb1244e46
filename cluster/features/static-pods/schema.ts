import { z } from 'zod';
import { componentFileName, type FileContents, fileContent } from '../../../kube/kubeadm/component-files.ts';

export const staticPods = z
  .record(componentFileName, fileContent.nullable())
  .optional()
  .describe('further static pods: Pod manifests by file name, usually as !file PATH; null drops an inherited one');

/** Returns the manifests of a host, or undefined if it has none. */
export function getStaticPods(vars: { readonly staticPods?: z.output<typeof staticPods> }): FileContents | undefined {
  const entries = Object.entries(vars.staticPods ?? {}).flatMap(([name, content]) =>
    content === null ? [] : [[name, content] as const],
  );
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}
