import { randomBytes } from 'node:crypto';
import { kindOf } from './joint.ts';
import { lines, type Script, sh } from './sh.ts';

/**
 * A question that mostly waits, as for an API server, and prints text (no NUL). Those of one trip are asked at the same time, and
 * each has the answer that it would have had alone.
 */
export const sideBySide: (question: Script) => Script = kindOf<Script>(
  (question) => question,
  (all) => {
    const mark = randomBytes(16).toString('hex');
    // A pipeline runs all its parts at once (XCU 2.9.2). Each hands on what came before, then its own: order without any file.
    const parts = all.map(
      ({ text }) =>
        sh`{ own_answer=$( ( eval ${` ${text}`} ) </dev/null 2>/dev/null; echo ${mark}"$?;"); cat; printf %s "$own_answer"; } |`,
    );
    return { script: lines(sh`: |`, ...parts, sh`cat`), answers: (out) => apart(out, mark, all.length) };
  },
);

/** One that has failed has no answer: it is asked again alone, and tells why. */
function apart(out: Buffer, mark: string, count: number): readonly (Buffer | undefined)[] | undefined {
  const pieces = out.toString('latin1').split(new RegExp(`${mark}(\\d+);`));
  if (pieces.length !== 2 * count + 1) return undefined;
  return Array.from({ length: count }, (_, i) =>
    pieces[2 * i + 1] === '0' ? Buffer.from(pieces[2 * i] ?? '', 'latin1') : undefined,
  );
}
