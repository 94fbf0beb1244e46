import type { ApiServer } from '../../kube/api/kubectl.ts';
import type { Probe } from '../../lib/index.ts';
import type { Credentials, Unusable } from './credentials.ts';
import type { Authentication } from './merge.ts';

/** A control-plane node with usable admin credentials. */
export interface Source {
  readonly host: string;
  readonly api: ApiServer;
  readonly credentials: Credentials;
  readonly read: <State>(probe: Probe<State>) => Promise<State>;
}

export interface Login {
  /** Undefined under `--check`, if a new certificate is needed. */
  readonly authentication: Authentication | undefined;
  /** Completes "context NAME: SERVER, …". */
  readonly description: string;
  readonly expires: Date | undefined;
  /** What the operator must know or do. */
  readonly notes: readonly string[];
}

/** Whom a kubeconfig is for. */
export interface Identity {
  /** Distinguishes its file and its entries from the administrator's, which have no label. */
  readonly label?: string;
  /** Additional fields of `--json`. */
  readonly fields?: object;
  /** @param current - the user entry that the file has now */
  login(source: Source, current: Readonly<Record<string, unknown>>): Promise<Login | Unusable>;
}

export const administrator: Identity = {
  login: ({ host, credentials: { certificate, key, expires } }) =>
    Promise.resolve({
      authentication: { certificate, key },
      description: `with the admin certificate of ${host}, valid until ${expires.toISOString().slice(0, 10)}`,
      expires,
      notes: [],
    }),
};
