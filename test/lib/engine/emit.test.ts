import { expect, test } from 'vitest';
import { createEmitter } from '../../../lib/engine/emit.ts';
import { createRecapFormatter } from '../../../lib/report/recap.ts';

test.each([
  ['edited', 'The notes name differences that remain.'],
  ['other', 'Nothing to do'],
])('a run with the note %s ends with: %s', (id, expected) => {
  const format = createRecapFormatter({ verbose: false, profile: false, paint: (_style, text) => text });
  let output = '';
  const emit = createEmitter((event) => void (output += format(event)), ['edited']);
  emit({ type: 'note', host: 'web1', role: 'app', id, text: 'a file differs' });
  emit({ type: 'run-end', recap: [], exitCode: 0, ms: 1 });
  expect(output).toContain(expected);
});
