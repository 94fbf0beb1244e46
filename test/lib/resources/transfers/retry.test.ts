import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { runLocal } from '../../../../lib/local/local-shell.ts';
import { defineQuietRetry, defineRetry, withoutProgress } from '../../../../lib/resources/transfers/retry.ts';
import { lines, type Script, sh } from '../../../../lib/script/sh.ts';

/** `sleep` and `date` are stubs. */
const run = (script: Script, policy = defineRetry()) =>
  runLocal(lines(policy, sh`clock=0; sleep() { echo "$1"; }; date() { echo "$clock"; }`, script));

const toPauses = (stdout: string) => stdout.trim().split('\n').map(Number);
const sum = (numbers: readonly number[]) => numbers.reduce((total, each) => total + each, 0);

test.each([
  ['transient', 'unexpected status from HEAD request to http://m/v2/pause/manifests/3.9: 503 Service Unavailable'],
  ['transient', 'pulling from host m failed with status code [manifests 3.9]: 429 Too Many Requests'],
  ['transient', 'failed to do request: Head "http://m/v2/pause/manifests/3.9": EOF'],
  ['transient', 'short read: expected 9 bytes but got 4: unexpected EOF'],
  ['transient', 'could not fetch content descriptor sha256:ab (application/json) from remote: not found'],
  ['transient', 'E: Failed to fetch http://a/x  404  Not Found\nE: Failed to fetch http://b/x  502  Proxy Error'],
  ['transient', 'failed to pull and unpack image "m/app:1": failed to copy: context canceled'],
  ['unreachable', '[MIRROR] a.rpm: Curl error (7): [Connection refused]\nall mirrors were already tried'],
  ['unreachable', 'Head "https://m/v2/": dial tcp: lookup m: no such host'],
  ['unreachable', 'curl: (28) Failed to connect to m port 443 after 20001 ms: Timeout was reached'],
  ['unreachable', "E: Failed to fetch http://m/InRelease  Could not resolve 'm'"],
  ['permanent', 'failed to resolve reference "m/app:503": m/app:503: not found'],
  ['permanent', 'http://m:503/timeout/429: curl: (22) The requested URL returned error: 404'],
  ['permanent', 'curl: (60) SSL certificate problem: self-signed certificate'],
  ['permanent', 'Head "https://m/v2/": tls: failed to verify certificate: x509: certificate has expired'],
  ['permanent', 'failed to authorize: unexpected status: 401 Unauthorized'],
  ['permanent', 'E: Failed to fetch http://m/a.deb  Hash Sum mismatch'],
])('a failure is %s: %s', async (kind, output) => {
  expect((await run(sh`classify_failure ${output}`)).stdout).toBe(`${kind}\n`);
});

test('reports each attempt, and ends with the last error and its exit code', async () => {
  const { code, stdout, stderr } = await run(
    sh`get() { echo HTTP 503 >&2; return 7; }; retry get`,
    defineRetry({ hasFallback: true }),
  );
  expect([code, toPauses(stdout)]).toEqual([7, [0.2, 0.2, 0.5, 0.5, 1, 1, 2, 2, 4]]);
  expect(stderr).toContain('downloading: attempt 2 in 0.2 s, after "HTTP 503"');
  expect(withoutProgress(stderr)).toBe('HTTP 503\ngave up after 10 attempts: the source keeps failing');
});

test.each([
  ['a refused connection', 3, 0, sh`'Connection refused'`],
  ['a connection that times out', 2, 20, sh`'Connection timed out'`],
  ['a stalled download', 2, 60, sh`'Operation too slow'`],
  ['another request each time', 100, 0, sh`"http://m/$retry_attempts: EOF"`],
  ['a download that advances for an hour', 13, 300, sh`'Recv failure' "$retry_attempts"`],
])('in a probe, %s gets %i attempts of %i seconds', async (_, attempts, seconds, failure) => {
  const { stderr } = await run(
    sh`begin_transfer
while await_retry ${failure}; do clock=$((clock + ${seconds})); done
report_attempts`,
    defineQuietRetry(),
  );
  expect(stderr).toContain(`gave up after ${attempts} attempts`);
});

