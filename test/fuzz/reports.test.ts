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

/** Control characters but tab and newline, and signs that turn the writing direction. */
const obeyed = /(?![\t\n])[\p{Cc}\p{Bidi_Control}]/u;

/** A run in which every text that a host or a role gives is this one. */
const runOf = (text: string): readonly RunEvent[] => [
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

async function shownBy(view: { readonly json: boolean }, text: string): Promise<string> {
  const stdout = fakeStream({ isTTY: false });
  const made = createView({
    ...view,
    plain: false,
    verbose: true,
    diff: true,
    check: false,
    profile: true,
    stdout,
    env: {},
  });
  for (const event of runOf(text)) made.show(event);
  await made.close();
  return stdout.text();
}

test.each([{ json: true }, { json: false }])('nothing that a terminal obeys is printed: %j', async (view) => {
  await assertProperty([hostileText(8)], async (text) => {
    expect(await shownBy(view, text)).not.toMatch(obeyed);
  });
});

test('JSON says what was said', async () => {
  await assertProperty([hostileText()], (text) => {
    expect(JSON.parse(serializeEvent({ type: 'note', host: 'a', role: 'r', text, at: 0 }))).toMatchObject({ text });
  });
});

test('what is printable stays as it is, and is one line where one is wanted', async () => {
  await assertProperty([hostileText()], (text) => {
    expect(printable(text)).not.toMatch(obeyed);
    expect(printable(printable(text))).toBe(printable(text));
    expect(oneLine(text)).not.toContain('\n');
  });
  expect(printable('a\u001b]0;owned by you\u0007b\u001b[2 qc')).toBe('abc');
});

test('a text never takes more columns than it is given', async () => {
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

test('escaped text ends no element and no attribute, and is the same again', async () => {
  const plain: Readonly<Record<string, string>> = {
    '&amp;': '&',
    '&lt;': '<',
    '&gt;': '>',
    '&quot;': '"',
    '&#39;': "'",
  };
  await assertProperty([hostileText()], (text) => {
    expect(escapeMarkup(text)).not.toMatch(/[<>"']|&(?!(?:amp|lt|gt|quot|#39);)/);
    const back = escapeMarkup(text).replaceAll(/&[^;]+;/g, (entity) => plain[entity] ?? entity);
    expect(back).toBe(
      Buffer.from(printable(text))
        .toString()
        .replaceAll(/[\ufffe\uffff]/g, ''),
    );
  });
});

test('JUnit files are XML, whatever they tell of', async () => {
  const parse =
    'import sys, xml.dom.minidom\nfor each in sys.stdin.buffer.read().split(b"\\0"): xml.dom.minidom.parseString(each)';
  await assertProperty(
    [fc.array(hostileText(), { minLength: 30, maxLength: 30 })],
    (texts) => {
      const files = texts.map((text) => {
        const document = createJunitDocument();
        for (const event of runOf(text)) document.show(event);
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
])('a secret with a terminal code in it does not stand in a file of %s', (_, made) => {
  clearKnownSecrets();
  secret('c4n4ry-7f3a<"quoted">');
  const document = made();
  for (const event of runOf('a c4n4ry\u001b[0m-7f3a<"quo\u001b]0;x\u0007ted"> z')) document.show(event);
  expect(document.text()).not.toMatch(/c4n4ry|7f3a|quoted/);
  expect(document.text()).toContain('•••••');
});
