// What the probe of `unit` asks beside the state of its file.

import { batchable } from '../../script/batch.ts';
import { createMarker } from '../../script/marker.ts';
import { lines, type ProbeBatch, type Script, sh } from '../../script/sh.ts';
import { defineStartedSettings, hasStartedSettings } from './started-settings.ts';
import { printKnownKeys } from './unit-keys.ts';
import { isTemplate, loadableName } from './unit-name.ts';

interface UnitQuery {
  readonly name: string;
  /** The uncommon keys of its file. */
  readonly keys: readonly string[];
}

/** The number of a template's instances is not known, so a batch could not tell which answers are its own. */
export const printLoadState = (query: UnitQuery): Script =>
  isTemplate(query.name) ? probeAlone(query) : batchedScript(query);

const probeAlone = (query: UnitQuery): Script =>
  lines(hasStartedSettings(query.name) ? defineStartedSettings() : sh``, printFindings(query), showUnits([query]));

const batchedScript = batchable(probeAlone, buildBatch);

function buildBatch(queries: readonly UnitQuery[]): ProbeBatch {
  const marker = createMarker();
  return {
    script: lines(
      defineStartedSettings(),
      ...queries.flatMap((query) => [printFindings(query), sh`printf %s ${marker}`]),
      showUnits(queries),
    ),
    answers(out) {
      const findings = out.toString().split(marker);
      const shown = findings.pop()?.trimEnd().split('\n\n') ?? [];
      if (shown.length !== queries.length) return undefined;
      return shown.map((properties, i) => Buffer.from(`${findings[i]}${properties}\n`));
    },
  };
}

/** The files that mask a unit if they are empty, or links to /dev/null. */
export const maskPaths = (name: string): readonly string[] =>
  ['/etc', '/run'].map((dir) => `${dir}/systemd/system/${name}`);

const printFindings = ({ name, keys }: UnitQuery): Script => sh`
for path in ${maskPaths(name)}; do if [ -e "$path" ] && [ ! -s "$path" ]; then echo masked; fi; done
${hasStartedSettings(name) ? sh`print_unrestarted ${name}` : sh``}
${printKnownKeys(name, keys)}`;

function showUnits(queries: readonly UnitQuery[]): Script {
  const names = queries.flatMap(({ name }) =>
    isTemplate(name) ? [loadableName(name), name.replace('@', '@*')] : name,
  );
  return sh`systemctl show -p Id,LoadState,ActiveState,NeedDaemonReload -- ${names}`;
}
