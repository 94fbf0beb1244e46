import { test } from 'vitest';
import {
  type BecomeSettings,
  command,
  defineRole,
  download,
  file,
  firewallRule,
  pkg,
  type RoleDefinition,
  sh,
  tasks,
  unit,
  z,
} from '../../entries/konverge.ts';

declare const checksum: string | false;
const vars = z.object({});
const urls = ['https://example.com/a'];

test('a download may have no checksum', () => {
  download('/a', { urls, sha256: false });
  download('/a', { urls, sha256: checksum });
});

test('the body of a role may return the result of ensure', () => {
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

test('a copy of a resource can wrap its explain', () => {
  const inner = pkg('a');
  const wrapper: typeof inner = {
    ...inner,
    explain: async (host, changes) => (await inner.explain?.(host, changes)) ?? [],
  };
  void wrapper;
});

test('a function can wrap the factory of a resource', () => {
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

test('mistakes are errors', () => {
  // @ts-expect-error a command needs unless
  command('a', { run: sh`a` });
  // @ts-expect-error once is an option of commandOnce
  command('a', { run: sh`a`, unless: sh`b`, once: '1' });
  // @ts-expect-error unknown method
  void ({ method: 'sudoo' } satisfies BecomeSettings);
  // @ts-expect-error limit is a boolean
  firewallRule('22/tcp', { limit: 'true' });
  // @ts-expect-error unknown effect
  void ({ ...pkg('a'), effect: 'waiting' } satisfies ReturnType<typeof pkg>);
  // @ts-expect-error only false skips the checksum
  download('/a', { urls, sha256: true });
  // @ts-expect-error the checksum is missing
  download('/a', { urls });
  // @ts-expect-error unknown option
  download('/a', { urls, sha256: '0', onwer: 'a' });
});
