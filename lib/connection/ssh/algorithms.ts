import type { AlgorithmList, Algorithms, CipherAlgorithm, KexAlgorithm, MacAlgorithm } from 'ssh2';
import { memoize } from '../../core/memoize.ts';
import { getSetting, type SshConfig } from './config.ts';
import { type KnownKey, preferredAlgorithms } from './host-keys.ts';

// What ssh2 offers by default.
const postQuantumKeyExchange = 'mlkem768x25519-sha256';
const classicalKeyExchanges: readonly KexAlgorithm[] = [
  'curve25519-sha256@libssh.org',
  'curve25519-sha256',
  'ecdh-sha2-nistp256',
  'ecdh-sha2-nistp384',
  'ecdh-sha2-nistp521',
  'diffie-hellman-group-exchange-sha256',
  'diffie-hellman-group14-sha256',
  'diffie-hellman-group15-sha512',
  'diffie-hellman-group16-sha512',
  'diffie-hellman-group17-sha512',
  'diffie-hellman-group18-sha512',
];
const ciphers: readonly CipherAlgorithm[] = [
  'aes128-gcm@openssh.com',
  'aes256-gcm@openssh.com',
  'aes128-ctr',
  'aes192-ctr',
  'aes256-ctr',
  'chacha20-poly1305@openssh.com',
];
const macs: readonly MacAlgorithm[] = [
  'hmac-sha2-256-etm@openssh.com',
  'hmac-sha2-512-etm@openssh.com',
  'hmac-sha1-etm@openssh.com',
  'hmac-sha2-256',
  'hmac-sha2-512',
  'hmac-sha1',
];

const parseList = memoize((list: string): ReadonlySet<string> => new Set(list.split(',')));

function isAllowed(config: SshConfig, keyword: string, algorithm: string): boolean {
  const list = getSetting(config, keyword.toLowerCase());
  return list === undefined || parseList(list).has(algorithm);
}

/** Restricts ssh2 to the algorithms that ssh_config allows. */
export function selectAlgorithms(config: SshConfig, knownKeys: readonly KnownKey[]): Algorithms {
  const restrict = <T extends string>(keyword: string, all: readonly T[]): AlgorithmList<T> => ({
    append: [],
    prepend: [],
    remove: all.filter((algorithm) => !isAllowed(config, keyword, algorithm)),
  });
  return {
    // @types/ssh2 lacks the post-quantum name, so only a complete list can leave it out.
    kex: isAllowed(config, 'KexAlgorithms', postQuantumKeyExchange)
      ? restrict('KexAlgorithms', classicalKeyExchanges)
      : classicalKeyExchanges.filter((name) => isAllowed(config, 'KexAlgorithms', name)),
    cipher: restrict('Ciphers', ciphers),
    hmac: restrict('MACs', macs),
    serverHostKey: preferredAlgorithms(knownKeys).filter((name) => isAllowed(config, 'HostKeyAlgorithms', name)),
  };
}

/** Returns the keywords of ssh_config that allow none of ssh2's algorithms. */
export function findUnsupportedAlgorithms(config: SshConfig): readonly string[] {
  const lists = {
    KexAlgorithms: [postQuantumKeyExchange, ...classicalKeyExchanges],
    Ciphers: ciphers,
    MACs: macs,
    HostKeyAlgorithms: preferredAlgorithms([]),
  };
  return Object.entries<readonly string[]>(lists).flatMap(([keyword, all]) =>
    all.some((algorithm) => isAllowed(config, keyword, algorithm)) ? [] : [keyword],
  );
}
