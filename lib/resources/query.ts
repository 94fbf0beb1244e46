import type { Script } from '../script/sh.ts';
import type { AnyResource, Probe } from './contract.ts';

/** What a probe asks, as data. `konverge/testing` answers it from the description of a host. */
export type Query =
  | { readonly kind: 'user' | 'group' | 'account'; readonly name: string }
  | { readonly kind: 'authorizedKeys'; readonly name: string; readonly path: string | undefined }
  | { readonly kind: 'stat'; readonly path: string; readonly follow: boolean }
  | { readonly kind: 'content' | 'mount'; readonly path: string }
  | { readonly kind: 'takeover'; readonly of: readonly AnyResource[] }
  | { readonly kind: 'find'; readonly path: string; readonly depth: number }
  | { readonly kind: 'parts'; readonly parts: readonly AnyResource[]; readonly marker: string }
  | { readonly kind: 'packages' | 'firewall' }
  | { readonly kind: 'reboot'; readonly isDefault: boolean; readonly hasOnce: boolean }
  /** It reads or keeps the state of a rollback. Fake hosts answer it with nothing, and do not record it. */
  | { readonly kind: 'rollback' }
  /** `output` is that of a working host on which the resource was never applied. */
  | { readonly kind: 'fixed'; readonly output: string };

const queries = new WeakMap<Script, Query>();

export function withQuery<P extends Pick<Probe<unknown>, 'script'>>(query: Query, probe: P): P {
  queries.set(probe.script, query);
  return probe;
}

export const queryOf = (script: Script): Query | undefined => queries.get(script);
