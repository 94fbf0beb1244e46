/* evidence
needs: no lab
covers: [kube/helm]
proves:
  Helm releases: API server
*/

import { afterAll, beforeAll, expect, test } from 'vitest';
import { scenarios } from '../kube/helm/scenarios.ts';
import { type ApiServer, startApiServer } from '../support/api-server.ts';

let api: ApiServer;
beforeAll(async () => {
  api = await startApiServer();
});
afterAll(() => api.stop());

test.each(scenarios)('with the other version of helm: %s', (_, scenario, major) =>
  expect(scenario(api, major === 3 ? 4 : 3)).resolves.toBeUndefined(),
);
