// Where a literal port of a task would do something else. docs/migrating/ansible-equivalents.md links the full lists.

const differences: readonly (readonly [keys: readonly string[], text: string])[] = [
  [
    ['lineinfile'],
    "line() replaces the first match and removes the others. Pass replace: 'last' for Ansible's behavior.",
  ],
  [['blockinfile'], "block() has other markers, so it adds a second block unless you let it take over Ansible's."],
  [['replace'], 'edit() sees one line at a time, so a pattern cannot span lines.'],
  [['ini_file'], 'ini() keeps a commented-out key, and needs `create` for a missing file.'],
  [
    ['copy', 'synchronize'],
    'For a directory, tree() copies its entries, as if `src` ended with a slash, and keeps symlinks.',
  ],
  [['unarchive'], "unarchive() resets the archive's owners and modes, and does not restore an edited file."],
  [['fetch'], 'fetch() writes the file with mode 0600.'],
  [['apt', 'package'], 'pkg() does not start the services that it installs. Add service().'],
  [['pip'], 'pip() needs a virtual environment.'],
  [
    ['command', 'shell', 'script', 'raw'],
    'command() needs `unless`, which must pass afterwards. Use read() if nothing changes.',
  ],
  [['uri'], 'httpCheck() sends only GET requests.'],
  [['user'], 'user() only adds `groups`. Its `password` is clear text, so pass a hash as `passwordHash`.'],
  [['authorized_key'], "authorizedKeys() does not update a key's comment."],
  [['cron'], "cronJob() writes its own file, so the job runs twice unless you let it take over Ansible's entry."],
  [['mount'], 'Removing a mount keeps its mount point.'],
  [
    ['ufw', 'firewalld'],
    'firewallRule() takes ports, not service names, and may put a blocking rule above existing rules.',
  ],
  [['notify'], 'A handler runs where it stands in the role, not at the end of the play.'],
];

/** `keys` are the module and the keywords of a task. */
export function listDifferences(keys: readonly string[]): readonly string[] {
  const names = keys.map((key) => key.replace(/^(?:ansible\.(?:builtin|legacy|posix)|community\.general)\./, ''));
  return differences.filter(([own]) => own.some((key) => names.includes(key))).map(([, text]) => `Difference: ${text}`);
}
