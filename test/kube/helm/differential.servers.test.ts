import { afterAll, beforeAll, expect, test } from 'vitest';
import { type ServerPair, startServerPair } from '../../support/helm-differential.ts';
import { chartCases } from './chart-cases.ts';

let servers: ServerPair;
beforeAll(async () => {
  servers = await startServerPair();
}, 900_000);
afterAll(() => servers.stop());

test.each(chartCases)('%s', (_, chartCase) => expect(chartCase(servers, 4)).resolves.toBeUndefined(), 300_000);
