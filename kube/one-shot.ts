import { type Change, type Resource, type ResourceTraits, sh, type Writer } from '../lib/index.ts';

/** Returns a resource without observable state, which is applied once in every run. */
export function oneShot(
  kind: string,
  id: string,
  changes: readonly Change[],
  action: (host: Writer) => Promise<unknown>,
  traits: ResourceTraits = {},
): Resource<undefined> {
  const resource: Resource<undefined> = {
    kind,
    id,
    traits,
    probe: { script: sh`:`, parse: () => undefined },
    diff: (_state, prior) => (prior.changed(resource) ? [] : changes),
    async apply(host) {
      await action(host);
    },
  };
  return resource;
}

/** Like `oneShot`, for an action that counts as no change, and that `--check` skips. Create one for each use. */
export function auxiliaryStep(
  effect: 'wait' | 'temporary',
  id: string,
  action: (host: Writer) => Promise<unknown>,
): Resource<undefined> {
  let isDone = false;
  return {
    kind: effect === 'wait' ? 'gate' : 'command',
    id,
    effect,
    probe: { script: sh`:`, parse: () => undefined },
    diff: () => (isDone ? [] : [{ path: id }]),
    async apply(host) {
      await action(host);
      isDone = true;
    },
  };
}
