import { batchable } from '../../script/batch.ts';
import { sections } from '../../script/sections.ts';
import { type ProbeBatch, sh } from '../../script/sh.ts';
import type { Probe } from '../contract.ts';
import { formatFindings, withFindings } from '../findings.ts';
import { nonEmptyLines } from '../parse.ts';
import { withQuery } from '../query.ts';
import { printExternal, selectExternal } from './account-findings.ts';
import { type GroupInfo, getent, groupInfo } from './entries.ts';
import { indexEntries, nameOf } from './lookup.ts';

/** Reads a group, with the finding of `printExternal`. The probes of one round trip share one call of getent. */
export function groupProbe(name: string): Probe<GroupInfo | undefined> {
  const probe = withFindings(groupInfo(name), printExternal('group', [name]));
  return withQuery({ kind: 'group', name }, { ...probe, script: batched({ name, probe }) });
}

const batched = batchable<{ readonly name: string; readonly probe: Probe<GroupInfo | undefined> }>(
  ({ probe }) => probe.script,
  (items) => buildBatch(items.map(({ name }) => name)),
);

function buildBatch(names: readonly string[]): ProbeBatch {
  const keys = [...new Set(names)];
  const scripts = {
    entries: sh`entries=$(${getent('group', keys)}) || exit; printf '%s\n' "$entries"`,
    external: sh`printf '%s\n' "$entries" | ${selectExternal('group')}`,
  };
  const { script, parse } = sections('groups', scripts, (output) => {
    const entries = indexEntries(keys, nonEmptyLines(output('entries')));
    const external = new Set(nonEmptyLines(output('external')));
    return names.map((name) => {
      const entry = entries.get(name);
      if (entry === undefined) return undefined;
      const findings = [`group ${nameOf(entry)}`].filter((finding) => external.has(finding));
      return Buffer.from(`${formatFindings(findings)}${entry}\n`);
    });
  });
  return { script, answers: parse };
}
