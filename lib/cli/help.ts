import type { FlagSpecs } from './arguments.ts';
import { ownLines } from './custom-flags.ts';

interface About {
  /** how the user starts the playbook */
  readonly command?: string;
  readonly description?: string | undefined;
}

const defaultDescription = 'Brings the hosts to the state that the playbook describes.';

/** The `--help` of a playbook, on one screen. `own`: flags that only this playbook has. */
export const formatPlaybookHelp = (
  playbook: string,
  own: FlagSpecs = {},
  { command = `npx konverge ${playbook}`, description = defaultDescription }: About = {},
): string =>
  `Usage: ${command} [options]

${description}
Every flag with an example: docs/flags.md in the konverge package.
${Object.keys(own).length === 0 ? '' : `\nOptions of ${playbook}\n${ownLines(own)}`}${flagsText}`;

const flagsText = `
Selection
  -t, --tags A,B         only roles with one of these tags (role names are tags)
      --skip-tags A,B    all but these
  -l, --limit PATTERN    only these hosts: 'workers:!wn02', 'cp*', 'workers[0]'
  -i, --inventory FILE   default: the project's hosts.ts
      --start-at ROLE    leave out the roles before this one
  -e, --var KEY=VALUE    a var for this run; also '{ yaml }' and @file.yaml

What to do
  -C, --check            change nothing; say what a run would change
  -D, --diff             show files as unified diffs
      --out FILE         with --check: keep what would change, as a plan
      --plan FILE        apply exactly that plan; refused if a host has drifted
      --resume           continue the last interrupted run
      --step             ask before each role
      --exit-code        with --check: exit 5 when something would change
      --validate         are vars, roles and templates right for every host?
                         nothing is contacted
      --list-tasks, --list-hosts, --list-tags
                         print the selection and stop; nothing is contacted
      --show-vars HOST   how it is reached; every var, with its file:line

How
  -f, --forks N          hosts to run in parallel (default 50)
  -k, --ask-pass         ask for the SSH password of hosts that have none
  -K, --ask-become-pass  ask for the sudo password; Enter: the same as -k
      --plain            plain lines even on a terminal
      --json             one event a line (docs/events.md)
  -v, --verbose          also unchanged resources; stack traces
      --profile          at the end: slowest resources, round trips
      --report FILE      a page of the run: timeline, diffs, failures (HTML)
      --junit FILE       the run as JUnit XML
      --log FILE         every event, appended (docs/events.md)
  -h, --help

Exit codes
  0 all ok   1 unexpected   2 a host failed   3 bad input, nothing was contacted
  4 a host was unreachable   5 --exit-code: changes found   130 interrupted
`;
