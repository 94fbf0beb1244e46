import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { runBatched } from '../../../lib/connection/batch.ts';
import { type Script, sh } from '../../../lib/script/sh.ts';
import { concurrentProbe } from '../../../lib/script/batch.ts';
import { runOn, shells, tempDir } from '../../support/resource-harness.ts';

describe.each(shells)('questions side by side, in %s', (shell) => {
  async function asked(questions: readonly Script[]) {
    const trips: number[] = [];
    const results = await runBatched(questions, (scripts) => {
      trips.push(scripts.length);
      return Promise.all(scripts.map((script) => runOn(shell, script)));
    });
    return {
      trips,
      told: results.map(({ code, stdout, stderr }) => [code, stdout.toString('latin1'), String(stderr)]),
    };
  }

  it('run at the same time: the first waits for the second', async () => {
    const sign = join(await tempDir(), 'sign');
    const waits = sh`for n in $(seq 200); do [ ! -e ${sign} ] || exec echo seen; sleep 0.1; done`;
    expect(await asked([waits, sh`: >${sign}`].map(concurrentProbe))).toEqual({
      trips: [1],
      told: [
        [0, 'seen\n', ''],
        [0, '', ''],
      ],
    });
  });

  it('have the answers that they have alone; only one that fails is asked again', async () => {
    const questions = [
      sh`printf '7 \303\244 \377\n\n'`,
      sh`seq 50000`,
      sh`cat; printf "it's %s" 12 # no end of line`,
      sh`echo half; echo why >&2; exit 3`,
      sh`case a in a) echo ')' ;; esac; exit 0`,
    ];
    expect(await asked(questions.map(concurrentProbe))).toEqual({ trips: [1, 1], told: (await asked(questions)).told });
  });
});
