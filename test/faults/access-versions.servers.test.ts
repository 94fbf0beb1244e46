/* evidence
needs: no lab
covers: [cluster/features/security]
proves:
  Pod Security and OIDC on Kubernetes 1.30 to 1.33: API server
*/

// The files of security.oidc and security.podSecurity against the real API server of each older minor version. Needs no lab.

import { expect, onTestFinished, test, vi } from 'vitest';
import { admits, reviewToken, startApiServerWith, varsWith } from '../support/access-server.ts';
import { startOidcIssuer } from '../support/oidc-issuer.ts';
import { privileged, samplePod } from '../support/sample-pods.ts';

test.each(['1.30.3', '1.31.4', '1.32.3', '1.33.4'])('Kubernetes %s accepts both files', async (version) => {
  const { url, ca, token, stop } = await startOidcIssuer();
  onTestFinished(stop);
  const oidc = [{ issuer: url, ca, audiences: ['kubectl'], requiredClaims: { hd: 'example.test' } }];
  const server = await startApiServerWith(varsWith({ security: { oidc, podSecurity: true } }, version));
  onTestFinished(() => server.stop());
  const valid = await token({ aud: 'kubectl', sub: 'ada', hd: 'example.test' });
  await vi.waitFor(async () => expect(await reviewToken(server, valid)).toEqual(['oidc:ada']), {
    timeout: 60_000,
    interval: 500,
  });
  const pod = samplePod('app', privileged);
  expect([await admits(server, 'default', pod), await admits(server, 'kube-system', pod)]).toEqual([false, true]);
});
