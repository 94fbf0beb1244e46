import { type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import type { Probe } from '../contract.ts';
import { withFindings } from '../findings.ts';
import type { Note } from '../note-ids.ts';

const defineHostnameFindings = shellFile(new URL('./hostname-findings.sh', import.meta.url));

/** Prints the ids of the notes that hold for the kernel's hostname. */
export const printHostnameFindings = (): Script => sh`${defineHostnameFindings()}
print_hostname_findings`;

const hostsBlockId = 'hosts-block-rewritten';

const printHostsBlockFindings = (): Script => sh`${defineHostnameFindings()}
print_hosts_block_findings`;

interface Remedy {
  /** The start of the paths in which a later resource can remove the note's cause. */
  readonly path: string;
  /** Prints the note's id while it holds. */
  readonly print: () => Script;
}

export const hostnameRemedies: ReadonlyMap<string, Remedy> = new Map([
  ['hostname-unresolved', { path: '/etc/hosts', print: printHostnameFindings }],
  ['hosts-file-rewritten', { path: '/etc/cloud/', print: printHostnameFindings }],
  [hostsBlockId, { path: '/etc/cloud/', print: printHostsBlockFindings }],
]);

/** Adds a note to the probe of a block in /etc/hosts, if the next boot would remove the block. */
export function withHostsBlockNote<State extends object>(probe: Probe<State>, target: string): Probe<State> {
  if (target !== '/etc/hosts') return probe;
  return withFindings(probe, printHostsBlockFindings(), (findings) =>
    findings.includes(hostsBlockId)
      ? [
          {
            id: 'hosts-block-rewritten',
            text: 'cloud-init rewrites /etc/hosts at each boot (manage_etc_hosts), without this block; also add it to the template in /etc/cloud/templates',
          },
        ]
      : [],
  );
}

export const describeHostname = (name: string, findings: readonly string[]): readonly Note[] =>
  [
    {
      id: 'hostname-unresolved',
      text: `the host cannot resolve its name ${name}, so sudo warns and hostname -f fails; add line('/etc/hosts', { line: '127.0.1.1 ${name}' })`,
    },
    {
      id: 'hosts-file-rewritten',
      text: `cloud-init rewrites /etc/hosts at each boot (manage_etc_hosts), without the name ${name}; also add its line to the template in /etc/cloud/templates`,
    },
  ].filter(({ id }) => findings.includes(id));
