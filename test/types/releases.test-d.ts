import { test } from 'vitest';
import {
  type BecomeSettings,
  command,
  defineRole,
  download,
  type FirewallRuleOptions,
  file,
  firewallRule,
  type HostEntry,
  pkg,
  type RoleContext,
  type RoleDefinition,
  sh,
  tasks,
  unit,
  z,
} from '../../entries/konverge.ts';

declare const context: RoleContext;
declare const entry: HostEntry;
declare const checksum: string | false;
const vars = z.object({});
const urls = ['https://example.com/a'];

test('code for 0.6.1 compiles', () => {
  const labels: Record<BecomeSettings['method'], string> = { auto: 'a', none: 'n', sudo: 's' };
  void labels[entry.become?.method ?? 'auto'];
  const abbreviate = (options: Parameters<typeof download>[1]): string => options.sha256.slice(0, 12);
  abbreviate({ urls, sha256: '0' });
  const logged = (definition: RoleDefinition<typeof vars>): RoleDefinition<typeof vars> => ({
    ...definition,
    run: (inner, values): Promise<void> => definition.run(inner, values),
  });
  const definition = logged({ name: 'a', vars, async run() {} });
  defineRole(definition);
  void (definition.run(context, {}) satisfies Promise<void>);
});

test('code for 0.11.0 compiles', () => {
  const labels: Record<BecomeSettings['method'], string> = { auto: 'a', none: 'n', sudo: 's', doas: 'd', su: 'u' };
  const become: BecomeSettings = { method: 'doas' };
  void labels[become.method];
  void ({ address: 'a', become: { method: 'su' } } satisfies HostEntry);
  void (entry.become?.method === 'su');
  download('/a', { urls, sha256: false });
  download('/a', { urls, sha256: checksum });
  const unverified: Parameters<typeof download>[1] = { urls, sha256: false };
  download('/a', unverified);
  const annotated: RoleDefinition<typeof vars> = {
    name: 'a',
    vars,
    run: ({ ensure }) => ensure(file('/a', { content: '' })),
  };
  defineRole(annotated);
  defineRole({ name: 'a', vars, run: ({ ensure }) => ensure(file('/a', { content: '' })) });
  defineRole({ name: 'a', run: ({ ensure }) => ensure(file('/a', { content: '' })) });
  tasks('a', ({ ensure }) => ensure(file('/a', { content: '' })));
});

test('code for 0.13.2 compiles', () => {
  const inner = pkg('a');
  const wrapper: typeof inner = {
    ...inner,
    explain: async (host, changes) => (await inner.explain?.(host, changes)) ?? [],
  };
  void wrapper;
});

test('code for 0.20.3 compiles', () => {
  type Options = Parameters<typeof command>[1];
  interface Labeled extends Options {
    readonly label: string;
  }
  void ((options: Labeled): string => options.unless.text);
  void ((id: string, options: Omit<Options, 'user'>) => command(id, { ...options, user: 'app' }));
  const inferred: typeof command = (id, options) => command(id, { ...options, timeout: 5 });
  const annotated: typeof command = (id: string, options: Options) => command(id, options);
  const withDefault: typeof command = (id, { user = 'app', ...rest }) => command(id, { ...rest, user });
  void [inferred, annotated, withDefault];

  type UnitOptions = Parameters<typeof unit>[1];
  const annotatedUnit: typeof unit = (name: string, options: UnitOptions) => unit(name, options);
  const dropInUnit: typeof unit = (name, { dropIn = 'app', ...rest }) => unit(name, { ...rest, dropIn });
  void [annotatedUnit, dropInUnit];

  const trimmed: typeof unit = (name, options) => unit(name, { ...options, content: options.content.trim() });
  const onlyContent: typeof unit = (name, { content }) => unit(name, { content, dropIn: 'app' });
  const asUser: typeof command = (id, { run, unless }) => command(id, { run, unless, user: 'app' });
  const inFolder: typeof command = (id, options) =>
    command(id, { ...options, unless: sh`cd /srv && ${options.unless}` });
  const passedOn: typeof command = (id, options) => annotated(id, options satisfies Options);
  void [trimmed, onlyContent, asUser, inFolder, passedOn];

  type Action = NonNullable<NonNullable<Parameters<typeof firewallRule>[1]>['action']>;
  const verbs: Record<Action, string> = { allow: 'opens', deny: 'closes', reject: 'closes' };
  void ((action: Action) => [verbs[action], firewallRule('22/tcp', { action })]);
});

test("a wrapper of firewallRule has its own field limit, as in 0.20, or reads the option's boolean, as in 0.21", () => {
  interface OwnOptions extends FirewallRuleOptions {
    readonly limit?: string;
  }
  void ((options: OwnOptions) => firewallRule('22/tcp', options));

  const rules = [{ port: '22/tcp', from: '10.0.0.0/24', limit: 6 }];
  void rules.map((rule) => firewallRule(rule.port, rule));

  void (({ limit = false }: FirewallRuleOptions): boolean => limit);
  void ((options: NonNullable<Parameters<typeof firewallRule>[1]>): boolean | undefined => options.limit);
});

test('mistakes are still errors', () => {
  // @ts-expect-error a command needs unless
  command('a', { run: sh`a` });
  // @ts-expect-error once is an option of commandOnce
  command('a', { run: sh`a`, unless: sh`b`, once: '1' });
  // @ts-expect-error unknown method
  void ({ method: 'sudoo' } satisfies BecomeSettings);
  // @ts-expect-error a method is missing
  void ({ auto: 1, none: 1 } satisfies Record<BecomeSettings['method'], number>);
  // @ts-expect-error only false skips the checksum
  download('/a', { urls, sha256: true });
  // @ts-expect-error the checksum is missing
  download('/a', { urls });
  // @ts-expect-error unknown option
  download('/a', { urls, sha256: '0', onwer: 'a' });
});
