import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { journalDirectory } from './journal.ts';

/** Names the stage that is running, beside the journals. Stages follow from the hosts, so a run also works without it. */
export function stageFile(inventoryFile: string, playbook: string) {
  const path = join(journalDirectory(inventoryFile), `${encodeURIComponent(playbook)}.stage`);
  return {
    read: (): string | undefined => ignoreErrors(() => readFileSync(path, 'utf8')),
    write: (name: string): void =>
      ignoreErrors(() => {
        mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
        writeFileSync(path, name);
      }),
    remove: (): void => ignoreErrors(() => rmSync(path)),
  };
}

function ignoreErrors<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}
