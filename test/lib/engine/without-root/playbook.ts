// The project that the tests of playbooks without root run. It changes files in `$TARGET_HOME`.

import { command, file, git, main, onChange, play, playbook, sh, tasks, tree } from 'konverge';

const home = process.env['TARGET_HOME'] ?? '';

const deploy = tasks('deploy', async ({ ensure }) => {
  const conf = file(`${home}/link/app.conf`, { content: 'port = 80\n' });
  const site = tree(`${home}/site`, { from: `${import.meta.dirname}/site`, prune: true });
  const checkout = git(`${home}/app`, { repo: `${home}/origin` });
  // The first attempt waits for the test to kill the run.
  const build = command('build', {
    run: sh`if [ -e started ]; then touch built; else touch started; until [ -e killed ]; do sleep 0.1; done; fi`,
    unless: sh`test -e built`,
    cwd: home,
  });
  await ensure(
    conf,
    site,
    checkout,
    build,
    onChange('reload', { of: [conf, site, checkout], run: sh`echo ran >>${home}/ran` }),
  );
});

await main(
  import.meta,
  playbook('deploy', ({ all }) => [play('Deploy', all, [deploy])]),
);
