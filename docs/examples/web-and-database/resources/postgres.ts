// Two custom resources. They show the pattern for anything that has a command-line client: query, compare, change.

import { createHash, createHmac, pbkdf2Sync, randomBytes } from 'node:crypto';
import { badInput, type Change, type Resource, reveal, type Script, type Secret, secret, sh } from 'konverge';

const psql = sh`runuser -u postgres -- psql --no-psqlrc --quiet --tuples-only --no-align --set ON_ERROR_STOP=1`;

/** Prints nothing while the server is not running, because an earlier resource may be about to install or start it. */
const query = (sql: string): Script => sh`if pg_isready --quiet 2>/dev/null; then ${psql} --command ${sql}; fi`;

/** `sh` protects a value from the shell, but not from SQL. A name of this form is safe in both kinds of quotes. */
function checkName(name: string): void {
  if (/^[a-z_][a-z0-9_]{0,62}$/.test(name)) return;
  throw badInput(`'${name}' is not a valid PostgreSQL name`, { fix: 'use lowercase letters, digits and _' });
}

export interface UserState {
  readonly canLogIn: boolean;
  /** The stored hash of the password. */
  readonly verifier: string;
}

/** Manages a user who logs in with a password. The password stays on the controller; the host only gets its hash. */
export function postgresUser(
  name: string,
  { password }: { readonly password: Secret<string> },
): Resource<UserState | undefined> {
  checkName(name);
  // PostgreSQL normalizes other characters before it hashes them.
  if (!/^[ -~]+$/.test(reveal(password)))
    throw badInput(`the password of ${name} is empty or not ASCII`, { fix: 'use printable ASCII characters' });
  return {
    kind: 'postgresUser',
    id: name,
    probe: {
      script: query(`SELECT rolcanlogin, rolpassword FROM pg_authid WHERE rolname = '${name}'`),
      parse(out) {
        const [canLogIn, verifier] = out.toString().trim().split('|');
        return verifier === undefined ? undefined : { canLogIn: canLogIn === 't', verifier };
      },
    },
    diff(state): readonly Change[] {
      if (state === undefined) return [{ path: 'create user' }];
      return [
        ...(state.canLogIn ? [] : [{ path: 'allow login' }]),
        ...(isVerifierOf(password, state.verifier) ? [] : [{ path: 'set password' }]),
      ];
    },
    async apply(host, state) {
      // One statement is atomic, so a killed run leaves the old state or the new one. Other users cannot see stdin.
      const verifier = toVerifier(password, randomBytes(16), 4096);
      const sql = `${state === undefined ? 'CREATE' : 'ALTER'} ROLE "${name}" LOGIN PASSWORD '${verifier}'`;
      await host.run(psql, { stdin: secret(sql), what: `configure user ${name}` });
    },
  };
}

/** Manages a database and its owner. The state is the current owner. */
export function postgresDatabase(name: string, { owner }: { readonly owner: string }): Resource<string | undefined> {
  checkName(name);
  checkName(owner);
  return {
    kind: 'postgresDatabase',
    id: name,
    probe: {
      script: query(`SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = '${name}'`),
      parse: (out) => out.toString().trim() || undefined,
    },
    diff(current) {
      if (current === undefined) return [{ path: 'create database' }];
      return current === owner ? [] : [{ path: 'owner', from: current, to: owner }];
    },
    async apply(host, current) {
      const sql =
        current === undefined
          ? `CREATE DATABASE "${name}" OWNER "${owner}"`
          : `ALTER DATABASE "${name}" OWNER TO "${owner}"`;
      await host.run(psql, { stdin: sql, what: `configure database ${name}` });
    },
  };
}

/** Hashes a password as PostgreSQL stores it: SCRAM-SHA-256, RFC 5803. */
function toVerifier(password: Secret<string>, salt: Buffer, iterations: number): string {
  const salted = pbkdf2Sync(reveal(password), salt, iterations, 32, 'sha256');
  const derive = (label: string): Buffer => createHmac('sha256', salted).update(label).digest();
  const storedKey = createHash('sha256').update(derive('Client Key')).digest('base64');
  return `SCRAM-SHA-256$${iterations}:${salt.toString('base64')}$${storedKey}:${derive('Server Key').toString('base64')}`;
}

function isVerifierOf(password: Secret<string>, verifier: string): boolean {
  const [, iterations, salt] = /^SCRAM-SHA-256\$(\d+):([^$]+)\$/.exec(verifier) ?? [];
  return salt !== undefined && toVerifier(password, Buffer.from(salt, 'base64'), Number(iterations)) === verifier;
}
