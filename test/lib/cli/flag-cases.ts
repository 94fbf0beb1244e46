// For every flag: a command line that is accepted, one that is rejected, and the hint for the rejected one.

export interface FlagCase {
  readonly flag: string;
  /** Omitted if the flag needs more than an inventory, such as a terminal, or starts a download. */
  readonly example?: string;
  readonly mistake: string;
  readonly hint: string;
}

export const flagCases: Readonly<Record<string, readonly FlagCase[]>> = {
  site: [
    { flag: 'tags', example: '--tags chrony,haproxy', mistake: '--tags chronny', hint: "did you mean 'chrony'?" },
    {
      flag: 'skip-tags',
      example: '--skip-tags preflight,verify',
      mistake: '--skip-tags hapoxy',
      hint: "did you mean 'haproxy'?",
    },
    { flag: 'limit', example: "--limit 'workers:!wn02'", mistake: '--limit wn1', hint: "did you mean 'wn01'?" },
    {
      flag: 'inventory',
      example: '--inventory hosts.ts',
      mistake: '--inventory nowhere.ts',
      hint: 'pass the path of a hosts.ts',
    },
    {
      flag: 'start-at',
      example: '--start-at kube-packages',
      mistake: '--start-at chronyy',
      hint: "did you mean 'chrony'?",
    },
    {
      flag: 'var',
      example: '-e timezone=Europe/Berlin',
      mistake: '-e keepalived.authPass=s3same',
      hint: "-e 'keepalived.authPass=!env NAME'",
    },
    { flag: 'check', example: '--check', mistake: '--check --resume', hint: 'use either --resume or --check' },
    { flag: 'strict', mistake: '--strict --no-strict', hint: 'use one of them' },
    { flag: 'no-strict', example: '--no-strict', mistake: '--no-strict=1', hint: 'use --no-strict without a value' },
    { flag: 'diff', example: '--check --diff', mistake: '--diff=yes', hint: 'use --diff without a value' },
    {
      flag: 'out',
      example: '--check --out plan.json',
      mistake: '--out plan.json',
      hint: 'use --check --out plan.json',
    },
    { flag: 'plan', mistake: '--plan nowhere.json', hint: '--check --out FILE' },
    { flag: 'resume', mistake: '--resume --limit wn01', hint: '--resume without --limit' },
    { flag: 'step', mistake: '--step', hint: 'run it in a terminal, without --json' },
    { flag: 'exit-code', example: '--check --exit-code', mistake: '--exit-code', hint: 'use --check --exit-code' },
    {
      flag: 'list-tasks',
      example: '--list-tasks --tags chrony',
      mistake: '--list-tasks --list-hosts',
      hint: 'use only --list-tasks',
    },
    {
      flag: 'list-hosts',
      example: '--list-hosts --limit workers',
      mistake: '--list-hosts=workers',
      hint: 'use --list-hosts without a value',
    },
    { flag: 'list-tags', example: '--list-tags', mistake: '--list-tag', hint: 'did you mean --list-tags?' },
    { flag: 'validate', example: '--validate', mistake: '--valdate', hint: 'did you mean --validate?' },
    { flag: 'show-vars', example: '--show-vars mn01', mistake: '--show-vars mn1', hint: "did you mean 'mn01'?" },
    { flag: 'forks', example: '--forks 20', mistake: '--forks 0', hint: 'use, for example, --forks 20' },
    { flag: 'ask-pass', mistake: '--ask-pass hunter2', hint: 'use -k and -K without a value' },
    { flag: 'ask-become-pass', mistake: '--ask-become-pass=hunter2', hint: 'use --ask-become-pass without a value' },
    { flag: 'plain', example: '--plain', mistake: '--plain --json', hint: 'use either --json or --plain' },
    { flag: 'json', example: '--json', mistake: '--jsn', hint: 'did you mean --json?' },
    { flag: 'verbose', example: '--verbose', mistake: '--verbos', hint: 'did you mean --verbose?' },
    { flag: 'profile', example: '--profile', mistake: '--profile=all', hint: 'use --profile without a value' },
    {
      flag: 'report',
      example: '--report run.html',
      mistake: '--report nowhere/run.html',
      hint: 'specify a file in an existing directory',
    },
    {
      flag: 'junit',
      example: '--junit run.xml',
      mistake: '--junit .',
      hint: 'specify a file in an existing directory',
    },
    { flag: 'log', example: '--log run.jsonl', mistake: '--log --json', hint: 'use, for example, --log run.jsonl' },
    { flag: 'help', example: '--help', mistake: '--hepl', hint: 'did you mean --help?' },
  ],
  exec: [
    {
      flag: 'limit',
      example: '--limit workers -- uptime',
      mistake: '--limit worker -- uptime',
      hint: "did you mean 'workers'?",
    },
    {
      flag: 'inventory',
      example: '--inventory hosts.ts -- uptime',
      mistake: '--inventory -- uptime',
      hint: 'use, for example, --inventory hosts.ts',
    },
    {
      flag: 'var',
      example: '-e timezone=Europe/Berlin -- date',
      mistake: '-e timezone -- date',
      hint: '-e path.to.var=value',
    },
    {
      flag: 'forks',
      example: '--forks 5 -- uptime',
      mistake: '--forks=-1 -- uptime',
      hint: 'use, for example, --forks 20',
    },
    { flag: 'ask-pass', mistake: '-k -- uptime', hint: 'run it in a terminal' },
    { flag: 'ask-become-pass', mistake: '-K hunter2 -- uptime', hint: 'use -k and -K without a value' },
    {
      flag: 'timeout',
      example: '--timeout 60 -- uptime',
      mistake: '--timeout 1m -- uptime',
      hint: 'use, for example, --timeout 60',
    },
    {
      flag: 'fold',
      example: '--fold -- uname -r',
      mistake: '--fold --json -- uname -r',
      hint: 'use either --json or --fold',
    },
    { flag: 'json', example: '--json -- uptime', mistake: '--json', hint: 'put the command after two dashes' },
    {
      flag: 'verbose',
      example: '--verbose -- uptime',
      mistake: '--verbose=2 -- uptime',
      hint: 'use --verbose without a value',
    },
    { flag: 'help', example: '--help', mistake: '--hlep', hint: 'did you mean --help?' },
  ],
  facts: [
    { flag: 'limit', example: '--limit mn01', mistake: 'mn01', hint: "use --limit 'mn01' to select hosts" },
    {
      flag: 'inventory',
      example: '--inventory hosts.ts',
      mistake: '--inventory',
      hint: 'use, for example, --inventory hosts.ts',
    },
    { flag: 'var', example: '-e timezone=Europe/Berlin', mistake: '-e @nowhere.yaml', hint: '-e @vars.yaml' },
    { flag: 'forks', example: '--forks 5', mistake: '--forks many', hint: 'use, for example, --forks 20' },
    { flag: 'ask-pass', mistake: '-k', hint: 'run it in a terminal' },
    { flag: 'ask-become-pass', mistake: '-K hunter2', hint: 'use -k and -K without a value' },
    { flag: 'json', example: '--json', mistake: '--json=1', hint: 'use --json without a value' },
    { flag: 'verbose', example: '--verbose', mistake: '--vrbose', hint: 'did you mean --verbose?' },
    { flag: 'help', example: '--help', mistake: '--hlep', hint: 'did you mean --help?' },
  ],
  lock: [
    { flag: 'check', example: '--check', mistake: '--check=yes', hint: 'use --check without a value' },
    { flag: 'update', example: '--update', mistake: '--update nothing', hint: 'give a name as the lock file has it' },
    {
      flag: 'inventory',
      example: '--inventory hosts.ts',
      mistake: '--inventory nowhere.ts',
      hint: 'pass the path of a hosts.ts',
    },
    { flag: 'var', example: '-e timezone=UTC', mistake: '-e timezone', hint: '-e path.to.var=value' },
    { flag: 'verbose', example: '--verbose', mistake: '--vrbose', hint: 'did you mean --verbose?' },
    { flag: 'help', example: '--help', mistake: '--hlep', hint: 'did you mean --help?' },
  ],
  bundle: [
    { flag: 'for', mistake: 'bundle --for rocky8/amd64', hint: 'debian11/amd64' },
    { flag: 'verify', mistake: 'nowhere --verify', hint: 'nowhere is not a complete bundle' },
    {
      flag: 'inventory',
      mistake: 'bundle --for debian12/amd64 --inventory',
      hint: 'use, for example, --inventory hosts.ts',
    },
    { flag: 'var', mistake: 'bundle --for debian12/amd64 -e timezone', hint: '-e path.to.var=value' },
    { flag: 'verbose', mistake: 'bundle --vrbose', hint: 'did you mean --verbose?' },
    { flag: 'help', example: '--help', mistake: '--hlep', hint: 'did you mean --help?' },
  ],
  secrets: [
    { flag: 'recipient', mistake: 'encrypt --recipent age1', hint: 'did you mean --recipient?' },
    { flag: 'in', mistake: 'encrypt --in', hint: 'run, for example' },
    { flag: 'key', mistake: 'encrypt --key', hint: 'run, for example' },
    { flag: 'help', mistake: 'rekey --hlep', hint: 'run, for example' },
  ],
};
