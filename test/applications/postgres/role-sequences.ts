// Applies generated rules and settings to a cluster in use, and compares real logins with a model.

import * as fc from 'fast-check';
import { expect } from 'vitest';
import * as k from '../../../entries/postgres.ts';
import { secret, sh } from '../../../lib/index.ts';
import { seed } from '../../fuzz/property.ts';
import { addresses, type Cluster } from './cluster.ts';

const password = 'example password';
const users = ['ada', 'bob'] as const;

/** With the host's addresses that each one contains. */
const networks: Readonly<Record<string, readonly string[]>> = {
  '0.0.0.0/0': addresses,
  '192.0.2.0/25': [addresses[0]],
  [`${addresses[1]}/32`]: [addresses[1]],
};

const from = fc.constantFrom(...Object.keys(networks));
const user = fc.constantFrom(...users, 'all');

const earlierRule = fc.record({
  type: fc.constantFrom('host', 'host', 'hostssl', 'hostnossl'),
  user,
  from,
  method: fc.constantFrom('md5', 'scram-sha-256', 'reject', 'trust'),
});

const round = fc.record({
  earlier: fc.array(earlierRule, { minLength: 1, maxLength: 2 }),
  hasInclude: fc.constantFrom(true, true, true, false),
  rules: fc.uniqueArray(fc.record({ user, from, tls: fc.boolean() }), {
    minLength: 1,
    maxLength: 2,
    selector: (rule) => rule.user,
  }),
  megabytes: fc.integer({ min: 5, max: 99 }),
});
type Round = typeof round extends fc.Arbitrary<infer T> ? T : never;

/** The generated rounds follow it, so that they start from a server that listens and has the database. */
const knownRounds: readonly Round[] = [
  {
    earlier: [{ type: 'host', user: 'all', from: '0.0.0.0/0', method: 'md5' }],
    hasInclude: true,
    rules: [
      { user: 'all', from: '0.0.0.0/0', tls: true },
      { user: 'bob', from: '192.0.2.0/25', tls: false },
    ],
    megabytes: 8,
  },
];

interface Attempt {
  readonly user: string;
  readonly address: string;
  readonly isEncrypted: boolean;
}

const attempts: readonly Attempt[] = users.flatMap((name) =>
  addresses.flatMap((address) => [true, false].map((isEncrypted) => ({ user: name, address, isEncrypted }))),
);

const applies = (rule: { readonly user: string; readonly from: string }, attempt: Attempt): boolean =>
  [attempt.user, 'all'].includes(rule.user) && networks[rule.from].includes(attempt.address);

/** Returns whether the login must succeed, or undefined where two declared rules or an earlier one leave that open. */
function predict({ earlier, rules }: Round, attempt: Attempt): boolean | undefined {
  if (!rules.some((rule) => [attempt.user, 'all'].includes(rule.user))) return false;

  const declared = rules.filter((rule) => applies(rule, attempt));
  if (!attempt.isEncrypted && declared.some(({ tls }) => tls)) {
    if (declared.every(({ tls }) => tls)) return false;
    // The rule for one user is the narrower one, unless its network is wider.
    const [own, general] = declared.toSorted((a, b) => Number(a.user === 'all') - Number(b.user === 'all'));
    return [own.from, '0.0.0.0/0'].includes(general.from) ? !own.tls : undefined;
  }

  const type = attempt.isEncrypted ? 'hostssl' : 'hostnossl';
  const first = earlier.find((rule) => ['host', type].includes(rule.type) && applies(rule, attempt));
  return first === undefined ? declared.length > 0 : first.method !== 'reject';
}

/** Whether an earlier rule that asks for no password meets a declared one. Nothing else is a reason to fail. */
const mayBeHidden = ({ earlier, rules }: Round): boolean =>
  attempts.some(
    (attempt) =>
      rules.some((rule) => applies(rule, attempt)) &&
      earlier.some((rule) => ['reject', 'trust'].includes(rule.method) && applies(rule, attempt)),
  );

/** Edits the files as their administrator would. */
async function prepare(server: Cluster, { earlier, hasInclude }: Round): Promise<void> {
  const lines = earlier.map((rule) => `${rule.type} all ${rule.user} ${rule.from} ${rule.method} # earlier`);
  await server.sh(sh`cd ${server.directory}
sed -i '/ # earlier$/d' pg_hba.conf
for line in ${lines.toReversed()}; do sed -i "/^local  *all  *all/a $line" pg_hba.conf; done
sed -i '/^include_dir/d' postgresql.conf
${hasInclude ? sh`echo "include_dir = 'conf.d'" >>postgresql.conf` : sh`:`}`);
  await server.reload();
}

async function expectLogins(server: Cluster, database: string, sample: Round): Promise<void> {
  const cases = attempts.filter((attempt) => predict(sample, attempt) !== undefined);
  const targets = cases.map(
    ({ user: name, address, isEncrypted }) =>
      `host=${address} port=${server.port} user=${name} dbname=${database} sslmode=${isEncrypted ? 'require' : 'disable'}`,
  );
  const output = await server.sh(sh`psql=$(ls /usr/lib/postgresql/*/bin/psql | tail -n 1)
for target in ${targets}; do PGPASSWORD=${password} "$psql" -XAtw -c 'SHOW work_mem' "$target" 2>/dev/null || echo denied; done`);

  const results = output.split('\n');
  expect(targets.map((target, i) => `${target}: ${results[i]}`)).toEqual(
    targets.map((target, i) => `${target}: ${predict(sample, cases[i]) ? `${sample.megabytes}MB` : 'denied'}`),
  );
}

/** Runs `count` rounds with one database. Each starts from what the one before has left. */
export async function expectRoleHistoryToMatch(server: Cluster, count: number): Promise<void> {
  const { port } = server;
  const database = 'store';
  const resources = [
    k.postgresUser('ada', { password: secret(password), port }),
    k.postgresDatabase(database, { port }),
    k.postgresUser('bob', { password: secret(password), port }),
  ];

  for (const sample of [...knownRounds, ...(await fc.sample(round, { seed, numRuns: count }))]) {
    const vars = {
      settings: { listen_addresses: '*', work_mem: `${sample.megabytes}MB` },
      access: sample.rules.map((rule) => ({ ...rule, database, from: [rule.from] })),
    };

    async function check(): Promise<void> {
      await prepare(server, sample);
      const failure = await server.deploy(vars, resources).then(
        () => undefined,
        (error: Error) => `${error.message} ${JSON.stringify(error)}`,
      );
      if (!sample.hasInclude) return expect(failure).toMatch("include_dir = 'conf.d'");
      if (failure !== undefined && mayBeHidden(sample)) return expect(failure).toMatch(/is hidden by|would overrule/);

      expect(failure).toBeUndefined();
      await expectLogins(server, database, sample);
      await server.restart();
      await expectLogins(server, database, sample);
      expect((await server.deploy(vars, resources, true)).changes).toEqual({});
    }

    await check().catch((cause: unknown) => {
      throw new Error(`seed ${seed}: ${JSON.stringify(sample)}`, { cause });
    });
  }
}
