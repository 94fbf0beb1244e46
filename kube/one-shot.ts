import { type Change, type Resource, sh, type Writer } from '../lib/index.ts';

/** Returns a resource without observable state, which is applied once in every run. */
export function oneShot(
  kind: string,
  id: string,
  changes: readonly Change[],
  action: (host: Writer) => Promise<unknown>,
): Resource<undefined> {
  const resource: Resource<undefined> = {
    kind,
    id,
    probe: { script: sh`:`, parse: () => undefined },
    diff: (_state, prior) => (prior.changed(resource) ? [] : changes),
    async apply(host) {
      await action(host);
    },
  };
  return resource;
}
