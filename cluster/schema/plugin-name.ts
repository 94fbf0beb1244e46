import { z } from 'zod';
import { deprecatedVar } from '../../lib/internal.ts';

/** The group var `calico.enabled`. It keeps its default because playbooks read it. */
export const calicoEnabled = deprecatedVar(
  z.boolean(),
  'calico.enabled',
  'delete it if it is true; write network.plugin: none if it is false',
).default(true);

export interface PluginChoice {
  readonly network: { readonly plugin: string };
  readonly calico?: { readonly enabled?: boolean };
}

/** The effective `network.plugin`: `calico.enabled: false` turns Calico off. */
export const pluginName = ({ network, calico }: PluginChoice): string =>
  network.plugin === 'calico' && calico?.enabled === false ? 'none' : network.plugin;
