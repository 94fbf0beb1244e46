import { fields, z } from '../../../lib/index.ts';
import { isName } from '../sql.ts';

// From version 16, pg_hba.conf reads a name that starts with / as a regular expression, even between quotes.
const ruleName = z
  .string()
  .refine(
    (name) => isName(name) && !/^\/|[\r\n]/.test(name),
    'must have 1 to 63 bytes on one line, and not start with /',
  );

const client = z
  .union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()], 'is not an IP address or network')
  .refine((text) => !/^(?:0\.0\.0\.0|::)$/.test(text), 'matches no client; add /0 for all addresses')
  .refine((text) => !/^::ffff:/i.test(text), 'matches no client; write it as an IPv4 address');

const accessRule = z.strictObject({
  database: ruleName.describe('a name, `all`, or `replication` for the connections of standbys'),
  user: ruleName.describe('a name, or `all`'),
  from: z.array(client).describe("the clients' addresses or networks"),
  tls: z.boolean().default(false).describe('admit only encrypted connections'),
});

const settingName = fields.pattern(
  /^(?!include(_dir|_if_exists)?$)[a-z_]\w*(\.[a-z_]\w*)?$/i,
  'is not a setting',
  'work_mem',
);
const settingValue = z.union([z.string().regex(/^[^\0\r\n]*$/, 'must be one line'), z.number(), z.boolean()]);

export const postgresVars = z.strictObject({
  settings: z.record(settingName, settingValue).default({}).describe('settings of postgresql.conf'),
  access: z.array(accessRule).default([]).describe('who may log in over the network, with a password'),
  cluster: fields
    .pattern(/^\d+\/\w+$/, 'is not the version and name of a cluster', '15/main')
    .optional()
    .describe('the cluster to manage, if the host has several'),
});

export type PostgresVars = z.output<typeof postgresVars>;
