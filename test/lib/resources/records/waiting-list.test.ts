import { expect, test } from 'vitest';
import { formatRecord, recordsProbe } from '../../../../lib/resources/records/store.ts';

test('an entry of a stored waiting list counts only after its start, and only in its own record', () => {
  const record = formatRecord(['al', 'bo', 'cy'].map((name) => ({ type: 'user', name })));
  // The ids of bo and cy. The last line was cut.
  const list = 'waits 334f166e28817975\nwaits 1a29ff9ba449a94f\nstarted 334f166e28817975\nstarted 1a29';
  const output = `\x1erecord /a.json\n${record}\x1ewaiting\n${list}\x1erecord /b.json\n${record}`;

  const records = [...recordsProbe('playbooks').parse(Buffer.from(output)).values()];
  expect(records.map(({ status, entries }) => [status, ...entries.map(({ name }) => name)])).toEqual([
    ['valid', 'al', 'bo'],
    ['valid', 'al', 'bo', 'cy'],
  ]);
});
