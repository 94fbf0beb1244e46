// The roles behind 962a6bba/handler-*.tgz in test/fixtures/formats. Changing an id invalidates that state.

import * as k from '../../../lib/index.ts';

const { sh } = k;

/** Fails until /etc/ready exists. */
const interruption = k.command('interruption', { run: sh`false`, unless: sh`test -e /etc/ready` });

const log = (name: string) => sh`echo ${name} >>"$MEMORY/ran"`;

const markedBy = (path: string): k.AnyResource => ({
  kind: 'custom',
  id: 'marker',
  probe: k.stat(path),
  diff: (state) => (state === undefined ? [{ path: 'create' }] : []),
  apply: (host) => host.run(sh`touch ${path}`),
});

/** Each resource has an `onChange` and a service of its own. `adapt` may replace its probe. */
export const webRole = (version: number, adapt = (resource: k.AnyResource) => resource): k.Step =>
  k.tasks('web', ({ ensure }) => {
    const watched = Object.entries({
      file: k.file('/etc/web/file', { content: `${version}`, mode: 0o644 }),
      line: k.line('/etc/web/lines', { line: `${version}` }),
      command: k.command('build', {
        run: sh`touch /etc/web/built${version}`,
        unless: sh`test -e /etc/web/built${version}`,
      }),
      once: k.commandOnce('seed', { run: sh`:`, once: `${version}` }),
      custom: markedBy(`/etc/web/marker${version}`),
    }).map(([name, resource]) => ({ name, resource: adapt(resource) }));
    const all = watched.map(({ resource }) => resource);

    return ensure(
      all,
      interruption,
      watched.map(({ name, resource }) => [
        k.onChange(name, { of: [resource], run: log(name) }),
        k.service(name, { reloadOn: [resource] }),
      ]),
      k.service('web', { restartOn: all.slice(2) }),
    );
  });

/** Two of these use the same ids for different commands and handlers. */
export const appRole = (app: string, version: number): k.Step =>
  k.tasks(app, ({ ensure }) => {
    const path = `/etc/web/${app}${version}`;
    const migrate = k.command('migrate', { run: sh`touch ${path}`, unless: sh`test -e ${path}` });
    return ensure(migrate, interruption, k.onChange('restart', { of: [migrate], run: log(app) }));
  });
