import type { Context } from '../../lib/index.ts';
import { fakeFacts } from '../../lib/testing/hosts.ts';

const notStubbed = (name: keyof Context) => (): never => {
  throw new Error(`the stub of the context has no ${name}`);
};

/** A stub of a role's context. A function that the test does not provide throws. */
export const stubContext = (members: Pick<Context, 'host'> & Partial<Context>): Context => ({
  check: false,
  facts: fakeFacts(members.host, 'debian'),
  inventory: [members.host],
  failedHosts: new Set(),
  ensure: notStubbed('ensure'),
  read: notStubbed('read'),
  on: notStubbed('on'),
  use: notStubbed('use'),
  factsOfAll: notStubbed('factsOfAll'),
  template: notStubbed('template'),
  secretTemplate: notStubbed('secretTemplate'),
  note: notStubbed('note'),
  ...members,
});
