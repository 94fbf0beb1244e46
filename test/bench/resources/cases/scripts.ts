import { type Cases, each, folder, loop, whole } from '../case.ts';

const touchAll = loop('touch $name');

export const scriptCases: Cases = {
  command: {
    size: 50,
    run: each((k, { name, path }) => k.command(name, { unless: k.sh`[ -e ${path} ]`, run: k.sh`touch ${path}` })),
    bare: touchAll,
  },
  commandOnce: {
    size: 50,
    run: each((k, { name, path }) => k.commandOnce(name, { once: 'first', run: k.sh`touch ${path}` })),
    bare: touchAll,
  },
  output: {
    size: 50,
    run: each((k, { name, path }) =>
      k.output(name, { unless: k.sh`[ -e ${path} ]`, run: k.sh`touch ${path}`, parse: String }),
    ),
    bare: touchAll,
  },
  onChange: {
    size: 50,
    run: each((k, { name, path }) => {
      const file = k.file(path, { content: name });
      return [file, k.onChange(name, { of: [file], run: k.sh`touch ${path}.seen` })];
    }),
    bare: loop('echo $name >$name; touch $name.seen'),
  },
  locally: { size: 50, run: each((k, { name }) => k.locally(name, () => name)), changes: 'always' },
  precondition: {
    size: 100,
    run: each((k, { name }) =>
      k.precondition('bench', name, { probe: { script: k.sh`echo ${name}`, parse: String }, refuse: () => undefined }),
    ),
    changes: 'never',
  },
  waitFor: {
    size: 50,
    setup: touchAll,
    run: each((k, { name, path }) => k.waitFor(name, { until: k.sh`[ -e ${path} ]`, seconds: 5, fix: 'create it' })),
    changes: 'never',
  },
  httpCheck: {
    size: 50,
    needs: ['nginx'],
    run: each((k, { name }) => k.httpCheck(`http://127.0.0.1/?${name}`)),
    changes: 'never',
    bare: loop('curl -fsS -o /dev/null http://127.0.0.1/?$name'),
  },
  loginCheck: {
    size: 'a rollback has one',
    run: whole((k) => k.withRollback(k.file(`${folder}/conf`, { content: 'text' }), k.loginCheck())),
  },
};
