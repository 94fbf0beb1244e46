import { memoize } from '../../core/memoize.ts';
import { runProgram } from '../local-program.ts';
import { findUnprintedSetting, getSetting } from './config.ts';
import type { SshHost } from './host.ts';

/** Returns whether ssh takes the passphrases of this host's keys from macOS's Keychain, which node-ssh cannot read. */
export async function usesKeychain({ config, destination }: SshHost): Promise<boolean> {
  // Apple's ssh turns UseKeychain off when it loads a PKCS#11 library.
  if (getSetting(config, 'pkcs11provider') !== undefined) return false;
  const isSet = /^(yes|true)$/i.test(findUnprintedSetting(destination, 'usekeychain') ?? '');
  return isSet && (await supportsKeychain(undefined));
}

/** Only Apple's ssh has the keyword. Others, such as Homebrew's, accept it in ssh_config after `IgnoreUnknown`. */
const supportsKeychain = memoize(
  async (): Promise<boolean> => {
    const { code } = await runProgram(['ssh', '-G', '-F', '/dev/null', '-o', 'UseKeychain=yes', 'localhost']);
    return code === 0;
  },
  () => process.env['PATH'],
);
