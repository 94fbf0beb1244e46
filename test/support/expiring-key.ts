import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';

const day = 24 * 60 * 60;
const now = Math.floor(Date.now() / 1000);

/** Returns the date `days` from now, in the format that messages use. */
export const dateIn = (days: number): string => new Date((now + days * day) * 1000).toISOString().slice(0, 10);

/** Creates a real gpg key dated 100 days ago. The faked clock advances one minute per gpg call. */
export function expiringKey(home: string, name: string, algorithm = 'rsa2048') {
  let clock = now - 100 * day;
  const options = () => {
    clock += 60;
    return ['--homedir', home, '--batch', '--yes', '--faked-system-time', `${clock}!`];
  };
  const gpg = (...args: string[]) =>
    execFileSync('gpg', [...options(), '--pinentry-mode', 'loopback', '--passphrase', '', ...args], { stdio: 'pipe' });
  const lifetime = (days: number) => (days === Infinity ? 'never' : `seconds=${now + days * day - clock - 60}`);
  gpg('--quick-gen-key', name, algorithm, 'sign', 'never');
  const fingerprint = /^fpr:+(\w+)/m.exec(gpg('--with-colons', '-k', name).toString())?.[1] ?? '';
  const exported = () => gpg('--armor', '--export', name).toString();
  return {
    fingerprint,
    binary: () => gpg('--export', name),
    /** Sets the expiry to `days` from now and returns the armored key. */
    expiringIn(days: number): string {
      gpg('--quick-set-expire', fingerprint, lifetime(days));
      return exported();
    },
    withSubkey(usage: 'sign' | 'encr', days: number): string {
      gpg('--quick-add-key', fingerprint, usage === 'sign' ? 'ed25519' : 'cv25519', usage, lifetime(days));
      return exported();
    },
    clearSign: (from: string, to: string) => gpg('-u', name, '--output', to, '--clear-sign', from),
    clearSignNow: (from: string, to: string) =>
      gpg('--faked-system-time', `${now}!`, '-u', name, '--output', to, '--clear-sign', from),
    detachSign: (from: string, to: string) => gpg('-u', name, '--output', to, '--armor', '--detach-sign', from),
    async signRpms(dir: string): Promise<void> {
      const files = readdirSync(dir, { recursive: true, encoding: 'utf8' }).filter((item) => item.endsWith('.rpm'));
      const macros = ['__gpg /usr/bin/gpg', `_gpg_name ${name}`, `_gpg_sign_cmd_extra_args ${options().join(' ')}`];
      const paths = files.map((item) => join(dir, item));
      execFileSync('rpmsign', [...macros.flatMap((item) => ['--define', item]), '--addsign', ...paths], {
        stdio: 'pipe',
      });
    },
  };
}
