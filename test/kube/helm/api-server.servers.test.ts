/* evidence
needs: no lab
covers: [kube/helm]
proves:
  Helm releases: API server
*/

import { afterAll, beforeAll, expect, test } from 'vitest';
import { type ApiServer, startApiServer } from '../../support/api-server.ts';
import { scenarios } from './scenarios.ts';

let api: ApiServer;
beforeAll(async () => {
  api = await startApiServer();
});
afterAll(() => api.stop());

test.each(scenarios)('%s', (_, scenario, major) => expect(scenario(api, major)).resolves.toBeUndefined(), 300_000);
