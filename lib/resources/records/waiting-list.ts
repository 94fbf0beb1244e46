// A record gets the entries of neighboring resources in one write, before the first of them is applied. The file NAME.waiting
// then lists the later ones, and each apply appends that it has started. An entry that still waits does not count, because
// its run has ended before its turn, and somebody else may have created its subject since.

import { hash } from 'node:crypto';
import { type Script, sh } from '../../script/sh.ts';

/** Type and name identify an entry. */
interface Named {
  readonly type: string;
  readonly name: string;
}

/** For the scripts that have the record's path in `$record`. */
const list = sh`"\${record%.json}.waiting"`;

const idOf = ({ type, name }: Named): string => hash('sha256', `${type} ${name}`).slice(0, 16);

export const replaceWaitingList = (entries: readonly Named[]): Script =>
  entries.length === 0 ? sh`[ ! -e ${list} ] || rm -f ${list}` : sh`printf 'waits %s\n' ${entries.map(idOf)} >${list}`;

/** It starts no process, sets no variable, and cannot fail. */
export const appendStarted = (path: Script, entries: readonly Named[]): Script =>
  sh`{ printf 'started %s\n' ${entries.map(idOf)} >>${path}; } 2>/dev/null || :`;

export const waitingListHeader = '\x1ewaiting\n';

export const printWaitingList = (maxBytes: number): Script =>
  sh`[ ! -f ${list} ] || { printf '\036waiting\n'; head -c ${maxBytes} ${list} 2>/dev/null || :; }`;

export function omitWaiting<Entry extends Named>(entries: readonly Entry[], waitingList: string): readonly Entry[] {
  if (waitingList === '') return entries;
  const lines = new Set(waitingList.split('\n'));
  return entries.filter((entry) => {
    const id = idOf(entry);
    return !lines.has(`waits ${id}`) || lines.has(`started ${id}`);
  });
}
