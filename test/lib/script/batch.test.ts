import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { runBatched } from '../../../lib/connection/host-session.ts';
import { concurrentProbe } from '../../../lib/script/batch.ts';
import { type Script, sh } from '../../../lib/script/sh.ts';
import { runOn, shells, tempDir } from '../../support/resource-harness.ts';

describe.each(shells)('concurrent probes in %s', (shell) => {
  async function runProbes(probes: readonly Script[]) {
    const trips: number[] = [];
    const results = await runBatched(probes, (scripts) => {
      trips.push(scripts.length);
      return Promise.all(scripts.map((script) => runOn(shell, script)));
    });
    return {
      trips,
      outputs: results.map(({ code, stdout, stderr }) => [code, stdout.toString('latin1'), String(stderr)]),
    };
  }

  it('run concurrently, so the first can wait for the second', async () => {
    const flag = join(await tempDir(), 'flag');
    const waits = sh`for n in $(seq 200); do [ ! -e ${flag} ] || exec echo seen; sleep 0.1; done`;
    expect(await runProbes([waits, sh`: >${flag}`].map(concurrentProbe))).toEqual({
      trips: [1],
      outputs: [
        [0, 'seen\n', ''],
        [0, '', ''],
      ],
    });
  });

  it('return the same output as alone, and only a failed one is repeated', async () => {
    const probes = [
      sh`printf '7 \303\244 \377\n\n'`,
      sh`seq 50000`,
      sh`cat; printf "it's %s" 12 # no end of line`,
      sh`echo half; echo why >&2; exit 3`,
      sh`case a in a) echo ')' ;; esac; exit 0`,
    ];
    expect(await runProbes(probes.map(concurrentProbe))).toEqual({
      trips: [1, 1],
      outputs: (await runProbes(probes)).outputs,
    });
  });
});
