import { randomBytes } from 'node:crypto';
import { batchable, splitOutput } from './batch.ts';
import { lines, type Script, sh } from './sh.ts';

/**
 * A question that mostly waits, as for an API server, and prints text (no NUL). Those of one trip are asked at the same time, and
 * each has the answer that it would have had alone.
 */
export const concurrentProbe: (question: Script) => Script = batchable<Script>(
  (question) => question,
  (all) => {
    const mark = randomBytes(16).toString('hex');
    // A pipeline runs all its parts at once (XCU 2.9.2). Each hands on what came before, then its own: order without any file.
    const parts = all.map(
      ({ text }) =>
        sh`{ own_answer=$( ( eval ${` ${text}`} ) </dev/null 2>/dev/null; echo ${mark}"$?;"); cat; printf %s "$own_answer"; } |`,
    );
    return { script: lines(sh`: |`, ...parts, sh`cat`), answers: (out) => splitOutput(out, mark, all.length) };
  },
);
