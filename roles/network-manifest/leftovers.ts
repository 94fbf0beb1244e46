// Reports the objects that were removed from the manifest. Pods may depend on them, so they are not deleted.

import { probeKubectl } from '../../kube/api/kubectl.ts';
import { type Context, lines, type Probe, sh } from '../../lib/index.ts';
import { getAtPath, named, type RecordEntry, roleRecord, withoutEntries } from '../../lib/internal.ts';

const record = roleRecord('network-manifest');

interface NamedObject {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string | undefined };
}

/** The name of the entry is the arguments by which kubectl finds the object, such as `DaemonSet.apps/agent -n net`. */
function toEntry(object: NamedObject): RecordEntry {
  const { name, namespace } = object.metadata;
  const type = [
    object.kind,
    ...String(getAtPath(object, ['apiVersion']))
      .split('/')
      .slice(0, -1),
  ].join('.');
  return { type: 'object', name: `${type}/${name}${namespace === undefined ? '' : ` -n ${namespace}`}` };
}

/** An object is gone if the API server says so, or no longer has its kind. */
function deletedProbe(entries: readonly RecordEntry[]): Probe<readonly RecordEntry[]> {
  const tests = entries.map(
    ({ name }, i) => sh`case $(${probeKubectl()} get -o name ${name.split(' ')} 2>&1) in
  *'(NotFound)'* | *'have a resource type'*) echo ${i} ;;
esac`,
  );
  return {
    script: named('deleted-objects', lines(...tests)),
    parse: (out) => entries.filter((_, i) => out.toString().split('\n').includes(String(i))),
  };
}

export async function noteLeftovers(context: Context, objects: readonly NamedObject[]): Promise<void> {
  const wanted = objects.map(toEntry);
  await context.ensure(record.add(wanted));

  const leftovers = withoutEntries(await record.read(context), wanted);
  if (leftovers.length === 0) return;

  const deleted = await context.read(deletedProbe(leftovers));
  for (const { name } of withoutEntries(leftovers, deleted)) {
    context.note(
      `an object was removed from the network manifest, but is still in the cluster; run \`kubectl delete ${name}\``,
      {
        id: 'network-object-kept',
      },
    );
  }

  await context.ensure(record.drop(deleted));
}
