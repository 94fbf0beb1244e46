import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { bundleFlags } from '../../commands/bundle/command.ts';
import { parseExecFlags } from '../../commands/exec/command.ts';
import { parseFactsFlags } from '../../commands/facts/command.ts';
import { importFlags } from '../../commands/import-kubespray/command.ts';
import { initFlags } from '../../commands/init/command.ts';
import { clusterFlags } from '../../commands/init/flags.ts';
import { lockFlags } from '../../commands/lock/command.ts';
import { releasesFlags } from '../../commands/releases/command.ts';
import { subcommandHelp } from '../../commands/secrets/help.ts';
import { parseArguments } from '../../lib/cli/arguments.ts';
import { toFlagSpecs } from '../../lib/cli/custom-flags.ts';
import { parseFlags } from '../../lib/cli/flags.ts';
import { formatPlaybookHelp } from '../../lib/cli/help.ts';
import { adoptCommand } from '../../playbooks/adopt.ts';
import { changeNodesCommand } from '../../playbooks/change-nodes.ts';
import { cisCommand } from '../../playbooks/cis.ts';
import { kubeconfig } from '../../playbooks/kubeconfig.ts';
import { removeCommand } from '../../playbooks/remove.ts';
import { renewCommand } from '../../playbooks/renew.ts';
import { resetCommand } from '../../playbooks/reset.ts';
import { restoreCommand } from '../../playbooks/restore.ts';
import { rotateCaCommand } from '../../playbooks/rotate-ca.ts';
import { statusCommand } from '../../playbooks/status.ts';
import { root } from '../architecture/imports.ts';
import { anchorsIn, commandsIn, flagsIn, linksIn, pages, textOf } from './markdown.ts';

const playbookFlags = {
  ...adoptCommand.specs,
  ...changeNodesCommand.specs,
  ...rotateCaCommand.specs,
  ...restoreCommand.specs,
  ...removeCommand.specs,
  ...resetCommand.specs,
  ...renewCommand.specs,
  ...toFlagSpecs(statusCommand.flags),
  ...toFlagSpecs(cisCommand.flags),
  ...toFlagSpecs(kubeconfig.flags),
};
const parsers: readonly ((args: readonly string[]) => unknown)[] = [
  parseFlags,
  parseExecFlags,
  parseFactsFlags,
  (args) => parseArguments(args, importFlags),
  (args) => parseArguments(args, bundleFlags),
  (args) => parseArguments(args, lockFlags),
  (args) => parseArguments(args, releasesFlags),
  (args) => parseArguments(args, { ...clusterFlags, ...initFlags }),
  (args) => parseArguments(args, playbookFlags),
];
const secretsHelp = Object.values(subcommandHelp)
  .map((help) => help('secrets'))
  .join('\n');

/** Returns whether any playbook accepts the flag. */
function isFlag(flag: string): boolean {
  if (/^--(?:recipient|in|key|replace)$/.test(flag)) return secretsHelp.includes(flag);
  return parsers.some((parse) => {
    try {
      parse([flag]);
      return true;
    } catch (error) {
      return !(error instanceof Error && error.message.startsWith('unknown option'));
    }
  });
}

function findBrokenLinks(page: string, text: string): readonly string[] {
  return linksIn(text).flatMap((target) => {
    if (/^[a-z]+:/.test(target)) return [];
    const [path = '', anchor] = target.split('#');
    const file = path === '' ? page : join(dirname(page), path);
    if (path !== '' && !existsSync(join(root, file))) return [`${target}: ${file} does not exist`];
    if (anchor === undefined || !file.endsWith('.md') || anchorsIn(path === '' ? text : textOf(file)).has(anchor))
      return [];
    return [`${target}: ${file} has no such heading`];
  });
}

it.each(pages())('%s has valid links and flags', (page) => {
  const text = textOf(page);
  expect(findBrokenLinks(page, text)).toEqual([]);
  // Pages under test/ also describe the flags of other programs, and the changelog lists the removed ones.
  const flags = page.startsWith('test/') ? [] : flagsIn(text.replaceAll(/^\| Flag of `\w+` +\|.*?\|/gm, '| | |'));
  expect(flags.filter((flag) => !isFlag(flag))).toEqual([]);
});

it('--help lists only valid flags', () => {
  const named = formatPlaybookHelp('site').match(/--[a-z][a-z-]*/g) ?? [];
  expect(named.length).toBeGreaterThan(12);
  expect(named.filter((flag) => !isFlag(flag))).toEqual([]);
});

it('finds pages in subfolders, and their flags and links', () => {
  expect(pages()).toContain('docs/migrating/ansible.md');
  expect(pages()).toContain('roles/containerd/README.md');
  expect(flagsIn(textOf('docs/migrating/ansible-equivalents.md'))).toContain('--start-at');
  expect(linksIn(textOf('docs/migrating/ansible.md'))).toContain('../extending/roles.md');
});

it('commandsIn joins continued lines', () => {
  const block = '```sh\nnpx tsx playbooks/a.ts --x\nnpx tsx b.ts |\n  jq .\nls\n```\nnpm ci\n```\n$ npm run lab\n```';
  expect(commandsIn(block)).toEqual(['npx tsx playbooks/a.ts --x', 'npx tsx b.ts | jq .', 'npm run lab']);
});

describe('the page checks', () => {
  it.each([
    ['`--chek`', ['--chek']],
    ['`--check --exit-code`', ['--check', '--exit-code']],
    ['```sh\nnpx konverge site --tags a --jsn |\n  jq --raw\n```', ['--tags', '--jsn']],
    ['`npm install --save-dev x`', []],
    ['```\nnpm ci --no-audit\n```', []],
    ['| Ansible | konverge |\n| --- | --- |\n| `--syntax-check` | `--list-tasks` |', ['--list-tasks']],
  ])('extract the flags from %j', (text, flags) => {
    expect(flagsIn(text)).toEqual(flags);
  });

  it('report missing files and headings', () => {
    const text =
      '# A b\n[x](no.md) [y](operations/secrets.md) [z](#a-b) [w](#c) [v](https://x.example) `[u](no.md)` [t](operations/secrets.md#limitations)';
    expect(findBrokenLinks('docs/page.md', text)).toEqual([
      'no.md: docs/no.md does not exist',
      '#c: docs/page.md has no such heading',
    ]);
  });

  it('reject an unknown flag', () => {
    expect(['--check', '--limit', '--report'].filter((flag) => !isFlag(flag))).toEqual([]);
    expect(isFlag('--chek')).toBe(false);
  });
});
