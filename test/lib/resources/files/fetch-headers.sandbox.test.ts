import { hash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { describe, expect, it, onTestFinished } from 'vitest';
import { download, secret, sh } from '../../../../lib/index.ts';
import { defineFetchUrl } from '../../../../lib/resources/fetch-url.ts';
import { runOn, shells } from '../../../support/resource-harness.ts';
import { machine } from '../machine.ts';

/** Serves `body`, or the redirect for a path, and records the headers of each request. */
async function listen(redirects: Record<string, string> = {}) {
  const seen: string[] = [];
  const server = createServer(({ url = '', headers }, response) => {
    seen.push([url, headers['private-token'], headers.authorization, headers['x-plain']].filter(Boolean).join(' '));
    const location = redirects[url];
    if (location === undefined) response.end('body');
    else response.writeHead(302, { location }).end('moved');
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  return { seen, url: `http://127.0.0.1:${(server.address() as { port: number }).port}` };
}

describe.each(shells)('under %s', (shell) => {
  const headers = { 'PRIVATE-TOKEN': secret('t"k\\n-123'), Authorization: 'auth', 'X-Plain': 'plain' };
  const sha256 = hash('sha256', 'body');

  it('a secret header follows a redirect only within its origin', async () => {
    const host = await machine(shell);
    const other = await listen();
    const own = await listen({ '/a': '/b', '/b': `${other.url}/c?sig=[1]` });
    await host.ensure(download('/srv/a', { urls: [`${own.url}/a`], sha256, headers }));
    expect([...own.seen, ...other.seen]).toEqual([
      '/a t"k\\n-123 auth plain',
      '/b t"k\\n-123 auth plain',
      '/c?sig=[1] plain',
    ]);
  });

  it('a redirect to a file is not followed', async () => {
    const host = await machine(shell);
    await host.sh(sh`printf body >/srv/local`);
    const own = await listen({ '/a': 'file:///srv/local' });
    await expect(host.ensure(download('/srv/a', { urls: [`${own.url}/a`], sha256, headers }))).rejects.toThrow(
      'no source',
    );
  });

  it("BusyBox's wget gets no credentials, but an @ in the path", async () => {
    const host = await machine(shell);
    await host.stub('wget', 'exec busybox wget "$@"');
    const { url, seen } = await listen();
    const get = (from: string) =>
      runOn(
        shell,
        sh`${defineFetchUrl}
wget_url ${from} -qO -`,
        host.environment,
      );
    const refused = await get(url.replace('//', '//ada:hunter2@'));
    expect([refused.code, refused.stderr.toString(), seen]).toEqual([1, expect.stringContaining("pkg('curl')"), []]);
    expect((await get(`${url}/@scope/a`)).stdout.toString()).toBe('body');
  });
});
