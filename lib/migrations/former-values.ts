// In 0.1.0 every change but a removal had `to`, and programs tell removals by that. Actions now have only `path`.

import type { Change } from '../resources/contract.ts';

type Values = Pick<Change, 'from' | 'to'>;
type Rule = (change: Change, id: string) => Values;

/** Selects `to` by the start of `path`. Any other action repeats its path. */
const byAction =
  (values: Readonly<Record<string, string>>): Rule =>
  ({ path }) => ({ to: Object.entries(values).find(([action]) => path.startsWith(action))?.[1] ?? path });

const edited: Rule = () => ({ from: 'not as wished', to: 'as wished' });

const swapAction = byAction({
  mask: 'masked',
  'disable zram-generator': 'empty configuration',
  disable: 'disabled',
  comment: 'comments',
});

/** The resource kinds of that release that have actions. */
const rules = new Map<string, Rule>(
  Object.entries<Rule>({
    line: edited,
    edit: edited,
    blockAbsent: edited,
    // It is the only edit that creates a file.
    block: (change, id) => (change.text?.before === '' ? { to: 'as wished' } : edited(change, id)),
    command: ({ path }, id) => ({ to: path === 'run command' ? id : path }),
    output: (_, id) => ({ to: id }),
    service: byAction({
      mask: 'yes',
      unmask: 'no',
      enable: 'enabled',
      disable: 'disabled',
      start: 'active',
      stop: 'inactive',
      restart: 'restarted',
      reload: 'reloaded',
    }),
    unit: byAction({ unmask: 'no', reload: 'current' }),
    pkg: byAction({ install: 'installed', hold: 'yes', unhold: 'no' }),
    packageRepo: ({ path }) => ({
      to: path === 'fetch metadata' ? 'current' : path.replace(/^(?:create|update) /, ''),
    }),
    kernelModule: byAction({ load: 'loaded' }),
    archive: byAction({}),
    manifest: byAction({ create: 'created' }),
    // Turning swap off counted as a removal.
    swapOff: (change, id) => (change.path.startsWith('turn off ') ? {} : swapAction(change, id)),
  }),
);

/** Adds to an action the values that it had in that release. Only JSON events and their plans need them. */
export function withFormerValues({ kind, id }: { readonly kind: string; readonly id: string }, change: Change): Change {
  if (change.from !== undefined || change.to !== undefined) return change;
  return { ...change, ...rules.get(kind)?.(change, id) };
}
