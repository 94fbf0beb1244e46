import { type Script, sh } from '../../script/sh.ts';

/** How this run logged in. */
export interface Login {
  /** Undefined if the host is the controller itself. */
  readonly user: string | undefined;
  /** The SHA256 fingerprints of the keys that may have been used. */
  readonly keys: readonly string[];
}

/** Prints one line, from the variables that the connection sets. */
export const printLogin: Script = sh`printf '%s %s\n' "\${KONVERGE_LOGIN_KEYS:--}" "$KONVERGE_LOGIN_USER"`;

export function parseLogin(line = ''): Login {
  const [keys = '', ...user] = line.split(' ');
  return { user: user.join(' ') || undefined, keys: keys.split(',').filter((key) => key.startsWith('SHA256:')) };
}
