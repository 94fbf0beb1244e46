import { spawnSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { commandFailed } from '../../lib/core/errors.ts';
import { clearKnownSecrets, secret } from '../../lib/core/secret.ts';
import { escapeMarkup } from '../../lib/report/escape.ts';
import type { RunEvent } from '../../lib/report/events.ts';
import { createHtmlDocument } from '../../lib/report/html/page.ts';
import { createView } from '../../lib/report/index.ts';
import { serializeEvent } from '../../lib/report/json.ts';
import { createJunitDocument } from '../../lib/report/junit.ts';
import { oneLine, printable } from '../../lib/report/printable.ts';
import { displayWidth, truncateToWidth } from '../../lib/report/width.ts';
import { fakeStream } from '../support/fake-stream.ts';
import { hostRecap, resourceEvent } from '../support/sample-events.ts';
import { assertProperty, hostileText } from './property.ts';

/** Matches control characters other than tab and newline, and bidirectional overrides. */
const controlCharacter = /(?![\t\n])[\p{Cc}\p{Bidi_Control}]/u;

/** Returns the events of a run in which every host- or role-supplied string is `text`. */
const createEvents = (text: string): readonly RunEvent[] => [
  { type: 'run-start', playbook: text, check: false, hosts: ['a'], at: 0 },
  { type: 'play-start', play: text, hosts: ['a'], at: 0 },
  { type: 'role-start', host: 'a', play: text, role: 'r', at: 0 },
  resourceEvent('a', {
    id: text,
    status: 'changed',
    changes: [{ path: text, from: text, to: `${text}!`, text: { before: '', after: text } }],
  }),
  { type: 'note', host: 'a', role: 'r', text, at: 0 },
  { type: 'output', host: 'a', role: 'r', what: text, line: text, at: 0 },
  {
    type: 'host-failed',
    host: 'a',
    at: 0,
    error: commandFailed(text, {
      ran: text,
      said: text,
      fix: text,
      place: { resource: text },
      cause: new Error(text),
    }),
  },
  { type: 'run-end', recap: [hostRecap('a')], exitCode: 2, ms: 1, at: 1 },
];

async function render(options: { readonly json: boolean }, text: string): Promise<string> {
  const stdout = fakeStream({ isTTY: false });
  const view = createView({
    ...options,
    plain: false,
    verbose: true,
    diff: true,
    check: false,
    profile: true,
    stdout,
    env: {},
  });
  for (const event of createEvents(text)) view.show(event);
  await view.close();
  return stdout.text();
}

test.each([{ json: true }, { json: false }])('views print no control characters: %j', async (view) => {
  await assertProperty([hostileText(8)], async (text) => {
    expect(await render(view, text)).not.toMatch(controlCharacter);
  });
});

test('JSON events preserve text exactly', async () => {
  await assertProperty([hostileText()], (text) => {
    expect(JSON.parse(serializeEvent({ type: 'note', host: 'a', role: 'r', text, at: 0 }))).toMatchObject({ text });
  });
});

test('printable is idempotent and oneLine removes newlines', async () => {
  await assertProperty([hostileText()], (text) => {
    expect(printable(text)).not.toMatch(controlCharacter);
    expect(printable(printable(text))).toBe(printable(text));
    expect(oneLine(text)).not.toContain('\n');
  });
  expect(printable('a\u001b]0;owned by you\u0007b\u001b[2 qc')).toBe('abc');
});

test('truncated text fits its width', async () => {
  await assertProperty([hostileText(), fc.nat(40)], (text, columns) => {
    expect(displayWidth(truncateToWidth(oneLine(text), columns))).toBeLessThanOrEqual(columns);
  });
});

test.each([
  ['𠀀𪜀', 4],
  ['❤️', 2],
  ['☎️', 2],
  ['👩‍👩‍👧‍👦', 2],
  ['👍🏽', 2],
  ['🇩🇪', 2],
  ['한글', 4],
])('%s takes %d columns', (text, columns) => {
  expect(displayWidth(text)).toBe(columns);
});

test('escaped text contains no markup and unescapes to the original', async () => {
  const plain: Readonly<Record<string, string>> = {
    '&amp;': '&',
    '&lt;': '<',
    '&gt;': '>',
    '&quot;': '"',
    '&#39;': "'",
  };
  await assertProperty([hostileText()], (text) => {
    expect(escapeMarkup(text)).not.toMatch(/[<>"']|&(?!(?:amp|lt|gt|quot|#39);)/);
    const unescaped = escapeMarkup(text).replaceAll(/&[^;]+;/g, (entity) => plain[entity] ?? entity);
    expect(unescaped).toBe(
      Buffer.from(printable(text))
        .toString()
        .replaceAll(/[\ufffe\uffff]/g, ''),
    );
  });
});

test('JUnit files are well-formed XML for any text', async () => {
  const parse =
    'import sys, xml.dom.minidom\nfor each in sys.stdin.buffer.read().split(b"\\0"): xml.dom.minidom.parseString(each)';
  await assertProperty(
    [fc.array(hostileText(), { minLength: 30, maxLength: 30 })],
    (texts) => {
      const files = texts.map((text) => {
        const document = createJunitDocument();
        for (const event of createEvents(text)) document.show(event);
        return document.text();
      });
      const { stderr } = spawnSync('/usr/bin/python3', ['-c', parse], { input: files.join('\0'), encoding: 'utf8' });
      expect(stderr).toBe('');
    },
    30,
  );
});

test.each([
  ['JUnit', createJunitDocument],
  ['HTML', createHtmlDocument],
])('a secret split by terminal escapes is redacted in the %s report', (_, createDocument) => {
  clearKnownSecrets();
  secret('c4n4ry-7f3a<"quoted">');
  const document = createDocument();
  for (const event of createEvents('a c4n4ry\u001b[0m-7f3a<"quo\u001b]0;x\u0007ted"> z')) document.show(event);
  expect(document.text()).not.toMatch(/c4n4ry|7f3a|quoted/);
  expect(document.text()).toContain('•••••');
});
