import { formatHelp } from '../../lib/cli/help.ts';
import { secretsFlags } from './arguments.ts';

const recipientOptions = { Options: { recipient: secretsFlags.recipient } };
const valueFlags = { recipient: secretsFlags.recipient, in: secretsFlags.in, key: secretsFlags.key };

export const formatOverview = (program: string): string =>
  formatHelp({
    usage: `${program} COMMAND [options]`,
    description: `Encrypt secrets in vars files with age. See docs/operations/secrets.md.

  keygen [FILE]            create an identity and print its public key
  pubkey [FILE]            print the public key of an existing identity
  encrypt                  prompt for a value and print it as encrypted YAML
  encrypt --in FILE --key PATH
                           prompt for a value and write it to a vars file
  encrypt FILE             replace a whole vars file with FILE.age
  generate --in FILE --key PATH [--replace]
                           write a random value to a vars file
  ca --in FILE --key PATH  write a new CA for certificates to a vars file
  edit FILE                edit an encrypted file in $EDITOR
  rekey [FOLDER]           re-encrypt a folder for the current recipients
  show --in FILE --key PATH
                           print one encrypted value`,
    options: {},
    notes: `Recipients (public keys, age1…) are listed one per line in .age-recipients. The
nearest one above a file applies, up to the directory of package.json.
The identity is read from KONVERGE_AGE_IDENTITY (the key),
KONVERGE_AGE_IDENTITY_FILE or ~/.config/konverge/age.txt, in that order.
Run COMMAND --help for details.`,
    exitCodes: '  0 success   3 invalid input   130 interrupted',
  });

export const subcommandHelp: Readonly<Record<string, (program: string) => string>> = {
  keygen: (program) =>
    formatHelp({
      usage: `${program} keygen [FILE]`,
      description: `Create an identity in FILE (default ~/.config/konverge/age.txt, mode 600) and
print its public key. An existing file is never overwritten. Anyone who has the
file can decrypt.`,
      options: {},
      notes: `Examples\n  ${program} keygen\n  ${program} keygen >> .age-recipients`,
    }),
  pubkey: (program) =>
    formatHelp({
      usage: `${program} pubkey [FILE]`,
      description: 'Print the public key of the identity in FILE, or of the one that konverge uses.',
      options: {},
      notes: `Example\n  ${program} pubkey >> .age-recipients`,
    }),
  encrypt: (program) =>
    formatHelp({
      usage: `${program} encrypt [-r age1…] [--in FILE --key PATH | FILE]`,
      description: `Encrypt a whole FILE, or else one value from a hidden prompt or standard input.
A single input line loses its trailing newline; multi-line input is kept as is.
The value is printed as YAML. With --in and --key it is written to the vars file
instead, whose comments and formatting are preserved.`,
      options: { Options: valueFlags },
      notes: `Examples
  ${program} encrypt
  ${program} encrypt --in group_vars/control-plane.yaml --key keepalived.authPass
  openssl rand -hex 16 | ${program} encrypt --in group_vars/all.yaml --key token
  ${program} encrypt group_vars/workers.yaml`,
    }),
  generate: (program) =>
    formatHelp({
      usage: `${program} generate --in FILE --key PATH [--replace] [-r age1…]`,
      description: `Write an encrypted value of 32 random letters and digits to a vars file, without
printing it. Without --replace, a value that the file has at PATH is kept.`,
      options: { Options: secretsFlags },
      notes: `Example\n  ${program} generate --in group_vars/all.yaml --key database.password`,
    }),
  ca: (program) =>
    formatHelp({
      usage: `${program} ca --in FILE --key PATH [-r age1…]`,
      description: `Create a certificate authority that is valid for ten years. Its certificate is
written to PATH.certificate, and its encrypted key to PATH.key. A CA that the file
already has at PATH is kept. See docs/reference/tls-certificates.md.`,
      options: { Options: valueFlags },
      notes: `Example\n  ${program} ca --in group_vars/all.yaml --key ca`,
    }),
  edit: (program) =>
    formatHelp({
      usage: `${program} edit FILE [-r age1…]`,
      description: `Open an encrypted file in $VISUAL, $EDITOR or vi. The plain text is kept in a
private directory, which is deleted afterwards, also on failure. It is in memory
(/dev/shm) on Linux and on disk on macOS. Invalid YAML is not saved.`,
      options: recipientOptions,
      notes: `Example\n  ${program} edit group_vars/workers.yaml.age`,
    }),
  rekey: (program) =>
    formatHelp({
      usage: `${program} rekey [FOLDER] [-r age1…]`,
      description: `Re-encrypt every !age value and encrypted file under FOLDER (default: group_vars
and host_vars next to package.json) for the keys in its nearest .age-recipients,
and report the added keys. Nothing is written unless everything can be decrypted.
FOLDER may be a file. The project's other encrypted files are named, not changed.`,
      options: recipientOptions,
      notes: `Examples\n  ${program} rekey\n  ${program} rekey -r age1…,age1…`,
    }),
  show: (program) =>
    formatHelp({
      usage: `${program} show --in FILE --key PATH`,
      description: 'Print one !age value, or one value of an encrypted file, in plain text.',
      options: { Options: { in: secretsFlags.in, key: secretsFlags.key } },
      notes: `Example\n  ${program} show --in group_vars/all.yaml --key token`,
    }),
};
