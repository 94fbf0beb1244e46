import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, it, onTestFinished } from 'vitest';
import { secret } from '../../../lib/core/secret.ts';
import { type HttpCheckOptions, httpCheck } from '../../../lib/resources/http-check.ts';
import { converge, localWriter, noPriorChanges, probeOn, shells } from '../../support/resource-harness.ts';
import { badInput } from './machine.ts';

/** Answers with the status in the path, and echoes the headers `x-token` and `host`. */
async function serve(): Promise<string> {
  const server = createServer(({ url = '', headers }, response) => {
    response
      .writeHead(Number(url.slice(1, 4)), { location: '/200' })
      .end(`a [*] ${String(headers['x-token'])} 1 for ${headers.host}`);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const address = server.address();
  return `http://127.0.0.1:${typeof address === 'object' ? address?.port : 0}`;
}

it.each(shells)('accepts the expected response under %s', async (shell) => {
  const options = { status: [200, 401], contains: "[*] it's $x", headers: { 'X-Token': "it's $x" }, insecure: true };
  expect(await converge(shell, httpCheck(`${await serve()}/401?a[]=1`, options))).toEqual([]);
});

it('requests a name at an address, without DNS or a proxy', async () => {
  const url = `${await serve()}/200`.replace('127.0.0.1', 'shop.invalid');
  const check = httpCheck(url, { address: '127.0.0.1', contains: `for ${new URL(url).host}`, seconds: 0 });
  const env = { PATH: `${process.env['PATH']}`, http_proxy: 'http://127.0.0.1:1' };
  expect(await converge('dash', check, { env })).toEqual([]);
});

it('sends a secret header from its probe and its wait, and not in a script', async () => {
  const check = httpCheck(`${await serve()}/200`, {
    headers: { 'X-Token': secret('hunter-two') },
    contains: 'ter-two',
  });
  expect(check.probe.script.text).not.toContain('hunter');
  expect(await probeOn('dash', check)).toEqual({ satisfied: true });
  await check.apply(localWriter(), { satisfied: false }, noPriorChanges);
});

it.each<[string, HttpCheckOptions, string]>([
  ['/503', {}, '503'],
  ['/302', {}, '302'],
  ['/200', { contains: '200' }, 'body'],
  ['/200', { contains: 'a*1', caFile: '/etc/passwd' }, 'body'],
])('times out for %s with %j', async (path, options, said) => {
  await expect(
    converge('dash', httpCheck(`${await serve()}${path}`, { ...options, seconds: 0 })),
  ).rejects.toMatchObject({
    code: 'TimedOut',
    details: { said: expect.stringContaining(said) },
  });
});

it.each<[string, HttpCheckOptions]>([
  ['localhost', {}],
  ['file:///etc/passwd', {}],
  ['http://a:b@localhost', {}],
  ['http://localhost', { address: '127.0.0.1:80' }],
  ['http://localhost', { status: [] }],
  ['http://localhost', { status: 20 }],
  ['http://localhost', { seconds: -1 }],
  ['http://localhost', { headers: { a: 'b\r\nc: d' } }],
])('refuses %s with %j', (url, options) => {
  expect(() => httpCheck(url, options)).toThrow(badInput);
});
