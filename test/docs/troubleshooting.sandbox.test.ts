import { expect, it } from 'vitest';
import { KonvergeError } from '../../lib/core/errors.ts';
import { formatFailure } from '../../lib/report/failure.ts';
import { file } from '../../lib/resources/files/file.ts';
import { sh } from '../../lib/script/sh.ts';
import { read, sources } from '../architecture/imports.ts';
import { converge } from '../support/resource-harness.ts';
import { sandbox } from '../support/sandbox.ts';
import { textOf } from './markdown.ts';

const page = textOf('docs/operations/troubleshooting.md');
const code = sources(['lib', 'kube', 'roles', 'commands']).map(read).join('\n');

it('the troubleshooting page has one section for each error code', () => {
  const codes = [...code.matchAll(/new KonvergeError\('(\w+)'/g)].map(([, name = '']) => name);
  const section = page.split(/^## /m).find((text) => text.startsWith('Error codes\n')) ?? '';
  const headings = [...section.matchAll(/^### (\w+)$/gm)].map(([, name = '']) => name);
  expect(headings.toSorted()).toEqual([...new Set(codes)].toSorted());
});

it('the example on the troubleshooting page matches the printed failure', async () => {
  const host = await sandbox();
  await host.stub('chronyd', 'echo "Fatal error : Could not parse pool directive at line 3" >&2; exit 1');
  const conf = file('/etc/chrony.conf', {
    content: 'pool\n',
    validate: (candidate) => sh`chronyd -p -f ${candidate}`,
  });
  const failure = await converge('dash', conf, host.environment).catch((error: unknown) => error);
  if (!(failure instanceof KonvergeError)) throw new Error('expected the validation to fail');
  const printed = formatFailure(failure.at({ host: 'cp1', role: 'chrony', resource: 'file /etc/chrony.conf' }));
  const normalized = printed.replace(/(?<=\.konverge\.)[0-9a-f]+/, 'a9676efece9f');
  expect(page).toContain(`\`\`\`\n${normalized}\n\`\`\`\n`);
});