test('waits for a source that drops the connection and then restarts', async () => {
  const { code, stderr } = await run(sh`get() {
  case $retry_attempts in 1) echo 'Recv failure' >&2 ;; 11) return 0 ;; *) echo 'Connection refused' >&2 ;; esac
  return 7
}
retry get`);
  expect(code).toBe(0);
  expect(stderr).toMatch(/attempt 11 in \S+ s, after "Connection refused"/);
});

test.each([
  ['HTTP 429', 60, sh`retry get`, defineRetry()],
  ['Connection refused', 30, sh`retry get`, defineRetry()],
  ['Connection refused', 60, sh`KONVERGE_PATIENCE=2; retry get`, defineRetry()],
  ['Connection refused', 7, sh`update_attempt() { get; }; retry_update`, defineQuietRetry()],
])('after %s, the pauses take at least %i s, even if the clock stands still', async (error, seconds, call, policy) => {
  const pauses = toPauses((await run(sh`get() { echo ${error} >&2; return 1; }; ${call}`, policy)).stdout);
  expect(sum(pauses)).toBeGreaterThanOrEqual(seconds - 0.01);
  expect(sum(pauses.slice(0, -1))).toBeLessThan(seconds);
});

test.each([
  ['Connection timed out', 20, 4],
  ['Operation too slow', 60, 4],
  ['HTTP 404', 0, 1],
])('"%s" after %i s gets %i attempts', async (error, seconds, attempts) => {
  const { stdout } = await run(sh`begin_transfer
while await_retry ${error}; do clock=$((clock + ${seconds})); done >/dev/null
echo "$retry_attempts"`);
  expect(Number(stdout)).toBe(attempts);
});

test.each([
  ['a: HTTP 429 (retry after 25 s)', [25, 25, 25]],
  ['a: HTTP 429 (retry after 86400 s)', [120, 120, 120]],
  ['a: HTTP 429 (retry after 90 s)\nb: HTTP 503 (retry after 40 s)\nc: HTTP 404', [40, 40, 40]],
])('follows %j', async (errors, pauses) => {
  const { stdout } = await run(sh`begin_transfer; while await_retry ${errors}; do :; done`);
  expect(toPauses(stdout)).toEqual(pauses);
});

test('a probe does not follow a long Retry-After', async () => {
  const script = sh`begin_transfer; while await_retry 'HTTP 429 (retry after 90 s)'; do :; done`;
  expect(Math.max(...toPauses((await run(script, defineQuietRetry())).stdout))).toBe(4);
});

test('any Retry-After gives a pause within the limits', async () => {
  const sent = Date.UTC(2030, 0, 1);
  const seconds = fc.integer({ min: 1, max: 200 });
  const values = fc.oneof(
    seconds.map((count) => [String(count), count] as const),
    seconds.map((count) => [new Date(sent + count * 1000).toUTCString(), count] as const),
    seconds.map((count) => [new Date(sent - count * 1000).toUTCString(), 0.2] as const),
    fc.constantFrom('', '0', '$(x)', '*', 'soon').map((text) => [text, 0.2] as const),
  );
  const cases = await fc.sample(values, { seed: 1, numRuns: 24 });
  const scripts = cases.map(([value]) => {
    const headers = `HTTP/2 429\r\ndate: ${new Date(sent).toUTCString()}\r\nretry-after: ${value}\r\n\r`;
    return sh`begin_transfer; await_retry "$(print_with_retry_after 'HTTP 429' ${headers} 2>&1)"`;
  });
  const { stdout } = await run(lines(sh`unset -f date`, ...scripts));
  expect(toPauses(stdout)).toEqual(cases.map(([, pause]) => Math.min(pause, 120)));
});

test('asks an unreachable source again before it gives up on one that keeps failing', async () => {
  const { code } = await run(sh`get() {
  case $1.$retry_attempts in busy.*) source_error='HTTP 503' ;; late.1) source_error='Connection refused' ;; *) return 0 ;; esac
  return 1
}
retry_sources get late busy`);
  expect(code).toBe(0);
});

test('hides the query of each URL in an error', async () => {
  const error = 'https://m/a?token=s3cret&b=1: Get "https://cdn/b?sig=s3cret": 404';
  const { stderr } = await run(sh`get() { echo ${error} >&2; return 1; }; retry get`);
  expect(stderr.trim()).toBe('https://m/a?hidden: Get "https://cdn/b?hidden": 404');
});
