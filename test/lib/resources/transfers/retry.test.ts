import { expect, test } from 'vitest';
import { runLocal } from '../../../../lib/local/local-shell.ts';
import { defineRetry, withoutProgress } from '../../../../lib/resources/transfers/retry.ts';
import { lines, type Script, sh } from '../../../../lib/script/sh.ts';

/** `sleep` and `date` are stubs. */
const run = (script: Script) =>
  runLocal(lines(defineRetry(), sh`clock=0; sleep() { echo "$1"; }; date() { echo "$clock"; }`, script));

test.each([
  ['transient', 'unexpected status from HEAD request to http://m/v2/pause/manifests/3.9: 503 Service Unavailable'],
  ['transient', 'pulling from host m failed with status code [manifests 3.9]: 429 Too Many Requests'],
  ['transient', 'failed to do request: Head "http://m/v2/pause/manifests/3.9": EOF'],
  ['transient', 'short read: expected 9 bytes but got 4: unexpected EOF'],
  ['transient', 'could not fetch content descriptor sha256:ab (application/json) from remote: not found'],
  ['transient', 'E: Failed to fetch http://a/x  404  Not Found\nE: Failed to fetch http://b/x  502  Proxy Error'],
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
  const { code, stdout, stderr } = await run(sh`get() { echo HTTP 503 >&2; return 7; }; retry get`);
  expect([code, stdout.trim().replaceAll('\n', ' ')]).toEqual([7, '0.2 0.2 0.5 0.5 1 1 2 2 4']);
  expect(stderr).toContain('downloading: attempt 2, after "HTTP 503"');
  expect(withoutProgress(stderr)).toBe('HTTP 503\ngave up after 10 attempts: the source keeps failing');
});

test.each([
  ['a refused connection', 3, 0, sh`'Connection refused'`],
  ['a connection that times out', 2, 20, sh`'Connection timed out'`],
  ['a stalled download', 2, 60, sh`'Operation too slow'`],
  ['another request each time', 100, 0, sh`"http://m/$retry_attempts: EOF"`],
  ['a download that advances for an hour', 13, 300, sh`'Recv failure' "$retry_attempts"`],
])('%s gets %i attempts of %i seconds', async (_, attempts, seconds, failure) => {
  const { stderr } = await run(sh`begin_transfer
while await_retry ${failure}; do clock=$((clock + ${seconds})); done
report_attempts`);
  expect(stderr).toContain(`gave up after ${attempts} attempts`);
});

test('waits for a source that drops the connection and then restarts', async () => {
  const { code, stderr } = await run(sh`get() {
  case $retry_attempts in 1) echo 'Recv failure' >&2 ;; 11) return 0 ;; *) echo 'Connection refused' >&2 ;; esac
  return 7
}
retry get`);
  expect(code).toBe(0);
  expect(stderr).toContain('attempt 11, after "Connection refused"');
});
